// The baseline: codecs for the measured messages, as one would write them for Node. They return the same values
// as the package, check lengths, and compute the CRC. They have no properties or continuation.

import { deflateSync, inflateSync } from "node:zlib";

/** The bit of zlib in the second word of a BlazingMQ message. */
const ZLIB = 1 << 5;

/** Finds the frames of a stream. With `copies`, each chunk is appended to a buffer, which is the usual way. */
function decoder(lengthOf, decode, copies) {
  let pending = Buffer.alloc(0);
  return {
    feed(chunk) {
      const bytes = copies || pending.length > 0 ? Buffer.concat([pending, chunk]) : chunk;
      const frames = [];
      let at = 0;
      while (bytes.length - at >= 4) {
        const length = lengthOf(bytes.readUInt32BE(at));
        if (length < 8) throw new Error("the frame is too short");
        if (bytes.length - at < length) break;
        frames.push(decode(bytes.subarray(at, at + length)));
        at += length;
      }
      pending = bytes.subarray(at);
      return frames;
    },
  };
}

function decodePush(event) {
  if ((event[4] & 0x3f) !== 4) throw new Error("not a PUSH");
  const messages = [];
  for (let at = 4 * event[5]; at < event.length; ) {
    const first = event.readUInt32BE(at);
    const second = event.readUInt32BE(at + 4);
    const options = at + 4 * (second & 31);
    const data = options + 4 * (second >>> 8);
    const end = at + 4 * (first & 0x0fff_ffff);
    if (end > event.length || data >= end) throw new Error("wrong length");
    const payload = event.subarray(data, end - event[end - 1]);
    messages.push({
      queueId: event.readUInt32BE(at + 8),
      guid: event.toString("hex", at + 12, at + 28).toUpperCase(),
      flags: first >>> 28,
      subQueueId: data > options ? event.readUInt32BE(options + 4) : 0,
      payload: second & ZLIB ? inflateSync(payload) : payload,
    });
    at = end;
  }
  return { type: "PUSH", messages };
}

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f6_3b78 : crc >>> 1;
  return crc;
});

function crc32c(bytes) {
  let crc = -1;
  for (let at = 0; at < bytes.length; at++) crc = (crc >>> 8) ^ CRC_TABLE[(crc ^ bytes[at]) & 0xff];
  return ~crc >>> 0;
}

function encodePut(frame) {
  const messages = frame.messages.map((message) => (message.compression ? { ...message, payload: deflateSync(message.payload) } : message));
  const lengthOf = ({ payload }) => 36 + payload.length + 4 - (payload.length % 4);
  const event = Buffer.alloc(messages.reduce((sum, message) => sum + lengthOf(message), 8));
  event.writeUInt32BE(event.length, 0);
  event[4] = 0x42;
  event[5] = 2;
  let at = 8;
  for (const message of messages) {
    const { queueId, guid, payload } = message;
    const length = lengthOf(message);
    event.writeUInt32BE(length / 4, at);
    event.writeUInt32BE(message.compression ? ZLIB | 9 : 9, at + 4);
    event.writeUInt32BE(queueId, at + 8);
    event.write(guid, at + 12, "hex");
    event.writeUInt32BE(crc32c(payload), at + 28);
    event.set(payload, at + 36);
    event.fill(length - 36 - payload.length, at + 36 + payload.length, at + length);
    at += length;
  }
  return event;
}

class Reader {
  constructor(bytes, at) {
    this.bytes = bytes;
    this.at = at;
  }

  skip(length) {
    if (this.at + length > this.bytes.length) throw new Error("truncated");
    this.at += length;
    return this.at - length;
  }

  u16() {
    return this.bytes.readUInt16BE(this.skip(2));
  }

  u32() {
    return this.bytes.readUInt32BE(this.skip(4));
  }

  u64() {
    return this.u32() * 2 ** 32 + this.u32();
  }

  text() {
    return this.bytes.toString("utf8", this.skip(this.u16()), this.at);
  }

  blob() {
    return this.bytes.subarray(this.skip(this.u32()), this.at);
  }

  uuid() {
    const hex = this.bytes.toString("hex", this.skip(16), this.at);
    return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
  }

  map() {
    const entries = [];
    for (let count = this.u16(); count > 0; count--) entries.push([this.text(), this.text()]);
    return entries;
  }
}

function decodeDelivery(frame) {
  if (frame[4] !== 0x14) throw new Error("not a Delivery");
  const reader = new Reader(frame, 10);
  const messages = [];
  for (let count = reader.u32(); count > 0; count--) {
    messages.push({
      message_id: reader.uuid(),
      queue: reader.text(),
      headers: reader.map(),
      payload: reader.blob(),
      fairness_key: reader.text(),
      weight: reader.u32(),
      attempt_count: reader.u32(),
      redrive_count: reader.u32(),
      enqueued_at: reader.u64(),
      leased_at: reader.u64(),
      lease_expires_at: reader.u64(),
    });
  }
  return { type: "Delivery", request_id: frame.readUInt32BE(6), messages };
}

function encodeEnqueue({ request_id, messages }) {
  let length = 14;
  for (const { queue, headers, payload } of messages) {
    length += 12 + Buffer.byteLength(queue) + payload.length;
    for (const [key, value] of headers) length += 4 + Buffer.byteLength(key) + Buffer.byteLength(value);
  }
  const frame = Buffer.alloc(length);
  frame.writeUInt32BE(length - 4, 0);
  frame[4] = 0x10;
  frame.writeUInt32BE(request_id, 6);
  let at = frame.writeUInt32BE(messages.length, 10);
  const text = (value) => {
    const written = frame.write(value, at + 2);
    at = frame.writeUInt16BE(written, at) + written;
  };
  for (const { queue, headers, payload } of messages) {
    text(queue);
    at = frame.writeUInt16BE(headers.length, at);
    for (const [key, value] of headers) {
      text(key);
      text(value);
    }
    at = frame.writeUInt32BE(payload.length, at);
    frame.set(payload, at);
    // The four optional fields are absent.
    at += payload.length + 4;
  }
  return frame;
}

function encodeJson(message) {
  const text = JSON.stringify(message);
  const frame = Buffer.allocUnsafe(4 + Buffer.byteLength(text));
  frame.writeUInt32BE(frame.write(text, 4), 0);
  return frame;
}

export const mx = { encode: encodeJson };
export const bmq = { decoder: (copies) => decoder((word) => word, decodePush, copies), encode: encodePut };
export const fila = { decoder: (copies) => decoder((word) => word + 4, decodeDelivery, copies), encode: encodeEnqueue };
