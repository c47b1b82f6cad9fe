// Gives tests the modules of our packages from the bundle of scripts/tests/test-bundle.mjs.
const path = require("node:path");
const { loadCached } = require("./cached-script.cjs");

const bundle = path.join(__dirname, "../../dist/packages.cjs");
const { exported, keepCompiledCode } = loadCached(bundle, "tests");

/** @param {string} name the module's path in `dist`, from the repository's root */
exports.loadModule = (name) => exported.modules[name]();

exports.keepCompiledCode = keepCompiledCode;
