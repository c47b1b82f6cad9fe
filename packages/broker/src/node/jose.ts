import { createRequire } from "node:module";
import type * as Jose from "jose";

/** Loads the library at its first use. It uses `require`, because jest has no `import()`. */
export function jose(): typeof Jose {
  return createRequire(import.meta.url)("jose") as typeof Jose;
}
