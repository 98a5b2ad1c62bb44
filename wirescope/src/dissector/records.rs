//! Writes Fila's messages and records as Lua tables.

use super::names::{by_number, in_order};
use super::quoted;
use fila_codec::Layout;
use fila_codec::shape::{FieldShape, Shape};
use std::collections::BTreeMap;

/// The types that messages use, by name. Each is written once.
#[derive(Default)]
struct Found {
    enums: BTreeMap<&'static str, &'static [(&'static str, u64)]>,
    flags: BTreeMap<&'static str, &'static [(&'static str, u64)]>,
    records: BTreeMap<&'static str, &'static [FieldShape]>,
}

impl Found {
    fn look(&mut self, shape: &'static Shape) {
        match shape {
            Shape::Enum { name, values, .. } => drop(self.enums.insert(name, values)),
            Shape::Flags { name, values, .. } => drop(self.flags.insert(name, values)),
            Shape::Record { at, fields } => {
                self.records.insert(at.message, fields);
                fields.iter().for_each(|field| self.look(field.shape));
            }
            Shape::Secret(of) | Shape::Optional(of) | Shape::List { item: of, .. } => self.look(of),
            Shape::Pair(key, value) => {
                self.look(key);
                self.look(value);
            }
            _ => {}
        }
    }
}

pub(super) fn write(script: &mut String) {
    script.push_str("local fila_layouts = {\n");
    Layout::ALL.iter().for_each(|layout| write_layout(layout, script));
    script.push_str("}\n\n");
}

fn write_layout(layout: &Layout, script: &mut String) {
    let mut found = Found::default();
    layout.opcodes().iter().for_each(|row| found.look(row.shape));
    script.push_str(&format!("{{ name = {}, messages = {{\n", quoted(layout.name())));
    for row in layout.opcodes() {
        script.push_str(&format!("    [{:#04x}] = {},\n", row.opcode.0, quoted(row.name)));
    }
    script.push_str("}, enums = {\n");
    for (name, values) in &found.enums {
        script.push_str(&format!("    {name} = {},\n", by_number(values)));
    }
    script.push_str("}, flags = {\n");
    for (name, values) in &found.flags {
        script.push_str(&format!("    {name} = {},\n", in_order(values.iter().copied())));
    }
    script.push_str("}, records = {\n");
    for (name, fields) in &found.records {
        script.push_str(&format!("    {name} = {{\n"));
        for field in *fields {
            script.push_str(&format!("        {{ {}, {} }},\n", quoted(field.at.field), lua(field.shape)));
        }
        script.push_str("    },\n");
    }
    script.push_str("} },\n");
}

/// Returns a shape as a Lua table. Records, enums and flags are referred to by name.
fn lua(shape: &Shape) -> String {
    match shape {
        Shape::Unsigned { len } => format!("{{ kind = \"uint\", len = {len} }}"),
        Shape::Signed => "{ kind = \"int\", len = 8 }".into(),
        Shape::Float => "{ kind = \"float\", len = 8 }".into(),
        Shape::Bool => "{ kind = \"bool\" }".into(),
        Shape::Uuid => "{ kind = \"uuid\" }".into(),
        Shape::Enum { name, len, .. } => format!("{{ kind = \"enum\", len = {len}, name = \"{name}\" }}"),
        Shape::Flags { name, len, .. } => format!("{{ kind = \"flags\", len = {len}, name = \"{name}\" }}"),
        Shape::Text { prefix } => format!("{{ kind = \"text\", prefix = {prefix} }}"),
        Shape::Blob { prefix } => format!("{{ kind = \"blob\", prefix = {prefix} }}"),
        Shape::Secret(of) => format!("{{ kind = \"secret\", of = {} }}", lua(of)),
        Shape::Optional(of) => format!("{{ kind = \"optional\", of = {} }}", lua(of)),
        Shape::Pair(key, value) => format!("{{ kind = \"pair\", {}, {} }}", lua(key), lua(value)),
        Shape::List { prefix, item } => {
            format!("{{ kind = \"list\", prefix = {prefix}, of = {} }}", lua(item))
        }
        Shape::Record { at, .. } => format!("{{ kind = \"record\", name = \"{}\" }}", at.message),
        // If the script does not know a kind of shape, only the dissection of a frame fails.
        _ => "{ kind = \"unknown\" }".into(),
    }
}
