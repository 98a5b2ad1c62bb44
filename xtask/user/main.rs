//! A program outside the workspace, for the step `packages`.

use bmq_codec::{NewPut, PutBuilder, PutMessage};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut event = PutBuilder::new(Vec::new());
    event.push(&NewPut { payload: b"hello", ..NewPut::default() })?;
    println!("{}", str::from_utf8(PutMessage::decode(&event.into_buffer()[8..])?.plain_payload()?)?);
    Ok(())
}
