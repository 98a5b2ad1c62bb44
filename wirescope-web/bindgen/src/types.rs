//! Generates TypeScript types for the messages that the codecs describe as data: those of Fila, and the control
//! messages of BlazingMQ. They have the form of JSON lines.

use bmq_codec::schema::{
    AuthenticationMessage, ClusterMessage, ControlMessage, ElectorMessage, Member, NegotiationMessage,
    Part as _, Shape as Schema,
};
use fila_codec::Layout;
use fila_codec::shape::{FieldShape, Shape};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// The declarations by name. Each type is declared once.
type Types = BTreeMap<&'static str, String>;

/// Returns the file `messages.d.ts`.
pub fn messages() -> String {
    let mut text = String::from("// Generated from the tables that the codecs decode and encode with.\n");
    let specified = "The messages of Fila in the layout of its specification.";
    let deployed = "The messages of Fila in the deployed layout, which its development build speaks.";
    fila_messages("Fila", specified, Layout::SPECIFIED, &mut text);
    fila_messages("FilaDeployed", deployed, Layout::DEPLOYED, &mut text);
    let mut bmq = Types::new();
    for shape in [
        NegotiationMessage::SHAPE,
        ControlMessage::SHAPE,
        AuthenticationMessage::SHAPE,
        ElectorMessage::SHAPE,
        ClusterMessage::SHAPE,
    ] {
        drop(schema_type(shape, &mut bmq));
    }
    let about = "The messages of BlazingMQ's schema. Of a choice, exactly one member is set.";
    namespace("Bmq", about, &bmq, &mut text);
    text
}

/// Writes the messages of a layout, and an interface that maps line types to messages.
fn fila_messages(name: &str, about: &str, layout: &Layout, text: &mut String) {
    let mut types = Types::new();
    layout.opcodes().iter().for_each(|row| drop(fila_type(row.shape, &mut types)));
    namespace(name, about, &types, text);
    let _ =
        writeln!(text, "\n/** {about} By the `type` of their line. */\nexport interface {name}Messages {{");
    for row in layout.opcodes() {
        let _ = writeln!(text, "  {0}: {name}.{0};", row.name);
    }
    text.push_str("}\n");
}

fn namespace(name: &str, about: &str, types: &Types, text: &mut String) {
    let _ = write!(text, "\n/** {about} */\nexport declare namespace {name} {{\n");
    types.values().for_each(|declaration| text.push_str(declaration));
    text.push_str("}\n");
}

/// Returns an open enumeration: all names, or a number for unknown values. The documentation contains the numbers of
/// the names.
fn enumeration(name: &str, values: impl Iterator<Item = (&'static str, i128)>) -> String {
    let (mut names, mut numbers) = (String::new(), Vec::new());
    for (value, number) in values {
        let _ = write!(names, " | \"{value}\"");
        numbers.push(format!("{number} {value}"));
    }
    format!("  /** {} */\n  type {name} = number{names};\n", numbers.join(", "))
}

/// Returns the type of a list.
fn list(item: &str) -> String {
    if item.contains(" | ") { format!("({item})[]") } else { format!("{item}[]") }
}

fn integer(octets: usize) -> String {
    if octets == 8 { "number | bigint" } else { "number" }.to_owned()
}

/// Returns the type of a Fila shape, and declares its named types.
fn fila_type(shape: &'static Shape, types: &mut Types) -> String {
    match shape {
        Shape::Unsigned { len } => integer(*len),
        Shape::Signed => integer(8),
        Shape::Flags { .. } => "number".into(),
        Shape::Bool => "boolean".into(),
        Shape::Uuid | Shape::Text { .. } | Shape::Blob { .. } => "string".into(),
        Shape::Enum { name, values, .. } => {
            let values = values.iter().map(|(name, value)| (*name, i128::from(*value)));
            types.insert(name, enumeration(name, values));
            (*name).into()
        }
        Shape::Secret(of) => format!("{} | {{ redacted: number }}", fila_type(of, types)),
        Shape::Optional(of) => format!("{} | null", fila_type(of, types)),
        Shape::Pair(first, second) => format!("[{}, {}]", fila_type(first, types), fila_type(second, types)),
        Shape::List { item, .. } => list(&fila_type(item, types)),
        Shape::Record { at, fields } => {
            let name = at.message;
            let member = |field: &FieldShape, types: &mut _| {
                format!("    {}: {};\n", field.at.field, fila_type(field.shape, types))
            };
            let members: String = fields.iter().map(|field| member(field, types)).collect();
            types.insert(name, format!("  interface {name} {{\n{members}  }}\n"));
            name.into()
        }
        _ => "unknown".into(),
    }
}

/// Returns the type of a control message shape, and declares its named types.
fn schema_type(shape: &'static Schema, types: &mut Types) -> String {
    match shape {
        Schema::Integer { octets, .. } => integer(*octets),
        Schema::Bool => "boolean".into(),
        Schema::Text => "string | { hex: string }".into(),
        Schema::Binary => "string".into(),
        Schema::Enumeration { name, values } => {
            let values = values.iter().map(|(name, value)| (*name, i128::from(*value)));
            types.insert(name, enumeration(name, values));
            (*name).into()
        }
        Schema::Secret => "string | { redacted: number }".into(),
        Schema::Optional(of) => schema_type(of, types),
        Schema::Array(of) => list(&schema_type(of, types)),
        Schema::Sequence { name, members } | Schema::Choice { name, selections: members, .. } => {
            let members: String = members.iter().map(|member| schema_member(member, false, types)).collect();
            types.insert(name, format!("  interface {name} {{\n{members}  }}\n"));
            (*name).into()
        }
    }
}

/// Returns a member of a sequence, or a selection. In JSON, the selections of a choice are members of the surrounding
/// sequence.
fn schema_member(member: &Member, is_selection: bool, types: &mut Types) -> String {
    if let Schema::Choice { selections, .. } = member.shape {
        return selections.iter().map(|selection| schema_member(selection, true, types)).collect();
    }
    // Empty arrays are left out too.
    let optional = is_selection || matches!(member.shape, Schema::Optional(_) | Schema::Array(_));
    let mark = if optional { "?" } else { "" };
    format!("    {}{mark}: {};\n", member.name(), schema_type(member.shape, types))
}
