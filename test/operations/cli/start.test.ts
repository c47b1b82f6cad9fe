// What the installed `strata` loads and caches when it starts.
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { canRun } from "../../kit/skips.ts";
import { INSTALLED_STRATA } from "../../kit/strata/strata-program.ts";

const OBSERVER = `
const modules = require("node:module");
const { enableCompileCache } = modules;
let directory;
modules.enableCompileCache = (path) => ((directory = path), enableCompileCache(path));
process.on("exit", () => console.error(JSON.stringify({ directory, loaded: process.moduleLoadList })));`;

const isRoot = canRun({
  need: "root",
  isMet: process.geteuid() === 0,
  name: "another user's compile cache",
  reason: "only root can give a directory away",
});

let folder: string;
let cache: string;
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), "stratalog-start-"));
  cache = join(folder, `strata-compile-cache-${process.geteuid()}`);
  fs.writeFileSync(join(folder, "observer.cjs"), OBSERVER);
  return () => fs.rmSync(folder, { recursive: true });
});

function start(command = "topic", variables = {}) {
  const args = ["--require", join(folder, "observer.cjs"), INSTALLED_STRATA, command, "--help"];
  const env = { TMPDIR: folder, ...variables };
  const { status, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
  expect(status, stderr).toBe(0);
  return JSON.parse(stderr);
}

it("keeps compiled code in a directory that only its user can open", () => {
  expect([start().directory, start().directory]).toEqual([cache, cache]);
  expect(fs.statSync(cache).mode & 0o777).toBe(0o700);
  expect(fs.readdirSync(cache, { recursive: true }).length).toBeGreaterThan(1);
});

it.each([
  ["is a link", () => fs.symlinkSync(folder, cache)],
  ["cannot be created", () => fs.writeFileSync(cache, "")],
  ["others can write to", () => fs.chmodSync(fs.mkdirSync(cache, { recursive: true }), 0o777)],
  ["others can replace", () => fs.chmodSync(folder, 0o777)],
])("works without a cache directory that %s", (_what, prepare) => {
  prepare();
  expect(start().directory).toBeUndefined();
});

it.skipIf(!isRoot)("uses a shared temporary directory, but not another user's cache", () => {
  fs.chmodSync(folder, 0o1777);
  expect(start().directory).toBe(cache);
  fs.chownSync(cache, 4711, 4711);
  expect(start().directory).toBeUndefined();
});

it("writes nothing for a broker, with the cache turned off, or without a temporary directory", () => {
  start("broker");
  start("topic", { NODE_DISABLE_COMPILE_CACHE: "1" });
  start("topic", { TMPDIR: join(folder, "missing") });
  expect(fs.readdirSync(folder)).toEqual(["observer.cjs"]);
});

it("does not import node:http, which would load Node's WebSocket client", () => {
  const { loaded } = start();
  expect(loaded).toContain("NativeModule net");
  expect(loaded).not.toContain("NativeModule http");
});

it.each(["produce", "replay", "consume"])(
  "%s does not load that client either",
  async (command) => {
    // This server never answers, and the command has loaded its code before it gives up.
    const silent = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    onTestFinished(() => void silent.close());
    await once(silent, "listening");
    const brokers = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const rest = [command, "clicks", "--brokers", brokers, "--request-timeout", "1s"];
    const args = ["--require", join(folder, "observer.cjs"), INSTALLED_STRATA, ...rest];
    const { stderr } = spawnSync(process.execPath, args, { env: { TMPDIR: folder }, input: "" });
    const { loaded } = JSON.parse(String(stderr).trim().split("\n").at(-1));
    expect(loaded).toContain("NativeModule http2");
    expect(loaded.filter((name: string) => name.includes("undici"))).toEqual([]);
  },
);
