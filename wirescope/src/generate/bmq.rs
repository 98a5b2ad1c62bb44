//! Generates BlazingMQ events.

use super::{GenerateError, Wanted};
use arbitrary::Unstructured;
use bmq_codec::generate::AnyEvent;
use bmq_codec::schema::{
    AuthenticationMessage, ClusterMessage, ControlMessage, ElectorMessage, Member, NegotiationMessage,
    Part as _, Shape,
};
use bmq_codec::{Body, Dialect, EncodingType, Event, EventType};

/// Returns the event types. Those with a schema message have one entry for each, such as `CONTROL.openQueue`.
pub(super) fn types() -> Vec<String> {
    let mut types = Vec::new();
    for event_type in EventType::ALL {
        let name = event_type.name().unwrap_or_default();
        let shapes = shapes(*event_type);
        if shapes.is_empty() {
            types.push(name.to_owned());
        }
        shapes.into_iter().for_each(|shape| selections(name, shape, &mut types));
    }
    types
}

/// Returns the shapes of the messages that an event can contain.
fn shapes(event_type: EventType) -> Vec<&'static Shape> {
    match event_type {
        EventType::CONTROL => vec![NegotiationMessage::SHAPE, ControlMessage::SHAPE],
        EventType::AUTHENTICATION => vec![AuthenticationMessage::SHAPE],
        EventType::ELECTOR => vec![ElectorMessage::SHAPE],
        EventType::CLUSTER_STATE => vec![ClusterMessage::SHAPE],
        _ => Vec::new(),
    }
}

/// Returns the selections of the choice in a message.
fn choice(shape: &'static Shape) -> Option<&'static [Member]> {
    let Shape::Sequence { members, .. } = shape else { return None };
    members.iter().find_map(|member| match member.shape {
        Shape::Choice { selections, .. } => Some(*selections),
        _ => None,
    })
}

/// Appends the names of all possible selections. A dot separates nested choices.
fn selections(name: &str, shape: &'static Shape, types: &mut Vec<String>) {
    match choice(shape) {
        Some(members) => members
            .iter()
            .for_each(|member| selections(&format!("{name}.{}", member.name()), member.shape, types)),
        None => types.push(name.to_owned()),
    }
}

/// Returns an event of the type with this name. Everything that the name does not determine is random.
pub(super) fn frame(
    name: &str,
    source: &mut Unstructured<'_>,
    wanted: &Wanted,
) -> Result<Vec<u8>, GenerateError> {
    let mut path = name.split('.');
    let event_type = path.next().and_then(EventType::from_name);
    let event_type = event_type.ok_or_else(|| GenerateError::new(format!("no event type {name:?}")))?;
    let path: Vec<&str> = path.collect();
    let shapes = shapes(event_type);
    let mut event = if path.is_empty() || shapes.is_empty() {
        AnyEvent::of_type(event_type, source).map_err(GenerateError::new)?
    } else if event_type == EventType::CLUSTER_STATE {
        AnyEvent::cluster_state(&path, source).map_err(GenerateError::new)?
    } else {
        let named = |shape: &&&'static Shape| {
            choice(shape)
                .is_some_and(|members| members.iter().any(|member| path.first() == Some(&member.name())))
        };
        let shape = shapes.iter().find(named).ok_or_else(|| GenerateError::new("nothing is selected"))?;
        AnyEvent::schema(event_type, shape, &path, source).map_err(GenerateError::new)?
    };
    if let AnyEvent::Put(dialect, _) | AnyEvent::Push(dialect, _) = &mut event {
        // The realistic generator first decodes this event in the official dialect, and then sets the wanted one.
        *dialect = if wanted.realistic { Dialect::Official } else { wanted.dialect };
    }
    let bytes = event.bytes().map_err(GenerateError::new)?;
    // Election messages are always in BER.
    if wanted.encoding == EncodingType::JSON
        && let Ok(Body::Control(schema) | Body::Authentication(schema)) =
            Event::decode(&bytes).and_then(|event| event.body())
    {
        let mut json = Vec::new();
        let mut space = Vec::new();
        let message = schema.message(&mut space, &mut |_| {}).map_err(GenerateError::new)?;
        message.build(&mut json, EncodingType::JSON).map_err(GenerateError::new)?;
        return Ok(json);
    }
    Ok(bytes)
}
