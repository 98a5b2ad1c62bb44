//! Writes BlazingMQ's schema as Lua tables.

use super::names::by_number;
use super::quoted;
use bmq_codec::schema::{
    AuthenticationMessage, ClusterMessage, ControlMessage, ElectorMessage, Member, NegotiationMessage,
    Part as _, Shape,
};
use std::collections::BTreeMap;

/// The messages of events.
const MESSAGES: [&Shape; 5] = [
    NegotiationMessage::SHAPE,
    ControlMessage::SHAPE,
    AuthenticationMessage::SHAPE,
    ElectorMessage::SHAPE,
    ClusterMessage::SHAPE,
];

/// The types of the schema, by name. Each is written once.
#[derive(Default)]
struct Found {
    types: BTreeMap<&'static str, &'static [Member]>,
    enums: BTreeMap<&'static str, &'static [(&'static str, i32)]>,
}

impl Found {
    fn look(&mut self, shape: &'static Shape) {
        match shape {
            Shape::Enumeration { name, values } => drop(self.enums.insert(name, values)),
            Shape::Optional(of) | Shape::Array(of) => self.look(of),
            Shape::Sequence { name, members } | Shape::Choice { name, selections: members, .. } => {
                self.types.insert(name, only_choice(members).unwrap_or(members));
                members.iter().for_each(|member| self.look(member.shape));
            }
            _ => {}
        }
    }
}

/// Returns the selections of a message that consists only of a choice. In Lua, such a message is the choice.
const fn only_choice(members: &'static [Member]) -> Option<&'static [Member]> {
    match members {
        [Member { shape: Shape::Choice { selections, .. }, .. }] => Some(selections),
        _ => None,
    }
}

pub(super) fn write(script: &mut String) {
    let mut found = Found::default();
    MESSAGES.iter().for_each(|shape| found.look(shape));
    script.push_str("local bmq_schema_enums = {\n");
    for (name, values) in &found.enums {
        script.push_str(&format!("    {name} = {},\n", by_number(values)));
    }
    script.push_str("}\nlocal bmq_schema = {\n");
    for (name, members) in &found.types {
        script.push_str(&format!("    {name} = {{\n"));
        for member in *members {
            let (id, name, shape) = (member.id, quoted(member.name()), lua(member.shape));
            script.push_str(&format!("        [{id}] = {{ {name}, {shape} }},\n"));
        }
        script.push_str("    },\n");
    }
    script.push_str("}\n\n");
}

/// Returns a shape as a Lua table. Sequences, choices and enumerations are referred to by name.
fn lua(shape: &Shape) -> String {
    match shape {
        Shape::Integer { signed, .. } => format!("{{ kind = \"int\", signed = {signed} }}"),
        Shape::Bool => "{ kind = \"bool\" }".into(),
        Shape::Text => "{ kind = \"text\" }".into(),
        Shape::Binary => "{ kind = \"binary\" }".into(),
        Shape::Secret => "{ kind = \"secret\" }".into(),
        Shape::Enumeration { name, .. } => format!("{{ kind = \"enum\", name = \"{name}\" }}"),
        Shape::Optional(of) => lua(of),
        Shape::Array(of) => format!("{{ kind = \"array\", of = {} }}", lua(of)),
        Shape::Sequence { name, members } if only_choice(members).is_some() => {
            format!("{{ kind = \"choice\", name = \"{name}\", untagged = false }}")
        }
        Shape::Sequence { name, .. } => format!("{{ kind = \"sequence\", name = \"{name}\" }}"),
        Shape::Choice { name, .. } => format!("{{ kind = \"choice\", name = \"{name}\", untagged = true }}"),
    }
}
