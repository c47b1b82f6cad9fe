import { createRequire } from "node:module";

/**
 * Loads a separate copy of a CommonJS package, so that no other user of the package shares its
 * state. Its files may only add to `exports`. Removing them from `require.cache` would not do,
 * because jest ignores that. The copy sees `globals` in place of the global variables of those names.
 */
export function requirePrivately(packageName: string, globals: object): unknown {
  const require = createRequire(import.meta.url);
  // These are not imported, because most processes never get here, and some runtimes lack them.
  const { readFileSync } = require("node:fs") as typeof import("node:fs");
  const path = require("node:path") as typeof import("node:path");
  const { compileFunction } = require("node:vm") as typeof import("node:vm");
  const exportsByPath = new Map<string, object>();

  const load = (filename: string): object => {
    const known = exportsByPath.get(filename);
    if (known !== undefined) return known;
    const exports = {};
    exportsByPath.set(filename, exports);
    const shared = createRequire(filename);
    const own = (name: string): unknown =>
      name.startsWith(".") ? load(shared.resolve(name)) : shared(name);
    const source = readFileSync(filename, "utf8");
    // The names are strings, because bundlers replace the identifier of a module's folder.
    const names = ["exports", "require", "__dirname", ...Object.keys(globals)];
    const body = compileFunction(source, names, { filename });
    body(exports, own, path.dirname(filename), ...Object.values(globals));
    return exports;
  };
  return load(require.resolve(packageName));
}
