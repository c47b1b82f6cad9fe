// `strata` for tests, which start it hundreds of times. It runs the same code from one file, and keeps
// what V8 has compiled beside that: a start takes half the time. Node 20 has no such cache of its own.
const { existsSync, readFileSync, renameSync, writeFileSync } = require("node:fs");
const { createRequire } = require("node:module");
const path = require("node:path");
const process = require("node:process");
const { cachedDataVersionTag, setFlagsFromString } = require("node:v8");
const { Script } = require("node:vm");

require("../../../packages/cli/bin/tune-process.js");
// A test's process ends before optimized code repays its compilation.
setFlagsFromString("--no-opt");

/** By then a broker has compiled what every start needs. Many are killed, and never see `exit`. */
const WARM_MS = 5_000;

const args = process.argv.slice(2);
const filename = path.join(__dirname, "../../../packages/cli/dist/quick/main.cjs");
const command = /^[a-z]+$/.test(args[0] ?? "") ? args[0] : "other";
const cachePath = `${filename}.${command}-${cachedDataVersionTag()}`;
const cachedData = existsSync(cachePath) ? readFileSync(cachePath) : undefined;
const source = `(function (require, exports) {${readFileSync(filename, "utf8")}\n})`;
const script = new Script(source, { filename, cachedData });

function keepCompiledCode() {
  if (existsSync(cachePath)) return;
  writeFileSync(`${cachePath}.${process.pid}`, script.createCachedData());
  renameSync(`${cachePath}.${process.pid}`, cachePath);
}

if (command === "broker") setTimeout(keepCompiledCode, WARM_MS).unref();
else process.once("exit", keepCompiledCode);

const program = {};
script.runInThisContext()(createRequire(filename), program);
void program.main(args).then((code) => process.exit(code));
