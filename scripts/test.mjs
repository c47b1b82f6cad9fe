// `npm test` and `npm run test:system`: one tier of the tests, with a short report.
import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { FORMAT, LINT, runProgram, SETUP } from "./run-program.mjs";
import { unknownNeedError } from "./tests/needs.mjs";
import {
  durationText,
  failureText,
  failureTitle,
  indented,
  skipsText,
  timesText,
} from "./tests/report.mjs";
import { runVitest } from "./tests/run-vitest.mjs";
import { root, toolPath } from "./tools.mjs";

const HELP = `npm test [-- OPTIONS]              build, types, lint, format, fast unit tests, simulations, a smoke test
npm run test:system [-- OPTIONS]   real processes, upgrades, installations, guides, browser, S3, slow unit tests

  PATH...    only the tests in these files or folders, of either tier, and no lint
  -t TEXT    only the tests whose name matches; vitest's other options work too
  --times    also print the time by folder, and the slowest files

TEST_SEED=N changes the seed of property tests and simulations.
STRATALOG_REQUIRE=s3,browser runs the tests that need these, and fails if it cannot.
`;
const EXAMPLES = {
  name: "types of the examples",
  args: [toolPath("typescript/bin/tsc"), "-p", "examples"],
};
const CHECK_MS_MAX = 10 * 60_000;
/** Ends a run that hangs. A slow machine needs several times the usual time. */
const TESTS_MS_MAX = Number(process.env.TEST_MS_MAX ?? 75 * 60_000);
/** Without a terminal, progress is a line after each of this many parts of the files. */
const PROGRESS_LINES = 10;
const CLEAR_LINE = "\r\x1b[K";

const words = process.argv.slice(2);
const args = words.filter((word) => word !== "--system" && word !== "--times");
const hasPaths = args.some((word) => /[/\\]/.test(word) || existsSync(join(root, word)));
const tier = hasPaths ? "" : words.includes("--system") ? "system" : "quick";
const { isTTY } = process.stdout;
const say = (text) => process.stdout.write(`${isTTY ? CLEAR_LINE : ""}${text}\n`);

/** Runs one step before the tests, and shows its output only if it fails. */
async function check({ name, args: program }) {
  const startMs = performance.now();
  const { code, output } = await runProgram(program, { capture: true, timeoutMs: CHECK_MS_MAX });
  say(`${code === 0 ? "ok    " : "FAILED"} ${name} (${durationText(performance.now() - startMs)})`);
  if (code !== 0) say(output.trimEnd());
  return code === 0;
}

function showProgress({ files, fileCount, passed, failed }) {
  const line = `       ${files.length} of ${fileCount} files: ${passed} tests passed, ${failed} failed`;
  const partOf = (count) => Math.floor((count * PROGRESS_LINES) / fileCount);
  if (isTTY) process.stdout.write(`${CLEAR_LINE}${line}`);
  else if (files.length < fileCount && partOf(files.length) > partOf(files.length - 1)) say(line);
}

async function runTests() {
  const startMs = performance.now();
  const titles = [];
  const run = await runVitest(args, {
    env: { TEST_TIER: tier },
    timeoutMs: TESTS_MS_MAX,
    onFailure(failure) {
      titles.push(failureTitle(failure));
      say(failureText(failure, process.env));
    },
    onProgress: showProgress,
  });
  const name = `${tier} tests in ${run.files.length} files`.trim();
  const took = durationText(performance.now() - startMs);
  say(`${run.failed === 0 ? "ok    " : "FAILED"} ${name} (${took})\n`);
  if (words.includes("--times")) say(`${timesText(run.files)}\n`);
  say(skipsText(run.skips, run.skipped));
  // The details are far up by now, and a CI service may show only the end of a long log.
  if (titles.length > 0) say(`\nFailed:\n${indented(titles.join("\n"))}`);
  return run;
}

async function main() {
  const error = unknownNeedError(process.env.STRATALOG_REQUIRE);
  if (error !== undefined) {
    process.stderr.write(`${error}\n`);
    return 2;
  }
  if (tier === "system" && process.platform === "win32") {
    say("The system tests cannot run on Windows, because they need signals and `sh`. Use WSL.");
    return 1;
  }
  // Nothing else can be right without a build.
  if (!(await check(SETUP))) return 1;
  const checks = tier === "quick" ? await Promise.all([LINT, FORMAT, EXAMPLES].map(check)) : [];
  const run = await runTests();
  const failed = run.failed + checks.filter((isFine) => !isFine).length;
  if (tier === "quick") say("`npm run test:system` runs the slower tests.");
  say(`\nFinished in ${durationText(performance.now())}.`);
  say(`${run.passed} passed, ${failed} failed, ${run.skipped} skipped`);
  return failed === 0 ? 0 : 1;
}

if (words.includes("--help") || words.includes("-h")) process.stdout.write(HELP);
else process.exitCode = await main();
