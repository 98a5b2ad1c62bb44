//! What MessageX clients declare: exchanges, bindings, and the options of queues.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use mx_codec::json::{Object, Raw, RawBuf, numbers};
use serde_json::Value;
use uuid::Uuid;

/// The maximum number of exchanges, queues and bindings together.
const MAX_DECLARED: usize = 10_000;

/// The maximum length of the routing keys and arguments of all bindings.
const MAX_BINDING_BYTES: usize = 16 << 20;

/// What MessageX clients declared.
#[derive(Default)]
pub struct Exchanges {
    exchanges: HashMap<String, Exchange>,
    queues: HashMap<String, (Uuid, QueueOptions)>,
    bindings: Total,
}

/// The number and the length of all bindings.
#[derive(Default)]
struct Total {
    count: usize,
    bytes: usize,
}

impl Total {
    fn remove(&mut self, binding: &Binding) {
        self.count -= 1;
        self.bytes -= binding.len();
    }
}

struct Exchange {
    id: Uuid,
    /// `direct`, `fanout`, `topic` or `headers`.
    kind: String,
    durable: bool,
    bindings: Vec<Binding>,
}

struct Binding {
    id: Uuid,
    queue: String,
    routing_key: String,
    arguments: RawBuf,
}

/// The options of a queue.
#[derive(Clone, PartialEq, Eq)]
pub struct QueueOptions {
    pub durable: bool,
    pub auto_delete: bool,
    /// The only connection that can use the queue, if it is exclusive.
    pub owner: Option<u32>,
    pub max_delivery_count: u32,
    pub dead_letter_queue: Option<String>,
}

impl Exchanges {
    /// Declares a queue and returns its id; `None` if it has other options, or if there is too much.
    pub fn declare_queue(&mut self, name: &str, options: &QueueOptions) -> Option<Uuid> {
        if let Some((id, known)) = self.queues.get(name) {
            return (known == options).then_some(*id);
        }
        self.has_room().then(|| self.queues.entry(name.into()).or_insert((Uuid::new_v4(), options.clone())).0)
    }

    /// Returns true if a connection can use a queue.
    pub fn is_allowed(&self, queue: &str, connection: u32) -> bool {
        let owner = self.queues.get(queue).and_then(|(_, options)| options.owner);
        owner.is_none_or(|owner| owner == connection)
    }

    /// Removes a queue with its bindings.
    pub fn delete_queue(&mut self, name: &str) {
        self.queues.remove(name);
        for exchange in self.exchanges.values_mut() {
            let removed = exchange.bindings.extract_if(.., |binding| binding.queue == name);
            removed.for_each(|binding| self.bindings.remove(&binding));
        }
    }

    /// Declares an exchange and returns its id; `None` if it has other options, or if there is too much.
    pub fn declare(&mut self, name: &str, kind: &str, durable: bool) -> Option<Uuid> {
        if let Some(known) = self.exchanges.get(name) {
            return (known.kind == kind && known.durable == durable).then_some(known.id);
        }
        let new = || Exchange { id: Uuid::new_v4(), kind: kind.into(), durable, bindings: Vec::new() };
        self.has_room().then(|| self.exchanges.entry(name.into()).or_insert_with(new).id)
    }

    /// Removes an exchange, and returns whether it existed.
    pub fn delete(&mut self, name: &str) -> bool {
        let Some(exchange) = self.exchanges.remove(name) else { return false };
        exchange.bindings.iter().for_each(|binding| self.bindings.remove(binding));
        true
    }

    /// Binds a queue and returns the id of the binding; `None` if the exchange does not exist, or if there is too much.
    pub fn bind(&mut self, exchange: &str, queue: &str, key: &str, arguments: Object<'_>) -> Option<Uuid> {
        let has_room = self.has_room();
        let exchange = self.exchanges.get_mut(exchange)?;
        if let Some(known) = exchange.bindings.iter().find(|binding| binding.is(queue, key, arguments)) {
            return Some(known.id);
        }
        let id = Uuid::new_v4();
        let binding =
            Binding { id, queue: queue.into(), routing_key: key.into(), arguments: arguments.raw().into() };
        let bytes = self.bindings.bytes + binding.len();
        if !has_room || bytes > MAX_BINDING_BYTES {
            return None;
        }
        self.bindings = Total { count: self.bindings.count + 1, bytes };
        exchange.bindings.push(binding);
        Some(id)
    }

