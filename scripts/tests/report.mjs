// The texts that the test commands print. Nothing here reads or writes.
const SLOWEST_FILES = 20;

/** @param {number} durationMs */
export function durationText(durationMs) {
  const seconds = Math.round(durationMs / 1000);
  if (durationMs < 9_950) return `${(durationMs / 1000).toFixed(1)} s`;
  return seconds < 120 ? `${seconds} s` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}

/** @param {{ path?: string, test?: string }} failure */
export function failureTitle({ path, test }) {
  return [path ?? "the run", test].filter((part) => part !== undefined).join(" > ");
}

/**
 * A failure with its error, what its test wrote, and the command that repeats it.
 * @param {{ path?: string, test?: string, error: string, output: string }} failure
 * @param {Record<string, string | undefined>} env the variables that the tests had
 */
export function failureText({ path, test, error, output }, env) {
  const lines = [`\nFAILED ${failureTitle({ path, test })}`, indented(error)];
  if (output.trim() !== "") lines.push("  It wrote:", indented(indented(output.trimEnd())));
  if (path !== undefined) lines.push(`  To repeat it: ${repeatCommand(path, test, env)}`);
  return `${lines.join("\n")}\n`;
}

/**
 * How far a file got. A silence longer than the timeout of a test means a blocked or dead process.
 * @param {{ step?: string, silentMs?: number }} lastReport empty if vitest itself was killed
 */
export function unfinishedText({ step, silentMs }) {
  if (step === undefined) return "The file did not finish.";
  return `The file did not finish. It got to ${step}, and then reported nothing for ${durationText(silentMs)}.`;
}

function repeatCommand(path, test, env) {
  const variables = ["TEST_SEED", "STRATALOG_REQUIRE"]
    .filter((name) => (env[name] ?? "") !== "")
    .map((name) => `${name}=${env[name]} `);
  // Vitest matches a regular expression against the names of suites and test, joined by " > ".
  const pattern = test?.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&");
  const filter = pattern === undefined ? "" : ` -t '${pattern.replaceAll("'", ".")}'`;
  return `${variables.join("")}npm test -- ${path}${filter}`;
}

/**
 * What was skipped, with one line for each reason.
 * @param {{ name: string, reason: string }[]} skips
 * @param {number} skippedCount the skipped tests, also those that gave no reason
 */
export function skipsText(skips, skippedCount) {
  if (skips.length === 0) {
    return skippedCount === 0 ? "Nothing was skipped." : `${skippedCount} tests were skipped.`;
  }
  const reasons = [...new Set(skips.map(({ reason }) => reason))];
  const lines = reasons.map((reason) => {
    const names = new Set(skips.filter((skip) => skip.reason === reason).map(({ name }) => name));
    return `  ${[...names].join("; ")}\n    why: ${reason}`;
  });
  return ["Skipped:", ...lines].join("\n");
}

/**
 * The time of the test files by folder, and the slowest files.
 * @param {{ path: string, durationMs: number }[]} files
 */
export function timesText(files) {
  const byFolder = new Map();
  for (const { path, durationMs } of files) {
    const folder = path.split("/").slice(0, -1).slice(0, 2).join("/");
    byFolder.set(folder, (byFolder.get(folder) ?? 0) + durationMs);
  }
  const rows = (entries) =>
    entries
      .toSorted(([, a], [, b]) => b - a)
      .map(([name, durationMs]) => `  ${durationText(durationMs).padStart(12)}  ${name}`);
  return [
    "Time by folder (files run side by side, so the sum is more than the run took):",
    ...rows([...byFolder]),
    "The slowest files:",
    ...rows(files.map(({ path, durationMs }) => [path, durationMs])).slice(0, SLOWEST_FILES),
  ].join("\n");
}

/** @param {string} text */
export function indented(text) {
  return text.replaceAll(/^(?=.)/gm, "  ");
}
