//! Reads options from JSON.

use serde_json::{Map, Value};
use wirescope::protocol::Protocol;
use wirescope::{Dialect, Format, Layout, Options, Strictness};

/// Reads options from a JSON object of the TypeScript type `CaptureOptions`. Empty text gives the defaults.
pub(crate) fn parse(text: &str) -> Result<Options, String> {
    Ok(parse_for_capture(text)?.0)
}

/// The options that only a capture uses.
#[derive(Default)]
pub(crate) struct Recording {
    pub(crate) has_messages: bool,
    /// Not part of the package's API: the page's worker sets it, to get the labels and ranks of the program's tables.
    pub(crate) is_for_page: bool,
    pub(crate) file_names: Vec<String>,
}

/// Like [`parse`], and also returns the options that only a capture uses.
pub(crate) fn parse_for_capture(text: &str) -> Result<(Options, Recording), String> {
    let mut options = Options::default();
    let mut recording = Recording::default();
    if text.is_empty() {
        return Ok((options, recording));
    }
    let members = object(text).map_err(|error| format!("options: {error}"))?;
    for (name, value) in &members {
        match name.as_str() {
            "messages" => recording.has_messages = flag(name, value)?,
            "internalPage" => recording.is_for_page = flag(name, value)?,
            "fileNames" => {
                for file in value.as_array().ok_or("options.fileNames: must be an array")? {
                    recording.file_names.push(self::text(name, file)?.to_owned());
                }
            }
            _ => set(&mut options, name, value)?,
        }
    }
    Ok((options, recording))
}

/// Reads a JSON object.
pub(crate) fn object(text: &str) -> Result<Map<String, Value>, String> {
    match serde_json::from_str(text) {
        Ok(Value::Object(members)) => Ok(members),
        Ok(_) => Err("must be a JSON object".to_owned()),
        Err(error) => Err(error.to_string()),
    }
}

fn set(options: &mut Options, name: &str, value: &Value) -> Result<(), String> {
    match name {
        "strict" => {
            options.strictness = if flag(name, value)? { Strictness::Official } else { Strictness::Lenient };
        }
        "dialect" => {
            options.dialect = match text(name, value)? {
                "auto" => None,
                "official" => Some(Dialect::Official),
                "node-sdk" => Some(Dialect::NodeSdk),
                _ => return Err("options.dialect: must be auto, official or node-sdk".to_owned()),
            };
        }
        "layout" => {
            options.layout = match text(name, value)? {
                "auto" => None,
                known => Some(
                    Layout::from_name(known).ok_or("options.layout: must be auto, deployed or specified")?,
                ),
            };
        }
        "protocol" => {
            options.protocol = match text(name, value)? {
                "auto" => None,
                known => Some(protocol(known)?),
            };
        }
        "format" => {
            options.format = match text(name, value)? {
                "auto" => None,
                known => Some(
                    Format::from_name(known)
                        .ok_or("options.format: must be auto, raw, pcap, pcapng or hexdump")?,
                ),
            };
        }
        "maxFrame" => options.max_frame = Some(size(name, value)?),
        "maxMessage" => options.max_message = Some(size(name, value)?),
        "maxInflated" => options.max_inflated = size(name, value)?,
        "maxFields" => options.max_fields = size(name, value)?,
        "showSecrets" => options.show_secrets = flag(name, value)?,
        "names" => options.names = flag(name, value)?,
        "resync" => options.resync = flag(name, value)?,
        _ => return Err(format!("options.{name}: unknown option")),
    }
    Ok(())
}

/// Returns the protocol with this name.
pub(crate) fn protocol(name: &str) -> Result<Protocol, String> {
    Protocol::from_name(name).ok_or_else(|| format!("unknown protocol {name:?}, expected bmq, fila or mx"))
}

fn flag(name: &str, value: &Value) -> Result<bool, String> {
    value.as_bool().ok_or_else(|| format!("options.{name}: must be true or false"))
}

fn text<'v>(name: &str, value: &'v Value) -> Result<&'v str, String> {
    value.as_str().ok_or_else(|| format!("options.{name}: must be text"))
}

fn size(name: &str, value: &Value) -> Result<usize, String> {
    value
        .as_u64()
        .and_then(|size| usize::try_from(size).ok())
        .ok_or_else(|| format!("options.{name}: must be an integer that is not negative"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_every_option() {
        let text = r#"{"strict":true,"dialect":"node-sdk","protocol":"fila","maxFrame":100,"maxMessage":200,"maxInflated":300,"maxFields":400,
            "showSecrets":true,"names":true,"format":"pcapng","resync":true}"#;
        let options = parse(text).unwrap();
        assert_eq!(options.strictness, Strictness::Official);
        assert_eq!(options.dialect, Some(Dialect::NodeSdk));
        assert_eq!((options.max_frame, options.max_message), (Some(100), Some(200)));
        assert_eq!((options.max_inflated, options.max_fields), (300, 400));
        assert!(options.show_secrets && options.names && options.resync);
        assert_eq!((options.protocol, options.format), (Some(Protocol::Fila), Some(Format::PcapNg)));
    }

    #[test]
    fn errors_name_the_invalid_option() {
        for (text, says) in [
            ("{", "options: "),
            (r#"{"strikt":true}"#, "options.strikt: unknown option"),
            (r#"{"strict":1}"#, "options.strict: must be true or false"),
            (r#"{"maxFrame":-1}"#, "options.maxFrame: must be an integer that is not negative"),
            (r#"{"fileNames":"a"}"#, "options.fileNames: must be an array"),
            (r#"{"fileNames":[1]}"#, "options.fileNames: must be text"),
            (r#"{"dialect":"x"}"#, "options.dialect: must be auto, official or node-sdk"),
            (r#"{"protocol":"amqp"}"#, "unknown protocol \"amqp\", expected bmq, fila or mx"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.starts_with(says), "{text}: {error}");
        }
    }
}
