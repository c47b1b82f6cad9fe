import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { canRun, repositoryRoot } from "../skips.ts";

/** The releases that every build upgrades from, each with its highest feature level. */
export const RELEASES = [
  { version: "0.1.0", level: 1 },
  { version: "0.2.0", level: 2 },
] as const;

/**
 * `strata` of a release, made and built on the first call. Where it cannot be, the tests called
 * `name` are noted as skipped.
 */
export function releasedProgram(
  version: (typeof RELEASES)[number]["version"],
  name: string,
): string | undefined {
  const script = [join(repositoryRoot, "scripts", "release.mjs"), version];
  const { status, stdout, stderr } = spawnSync(process.execPath, script, { encoding: "utf8" });
  const reason = stderr.trim().split("\n")[0] ?? "";
  return canRun({ need: "release", isMet: status === 0, name, reason }) ? stdout.trim() : undefined;
}
