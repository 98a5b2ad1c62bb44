//! Functions and classes for JavaScript, exported with wasm-bindgen.

use crate::capture::{Capture, Saver, Test};
use crate::codec::{self, Decoder, Encoder};
use wasm_bindgen::JsError;
use wasm_bindgen::prelude::wasm_bindgen;

type Result<T> = std::result::Result<T, JsError>;

fn failed(text: String) -> JsError {
    JsError::new(&text)
}

/// Detects the protocol of a stream from its first bytes. Returns JSON text, or nothing if the protocol is unknown.
#[wasm_bindgen]
#[must_use]
pub fn detect(head: &[u8]) -> Option<String> {
    codec::detect(head)
}

/// Returns the fields of a frame with their bytes, as JSON text.
///
/// # Errors
/// Returns an error if the protocol or an option is unknown.
#[wasm_bindgen]
pub fn explain(protocol: &str, frame: &[u8], options: &str) -> Result<String> {
    codec::explain(protocol, frame, options).map_err(failed)
}

/// Decodes a stream that arrives in chunks.
#[wasm_bindgen(js_name = Decoder)]
#[derive(Debug)]
pub struct JsDecoder(Decoder);

#[wasm_bindgen(js_class = Decoder)]
impl JsDecoder {
    /// Creates a decoder for a stream.
    ///
    /// # Errors
    /// Returns an error if the protocol or an option is unknown.
    #[wasm_bindgen(constructor)]
    pub fn new(protocol: &str, options: &str) -> Result<Self> {
        Decoder::new(protocol, options).map(Self).map_err(failed)
    }

    /// Reads the next bytes, and returns lines.
    pub fn feed(&mut self, chunk: &[u8]) -> String {
        self.0.feed(chunk)
    }

    /// Ends the stream, and returns the remaining lines.
    pub fn finish(&mut self) -> String {
        self.0.finish()
    }

    /// Returns true if no more frames can be found after an error.
    #[wasm_bindgen(getter, js_name = isBroken)]
    #[must_use]
    pub fn is_broken(&self) -> bool {
        self.0.is_broken()
    }
}

/// Encodes lines.
#[wasm_bindgen(js_name = Encoder)]
#[derive(Debug, Default)]
pub struct JsEncoder(Encoder);

#[wasm_bindgen(js_class = Encoder)]
impl JsEncoder {
    /// Creates an encoder for a stream.
    #[wasm_bindgen(constructor)]
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the bytes of a line's frame.
    ///
    /// # Errors
    /// Returns the member that is invalid, and the reason.
    pub fn encode(&mut self, line: &str) -> Result<Vec<u8>> {
        self.0.encode(line).map_err(failed)
    }
}

/// A filter for frames.
#[wasm_bindgen(js_name = Test)]
#[derive(Debug)]
pub struct JsTest(Test);

#[wasm_bindgen(js_class = Test)]
impl JsTest {
    /// Parses a filter.
    ///
    /// # Errors
    /// Returns the position of the error, and the expected input.
    #[wasm_bindgen(constructor)]
    pub fn new(text: &str) -> Result<Self> {
        Test::parse(text).map(Self).map_err(failed)
    }
}

/// Writes a capture with its edits.
#[wasm_bindgen(js_name = Saver)]
#[derive(Debug)]
pub struct JsSaver(Saver);

#[wasm_bindgen(js_class = Saver)]
impl JsSaver {
    /// Returns the usual extension for the saved file.
    #[must_use]
    pub fn extension(&self) -> String {
        self.0.extension().into()
    }

    /// Returns the merged file whose next bytes are needed.
    #[wasm_bindgen(js_name = wantedFile)]
    #[must_use]
    pub fn wanted_file(&self) -> Option<usize> {
        self.0.wanted_file()
    }

    /// Reads the next bytes of the input, and returns the next bytes of the saved file.
    ///
    /// # Errors
    /// Returns an error if the input is not that of the capture.
    pub fn feed(&mut self, chunk: &[u8]) -> Result<Vec<u8>> {
        self.0.feed(chunk).map_err(failed)
    }

    /// Ends the input, and returns the last bytes of the saved file.
    ///
    /// # Errors
    /// Returns an error if the input is not that of the capture.
    pub fn finish(&mut self) -> Result<Vec<u8>> {
        self.0.finish().map_err(failed)
    }
}

