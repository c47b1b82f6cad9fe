import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { repositoryRoot } from "../skips.ts";

/** Finds a program where scripts/install-from-conda.mjs puts it, or on the PATH. */
export function condaProgram(name: string, program: string): string | undefined {
  const installed = join(repositoryRoot, "node_modules/.cache", name, "bin");
  return [installed, ...(process.env["PATH"] ?? "").split(delimiter)]
    .map((folder) => join(folder, program))
    .find((path) => existsSync(path));
}
