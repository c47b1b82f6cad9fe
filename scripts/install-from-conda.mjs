import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "./run-program.mjs";

const INSTALL_MS_MAX = 180_000;
const succeeds = (program, args) =>
  spawnSync(program, args, { stdio: "ignore", timeout: INSTALL_MS_MAX }).status === 0;

/**
 * Installs a package of conda-forge into node_modules/.cache, unless its program is there or on the
 * PATH. Sets the exit code to 1 if that fails.
 * @param {{ name: string, program: string, spec: string }} wanted
 */
export function installFromConda({ name, program, spec }) {
  const prefix = join(root, "node_modules", ".cache", name.toLowerCase());
  const isThere =
    existsSync(join(prefix, "bin", program)) ||
    succeeds("sh", ["-c", `command -v ${program}`]) ||
    succeeds("micromamba", ["create", "-y", "-p", prefix, "-c", "conda-forge", spec]);
  if (isThere) return;
  process.stdout.write(`${name} could not be installed: that needs micromamba and conda-forge.\n`);
  process.exitCode = 1;
}
