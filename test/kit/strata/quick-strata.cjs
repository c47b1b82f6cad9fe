// `strata` for tests, which start it hundreds of times. It runs the same code from one file, and keeps
// what V8 has compiled beside that: a start takes half the time.
const path = require("node:path");
const process = require("node:process");
const { loadCached } = require("../setup/cached-script.cjs");
const { setV8Flags } = require("../setup/v8-flags.cjs");

// A test's process ends before optimized code repays its compilation.
setV8Flags("--no-opt");
require("../../../packages/cli/bin/tune-process.js");

/** By then a broker has compiled what every start needs. Many are killed, and never see `exit`. */
const WARM_MS = 5_000;

const args = process.argv.slice(2);
const filename = path.join(__dirname, "../../../packages/cli/dist/quick/main.cjs");
const command = /^[a-z]+$/.test(args[0] ?? "") ? args[0] : "other";
const { exported: program, keepCompiledCode } = loadCached(filename, command);

if (command === "broker") setTimeout(keepCompiledCode, WARM_MS).unref();
else process.once("exit", keepCompiledCode);

void program.main(args).then((code) => process.exit(code));
