// The three forms in which a project of vitest can load our packages.
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import type { Plugin } from "vitest/config";
import { root } from "../tools.mjs";

const SOURCE_PATH = /^(.*\/packages\/(?:[^/]+\/)??[^/]+)\/src\/(.*)\.ts$/;

/** Node gets these conditions too, so `import` or `module` here would mislead every `require`. */
function resolvingBy(condition: string) {
  const resolve = { conditions: [condition, "node"] };
  return { resolve, ssr: { resolve } };
}

/** Redirects a source file to its compiled form. Tests and the console have none. */
const redirectToCompiled: Plugin = {
  name: "redirect-to-compiled",
  enforce: "pre",
  async resolveId(id, importer, options) {
    if (!id.startsWith(".")) return null;
    const resolved = await this.resolve(id, importer, options);
    const compiled = resolved?.id.replace(SOURCE_PATH, "$1/dist/$2.js");
    return compiled !== undefined && existsSync(compiled) ? compiled : resolved;
  },
};

/** From `src`, which needs no build. Vitest transforms every module, and can mock it. */
export const SOURCE_MODULES = resolvingBy("@stratalog/source");

/**
 * From `dist`, which Node loads itself: that is faster, but needs a build of the present source. The
 * condition keeps the released packages from their bundles, which have their own copies of classes.
 */
export const COMPILED_MODULES = {
  ...resolvingBy("@stratalog/compiled"),
  plugins: [redirectToCompiled],
};

/** The files that vitest leaves to Node. */
export const COMPILED_PATH = /\/packages\/(?:[^/]+\/)?[^/]+\/dist\//;

const BUNDLED = "\0bundled:";

/** Redirects a compiled module to its place in the bundle. Earlier releases stay as they are. */
const redirectToBundle: Plugin = {
  name: "redirect-to-bundle",
  enforce: "pre",
  async resolveId(id, importer, options) {
    if (id.startsWith(BUNDLED)) return id;
    const resolved = await this.resolve(id, importer, options);
    const path = relative(root, resolved?.id ?? root).replaceAll("\\", "/");
    const isCompiled = path.startsWith("packages/") && COMPILED_PATH.test(`/${path}`);
    // The path is encoded, because vitest would leave an id that matches `COMPILED_PATH` to Node.
    return isCompiled ? `${BUNDLED}${encodeURIComponent(path)}` : resolved;
  },
  load(id) {
    if (!id.startsWith(BUNDLED)) return null;
    const loader = JSON.stringify(join(root, "test/kit/setup/bundled-packages.cjs"));
    const path = JSON.stringify(decodeURIComponent(id.slice(BUNDLED.length)));
    // This is how Vite compiles `export *`. An assignment to `module.exports` would add a default.
    return `__vite_ssr_exportAll__(require(${loader}).loadModule(${path}));`;
  },
};

/** From one bundle of all that is in `dist`, which a new process loads in a third of the time. */
export const BUNDLED_MODULES = {
  ...COMPILED_MODULES,
  plugins: [redirectToBundle, redirectToCompiled],
};
