/** The types of the members of lines, so that `encode` converts each value as its member needs. */

import { convertForLine, Members, type Shape } from "./convert.js";
import { EventType } from "./generated/bmq-enums.js";
import { AUTHENTICATION, CLUSTER, CONTROL, ELECTOR } from "./generated/bmq-shapes.js";
import { FILA } from "./generated/fila-shapes.js";
import type { Step } from "./members.js";

/** Returns the shape of an object. `scalars` lists the members that are numbers, booleans or names. */
function record(scalars: string, others: Record<string, Shape> = {}): Members {
  return new Members({ ...Object.fromEntries(scalars.split(" ").map((name) => [name, "scalar"])), ...others });
}

const batch = (item: Shape): Members => new Members({ messages: [item] });

const RDA = record("counter potentiallyPoisonous");
const INFO = record("id", { rda: RDA });
const OPTION = record("type packed", { rda: RDA, infos: [INFO], ids: ["scalar"], id: "anyText", raw: "bytes" });

const property = (value: Shape): Members => record("type", { name: "anyText", value });
const PROPERTIES = new Map<unknown, Shape>([
  ["STRING", property("anyText")],
  ["CHAR", property("bytes")],
  ["BINARY", property("bytes")],
]);
const OTHER_PROPERTY = property("scalar");

const MESSAGE = record("queueId correlationId headerWords compression schemaId style dialect crc32c", {
  guid: "guid",
  flags: ["scalar"],
  options: [OPTION],
  properties: [(value) => PROPERTIES.get((value as { type?: unknown } | null)?.type) ?? OTHER_PROPERTY],
  payload: "bytes",
});
const CONFIRM = record("queueId subQueueId", { guid: "guid" });
const STORAGE = record("messageType partitionId journalOffsetWords record", { flags: ["scalar"], payload: "bytes" });

const BMQ: Record<string, Shape> = {
  CONTROL: record("encoding", { control: CONTROL }),
  PUT: batch(MESSAGE),
  CONFIRM: batch(CONFIRM),
  PUSH: batch(MESSAGE),
  ACK: batch(record("status correlationId queueId reserved", { guid: "guid" })),
  CLUSTER_STATE: record("recordType electorTerm sequenceNumber timestamp crc32c encoding", { control: CLUSTER }),
  ELECTOR: record("encoding", { control: ELECTOR }),
  STORAGE: batch(STORAGE),
  RECOVERY: batch(record("isFinalChunk chunkType partitionId chunkSequenceNumber", { md5: "bytes", chunk: "bytes" })),
  PARTITION_SYNC: batch(STORAGE),
  REJECT: batch(CONFIRM),
  REPLICATION_RECEIPT: record("partitionId sequenceNumber primaryLeaseId"),
  AUTHENTICATION: record("encoding", { control: AUTHENTICATION }),
};

const MX = record("version success", {
  command: "text",
  requestId: "text",
  event: "text",
  error: new Members({ code: "text", message: "text" }),
  payload: "payload",
  payloadText: "text",
  members: [new Members({ name: "text", value: "json", valueText: "text" })],
});

const UNKNOWN = new Members({ body: "bytes" });

/** The members of a line that decide about its `message`. */
type Head = Partial<Record<"protocol" | "type" | "layout" | "opcode" | "message" | "bytes" | "error", unknown>>;

function shapeOf({ protocol, type, layout, opcode }: Head): Shape {
  if (protocol === "mx") return MX;
  if (protocol === "fila") return FILA[String(layout ?? "specified")]?.[Number(opcode)] ?? UNKNOWN;
  const name = String(typeof type === "number" ? EventType.nameOf(type) : type);
  return (Object.hasOwn(BMQ, name) ? BMQ[name] : undefined) ?? UNKNOWN;
}

/** Returns a line whose `message` contains only JSON. Throws an error that names the member that is wrong. */
export function convertLine(line: Head): object {
  // A malformed frame encodes to its bytes.
  if (line.bytes !== undefined || line.error !== undefined) return line;
  return { ...line, message: convertForLine(line.message, shapeOf(line), "message") };
}

/** Converts a new value for the member of a line at `path`. */
export function convertMember(line: Head, path: readonly Step[], value: unknown): unknown {
  let shape: Shape | undefined = new Members({ message: shapeOf(line) });
  let old: unknown = line;
  for (const step of path) {
    if (typeof shape === "function") shape = shape(old);
    if (shape instanceof Members) shape = shape.shapes.get(String(step));
    else if (Array.isArray(shape)) shape = shape[0] as Shape;
    else shape = shape === "json" || shape === "payload" ? "json" : undefined;
    old = (old as Record<Step, unknown> | null | undefined)?.[step];
  }
  return shape === undefined ? value : convertForLine(value, shape, path.join("."));
}
