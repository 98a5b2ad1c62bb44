// The archive works outside the repository, and its entries are small.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { sizeOf } from "../../bench/sizes.mjs";

const MAX_KIB = { bmq: 128, fila: 64, mx: 64 };

const BROWSER_PROGRAM = `
import { fromHex, load, type Capture } from "broker-codecs";
import { load as loadBmq } from "broker-codecs/bmq";
export async function send(socket: WebSocket, capture: Capture): Promise<Blob> {
  const { bmq } = await load(await fetch("codecs.wasm"));
  const direct = await loadBmq(new URL("bmq.wasm", location.href));
  socket.send(bmq.encode({ type: "HEARTBEAT_REQ", message: {} }));
  socket.send(direct.encode({ type: "HEARTBEAT_REQ" }));
  const payloads = direct.decoder().feed(fromHex("")).flatMap((frame) => (frame.type === "PUSH" ? frame.messages : []));
  return new Blob([bmq.encoder().encode({}), fromHex("00"), capture.saved(0), ...payloads.map(({ payload }) => payload)]);
}
`;

for (const [protocol, most] of Object.entries(MAX_KIB)) {
  test(`${protocol} loads at most ${most} KiB with gzip`, () => {
    const { wasm, scripts } = sizeOf(`broker-codecs/${protocol}`);
    assert.ok(wasm > 0 && wasm + scripts <= most * 1024, `${wasm} + ${scripts} bytes`);
  });

  test(`${protocol} loads from a source of the caller, also after a failure`, async () => {
    const { load } = await import(`broker-codecs/${protocol}`);
    await assert.rejects(load(new Response(null, { status: 404 })), new RegExp(`404.*broker-codecs/${protocol}.wasm to load`));
    const codec = await load(readFileSync(new URL(import.meta.resolve(`broker-codecs/${protocol}.wasm`))));
    assert.equal(await load(), codec);
    assert.equal(codec.decoder().feed(new Uint8Array(4))[0].error.reason, "length_too_small");
  });
}

test("all entries load from a file URL or a path, without FinalizationRegistry", () => {
  for (const form of ["new URL(url)", "url", "fileURLToPath(url)"]) {
    const program = `
      import { fileURLToPath } from "node:url";
      // Node's own Response needs it while it loads.
      void Response;
      delete globalThis.FinalizationRegistry;
      for (const name of ["bmq", "fila", "mx", "broker_codecs"]) {
        const { load } = await import(name === "broker_codecs" ? "broker-codecs" : "broker-codecs/" + name);
        const url = import.meta.resolve("broker-codecs/" + name + ".wasm");
        await load(${form});
      }`;
    const options = { cwd: new URL(".", import.meta.url), encoding: "utf8" };
    const { status, stderr } = spawnSync(process.execPath, ["--input-type=module", "--eval", program], options);
    assert.equal(status, 0, `${form}: ${stderr}`);
  }
});

// The compiler of this project no longer has the resolution `node10`.
test("compilers that ignore `exports` find the same types", () => {
  const { exports, types, typesVersions } = JSON.parse(readFileSync(new URL("../../package.json", import.meta.url)));
  for (const [entry, files] of Object.entries(exports)) {
    assert.equal(entry === "." ? types : typesVersions["*"][entry.slice(2)]?.[0], files.types, entry);
  }
});

test("the installed archive compiles with and without the types of browsers, and runs", async (t) => {
  const project = mkdtempSync(join(tmpdir(), "broker-codecs-"));
  t.after(() => rmSync(project, { recursive: true }));
  const run = (program, ...args) => {
    const { status, stdout, stderr } = spawnSync(program, args, { cwd: project, encoding: "utf8" });
    assert.equal(status, 0, `${program}: ${stdout}${stderr}`);
    return stdout.trim();
  };
  writeFileSync(join(project, "package.json"), '{"type":"module"}');
  const archive = run("npm", "pack", "--silent", fileURLToPath(new URL("../..", import.meta.url)));
  run("npm", "install", "--offline", "--no-audit", "--no-fund", `./${archive}`);

  copyFileSync(new URL("usage.ts", import.meta.url), join(project, "usage.ts"));
  writeFileSync(join(project, "browser.ts"), BROWSER_PROGRAM);
  const tsc = ["--strict", "--exactOptionalPropertyTypes", "--target", "es2022", "--module", "nodenext"];
  run("tsc", ...tsc, "--lib", "es2022,dom", "--noEmit", "usage.ts", "browser.ts");
  run("tsc", ...tsc, "--lib", "es2022", "usage.ts");
  const { seen } = await import(pathToFileURL(join(project, "usage.js")));
  assert.deepEqual(seen, ["CONFIRM", "ORDERS", "HEARTBEAT"]);
});
