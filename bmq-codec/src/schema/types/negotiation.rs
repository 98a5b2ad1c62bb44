//! Negotiation (`docs/protocols/blazingmq.md#s8.4`).

use super::Status;
use crate::schema::Text;
use crate::schema::table::*;
use codec_common::{EncodeError, Rule};

schema! {
    /// The contents of the first CONTROL event of a connection in each direction.
    message NegotiationMessage<'a> {
        /// A client introduces itself.
        0 "clientIdentity" => ClientIdentity(ClientIdentity<'a>),
        /// The broker accepts or refuses the client.
        1 "brokerResponse" => BrokerResponse(BrokerResponse<'a>),
        /// Retired.
        2 "placeHolder" => PlaceHolder(PlaceHolder),
    }

    /// Describes a client or a broker.
    ///
    /// `Default` describes a client, with the version and language of a current official library.
    sequence ClientIdentity<'a> {
        /// The protocol version, which is 1.
        0 protocol_version "protocolVersion": i32 = 0; 1,
        /// The version of the library: major × 10000 + minor × 100 + patch. The broker refuses old versions.
        1 sdk_version "sdkVersion": i32 = 999_999,
        /// The kind of peer.
        2 client_type "clientType": ClientType = ClientType::E_UNKNOWN; ClientType::E_TCPCLIENT,
        /// The name of the process.
        3 process_name "processName": Text<'a>,
        /// The process id.
        4 pid "pid": i32,
        /// The number of the session in the process.
        5 session_id "sessionId": i32 = 1,
        /// The host name. If it is empty, the broker uses the address of the connection.
        6 host_name "hostName": Text<'a>,
        /// The features that the peer supports; see [`Features`](crate::Features).
        7 features "features": Text<'a>,
        /// The name of the cluster; empty for clients.
        8 cluster_name "clusterName": Text<'a>,
        /// The number of the node in the cluster; -1 for clients.
        9 cluster_node_id "clusterNodeId": i32 = -1,
        /// The language of the library.
        10 sdk_language "sdkLanguage": ClientLanguage = ClientLanguage::E_CPP,
        /// How the peer generates GUIDs.
        11 guid_info "guidInfo": GuidInfo<'a>,
        /// Free text about the library.
        12 user_agent "userAgent": Text<'a>,
    }

    /// The kind of a peer.
    enumeration ClientType {
        /// Unknown. The broker closes the connection.
        E_UNKNOWN = 0,
        /// A client.
        E_TCPCLIENT = 1,
        /// A broker.
        E_TCPBROKER = 2,
        /// A client that sends admin commands.
        E_TCPADMIN = 3,
    }

    /// The language of a library.
    enumeration ClientLanguage {
        /// Any other language.
        E_UNKNOWN = 0,
        /// C++.
        E_CPP = 1,
        /// Java.
        E_JAVA = 2,
    }

    /// How a peer generates GUIDs. Peers that use correlation ids instead have an empty client id.
    sequence GuidInfo<'a> {
        /// The client id in the GUIDs, as 12 upper-case hexadecimal digits; see [`client_id_bytes`](Self::client_id_bytes).
        0 client_id "clientId": Text<'a>,
        /// The time at which the tick of the GUIDs was 0, in nanoseconds since 1970.
        1 nano_seconds_from_epoch "nanoSecondsFromEpoch": i64,
    }

    /// Accepts or refuses a client.
    sequence BrokerResponse<'a> {
        /// Success, or the reason why the client is refused.
        0 result "result": Status<'a>,
        /// The protocol version, which is 1.
        1 protocol_version "protocolVersion": i32 = 0; 1,
        /// The version of the broker.
        2 broker_version "brokerVersion": i32,
        /// True if the client should update its library.
        3 is_deprecated_sdk "isDeprecatedSdk": bool,
        /// Describes the broker.
        4 broker_identity "brokerIdentity": ClientIdentity<'a>,
        /// The interval in milliseconds at which to check that the peer is alive. Zero or less switches this off.
        5 heartbeat_interval_ms "heartbeatIntervalMs": i32 = 3_000,
        /// How many heartbeat requests may stay without any event before the connection is closed.
        6 max_missed_heartbeats "maxMissedHeartbeats": i32 = 10,
    }

    /// Retired.
    sequence PlaceHolder {}
}

impl ClientIdentity<'_> {
    /// Reports text that is not printable ASCII. The broker logs all text of a client.
    pub fn validate(&self, found: &mut dyn FnMut(EncodeError)) {
        static PRINTABLE: Rule = Rule("must be printable ASCII");
        for (text, at) in [
            (self.process_name, at!(ClientIdentity "processName")),
            (self.host_name, at!(ClientIdentity "hostName")),
            (self.features, at!(ClientIdentity "features")),
            (self.cluster_name, at!(ClientIdentity "clusterName")),
            (self.guid_info.client_id, at!(GuidInfo "clientId")),
            (self.user_agent, at!(ClientIdentity "userAgent")),
        ] {
            if !text.as_bytes().iter().all(|byte| matches!(byte, b' '..=b'~')) {
                found(EncodeError::refused(&PRINTABLE, at));
            }
        }
    }
}

impl GuidInfo<'_> {
    /// The client id as in [`MessageGuid::client_id`](crate::MessageGuid::client_id); `None` if the text is not 12
    /// upper-case hexadecimal digits.
    ///
    /// ```
    /// use bmq_codec::schema::{GuidInfo, Text};
    /// let digits = GuidInfo::client_id_digits([0x2F, 0xF2, 0xFE, 0xE1, 0x26, 0xE0]);
    /// assert_eq!(&digits, b"2FF2FEE126E0");
    /// let info = GuidInfo { client_id: Text::from_bytes(&digits), ..GuidInfo::default() };
    /// assert_eq!(info.client_id_bytes(), Some([0x2F, 0xF2, 0xFE, 0xE1, 0x26, 0xE0]));
    /// ```
    #[must_use]
    pub fn client_id_bytes(&self) -> Option<[u8; 6]> {
        let digits: &[u8; 12] = self.client_id.as_bytes().try_into().ok()?;
        let mut id = [0; 6];
        for (octet, pair) in id.iter_mut().zip(digits.as_chunks::<2>().0) {
            for digit in pair {
                let value = match digit {
                    b'0'..=b'9' => digit & 0x0F,
                    b'A'..=b'F' => (digit & 0x0F).saturating_add(9),
                    _ => return None,
                };
                *octet = *octet << 4 | value;
            }
        }
        Some(id)
    }

    /// The text for a client id.
    #[must_use]
    pub fn client_id_digits(client_id: [u8; 6]) -> [u8; 12] {
        let mut digits = [0; 12];
        for (pair, octet) in digits.as_chunks_mut::<2>().0.iter_mut().zip(client_id) {
            *pair = [octet >> 4, octet & 0x0F].map(|digit| match digit {
                0..=9 => digit | b'0',
                _ => digit.saturating_add(b'A' - 10),
            });
        }
        digits
    }
}
