//! Tells the applications of a fan-out queue apart if they share a connection, and so the id of the queue.

use crate::Line;
use crate::model::Facts;
use crate::model::queues::Numbers;
use serde_json::Value;

/// For each sub-queue and each subscription of a queue id, whether its application is wanted.
#[derive(Clone, Debug, Default)]
pub(super) struct Apps {
    sub_queues: Numbers<bool>,
    subscriptions: Numbers<bool>,
    /// The queue ids that an unwanted application uses.
    shared: Numbers<()>,
}

impl Apps {
    /// Returns true if a message of a frame may be for an unwanted application. Only its line can tell, which is slow to make.
    pub(super) fn may_exclude(&self, facts: &Facts) -> bool {
        let mut ids = facts.items.iter().filter_map(|item| item.queue_id());
        ids.any(|id| self.shared.get(facts.origin.conn, id).is_some())
    }

    /// Returns true if a BlazingMQ frame is known to concern only unwanted applications. `is_wanted` gets a queue id and an
    /// app id. Pass all frames in order, so that the ids are known.
    pub(super) fn excludes(
        &mut self,
        facts: &Facts,
        line: &Line,
        is_wanted: impl Fn(u64, &str) -> bool,
    ) -> bool {
        let conn = facts.origin.conn;
        let Some(message) = line.json.get("message") else { return false };
        if let Value::Array(items) = &message["messages"] {
            return items.iter().all(|item| self.excludes_item(conn, item));
        }
        let (Some(queue), Some(Value::String(app))) = (find(message, "qId"), find(message, "appId")) else {
            return false;
        };
        let queue_id = queue.as_u64().unwrap_or(0);
        let is_wanted = is_wanted(queue_id, app);
        if !is_wanted {
            self.shared.set(conn, queue_id, ());
        }
        if let Some(id) = find(message, "subId") {
            self.sub_queues.set(conn, key(queue, id), is_wanted);
            // The subscription of this older request has the id of its sub-queue.
            if facts.name().is_some_and(|name| name.starts_with("configureQueueStream")) {
                self.subscriptions.set(conn, key(queue, id), is_wanted);
            }
        }
        for subscription in find(message, "subscriptions").into_iter().flat_map(list) {
            self.subscriptions.set(conn, key(queue, &subscription["sId"]), is_wanted);
        }
        !is_wanted
    }

    fn excludes_item(&self, conn: Option<u64>, item: &Value) -> bool {
        let is_unwanted =
            |ids: &Numbers<bool>, id: &Value| ids.get(conn, key(&item["queueId"], id)) == Some(&false);
        if let Some(id) = item.get("subQueueId") {
            return is_unwanted(&self.sub_queues, id);
        }
        let mut ids = list(&item["options"])
            .flat_map(|option| list(&option["ids"]).chain(list(&option["infos"]).map(|info| &info["id"])))
            .peekable();
        ids.peek().is_some() && ids.all(|id| is_unwanted(&self.subscriptions, id))
    }

    /// Forgets the ids of a connection that has ended.
    #[cfg(feature = "cli")]
    pub(super) fn forget(&mut self, conn: u64) {
        self.sub_queues.forget(conn);
        self.subscriptions.forget(conn);
        self.shared.forget(conn);
    }
}

/// Joins two ids of 32 bits.
fn key(queue: &Value, id: &Value) -> u64 {
    queue.as_u64().unwrap_or(0) << 32 | id.as_u64().unwrap_or(0)
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// Returns a member at any depth, because a response wraps its request.
fn find<'v>(value: &'v Value, name: &str) -> Option<&'v Value> {
    let members = value.as_object()?;
    members.get(name).or_else(|| members.values().find_map(|value| find(value, name)))
}
