// Everything that must hold: the build, which checks the types of the source, lint, format and tests.
// Then what was skipped and why. Arguments go to vitest.
// STRATALOG_REQUIRE=vectors,data turns skips for want of those into failures.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { FORMAT, LINT, root, runProgram, SETUP, VITEST } from "./run-program.mjs";
import { readProgress } from "./test-progress.mjs";

const scratch = mkdtempSync(join(tmpdir(), "stratalog-test-"));
const skipsPath = join(scratch, "skips.jsonl");
const resultsPath = join(scratch, "vitest.json");
const progressPath = join(scratch, "progress.jsonl");
const CHECK_MS_MAX = 3 * 60_000;
/** Against tests that never end; a slow machine needs more than the usual quarter of an hour. */
const TESTS_MS_MAX = Number(process.env.TEST_MS_MAX ?? 40 * 60_000);
const env = { STRATALOG_SKIPS: skipsPath, TEST_PROGRESS_PATH: progressPath };

function readSkips() {
  const text = existsSync(skipsPath) ? readFileSync(skipsPath, "utf8") : "";
  const lines = new Set(text.split("\n").filter((line) => line !== ""));
  return [...lines].map((line) => JSON.parse(line));
}

function printSkips(skips, skippedCount) {
  if (skips.length === 0 && skippedCount === 0) {
    process.stdout.write("\nNothing was skipped.\n");
    return;
  }
  const width = Math.max(4, ...skips.map((skip) => skip.name.length));
  process.stdout.write(`\n${"skipped".padEnd(width)}  why\n`);
  for (const skip of skips) process.stdout.write(`${skip.name.padEnd(width)}  ${skip.reason}\n`);
  if (skips.length === 0) process.stdout.write(`${skippedCount} tests, without a reason given\n`);
}

const startMs = performance.now();
const elapsed = () => `${((performance.now() - startMs) / 1000).toFixed(1)} s`;
let passed = 0;
let failed = 0;
writeFileSync(skipsPath, "");

for (const check of [SETUP, LINT, FORMAT]) {
  const { code, output } = await runProgram(check.args, { capture: true, timeoutMs: CHECK_MS_MAX });
  process.stdout.write(`${code === 0 ? "ok    " : "FAILED"} ${check.name} (at ${elapsed()})\n`);
  if (code === 0) passed += 1;
  else {
    failed += 1;
    process.stdout.write(`${output.trimEnd()}\n`);
  }
}

const tests = await runProgram(
  [
    VITEST,
    "run",
    "--mode=compiled",
    "--reporter=default",
    "--reporter=json",
    `--reporter=${join(root, "scripts", "test-progress.mjs")}`,
    `--outputFile.json=${resultsPath}`,
    ...process.argv.slice(2),
  ],
  { capture: false, timeoutMs: TESTS_MS_MAX, env },
);
let skipped = 0;
if (existsSync(resultsPath)) {
  const results = JSON.parse(readFileSync(resultsPath, "utf8"));
  passed += results.numPassedTests;
  skipped += results.numPendingTests + results.numTodoTests;
  // A file that fails before its tests are known has no failed test, and still counts.
  const brokenFiles = results.testResults.filter(
    (file) =>
      file.status === "failed" && !file.assertionResults.some((test) => test.status === "failed"),
  );
  failed += results.numFailedTests + brokenFiles.length;
}
if (!existsSync(resultsPath)) {
  const { passedCount, failures, running } = readProgress(progressPath);
  passed += passedCount;
  failed += failures.length;
  for (const test of failures) process.stdout.write(`FAILED ${test.failed}\n${test.reason}\n`);
  for (const file of running) process.stdout.write(`not done: ${file}\n`);
}
// Also when all that ended had passed.
if (tests.isOverdue || (tests.code !== 0 && failed === 0)) failed += 1;

printSkips(readSkips(), skipped);
rmSync(scratch, { recursive: true, force: true });
process.stdout.write(`\nin ${elapsed()}\n`);
process.stdout.write(`${passed} passed, ${failed} failed, ${skipped} skipped\n`);
process.exitCode = failed === 0 ? 0 : 1;
