//! The commands, responses and event of MessageX, each with its own payload.

use super::{CITIES, QUEUES, Seed, number, order, uuid};
use crate::generate::wanted::json_of_length;
use mx_codec::generate::payloads::{self, Values};
use mx_codec::names;
use serde_json::{Map, Value, json};

impl Values for Seed {
    fn below(&mut self, end: u64) -> u64 {
        Seed::below(self, end)
    }

    fn queue(&mut self) -> String {
        self.pick(&QUEUES).into()
    }

    fn id(&mut self) -> String {
        uuid(self)
    }

    fn headers(&mut self) -> Value {
        json!({ "city": self.pick(&CITIES) })
    }
}

/// Returns the message of a line. `body_len` is the length of the JSON that is published or delivered.
pub(super) fn message(kind: &str, body_len: Option<usize>, seed: &mut Seed) -> Map<String, Value> {
    let body = body_len.map_or_else(|| order(seed), json_of_length);
    let command = seed.pick(names::COMMANDS);
    let request_id = number(seed).to_string();
    let members = match kind {
        "COMMAND" => {
            let (payload, _) = payloads::of_command(command, &body, seed);
            json!({ "version": 1, "command": command, "requestId": request_id, "payload": payload })
        }
        "RESPONSE" => match payloads::of_command(command, &body, seed) {
            (_, Value::Null) => {
                let error = json!({ "code": names::ERR_UNKNOWN_COMMAND, "message": "unknown command" });
                json!({ "version": 1, "requestId": request_id, "success": false, "error": error })
            }
            (_, payload) => {
                json!({ "version": 1, "requestId": request_id, "success": true, "payload": payload })
            }
        },
        _ => {
            let payload = payloads::of_delivery(&body, seed);
            json!({ "version": 1, "event": names::MESSAGE_DELIVERED, "payload": payload })
        }
    };
    members.as_object().cloned().unwrap_or_default()
}
