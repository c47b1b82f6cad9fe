// This Node imitates an older one. runtimes.test.ts repeats the check on real ones.
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repositoryRoot } from "../../kit/skips.ts";
import { expectRefusals } from "./older-node.ts";

const AS_NODE_20 = `
import zlib from "node:zlib";
Object.defineProperty(process, "version", { value: "v20.19.0" });
Object.defineProperty(process.versions, "node", { value: "20.19.0" });
const newer = [
  [globalThis, /DisposableStack|^Iterator$|^Temporal$/],
  [zlib, /[zZ]std/],
  [Array, /fromAsync/],
  [Map, /groupBy/],
  [Map.prototype, /getOrInsert/],
  [Promise, /try|withResolvers/],
  [RegExp, /escape/],
  [Set.prototype, /union|intersection|difference|^is/i],
  [Uint8Array, /Base64|Hex/],
  [Uint8Array.prototype, /Base64|Hex/],
];
for (const [owner, pattern] of newer) {
  for (const name of Object.getOwnPropertyNames(owner)) if (pattern.test(name)) delete owner[name];
}`;

it("each entry names the version of Node that it needs, before it uses a newer built-in", () => {
  const NODE_OPTIONS = `--import=data:text/javascript;base64,${btoa(AS_NODE_20)}`;
  const env = { ...process.env, NODE_OPTIONS };
  const run = (...args: string[]) =>
    spawnSync(process.execPath, args, { cwd: repositoryRoot, env, encoding: "utf8" });
  expectRefusals(run, "v20.19.0", "scripts");
});

it("no bundle has a `using` declaration, which older Nodes and some browsers cannot parse", () => {
  const cwd = join(repositoryRoot, "packages");
  const bundles = globSync("{client,testing}/lib/**/*.{cjs,js}", { cwd });
  const hasUsing = (path: string) =>
    /\busing [\w$]+ ?=/.test(readFileSync(join(cwd, path), "utf8"));
  expect(bundles).toContain(join("testing", "lib", "console", "console.js"));
  expect(bundles.filter(hasUsing)).toEqual([]);
});