    /// Removes a binding, and returns whether it existed.
    pub fn unbind(&mut self, exchange: &str, queue: &str, key: &str, arguments: Object<'_>) -> bool {
        let Some(exchange) = self.exchanges.get_mut(exchange) else { return false };
        let Some(place) = exchange.bindings.iter().position(|binding| binding.is(queue, key, arguments))
        else {
            return false;
        };
        self.bindings.remove(&exchange.bindings.remove(place));
        true
    }

    /// Returns the queues that get a message; `None` if the exchange does not exist.
    pub fn route(&self, exchange: &str, key: &str, headers: Object<'_>) -> Option<BTreeSet<String>> {
        let Exchange { kind, bindings, .. } = self.exchanges.get(exchange)?;
        let matches = |binding: &&Binding| match &kind[..] {
            "fanout" => true,
            "topic" => is_topic(&binding.routing_key, key),
            "headers" => binding.arguments.as_object().is_some_and(|wanted| has_headers(wanted, headers)),
            _ => binding.routing_key == key,
        };
        Some(bindings.iter().filter(matches).map(|binding| binding.queue.clone()).collect())
    }

    fn has_room(&self) -> bool {
        self.exchanges.len() + self.queues.len() + self.bindings.count < MAX_DECLARED
    }
}

impl Binding {
    fn len(&self) -> usize {
        self.routing_key.len() + self.arguments.as_raw().as_str().len()
    }

    fn is(&self, queue: &str, key: &str, arguments: Object<'_>) -> bool {
        self.queue == queue && self.routing_key == key && is_equal(self.arguments.as_raw(), arguments.raw())
    }
}

/// Returns true if a pattern matches a routing key: `*` stands for one word between dots, `#` for any number of words.
fn is_topic(pattern: &str, key: &str) -> bool {
    let words: Vec<_> = key.split('.').collect();
    // Whether the pattern so far matches the first 0, 1, 2... words.
    let mut matches = vec![false; words.len() + 1];
    matches[0] = true;
    for part in pattern.split('.') {
        if part == "#" {
            for len in 1..matches.len() {
                matches[len] |= matches[len - 1];
            }
        } else {
            for len in (1..matches.len()).rev() {
                matches[len] = matches[len - 1] && (part == "*" || part == words[len - 1]);
            }
            matches[0] = false;
        }
    }
    matches[words.len()]
}

/// Returns true if headers have the values that the arguments of a binding ask for.
fn has_headers(wanted: Object<'_>, headers: Object<'_>) -> bool {
    // The last of repeated members counts.
    let values: BTreeMap<_, _> =
        wanted.members().map(|member| (member.name.to_cow(), member.value)).collect();
    let mut found = values
        .into_iter()
        .filter(|(name, _)| name != "x-match")
        .map(|(name, value)| headers.get(&name).is_some_and(|header| is_equal(value, header)))
        .peekable();
    let is_any = wanted.get("x-match").and_then(|value| value.as_text()).is_some_and(|text| text == "any");
    if is_any && found.peek().is_some() { found.any(|found| found) } else { found.all(|found| found) }
}

/// Compares JSON as values. Texts that serde_json cannot read, such as very deep ones, must be identical.
fn is_equal(one: Raw<'_>, other: Raw<'_>) -> bool {
    let value = |raw: Raw<'_>| serde_json::from_str::<Value>(&with_float_bits(raw)?).ok();
    one == other || (one.kind() == other.kind() && value(one).is_some_and(|one| Some(one) == value(other)))
}

