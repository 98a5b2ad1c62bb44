//! Encoding messages with `tokio_util::codec`.

use bytes::BytesMut;
use codec_common::frame::FrameCodecError;
use tokio_util::codec::Encoder;

use crate::{Command, Encode, Envelope, Event, FrameCodec, Message, Response};

macro_rules! encoders {
    ($($name:ident)+) => {$(
        impl Encoder<$name<'_>> for FrameCodec {
            type Error = FrameCodecError;

            /// Appends the message to `out` as a frame. After an error, `out` is unchanged.
            fn encode(&mut self, message: $name<'_>, out: &mut BytesMut) -> Result<(), FrameCodecError> {
                Encode::encode(&message, out, self.send_limits())?;
                Ok(())
            }
        }
    )+};
}

encoders! { Command Response Event Message Envelope }

#[cfg(feature = "serde")]
mod requests {
    use bytes::BytesMut;
    use codec_common::frame::{EncodeWithId, PREFIX};
    use codec_common::invariant::certain;

    use crate::limits::max_text;
    use crate::payload::Request;
    use crate::session::deliverable::check_frame;
    use crate::{EncodeError, Limits, Mx, fields, names};

    impl<I: AsRef<str>, R: Request> EncodeWithId<I, R> for Mx {
        fn encode_with_id(id: I, request: R, limits: &Limits, out: &mut BytesMut) -> Result<(), EncodeError> {
            let start = out.len();
            // `Request::encode` knows only the limit of the protocol.
            let text_len = request.encode(id.as_ref(), out)?.saturating_sub(PREFIX);
            if text_len > max_text(limits) {
                out.truncate(start);
                return Err(EncodeError::too_long(text_len, max_text(limits), &fields::COMMAND));
            }
            if R::COMMAND == names::PUBLISH {
                let frame = certain(out.get(start..));
                check_frame(&request, frame).inspect_err(|_| out.truncate(start))?;
            }
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{LIMITS, json::Object};
    use tokio_util::codec::Decoder;

    #[test]
    fn encodes_messages_and_decodes_frames() {
        let mut codec = FrameCodec::new(LIMITS);
        let mut stream = BytesMut::new();
        let event = Event::new("E", Object::EMPTY);
        codec.encode(event, &mut stream).unwrap();
        codec.encode(Message::from(event), &mut stream).unwrap();
        for _ in 0..2 {
            let frame = codec.decode(&mut stream).unwrap().unwrap();
            let envelope = Envelope::decode(&frame, &LIMITS).unwrap();
            assert_eq!(envelope.message(), &Message::from(event));
        }
        assert!(stream.is_empty());
        codec.set_send_limits(LIMITS.with_max_frame(10));
        assert!(matches!(codec.encode(event, &mut stream), Err(FrameCodecError::Encode(_))));
        assert!(stream.is_empty());
    }
}
