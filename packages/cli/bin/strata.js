#!/usr/bin/env node
// The executable of the command line. It depends on Node alone, so that it can report a missing build.
// It is CommonJS (package.json beside it), because Node loads an ES module through libuv's thread pool, whose size is then
// fixed.
const { existsSync } = require("node:fs");
const path = require("node:path");
const process = require("node:process");
const { pathToFileURL } = require("node:url");
const { setFlagsFromString } = require("node:v8");

// Brokers need threads for reads beside the syncs of the write-ahead log; libuv's default is four.
process.env.UV_THREADPOOL_SIZE ||= "16";

// V8 reads these flags at each use, so setting them here is early enough. decisions/limits-of-throughput.md has what each gains.
const BROKER_FLAGS = [
  // A broker's heap is small, and its buffers are outside of it. V8 counts them against the growth limit of the heap, and so would
  // run a full collection for every few megabytes of records. V8's limit of 64 MiB between two collections still bounds them.
  "--heap-growing-percent=400",
  // Records wait while young objects are collected. On a busy machine half of that pause would be the wait for helper threads.
  "--no-parallel-scavenge",
];
if (process.argv[2] === "broker") for (const flag of BROKER_FLAGS) setFlagsFromString(flag);

const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
if (major < 20 || (major === 20 && minor < 19)) {
  process.stderr.write(`strata needs Node 20.19 or newer; this is ${process.version}\n`);
  process.exit(1);
}
const program = path.join(__dirname, "../lib/strata/main.js");
if (!existsSync(program)) {
  process.stderr.write("strata is not built yet; run `npm run setup` in the repository first\n");
  process.exit(1);
}

async function run() {
  const { main } = await import(pathToFileURL(program).href);
  // Open handles must not keep the process alive.
  process.exit(await main(process.argv.slice(2)));
}

void run();