/// Replaces each number by the bits of its float, as an integer. Floats are the only numbers of JavaScript.
///
/// serde_json can round two spellings of one float differently. Its feature `float_roundtrip` would prevent that, but would
/// also change the results in the tests of this crate's users.
fn with_float_bits(json: Raw<'_>) -> Option<String> {
    let json = json.as_str();
    let mut replaced = String::new();
    let mut copied = 0;
    for (start, number) in numbers(json) {
        // Adding 0 turns -0 into 0, which has other bits.
        let float = number.parse::<f64>().ok()? + 0.0;
        replaced.extend([&json[copied..start], &float.to_bits().to_string()]);
        copied = start + number.len();
    }
    Some(replaced + &json[copied..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_arguments_of_bindings_are_limited_together() {
        let mut exchanges = Exchanges::default();
        exchanges.declare("e", "headers", false).unwrap();
        let text = format!(r#"{{"a":"{}"}}"#, "x".repeat(1_000_000));
        let arguments = Object::new(&text).unwrap();
        for _ in 0..2 {
            let bound = (0..20).filter_map(|key| exchanges.bind("e", "q", &key.to_string(), arguments));
            assert_eq!(bound.count(), 16);
            exchanges.delete_queue("q");
        }
    }

    #[test]
    fn patterns_match_words() {
        for (pattern, key, expected) in [
            ("order.paid", "order.paid", true),
            ("order.*", "order.paid", true),
            ("order.*", "order", false),
            ("order.*", "order.paid.twice", false),
            ("order.#", "order", true),
            ("order.#", "order.paid.twice", true),
            ("#.paid", "order.paid", true),
            ("#.paid", "order.paid.twice", false),
            ("a.*.#", "a.b", true),
            ("a.*.#", "a", false),
            ("#.*.#", "a.b.c", true),
        ] {
            assert_eq!(is_topic(pattern, key), expected, "{pattern} {key}");
        }
    }

    #[test]
    fn headers_match_in_value_and_type() {
        let headers = Object::new(r#"{"tenant":7,"region":"eu"}"#).unwrap();
        for (arguments, expected) in [
            ("{}", true),
            (r#"{"tenant":7.0}"#, true),
            (r#"{"tenant":8,"tenant":7}"#, true),
            (r#"{"tenant":7}"#, true),
            (r#"{"tenant":"7"}"#, false),
            (r#"{"tenant":7,"region":"us"}"#, false),
            (r#"{"x-match":"any","tenant":7,"region":"us"}"#, true),
            (r#"{"x-match":"any","tenant":8}"#, false),
            (r#"{"x-match":"any"}"#, true),
        ] {
            assert_eq!(has_headers(Object::new(arguments).unwrap(), headers), expected, "{arguments}");
        }
    }

    /// Run this with `-p mini-broker` too: other crates turn on serde_json's exact parser for floats.
    #[test]
    fn values_are_equal_as_in_javascript() {
        for (one, other, expected) in [
            ("100", "1e2", true),
            ("-0.0", "0", true),
            ("1e23", "100000000000000000000000", true),
            ("9007199254740993", "9007199254740993.0", true),
            ("9007199254740993", "9007199254740992", true),
            ("0.1", "0.1000000000000000055511151231257827", true),
            ("123456789.12345678", "123456789.1234567800", true),
            ("0.1", "0.10000000000000002", false),
            ("9007199254740991.0", "9007199254740990.0", false),
            ("1", "-1", false),
            (r#"{"a":1,"b":[2,{"c":1e23}]}"#, r#"{"b":[2.0, {"c":10e22}],"a":1}"#, true),
            (r#"{"a":1,"b":2}"#, r#"{"a":2,"b":1}"#, false),
            ("[1,2]", "[2,1]", false),
            ("[true,false,null]", "[true, false, null]", true),
            (r#"["1"]"#, r#"["1.0"]"#, false),
            (r#"["\"1"]"#, r#"["\"1.0"]"#, false),
            (r#"["\\",1,"\u00e9"]"#, r#"["\\",1.0,"é"]"#, true),
        ] {
            let is_equal = is_equal(Raw::new(one).unwrap(), Raw::new(other).unwrap());
            assert_eq!(is_equal, expected, "{one} and {other}");
        }
    }

    #[test]
    fn a_queue_gets_one_copy_however_many_bindings_match() {
        let mut exchanges = Exchanges::default();
        exchanges.declare("sales", "topic", true).unwrap();
        for (queue, key) in [("invoices", "order.*"), ("invoices", "#"), ("audit", "#"), ("other", "x")] {
            exchanges.bind("sales", queue, key, Object::EMPTY).unwrap();
        }
        let route = |exchanges: &Exchanges| exchanges.route("sales", "order.paid", Object::EMPTY).unwrap();
        assert!(route(&exchanges).iter().eq(["audit", "invoices"]));
        assert!(exchanges.unbind("sales", "audit", "#", Object::EMPTY));
        exchanges.delete_queue("invoices");
        assert!(route(&exchanges).is_empty());
        assert!(exchanges.delete("sales") && exchanges.bindings.count == 0);
        assert!(exchanges.route("sales", "", Object::EMPTY).is_none());
    }
}
