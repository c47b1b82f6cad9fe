// Bundles every compiled module of our packages into one file. A test that has a process of its own
// loads that file several times faster than the hundreds of modules that it needs from `dist`.
// Unlike in the released bundles, every module can be imported, and exists only once. Otherwise
// `instanceof` would fail across packages, and the kit could not watch the broker's buffer pools.
import { existsSync, readdirSync } from "node:fs";
import { isBuiltin } from "node:module";
import { basename, dirname, isAbsolute, join } from "node:path";
import { pathToFileURL } from "node:url";
import { packageFolders } from "../packages.mjs";
import { root } from "../tools.mjs";

const INDEX = "\0index";
const LIBRARY = "\0library:";
/**
 * The libraries of every broker, whose files would take longer to load than the bundle. They are
 * inside, so a test that imports one of them gets another copy. All others stay outside.
 */
const INSIDE = /^(?:@grpc\/.*|@prometheus-io\/client|grpc-health-check|jose|pino|re2js|yaml|zod)$/;

/**
 * The compiled modules, relative to the repository. The list comes from the source, because `dist`
 * keeps the modules that were deleted.
 * @returns {string[]}
 */
function bundledModules() {
  return packageFolders()
    .flatMap((folder) =>
      readdirSync(join(root, folder, "src"), { recursive: true, encoding: "utf8" })
        .filter((path) => path.endsWith(".ts"))
        .map((path) => `${folder}/dist/${path.replaceAll("\\", "/").replace(/ts$/, "js")}`),
    )
    .filter((path) => existsSync(join(root, path)));
}

/** The bundle exports a function for each module, so that a module runs only if a test needs it. */
function indexCode() {
  const entries = bundledModules().map(
    (path) => `${JSON.stringify(path)}: () => require(${JSON.stringify(join(root, path))})`,
  );
  return `export const modules = { ${entries.join(",\n")} };`;
}

/**
 * The place from which a module finds its files. Threads come from the command line's bundle,
 * because a thread from `dist` takes twice as long to start.
 * @param {string} id
 */
function placeOf(id) {
  const name = basename(id);
  return name === "task-thread.js" ? join(root, "packages/cli/lib/strata", name) : id;
}

const allModules = {
  name: "all-modules",
  resolveId: {
    filter: { id: /^[^./]/ },
    async handler(id, importer) {
      if (id === INDEX) return id;
      if (isBuiltin(id) || isAbsolute(id)) return null;
      if (INSIDE.test(id) || importer?.includes("node_modules")) return null;
      const resolved = await this.resolve(id, importer);
      return resolved?.id.includes("node_modules") ? `${LIBRARY}${resolved.id}.cjs` : resolved;
    },
  },
  load: {
    filter: { id: /^\0/ },
    handler(id) {
      if (id === INDEX) return indexCode();
      if (!id.startsWith(LIBRARY)) return null;
      // A test that imports this library gets the same copy.
      const path = JSON.stringify(id.slice(LIBRARY.length, -".cjs".length));
      return `module.exports = process.getBuiltinModule("module").createRequire(${path})(${path});`;
    },
  },
  transform: {
    filter: { code: /import\.meta\.url|__dirname/ },
    handler: (code, id) =>
      code
        .replaceAll("import.meta.url", JSON.stringify(pathToFileURL(placeOf(id)).href))
        .replaceAll(/(?<!")\b__dirname\b/g, JSON.stringify(dirname(id))),
  },
};

/** Options for rolldown. Emptying the folder also removes the compiled code of the last build. */
export const testBundleBuild = {
  input: INDEX,
  platform: "node",
  resolve: { conditionNames: ["@stratalog/compiled", "node"], mainFields: ["main"] },
  treeshake: false,
  plugins: [allModules],
  output: {
    dir: join(root, "test", "dist"),
    entryFileNames: "packages.cjs",
    cleanDir: true,
    format: "cjs",
    strict: true,
    codeSplitting: false,
    keepNames: true,
    comments: false,
    // One character beyond ASCII would make V8 decode the whole file into a string of twice its size.
    minify: {
      compress: false,
      mangle: false,
      codegen: { removeWhitespace: false, asciiOnly: true },
    },
  },
};
