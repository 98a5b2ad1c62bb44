//! A new user's first program with `Framed`, written without the manual. Keep it as it is: it shows what such a user expects.

use bmq_codec::compression::Inflater;
use bytes::{Bytes, BytesMut};
use futures_util::{SinkExt, StreamExt};
use tokio_util::codec::Framed;
type Result = std::result::Result<(), Box<dyn std::error::Error>>;

thread_local! {
    static PRINTED: std::cell::RefCell<Vec<String>> = const { std::cell::RefCell::new(Vec::new()) };
}

/// Collects the lines that the program prints.
macro_rules! println {
    ($($argument:tt)*) => {{
        let line = format!($($argument)*);
        PRINTED.with_borrow_mut(|lines| lines.push(line))
    }};
}

#[tokio::test]
async fn the_first_guess_compiles_and_runs() -> Result {
    bmq().await?;
    fila().await?;
    mx().await?;
    let printed = PRINTED.take();
    assert_eq!(printed.len(), 4, "{printed:#?}");
    assert!(printed[0].starts_with(r#"bmq b"hello""#), "{printed:#?}");
    assert_eq!(printed[1], r#"fila b"hello""#);
    assert!(printed[2].contains("PUBLISH") && printed[3].contains("QUEUE_DECLARE"), "{printed:#?}");
    Ok(())
}

async fn bmq() -> Result {
    use bmq_codec::{Body, Event, FrameCodec, NewPut, PutBuilder};
    let (a, b) = tokio::io::duplex(4096);
    let mut client = Framed::new(a, FrameCodec::default());
    let mut event = PutBuilder::new(BytesMut::new());
    event.push(&NewPut { queue_id: 1, payload: b"hello", ..NewPut::default() })?;
    client.send(event.into_buffer().freeze()).await?;
    SinkExt::<Bytes>::close(&mut client).await?;
    let mut server = Framed::new(b, FrameCodec::default());
    while let Some(bytes) = server.next().await {
        let bytes: Bytes = bytes?;
        if let Body::Put(messages) = Event::decode(&bytes)?.body()? {
            for message in messages {
                let owned = bmq_codec::OwnedMessage::new(&message?, &mut Inflater::new(), 1 << 20)?;
                let shared = bytes.as_ptr_range().contains(&owned.payload().as_ptr());
                println!("bmq {:?} shares the frame: {shared}", owned.payload());
            }
        }
    }
    Ok(())
}

async fn fila() -> Result {
    use fila_codec::deployed::{Enqueue, EnqueueMessage, Message};
    use fila_codec::{Frame, FrameCodec, LIMITS, RequestId};
    let (a, b) = tokio::io::duplex(4096);
    let mut client = Framed::new(a, FrameCodec::new(LIMITS));
    let messages = [EnqueueMessage { queue: "jobs".into(), payload: b"hello".into(), ..Default::default() }];
    client.send((RequestId(1), Enqueue { messages: (&messages).into() })).await?;
    drop(client);
    let mut server = Framed::new(b, FrameCodec::new(LIMITS));
    while let Some(bytes) = server.next().await {
        let bytes = bytes?;
        if let (Message::Enqueue(enqueue), _) = Message::of(&Frame::decode(&bytes)?.operation())? {
            for message in enqueue.messages {
                println!("fila {:?}", bytes.slice_ref(message.payload.as_bytes()));
            }
        }
    }
    Ok(())
}

async fn mx() -> Result {
    use mx_codec::payload::QueueDeclare;
    use mx_codec::{Command, Envelope, FrameCodec, LIMITS, json::Object, names};
    let (a, b) = tokio::io::duplex(4096);
    let mut client = Framed::new(a, FrameCodec::new(LIMITS));
    client.send(Command::new(names::PUBLISH, "1", Object::new(r#"{"message":"hello"}"#)?)).await?;
    client.send(("2", QueueDeclare { name: "orders".into(), ..QueueDeclare::default() })).await?;
    drop(client);
    let mut server = Framed::new(b, FrameCodec::new(LIMITS));
    while let Some(bytes) = server.next().await {
        println!("mx {:?}", Envelope::decode(&bytes?, &LIMITS)?.message());
    }
    Ok(())
}
