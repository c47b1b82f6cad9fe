// Where the repository and its tools are. This file is loaded before anything is installed.
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

export const root = dirname(dirname(fileURLToPath(import.meta.url)));

/**
 * A file of a tool that scripts/package.json declares, such as "typescript/bin/tsc". The root's
 * node_modules would not do: of two versions in the workspace, pnpm hoists either.
 * @param {string} path
 */
export const toolPath = (path) => join(root, "scripts", "node_modules", path);
