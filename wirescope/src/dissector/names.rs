//! Writes BlazingMQ's enums and flags as Lua tables.

use super::quoted;
use bmq_codec::interbroker::{
    ClusterStateRecordType, RecoveryFileChunkType, StorageFlags, StorageMessageType,
};
use bmq_codec::{
    AckStatus, CompressionAlgorithmType, EncodingType, EventType, OptionType, PropertyType, PushFlags,
    PutFlags,
};

pub(super) fn write(script: &mut String) {
    script.push_str("local bmq_names = {\n");
    macro_rules! enums {
        ($($name:ident)*) => {$(
            let values: Vec<_> = $name::ALL.iter().map(|value| (value.name().unwrap_or_default(), value.0)).collect();
            script.push_str(&format!("    {} = {},\n", stringify!($name), by_number(&values)));
        )*};
    }
    enums! {
        EventType EncodingType CompressionAlgorithmType OptionType PropertyType AckStatus StorageMessageType
        RecoveryFileChunkType ClusterStateRecordType
    }
    script.push_str("}\nlocal bmq_flags = {\n");
    let put = PutFlags::ALL.iter().map(|(name, flag)| (*name, u64::from(flag.0)));
    let push = PushFlags::ALL.iter().map(|(name, flag)| (*name, u64::from(flag.0)));
    script.push_str(&format!("    PutFlags = {},\n", in_order(put)));
    let storage = StorageFlags::ALL.iter().map(|(name, flag)| (*name, u64::from(flag.0)));
    script.push_str(&format!("    PushFlags = {},\n", in_order(push)));
    script.push_str(&format!("    StorageFlags = {},\n}}\n", in_order(storage)));
}

/// Returns a table of names by number.
pub(super) fn by_number(values: &[(&str, impl std::fmt::Display)]) -> String {
    let rows: Vec<String> =
        values.iter().map(|(name, number)| format!("[{number}] = {}", quoted(name))).collect();
    format!("{{ {} }}", rows.join(", "))
}

/// Returns a list of names with their bits.
pub(super) fn in_order<'n>(values: impl Iterator<Item = (&'n str, u64)>) -> String {
    let rows: Vec<String> =
        values.map(|(name, number)| format!("{{ {}, {number} }}", quoted(name))).collect();
    format!("{{ {} }}", rows.join(", "))
}
