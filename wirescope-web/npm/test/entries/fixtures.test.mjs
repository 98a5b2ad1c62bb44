// The entries agree with the inspector on every fixture, in any split, and encode what they decode.

import assert from "node:assert/strict";
import { test } from "node:test";
import { load, stringify } from "broker-codecs";
import { decode, plain } from "./compare.mjs";
import { streams } from "./streams.mjs";

const inspector = await load();

/** Removes the differences between lines and frames that are only a matter of form. */
function normal(value) {
  if (Array.isArray(value)) return value.map(normal);
  if (typeof value !== "object" || value === null) return value;
  if (Object.keys(value).join() === "hex") return value.hex;
  const members = Object.entries(value).filter(([, member]) => member !== undefined && !(Array.isArray(member) && member.length === 0));
  return Object.fromEntries(members.map(([name, member]) => [name, normal(member)]));
}

function subscriptionsOf(option) {
  if (option.packed) return [{ id: 0, rda: option.rda }];
  return option.infos ?? option.ids?.map((id) => ({ id })) ?? [];
}

function bmqMessage({ queueId, guid, flags, compression, schemaId, payload, properties, options, correlationId }) {
  return {
    ...{ queueId, guid, flags, compression, schemaId, correlationId },
    payload: payload ?? "",
    properties: properties.map((item) => (item.type === "CHAR" ? { ...item, value: Number.parseInt(item.value, 16) } : item)),
    subscriptions: options.flatMap(subscriptionsOf),
    groupId: options.find(({ type }) => type === "MSG_GROUP_ID")?.id,
  };
}

/** For each protocol: returns the frame that a correct line with these bytes describes, or none. */
const FRAME_OF = {
  bmq({ type, message }, bytes) {
    if (type === "PUT" || type === "PUSH") return { type, messages: message.messages.map(bmqMessage) };
    if (type === "ACK") return { type, messages: message.messages.map((ack) => ({ ...ack, reserved: undefined })) };
    if (["CONFIRM", "REJECT", "CONTROL", "AUTHENTICATION"].includes(type)) return { type, ...message };
    return /^HEARTBEAT/.test(type) ? { type } : { type, body: plain(bytes.subarray(4 * bytes[5])) };
  },
  fila({ type, layout = "specified", request_id, message, flags, frames }) {
    if (typeof type === "number" && frames > 1 && flags === 0) return { type, layout, request_id, body: null };
    return message && { type, layout, request_id, ...message };
  },
  mx({ type, message }, bytes) {
    const frame = JSON.parse(bytes.toString("utf8", 4));
    for (const name of ["command", "event", "requestId", "success"]) {
      if (name in message) assert.equal(frame[name], message[name]);
    }
    return { ...frame, type };
  },
};

const errorOf = ({ reason, fatal, message, field, offset }) => (message === "frame" ? { reason, fatal } : { reason, message, field, offset });

/** Returns what the inspector reads from a stream: frames, and only the error of malformed ones. */
function expected({ protocol, bytes, options }) {
  const strict = options.dialect === "official";
  return inspector[protocol].decode(bytes, { ...options, strict, showSecrets: true, names: true }).flatMap((line) => {
    if (line.error) return [{ error: errorOf(line.error.layer === "message" ? line.error : { ...line.error, message: "frame" }) }];
    return FRAME_OF[protocol](line, bytes.subarray(line.offset, line.offset + line.length)) ?? [];
  });
}

/** Keeps only the first error of an event with malformed messages, as the inspector's lines do. */
function found(frames) {
  return frames.flatMap((frame, index) => {
    if (frame.type !== "malformed") return frames[index + 1]?.item === undefined ? [frame] : [];
    const isFurther = frame.item !== undefined && frames[index - 1].type === "malformed";
    return isFurther ? [] : [{ error: errorOf(frame.error) }];
  });
}

/** Rounds bigints, as `JSON.parse` does. */
function rounded(value) {
  if (Array.isArray(value)) return value.map(rounded);
  if (typeof value !== "object" || value === null) return typeof value === "bigint" ? Number(value) : value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, rounded(member)]));
}

/** Sets the layout that a Fila stream ends with. Until a stream shows its layout, the entry and the inspector assume different ones. */
function withLayout(stream) {
  if (stream.protocol !== "fila") return stream;
  const isDeployed = inspector.fila.decode(stream.bytes).some(({ layout }) => layout === "deployed");
  return { ...stream, options: { layout: isDeployed ? "deployed" : "specified" } };
}

