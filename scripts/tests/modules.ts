// The two forms in which a project of vitest can load our packages.
import { existsSync } from "node:fs";
import type { Plugin } from "vitest/config";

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
