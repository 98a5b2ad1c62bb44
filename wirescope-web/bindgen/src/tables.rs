//! Exports the codecs' tables as JSON, from which `npm/generate.mjs` makes types and code.

use bmq_codec::schema::{
    AuthenticationMessage, ClusterMessage, ControlMessage, ElectorMessage, Member, NegotiationMessage,
    Part as _, Shape as Schema,
};
use bmq_codec::{
    AckStatus, CompressionAlgorithmType, EncodingType, EventType, PropertyType, PushFlags, PutFlags, SchemaId,
};
use fila_codec::Layout;
use fila_codec::shape::Shape;
use serde_json::{Value, json};

/// Lists the names and numbers of an open enum.
macro_rules! values {
    ($name:ident) => {
        $name::ALL.iter().map(|value| json!([value.name(), value.0])).collect::<Value>()
    };
}

/// Lists the names and bits of flags.
macro_rules! bits {
    ($name:ident) => {
        $name::ALL.iter().map(|(name, flag)| json!([name, flag.0])).collect::<Value>()
    };
}

/// Returns all tables.
pub fn all() -> Value {
    let schemas = [
        NegotiationMessage::SHAPE,
        ControlMessage::SHAPE,
        AuthenticationMessage::SHAPE,
        ElectorMessage::SHAPE,
        ClusterMessage::SHAPE,
    ];
    json!({
        "bmq": {
            "enums": {
                "AckStatus": values!(AckStatus),
                "Compression": values!(CompressionAlgorithmType),
                "Encoding": values!(EncodingType),
                "EventType": values!(EventType),
                "PropertyType": values!(PropertyType),
                "PushFlag": bits!(PushFlags),
                "PutFlag": bits!(PutFlags),
            },
            "noSchema": SchemaId::NO_SCHEMA.0,
            "schemas": schemas.into_iter().map(schema).collect::<Value>(),
        },
        "fila": {
            "overhead": fila_codec::frame::OVERHEAD,
            "layouts": Layout::ALL.iter().copied().map(layout).collect::<Value>(),
        },
        "mx": {
            "version": mx_codec::VERSION,
            "commands": mx_codec::names::COMMANDS,
            "events": [mx_codec::names::MESSAGE_DELIVERED],
            "errorCodes": mx_codec::names::ERROR_CODES,
        },
    })
}

fn layout(layout: &Layout) -> Value {
    let rows = layout.opcodes().iter();
    let rows = rows.map(|row| json!({ "name": row.name, "opcode": row.opcode.0, "shape": fila(row.shape) }));
    json!({ "name": layout.name(), "messages": rows.collect::<Value>() })
}

/// Describes a Fila shape. The generator refuses the kind `unknown`.
fn fila(shape: &Shape) -> Value {
    match *shape {
        Shape::Unsigned { len } | Shape::Flags { len, .. } => json!({ "kind": "unsigned", "len": len }),
        Shape::Signed => json!({ "kind": "signed", "len": 8 }),
        Shape::Float => json!({ "kind": "float" }),
        Shape::Bool => json!({ "kind": "bool" }),
        Shape::Uuid => json!({ "kind": "uuid" }),
        Shape::Enum { name, len, values } => {
            json!({ "kind": "enum", "name": name, "len": len, "values": values })
        }
        Shape::Text { prefix } => json!({ "kind": "text", "prefix": prefix }),
        Shape::Blob { prefix } => json!({ "kind": "bytes", "prefix": prefix }),
        Shape::Secret(of) => fila(of),
        Shape::Optional(of) => json!({ "kind": "optional", "of": fila(of) }),
        Shape::Pair(first, second) => json!({ "kind": "pair", "first": fila(first), "second": fila(second) }),
        Shape::List { prefix, item } => json!({ "kind": "list", "prefix": prefix, "of": fila(item) }),
        Shape::Record { at, fields } => {
            let members =
                fields.iter().map(|field| json!({ "name": field.at.field, "shape": fila(field.shape) }));
            json!({ "kind": "record", "name": at.message, "members": members.collect::<Value>() })
        }
        _ => json!({ "kind": "unknown" }),
    }
}

/// Describes a shape of BlazingMQ's schema.
fn schema(shape: &Schema) -> Value {
    match *shape {
        Schema::Integer { octets, signed } => {
            json!({ "kind": if signed { "signed" } else { "unsigned" }, "len": octets })
        }
        Schema::Bool => json!({ "kind": "bool" }),
        Schema::Text => json!({ "kind": "anyText" }),
        Schema::Binary | Schema::Secret => json!({ "kind": "bytes" }),
        Schema::Enumeration { name, values } => json!({ "kind": "enum", "name": name, "values": values }),
        Schema::Optional(of) => json!({ "kind": "optional", "of": schema(of) }),
        Schema::Array(of) => json!({ "kind": "list", "of": schema(of) }),
        Schema::Sequence { name, members } | Schema::Choice { name, selections: members, .. } => {
            let members: Value = members.iter().flat_map(|member| schema_members(member, false)).collect();
            json!({ "kind": "record", "name": name, "members": members })
        }
    }
}

/// Describes a member. As in JSON, the selections of a choice are members of the surrounding sequence.
fn schema_members(member: &Member, is_selection: bool) -> Vec<Value> {
    match member.shape {
        Schema::Choice { selections, .. } => {
            selections.iter().flat_map(|selection| schema_members(selection, true)).collect()
        }
        shape => vec![json!({ "name": member.name(), "shape": schema(shape), "isSelection": is_selection })],
    }
}
