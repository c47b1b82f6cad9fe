// The quick loop: build, format, lint, and the checks and tests of what has changed since the branch
// left main. One line a step; the output of a step only when it fails, except for the system tests.
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { FORMAT, LINT, runProgram, SETUP, TEST_TOOL_TYPES } from "./run-program.mjs";
import { splitByCost } from "./tests/costs.mjs";
import { readFeatures } from "./tests/feature-table.mjs";
import { affectsTestToolTypes, selectChecks, selectTests } from "./tests/selection.mjs";
import { isIn, testFiles, tierOf } from "./tests/tiers.mjs";
import { root } from "./tools.mjs";

const STEP_MS_MAX = 10 * 60_000;
/** test.mjs has shorter limits of its own, and names the file that hangs. */
const TESTS_MS_MAX = 90 * 60_000;
/**
 * The budget for the system tests of a change, which is two minutes on two cores. Windows cannot run
 * them, because they need signals and `sh`.
 */
const SYSTEM_CPU_SECONDS_MAX = process.platform === "win32" ? 0 : 240;
const MAIN_BRANCHES = ["main", "origin/main"];

function git(...args) {
  const options = { cwd: root, encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] };
  return execFileSync("git", args, options).trim();
}

/** Where the branch left main; HEAD when there is no main. */
function baseCommit() {
  for (const branch of MAIN_BRANCHES) {
    try {
      return git("merge-base", "HEAD", branch);
    } catch {
      // This clone has no such branch.
    }
  }
  return "HEAD";
}

/** Files that differ from the base, committed or not, and new ones. */
function changedFiles() {
  const changed = git("diff", "--name-only", "--no-renames", baseCommit());
  const added = git("ls-files", "--others", "--exclude-standard");
  return `${changed}\n${added}`.split("\n").filter((path) => path !== "");
}

const startMs = performance.now();
const changed = changedFiles();
const present = changed.filter((path) => existsSync(join(root, path)));
const code = present.filter((path) => /\.[cm]?[jt]sx?$/.test(path));
const checks = [...new Set(["test/repository/tidy/", ...selectChecks(changed)])];
const tests = testFiles().filter((path) => !isIn(path, checks));
const unchangedTests = tests.filter((path) => !changed.includes(path));
const { folders, features, system } = selectTests(changed, unchangedTests, readFeatures());
const tested = folders.filter((folder) => existsSync(join(root, folder)));
const isUnitTest = (path) => isIn(path, tested) && tierOf(path) === "quick";
const changedTests = tests.filter((path) => changed.includes(path) && !isUnitTest(path));
const packageNames = tested.map((path) => path.split("/").at(-3)).join(", ");
const { cheapest, rest } = splitByCost(system, SYSTEM_CPU_SECONDS_MAX);
const systemName = `${cheapest.length} of ${system.length} files of system tests`;

async function step({ name, args, timeoutMs = STEP_MS_MAX, capture = true }) {
  const stepMs = performance.now();
  const { code: exitCode, output } = await runProgram(args, { capture, timeoutMs });
  const isFine = exitCode === 0;
  const seconds = ((performance.now() - stepMs) / 1000).toFixed(1);
  process.stdout.write(`${isFine ? "ok    " : "FAILED"} ${name} (${seconds} s)\n`);
  if (!capture) return isFine;
  if (!isFine) process.stdout.write(`${output.trimEnd()}\n`);
  // A changed test that did not run must not look as if it had passed.
  else process.stdout.write(/^Skipped:\n(?: .*\n)+/m.exec(output)?.[0] ?? "");
  return isFine;
}

function testRow(name, paths, ...options) {
  const args = [join(root, "scripts", "test.mjs"), ...paths, ...options];
  return paths.length === 0 ? [] : [{ name, args, timeoutMs: TESTS_MS_MAX }];
}

/** Steps of one row run at the same time. */
const rows = [
  [SETUP],
  [
    ...(present.length === 0
      ? []
      : [{ ...FORMAT, args: [...FORMAT.args, "--no-errors-on-unmatched", ...present] }]),
    ...(code.length === 0 ? [] : [{ ...LINT, args: [...LINT.args, ...code] }]),
    ...(affectsTestToolTypes(changed) ? [TEST_TOOL_TYPES] : []),
  ],
  testRow("tidy rules, and checks of the changed files", checks),
  testRow("changed tests", changedTests),
  testRow(`unit tests of ${packageNames}`, tested, "--exclude=**/*.slow.test.ts"),
  // This step takes the longest, so it shows each failure at once.
  testRow(systemName, cheapest).map((row) => ({ ...row, capture: false })),
];

if (features.length > 0) process.stdout.write(`Changed: ${features.join("; ")}\n`);

let isFine = true;
for (const row of rows) {
  const results = await Promise.all(row.map(step));
  isFine &&= results.every(Boolean);
  // Nothing below can be right without a build.
  if (row.includes(SETUP) && !isFine) break;
}
if (rest.length > 0) {
  process.stdout.write(`To run the remaining system tests:\n  npm test -- ${rest.join(" ")}\n`);
}
const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
process.stdout.write(
  `${isFine ? "all holds" : "something failed"}: ${changed.length} changed files, in ${seconds} s\n`,
);
process.exitCode = isFine ? 0 : 1;
