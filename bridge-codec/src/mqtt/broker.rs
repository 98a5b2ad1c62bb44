//! Normalises broker URLs, so that URLs of the same broker are equal.

use alloc::{format, string::String, vec::Vec};
use codec_common::invariant::certain;
use core::fmt::Write;

/// Returns the endpoint that a URL reaches: its kind, host and port, and for WebSocket also path and query.
///
/// It has the form that gobridge hashes, so `MQTT://Broker` becomes `tcp://broker:1883`.
pub(super) fn endpoint(url: &str) -> Result<String, &'static str> {
    if url.bytes().any(|byte| byte <= b' ' || byte == 0x7F) {
        return Err("contains a space or a control character");
    }
    let url = url.split_once('#').map_or(url, |(url, _fragment)| url);
    let (scheme, rest) = url.split_once("//").ok_or("has no host")?;
    let (kind, default_port) = match &*scheme.to_ascii_lowercase() {
        "" | "mqtt:" | "tcp:" => ("tcp", "1883"),
        "ssl:" | "tls:" | "mqtts:" | "mqtt+ssl:" | "tcps:" => ("ssl", "8883"),
        "ws:" => ("ws", "80"),
        "wss:" => ("wss", "443"),
        _ => return Err("has an unsupported scheme"),
    };
    let (authority, target) = certain(rest.split_at_checked(rest.find(['/', '?']).unwrap_or(rest.len())));
    let authority = authority.rsplit_once('@').map_or(authority, |(_user, authority)| authority);
    let (host, port) = host_and_port(authority)?;
    let port = if port.is_empty() { default_port } else { port };
    let endpoint = format!("{kind}://{host}:{port}");
    if matches!(kind, "ws" | "wss") { with_target(endpoint, target) } else { Ok(endpoint) }
}

/// Returns the host in lower case, with brackets around an IPv6 address, and the port.
fn host_and_port(authority: &str) -> Result<(String, &str), &'static str> {
    let (host, port) = match authority.strip_prefix('[') {
        Some(address) => {
            let (address, port) = address.split_once(']').ok_or("contains an unclosed [")?;
            (format!("[{}]", address.replacen("%25", "%", 1).to_lowercase()), port)
        }
        None => {
            let (host, port) =
                certain(authority.split_at_checked(authority.find(':').unwrap_or(authority.len())));
            if host.contains('%') {
                return Err("has an escaped host");
            }
            (host.to_lowercase(), port)
        }
    };
    if matches!(&*host, "" | "[]") {
        return Err("has no host");
    }
    let port = if port.is_empty() { Some(port) } else { port.strip_prefix(':') };
    let port = port.filter(|port| port.bytes().all(|digit| digit.is_ascii_digit()));
    Ok((host, port.ok_or("has an invalid port")?))
}

/// Appends the path unchanged, and the parameters sorted by name.
fn with_target(mut endpoint: String, target: &str) -> Result<String, &'static str> {
    const IN_PATHS: &[u8] = b"-_.~$&+,/:;=@!'()*[]%";
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let is_plain = path.bytes().all(|byte| byte.is_ascii_alphanumeric() || IN_PATHS.contains(&byte));
    if !is_plain || unescaped(path).is_none() {
        return Err("contains a path that is not percent-encoded");
    }
    endpoint.push_str(if path.is_empty() { "/" } else { path });
    let parameter = |pair: &str| {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        Some((unescaped(&name.replace('+', " "))?, unescaped(&value.replace('+', " "))?))
    };
    let pairs = query.split('&').filter(|pair| !pair.is_empty() && !pair.contains(';'));
    let mut parameters: Vec<_> = pairs.filter_map(parameter).collect();
    parameters.sort_by(|(one, _), (other, _)| one.cmp(other));
    for (index, (name, value)) in parameters.iter().enumerate() {
        endpoint.push(if index == 0 { '?' } else { '&' });
        escape(&mut endpoint, name);
        endpoint.push('=');
        escape(&mut endpoint, value);
    }
    Ok(endpoint)
}

fn unescaped(text: &str) -> Option<Vec<u8>> {
    let mut bytes = text.bytes();
    let mut plain = Vec::new();
    while let Some(byte) = bytes.next() {
        plain.push(match byte {
            b'%' => {
                let mut digit = || char::from(bytes.next()?).to_digit(16);
                let (high, low) = (digit()?, digit()?);
                u8::try_from((high << 4) | low).ok()?
            }
            _ => byte,
        });
    }
    Some(plain)
}

fn escape(out: &mut String, bytes: &[u8]) {
    for byte in bytes {
        match byte {
            b' ' => out.push('+'),
            b'-' | b'_' | b'.' | b'~' => out.push(char::from(*byte)),
            _ if byte.is_ascii_alphanumeric() => out.push(char::from(*byte)),
            _ => {
                // Writing to a string cannot fail.
                let _ = write!(out, "%{byte:02X}");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_of_the_same_broker_have_the_same_endpoint() {
        for (url, expected) in [
            ("tcp://broker:1883", "tcp://broker:1883"),
            ("//broker", "tcp://broker:1883"),
            ("MQTT://Broker-A", "tcp://broker-a:1883"),
            ("mqtt://user:p@ss@broker:/ignored?x=1#y", "tcp://broker:1883"),
            ("ssl://bridge@broker-b:8883", "ssl://broker-b:8883"),
            ("mqtt+ssl://b", "ssl://b:8883"),
            ("tcps://[FE80::1%25eth0]:1", "ssl://[fe80::1%eth0]:1"),
            ("ws://b", "ws://b:80/"),
            ("wss://b?b=2&a=1&b=1&c", "wss://b:443/?a=1&b=2&b=1&c="),
            ("ws://b:8080/mqtt/%C3%A5?k=a+b%2f", "ws://b:8080/mqtt/%C3%A5?k=a+b%2F"),
        ] {
            assert_eq!(endpoint(url).as_deref(), Ok(expected), "{url}");
        }
    }

    #[test]
    fn rejects_invalid_urls() {
        for url in [
            "",
            "broker",
            "broker:1883",
            "http://broker",
            "tcp://",
            "tcp://:1883",
            "tcp://b:x",
            "tcp://a:b:1",
            "tcp://[::1",
            "tcp://[]:1",
            "tcp://my host",
            "tcp://%41",
            "ws://b/å",
            "ws://b/%4",
        ] {
            assert!(endpoint(url).is_err(), "{url}");
        }
    }
}
