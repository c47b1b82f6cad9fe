import { appendFileSync } from "node:fs";

/**
 * Whether this is the operating system that a test needs: `it.runIf(runsOn("POSIX", "signals"))`.
 * If not, the summary of the run lists the tests of `subject` as skipped.
 */
export function runsOn(system: "POSIX" | "Linux", subject: string): boolean {
  if (system === "Linux" ? process.platform === "linux" : process.platform !== "win32") return true;
  const path = process.env["STRATALOG_SKIPS"];
  const skip = { name: `tests of ${subject}`, reason: `they need a ${system} system` };
  if (path !== undefined) appendFileSync(path, `${JSON.stringify(skip)}\n`);
  return false;
}
