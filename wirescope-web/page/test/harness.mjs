// A file server under a path, and a browser that may only use this server.

import { createReadStream, existsSync, statSync } from "node:fs";
import { createServer } from "node:http";
import { extname, join, normalize } from "node:path";
import { execFileSync } from "node:child_process";
import { chromium } from "playwright-core";

const TYPES = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
  ".json": "application/json",
  ".wasm": "application/wasm",
  ".bin": "application/octet-stream",
  ".pcap": "application/vnd.tcpdump.pcap",
};

const BASE = "/below/some/path/";

/** Serves a folder like a plain file server. */
function serve(folder) {
  const server = createServer((request, response) => {
    const path = decodeURIComponent(new URL(request.url, "http://localhost").pathname);
    const file = join(folder, normalize(path.slice(BASE.length - 1)).replace(/\/$/, "/index.html"));
    if (!path.startsWith(BASE) || !existsSync(file) || !statSync(file).isFile()) {
      response.writeHead(404).end();
      return;
    }
    response.writeHead(200, { "content-type": TYPES[extname(file)] ?? "text/plain" });
    createReadStream(file).pipe(response);
  });
  return new Promise((resolve) => server.listen(0, "127.0.0.1", () => resolve(server)));
}

/** Opens the page in a browser, and closes everything at the end. Returns what the tests need. */
export async function openPage({
  colorScheme = "light",
  viewport = { width: 1360, height: 860 },
  folder = process.env.PAGE,
  path = "#frames",
  args = [],
} = {}) {
  const server = await serve(folder);
  const origin = `http://127.0.0.1:${server.address().port}`;
  const executablePath = execFileSync("which", [process.env.BROWSER ?? "chromium"], { encoding: "utf8" }).trim();
  // Without a graphics card, Chromium would emulate one, which is slower.
  const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu", ...args], ignoreDefaultArgs: ["--hide-scrollbars"] });
  const context = await browser.newContext({ colorScheme, viewport, permissions: ["clipboard-read", "clipboard-write"] });
  const page = await context.newPage();
  /** Requests to other servers, and errors. This must stay empty. */
  const strays = [];
  const faults = [];
  page.on("request", (request) => {
    if (!request.url().startsWith(origin + BASE) && !/^(blob|data):/.test(request.url())) strays.push(request.url());
  });
  page.on("pageerror", (error) => faults.push(String(error)));
  page.on("console", (message) => {
    if (message.type() === "error") faults.push(message.text());
  });
  await page.goto(origin + BASE + path);
  return {
    page,
    strays,
    faults,
    shot: (name) => page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) }),
    close: async () => {
      await browser.close();
      server.close();
    },
  };
}

/** Waits until the capture that `action` opens is read completely. */
export async function read(page, action) {
  const before = await page.evaluate(() => Number(document.body.dataset.done ?? 0));
  await action();
  await page.waitForFunction((before) => Number(document.body.dataset.done ?? 0) > before, before, { timeout: 120_000 });
}

/** Selects a file, like the dialog of the browser. */
export const pick = (page, name, buffer) =>
  read(page, () => page.setInputFiles("#picker", { name, mimeType: "application/octet-stream", buffer }));

/** Returns the parsed lines of the command line for these bytes. */
export function linesOf(bytes, ...args) {
  return textOf(bytes, ...args)
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
}

/** Returns the lines of the command line for these bytes as text. */
export function textOf(bytes, ...args) {
  try {
    return execFileSync(process.env.WIRESCOPE, ["decode", "--json", ...args, "-"], {
      input: bytes,
      encoding: "utf8",
      maxBuffer: 1 << 30,
      stdio: ["pipe", "pipe", "ignore"],
    });
  } catch (error) {
    // Status 1 means that something was malformed. The lines describe it.
    if (error.status === 1) return error.stdout;
    throw error;
  }
}
