const { setFlagsFromString } = require("node:v8");

const BUILT_IN = "assert child_process crypto dns fs/promises http2 https readline tty worker_threads zlib";

/**
 * Sets flags of V8, after loading the modules of Node that our programs need. With a changed flag,
 * V8 rejects the compiled code that Node has for its modules, and compiles them again.
 * @param {string} flags
 */
exports.setV8Flags = (flags) => {
  for (const name of BUILT_IN.split(" ")) require(`node:${name}`);
  setFlagsFromString(flags);
};