/** Returns the bytes of a BlazingMQ line with the schema ids that the entry writes. */
function withoutSchemas(line, bytes) {
  if (!line.message.messages?.some(({ schemaId }) => schemaId > 1)) return bytes;
  const messages = line.message.messages.map((message) => ({ ...message, schemaId: Math.min(message.schemaId, 1) }));
  return inspector.bmq.encode({ ...line, message: { messages } });
}

/** Returns true if the official BlazingMQ broker would ignore an expression of a frame. */
function hasIgnoredExpression({ control }) {
  const subscriptions = control?.configureStream?.streamParameters.subscriptions ?? [];
  return subscriptions.some(({ expression }) => expression.text !== "" && expression.version !== "E_VERSION_1");
}

/** Returns true if Fila's specification forbids the request id of a frame. The deployed layout has no rules. */
function hasForbiddenId({ type, layout, request_id: id }) {
  if (layout !== "specified" || typeof type === "number" || type === "Error" || type === "Disconnect") return false;
  if (type.startsWith("Handshake")) return id !== 0;
  return id === 0 || (type === "Ping" || type === "Pong" ? id === 2 ** 31 : id >= 2 ** 31);
}

for (const protocol of ["bmq", "fila", "mx"]) {
  const codec = await (await import(`broker-codecs/${protocol}`)).load();
  const own = streams.filter((stream) => stream.protocol === protocol);
  const comparable = (frames) => (protocol === "mx" ? rounded(frames) : normal(plain(frames)));
  // The comparisons are recursive, and slow for long streams.
  const isModest = ({ bytes }) => bytes.length < 100_000 && !bytes.includes("[".repeat(500));

  test(`${protocol}: frames and errors are those of the inspector`, () => {
    assert.ok(own.length > 50, `${own.length} streams`);
    for (const stream of own.map(withLayout)) {
      const [frames, lines] = [found(decode(codec, stream.bytes, stream.options)), expected(stream)];
      if (isModest(stream) || protocol !== "mx") assert.deepEqual(comparable(frames), comparable(lines), stream.name);
      else assert.deepEqual(frames.map(({ type }) => type), lines.map(({ type }) => type), stream.name);
    }
  });

  test(`${protocol}: the split of a stream does not matter`, () => {
    for (const stream of own.filter(isModest)) {
      const whole = decode(codec, stream.bytes, stream.options);
      for (const lengthOf of [() => 1, () => 3, () => 64, (index) => 1 + ((index * 7919) % 1500)]) {
        assert.deepEqual(decode(codec, stream.bytes, stream.options, lengthOf), whole, stream.name);
      }
    }
  });

  test(`${protocol}: the frames of canonical lines encode to their bytes`, () => {
    let count = 0;
    for (const { name, bytes, options } of own.filter(isModest)) {
      for (const line of inspector[protocol].decode(bytes, { ...options, showSecrets: true })) {
        if (line.error || line.raw || line.findings || line.header || line.trailing || line.body !== undefined) continue;
        const original = bytes.subarray(line.offset, line.offset + line.length);
        const [frame, fault] = decode(codec, original, protocol === "fila" ? { layout: line.layout ?? "specified" } : options);
        if (protocol === "mx" && (line.message.members || stringify(frame) !== original.toString("utf8", 4))) continue;
        if (protocol === "fila" && hasForbiddenId(frame)) {
          assert.throws(() => codec.encode(frame), /request_id/, name);
          continue;
        }
        if (hasIgnoredExpression(frame)) {
          // Only the generator writes these, and no recorded client.
          assert.equal(name, "released/bmq");
          assert.throws(() => codec.encode(frame), /E_VERSION_1/, name);
          continue;
        }
        assert.equal(fault, undefined, name);
        assert.equal(plain(codec.encode(frame, options)), plain(protocol === "bmq" ? withoutSchemas(line, original) : original), `${name} at ${line.offset}`);
        count++;
      }
    }
    assert.ok(count > 25, `${count} frames`);
  });
}

test("fila: a stream from its handshake on needs no layout", async () => {
  const fila = await (await import("broker-codecs/fila")).load();
  let count = 0;
  for (const { name, bytes, options } of streams.filter(({ protocol }) => protocol === "fila").map(withLayout)) {
    const [first, ...rest] = decode(fila, bytes, options);
    if (!/^Handshake/.test(first?.type) || rest.length === 0) continue;
    // A message that both layouts share may have either name.
    const unnamed = (frames) => frames.map((frame) => ({ ...frame, layout: undefined }));
    assert.deepEqual(unnamed(decode(fila, bytes).slice(1)), unnamed(rest), name);
    count++;
  }
  assert.ok(count > 3, `${count} streams`);
});
