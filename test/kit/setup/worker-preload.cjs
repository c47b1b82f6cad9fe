// Node runs this first in each process of vitest, when the tests run against the build.
const { enableCompileCache } = require("node:module");
const path = require("node:path");
const { setV8Flags } = require("./v8-flags.cjs");

// Inlining costs V8 more than a test gains by it.
setV8Flags("--no-turbo-inlining");
// Unlike NODE_COMPILE_CACHE, this call does not reach the programs that a test starts.
enableCompileCache(path.join(__dirname, "../../../node_modules/.cache/compiled-tests"));
