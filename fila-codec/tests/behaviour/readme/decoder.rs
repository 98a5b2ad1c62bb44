use fila_codec::deployed::Message;
use fila_codec::{FrameDecoder, Header, Layout, Operation, Reassembler};

fn on_bytes(
    decoder: &mut FrameDecoder,
    reassembler: &mut Reassembler,
    chunk: &[u8],
) -> Result<(), Box<dyn std::error::Error>> {
    reassembler.set_layout(Layout::DEPLOYED);
    let mut frames = decoder.frames(chunk);
    loop {
        let frame = match frames.next() {
            Ok(None) => return Ok(()),
            Ok(Some(frame)) => frame,
            Err(error) if error.is_fatal() => return Err(error.into()),
            // One request failed. The header says which one to answer; the rest of its operation is dropped.
            Err(error) => {
                println!("{error}");
                if let Some(header) = Header::of_error(&error) {
                    reassembler.refuse(header)?;
                }
                continue;
            }
        };
        match reassembler.push(frame) {
            Ok(None) => {}
            Ok(Some(operation)) => on_operation(&operation),
            Err(error) if error.is_fatal() => return Err(error.into()),
            Err(error) => println!("{error}"),
        }
    }
}

fn on_operation(operation: &Operation<'_>) {
    match Message::of(operation) {
        Ok((Message::Delivery(delivery), _)) => {
            println!("{} messages for {}", delivery.messages.len(), operation.request_id());
        }
        Ok((message, _)) => println!("{message:?}"),
        // The stream is intact: answer this request with `InvalidFrame` and continue.
        Err(error) => println!("request {}: {error}", operation.request_id()),
    }
}