/// An index of the frames in a capture.
#[wasm_bindgen(js_name = Capture)]
#[derive(Debug)]
pub struct JsCapture(Capture);

#[wasm_bindgen(js_class = Capture)]
impl JsCapture {
    /// Creates an empty capture.
    ///
    /// # Errors
    /// Returns an error if an option is unknown.
    #[wasm_bindgen(constructor)]
    pub fn new(options: &str) -> Result<Self> {
        Capture::new(options).map(Self).map_err(failed)
    }

    /// Reserves memory for a capture of this size.
    ///
    /// # Errors
    /// Returns an error if there is not enough memory.
    pub fn reserve(&mut self, bytes: usize) -> Result<()> {
        self.0.reserve(bytes).map_err(failed)
    }

    /// Reads the next bytes.
    ///
    /// # Errors
    /// Returns an error if there is not enough memory.
    pub fn feed(&mut self, chunk: &[u8]) -> Result<()> {
        self.0.feed(chunk).map_err(failed)
    }

    /// Ends the capture.
    ///
    /// # Errors
    /// Returns an error if there is not enough memory.
    pub fn finish(&mut self) -> Result<()> {
        self.0.finish().map_err(failed)
    }

    /// Returns the number of frames.
    #[wasm_bindgen(getter)]
    #[must_use]
    pub fn length(&self) -> usize {
        self.0.len()
    }

    /// Returns the offsets of the frames from `from` on.
    #[must_use]
    pub fn offsets(&self, from: usize) -> Vec<f64> {
        self.0.frames().offsets.get(from..).unwrap_or_default().to_vec()
    }

    /// Returns the lengths of the frames from `from` on.
    #[must_use]
    pub fn lengths(&self, from: usize) -> Vec<u32> {
        self.0.lengths(from)
    }

    /// Returns the types of the frames from `from` on, as indices into `kinds`.
    #[must_use]
    pub fn types(&self, from: usize) -> Vec<u16> {
        self.0.frames().types.get(from..).unwrap_or_default().to_vec()
    }

    /// Returns the marks of the frames from `from` on.
    #[must_use]
    pub fn marks(&self, from: usize) -> Vec<u8> {
        self.0.frames().marks.get(from..).unwrap_or_default().to_vec()
    }

    /// Returns the connections of the frames from `from` on.
    #[must_use]
    pub fn conns(&self, from: usize) -> Vec<u32> {
        self.0.frames().conns.get(from..).unwrap_or_default().to_vec()
    }

    /// Returns the protocol and name of each type so far, alternately.
    #[must_use]
    pub fn kinds(&self) -> Vec<String> {
        self.0.frames().kinds().iter().flat_map(|kind| kind.names()).collect()
    }

    /// Returns the notes since the last call.
    pub fn notes(&mut self) -> String {
        self.0.notes()
    }

