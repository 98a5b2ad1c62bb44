// The rules of `npm run lint`. Paths are relative to the folder `wirescope-web`.

import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import globals from "globals";
import typescript from "typescript-eslint";

/** The files of version 0.1.0, which are older than these rules. Do not add to this list. */
const EXEMPT = [
  "npm/src/capture.ts",
  "npm/src/codec.ts",
  "npm/src/index.ts",
  "npm/src/json.ts",
  "npm/src/locate.ts",
  "npm/src/types.ts",
  "npm/test/capture.test.mjs",
  "npm/test/codecs.test.mjs",
  "npm/test/fixtures.mjs",
  "npm/test/json.test.mjs",
  "npm/test/readme.test.mjs",
  "npm/test/types.test.mjs",
  "npm/test/usage.ts",
  "page/samples.mjs",
  "page/src/client.ts",
  "page/src/dom.ts",
  "page/src/drop.ts",
  "page/src/expression.ts",
  "page/src/filter.ts",
  "page/src/frames.ts",
  "page/src/help.ts",
  "page/src/hex.ts",
  "page/src/list.ts",
  "page/src/messages.ts",
  "page/src/paste.ts",
  "page/src/related.ts",
  "page/src/sorted.ts",
  "page/src/split.ts",
  "page/src/text.ts",
  "page/src/theme.ts",
  "page/src/tree.ts",
  "page/src/virtual.ts",
  "page/src/worker.ts",
  "page/test/dumps.mjs",
  "page/test/harness.mjs",
  "page/test/page.test.mjs",
  "page/test/picture.mjs",
  "page/test/plain.test.mjs",
  "page/vite.config.mjs",
];

export default defineConfig(
  globalIgnores(["npm/dist", "npm/src/generated", "npm/wasm", ...EXEMPT]),
  js.configs.recommended,
  typescript.configs.strict,
  { languageOptions: { globals: { ...globals.node, ...globals.browser } } },
  { files: ["**/src/**/*.ts"], rules: { "@typescript-eslint/explicit-module-boundary-types": "error" } },
);
