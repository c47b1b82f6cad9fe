#!/usr/bin/env node
// The executable of the command line. It depends on Node alone, so that it can report a missing build.
// It is CommonJS (package.json beside it), because Node loads an ES module through libuv's thread pool, whose size is then
// fixed.
const { existsSync } = require("node:fs");
const path = require("node:path");
const process = require("node:process");
const { pathToFileURL } = require("node:url");

// An older Node would print errors about the flags of tune-process.js.
if (Number.parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(`strata needs Node 26 or newer; this is ${process.version}\n`);
  process.exit(1);
}

require("./tune-process.js");

const program = path.join(__dirname, "../lib/strata/main.js");
if (!existsSync(program)) {
  process.stderr.write("strata is not built yet; run `npm run setup` in the repository first\n");
  process.exit(1);
}

// A broker starts rarely, and keeps its files in its data directory.
if (process.argv[2] !== "broker") require("./compile-cache.js");

async function run() {
  const { main } = await import(pathToFileURL(program).href);
  // Open handles must not keep the process alive.
  process.exit(await main(process.argv.slice(2)));
}

void run();