    /// Returns the line of a frame.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    pub fn line(&self, index: usize) -> Result<String> {
        self.0.line(index).map_err(failed)
    }

    /// Describes a frame in a few words.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    pub fn summary(&self, index: usize) -> Result<String> {
        self.0.summary(index).map_err(failed)
    }

    /// Returns the bytes of a frame for display, including edits.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    pub fn bytes(&self, index: usize) -> Result<Vec<u8>> {
        self.0.shown(index).map_err(failed)
    }

    /// Returns the original bytes of a frame for display.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    pub fn original(&self, index: usize) -> Result<Vec<u8>> {
        self.0.shown_original(index).map_err(failed)
    }

    /// Returns the bytes of a frame for saving, including edits.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    pub fn saved(&self, index: usize) -> Result<Vec<u8>> {
        self.0.bytes(index).map(<[u8]>::to_vec).map_err(failed)
    }

    /// Returns the fields of a frame with their bytes.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    pub fn explain(&self, index: usize) -> Result<String> {
        self.0.explain(index).map_err(failed)
    }

    /// Returns the requests that a frame answers, and the responses to it.
    #[must_use]
    pub fn related(&self, index: usize) -> String {
        self.0.related(index)
    }

    /// Replaces a member of a frame's line, and encodes the frame again.
    ///
    /// # Errors
    /// Returns an error if the frame or member does not exist, the line cannot be encoded, or the edit has no effect.
    pub fn edit(&mut self, index: usize, path: &str, value: &str) -> Result<()> {
        self.0.edit(index, path, value).map_err(failed)
    }

    /// Returns a frame and its copies, which share their edits.
    #[must_use]
    pub fn copies(&self, index: usize) -> Vec<u32> {
        self.0.copies(index).into_iter().map(|index| index as u32).collect()
    }

    /// Undoes the edits of a frame.
    pub fn revert(&mut self, index: usize) {
        self.0.revert(index);
    }

    /// Returns true if a frame has edits.
    #[wasm_bindgen(js_name = isEdited)]
    #[must_use]
    pub fn is_edited(&self, index: usize) -> bool {
        self.0.is_edited(index)
    }

    /// Returns a saver with the current edits.
    #[must_use]
    pub fn saver(&self) -> JsSaver {
        JsSaver(self.0.saver())
    }

    /// Returns the frames between `from` and `to` that match a filter.
    ///
    /// # Errors
    /// Returns an error if a frame does not exist.
    pub fn matches(&self, test: &JsTest, from: usize, to: usize) -> Result<Vec<u32>> {
        self.0.matches(&test.0, from, to).map_err(failed)
    }

    /// Describes a frame by its first message that matches a filter.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    #[wasm_bindgen(js_name = summaryMatching)]
    pub fn summary_matching(&self, test: &JsTest, index: usize) -> Result<String> {
        self.0.summary_matching(&test.0, index).map_err(failed)
    }

    /// Returns true if a frame contains a compressed message.
    #[wasm_bindgen(js_name = isCompressed)]
    #[must_use]
    pub fn is_compressed(&self, index: usize) -> bool {
        self.0.is_compressed(index)
    }

    /// Prepares to read several packet captures, merged by time.
    pub fn merge(&mut self, files: usize) {
        self.0.merge(files);
    }

    /// Reads the next bytes of a merged file in a first pass.
    pub fn survey(&mut self, file: usize, chunk: &[u8]) {
        self.0.survey(file, chunk);
    }

    /// Returns the merged file whose next bytes are needed.
    #[wasm_bindgen(js_name = wantedFile)]
    #[must_use]
    pub fn wanted_file(&self) -> Option<usize> {
        self.0.wanted_file()
    }

    /// Returns the number of messages.
    ///
    /// # Errors
    /// Returns an error if the messages are not known.
    #[wasm_bindgen(js_name = messageCount)]
    pub fn message_count(&self) -> Result<usize> {
        self.0.message_count().map_err(failed)
    }

    /// Returns the row of a message.
    ///
    /// # Errors
    /// Returns an error if the message does not exist.
    pub fn message(&self, index: usize) -> Result<String> {
        self.0.message(index).map_err(failed)
    }

    /// Returns the inflated payload of a message, if it was captured.
    ///
    /// # Errors
    /// Returns an error if the message does not exist.
    pub fn payload(&self, index: usize) -> Result<Option<Vec<u8>>> {
        Ok(self.0.record(index).map_err(failed)?.payload().map(<[u8]>::to_vec))
    }

    /// Returns the payload of a message for people, if it was captured.
    ///
    /// # Errors
    /// Returns an error if the message does not exist.
    #[wasm_bindgen(js_name = readablePayload)]
    pub fn readable_payload(&self, index: usize) -> Result<Option<String>> {
        Ok(self.0.record(index).map_err(failed)?.readable_payload())
    }

    /// Returns the messages between `from` and `to` that match a filter.
    ///
    /// # Errors
    /// Returns an error if the filter is invalid.
    #[wasm_bindgen(js_name = matchingMessages)]
    pub fn matching_messages(&self, filter: &str, from: usize, to: usize) -> Result<Vec<u32>> {
        self.0.matching_messages(filter, from, to).map_err(failed)
    }

    /// Returns the connections with their consumers.
    ///
    /// # Errors
    /// Returns an error if the messages are not known.
    pub fn clients(&self) -> Result<String> {
        self.0.clients().map_err(failed)
    }

    /// Returns the number of messages by fate and over time.
    ///
    /// # Errors
    /// Returns an error if the messages are not known.
    pub fn overview(&self) -> Result<String> {
        self.0.overview().map_err(failed)
    }
}
