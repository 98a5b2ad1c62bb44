/** Finds Fila's opcodes by the names of their types. */

import { wasm } from "./module.js";

/** The opcodes of each layout that was used, by name. */
const tables = new Map<string, Map<string, string>>();

/** Asks the decoder for the name of each opcode, so that the package needs no copy of the codec's tables. */
function tableOf(layout: string): Map<string, string> {
  const table = new Map<string, string>();
  const { Decoder } = wasm();
  const decoder = new Decoder("fila", JSON.stringify({ layout }));
  for (let code = 0; code < 256; code++) {
    const emptyFrame = Uint8Array.of(0, 0, 0, 6, code, 0, 0, 0, 0, 1);
    const { type, opcode } = JSON.parse(decoder.feed(emptyFrame)) as { type: string; opcode: string };
    table.set(type, opcode);
  }
  decoder.free();
  return table;
}

/** Returns a Fila line with the opcode of its `type`, unless it has an opcode or needs none. */
export function withOpcode(line: Partial<Record<"opcode" | "type" | "layout" | "bytes" | "error", unknown>>): object {
  // A malformed frame encodes to its bytes, and may be too short to have a type.
  if (line.opcode !== undefined || line.bytes !== undefined || line.error !== undefined) return line;
  if (typeof line.type !== "string") throw new Error('type: set it to a name such as "Ping", or set opcode');
  const layout = line.layout ?? "specified";
  if (layout !== "specified" && layout !== "deployed") throw new Error("layout: must be deployed or specified");
  const table = tables.get(layout) ?? tableOf(layout);
  tables.set(layout, table);
  const opcode = table.get(line.type);
  if (opcode === undefined) {
    throw new Error(`type: the ${layout} layout has no ${JSON.stringify(line.type)}; check type and layout, or set opcode`);
  }
  return { ...line, opcode };
}
