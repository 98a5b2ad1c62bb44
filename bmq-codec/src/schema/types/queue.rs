//! Opening and closing queues (`docs/protocols/blazingmq.md#s8.6`).

use crate::schema::Text;
use crate::schema::table::*;
use codec_common::{EncodeError, Rule, open_flags};

schema! {
    /// Opens a queue.
    sequence OpenQueue<'a> {
        /// The queue and what the client does with it.
        0 handle_parameters "handleParameters": QueueHandleParameters<'a>,
    }

    /// Confirms that a queue is open.
    sequence OpenQueueResponse<'a> {
        /// The request.
        0 original_request "originalRequest": OpenQueue<'a>,
        /// How the broker routes the messages of the queue.
        1 routing_configuration "routingConfiguration": RoutingConfiguration,
        /// The deduplication window in milliseconds: how long the broker remembers the GUIDs of messages.
        2 deduplication_time_ms "deduplicationTimeMs": i32 = 300_000,
    }

    /// Closes a queue.
    sequence CloseQueue<'a> {
        /// The parameters with which the queue was opened.
        0 handle_parameters "handleParameters": QueueHandleParameters<'a>,
        /// True if the client uses no part of the queue any more.
        1 is_final "isFinal": bool,
    }

    /// Confirms that a queue is closed.
    sequence CloseQueueResponse {}

    /// A queue and what a client does with it.
    sequence QueueHandleParameters<'a> {
        /// The URI of the queue; see [`QueueUri`](crate::QueueUri).
        0 uri "uri": Text<'a>,
        /// The queue id, chosen by the client. The applications of a fan-out queue can share it; `sub_id_info` tells them
        /// apart.
        1 q_id "qId": u32,
        /// The application, for consumers of a fan-out queue.
        2 sub_id_info "subIdInfo": Option<SubQueueIdInfo<'a>>,
        /// The operations that the client uses the queue for.
        3 flags "flags": QueueFlags,
        /// The number of readers: 1 with [`QueueFlags::READ`], otherwise 0.
        4 read_count "readCount": i32,
        /// The number of writers: 1 with [`QueueFlags::WRITE`], otherwise 0.
        5 write_count "writeCount": i32,
        /// Must be 0.
        6 admin_count "adminCount": i32,
    }

    /// An application of a fan-out queue.
    sequence SubQueueIdInfo<'a> {
        /// The id of the application, chosen by the client.
        0 sub_id "subId": u32,
        /// The name of the application.
        1 app_id "appId": Text<'a> = Text::new("__default"),
    }

    /// How the broker routes the messages of a queue.
    sequence RoutingConfiguration {
        /// The routing options.
        0 flags "flags": RoutingFlags,
    }
}

open_flags! {
    /// The operations that a client uses a queue for.
    QueueFlags: u64 {
        /// Reserved. The broker refuses it.
        ADMIN = 1,
        /// The client consumes messages.
        READ = 2,
        /// The client produces messages.
        WRITE = 4,
        /// The client wants acknowledgements for its messages.
        ACK = 8,
    }
}

open_flags! {
    /// How the broker routes the messages of a queue.
    RoutingFlags: u64 {
        /// Messages are delivered at most once.
        AT_MOST_ONCE = 1,
        /// The consumers with the highest priority get the messages.
        DELIVER_CONSUMER_PRIORITY = 2,
        /// All consumers get all messages.
        DELIVER_ALL = 4,
        /// The queue has several applications.
        HAS_MULTIPLE_SUB_STREAMS = 8,
    }
}

macro_rules! flags {
    ($($name:ident)*) => {$(
        impl<'a> Part<'a> for $name {
            const SHAPE: &'static Shape = u64::SHAPE;
            const MISSING: Self = Self(0);

            fn read(&mut self, reader: &mut Reader<'a>, element: &Element<'a>) {
                self.0.read(reader, element);
            }

            fn put(&self, tag: u8, out: &mut dyn Sink) {
                self.0.put(tag, out);
            }
        }
    )*};
}

flags! { QueueFlags RoutingFlags }

impl QueueHandleParameters<'_> {
    /// Reports flags and counts that do not agree. The broker refuses such a request.
    pub fn validate(&self, found: &mut dyn FnMut(EncodeError)) {
        static READ: Rule = Rule("must be positive with the flag READ, otherwise 0");
        static WRITE: Rule = Rule("must be positive with the flag WRITE, otherwise 0");
        static ADMIN: Rule = Rule("the flag ADMIN is reserved");
        static ZERO: Rule = Rule("must be 0");
        let has_reader = self.flags.contains(QueueFlags::READ);
        let has_writer = self.flags.contains(QueueFlags::WRITE);
        for (is_valid, rule, at) in [
            (
                if has_reader { self.read_count > 0 } else { self.read_count == 0 },
                &READ,
                at!(QueueHandleParameters "readCount"),
            ),
            (
                if has_writer { self.write_count > 0 } else { self.write_count == 0 },
                &WRITE,
                at!(QueueHandleParameters "writeCount"),
            ),
            (self.admin_count == 0, &ZERO, at!(QueueHandleParameters "adminCount")),
            (!self.flags.contains(QueueFlags::ADMIN), &ADMIN, at!(QueueHandleParameters "flags")),
        ] {
            if !is_valid {
                found(EncodeError::refused(rule, at));
            }
        }
    }
}
