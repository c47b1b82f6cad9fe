// Loads a large CommonJS file with the code that V8 has compiled for it in an earlier process.
// Unlike Node's own cache, each use of the file keeps its own code, at a moment that it chooses.
const { existsSync, readFileSync, renameSync, writeFileSync } = require("node:fs");
const { createRequire } = require("node:module");
const process = require("node:process");
const { cachedDataVersionTag } = require("node:v8");
const { Script } = require("node:vm");

/**
 * Returns the file's exports, and a function that saves what V8 has compiled by then. The cache lies
 * beside the file, and a build must remove it, because V8 compares only the length of the source.
 * @param {string} filename
 * @param {string} use names the cache, so that each use of the file keeps the code that it runs
 */
exports.loadCached = (filename, use) => {
  const tag = cachedDataVersionTag();
  const cachePath = `${filename}.${use}-${tag}`;
  const cachedData = existsSync(cachePath) ? readFileSync(cachePath) : undefined;
  const source = `(function (require, exports) {${readFileSync(filename, "utf8")}\n})`;
  const script = new Script(source, { filename, cachedData });
  const exported = {};
  script.runInThisContext()(createRequire(filename), exported);
  const keepCompiledCode = () => {
    // After a change of V8's flags, the next process would reject the code.
    if (existsSync(cachePath) || cachedDataVersionTag() !== tag) return;
    writeFileSync(`${cachePath}.${process.pid}`, script.createCachedData());
    renameSync(`${cachePath}.${process.pid}`, cachePath);
  };
  return { exported, keepCompiledCode };
};
