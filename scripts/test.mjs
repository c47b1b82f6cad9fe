// `npm test` and `npm run test:system`: one tier of the tests, with a short report.
import { appendFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { FORMAT, LINT, runProgram, SETUP, TEST_TOOL_TYPES } from "./run-program.mjs";
import { requiredNeeds, unknownNeedError } from "./tests/needs.mjs";
import {
  durationText,
  failureText,
  failureTitle,
  indented,
  skipsText,
  timesText,
} from "./tests/report.mjs";
import { runVitest } from "./tests/run-vitest.mjs";
import {
  BUILD_MS_MAX,
  buildOutcome,
  RELEASE_SCRIPT,
  testedVersions,
} from "./tests/tested-releases.mjs";
import { root, toolPath } from "./tools.mjs";

const HELP = `npm test [-- OPTIONS]              build, static checks, fast unit tests, simulations, a smoke test
npm run test:system [-- OPTIONS]   real processes, upgrades, installations, guides, browser, S3, slow unit tests

  PATH...       only the tests in these files or folders, of either tier, and no lint
  -t TEXT       only the tests whose name matches; vitest's other options work too
  --shard=1/3   only the first of three parts of the files
  --times       also print the time by folder, and the slowest files
  --no-static   leave out lint, format, the tidy rules and the checks of the manual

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
const BUILDS_AT_ONCE = 2;
const CLEAR_LINE = "\r\x1b[K";

const words = process.argv.slice(2);
const args = words.filter((word) => !["--system", "--times", "--no-static"].includes(word));
const hasPaths = args
  .filter((word) => !word.startsWith("-"))
  .some((word) => /[/\\]/.test(word) || existsSync(join(root, word)));
const tier = hasPaths ? "" : words.includes("--system") ? "system" : "quick";
const hasStatic = !words.includes("--no-static");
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

/**
 * Builds the releases before the tests, which the compilers would slow down. The tests of a release
 * that cannot be built are skipped, but a build that hangs is a failure.
 */
async function buildReleases() {
  const needs = requiredNeeds(process.env.STRATALOG_REQUIRE);
  const isWanted = tier === "system" || (hasPaths && needs.includes("release"));
  const waiting = isWanted ? testedVersions(needs.includes("slow")) : [];
  const releases = { built: {}, failed: 0 };
  const buildWaiting = async () => {
    while (waiting.length > 0) {
      const version = waiting.pop();
      const startMs = performance.now();
      const options = { capture: true, timeoutMs: BUILD_MS_MAX };
      const { code, isOverdue, output } = await runProgram([RELEASE_SCRIPT, version], options);
      releases.built[version] = buildOutcome(code, output);
      if (isOverdue) releases.failed++;
      const verdict = code === 0 ? "ok    " : isOverdue ? "FAILED" : "no    ";
      say(`${verdict} build of release ${version} (${durationText(performance.now() - startMs)})`);
      if (code !== 0) say(indented(output.trimEnd()));
    }
  };
  await Promise.all(Array.from({ length: BUILDS_AT_ONCE }, buildWaiting));
  return releases;
}

/** Returns a function that records a file's time at once, so that a run which is cut keeps it. */
function openTimes(startMs) {
  const table = join(root, "test-results", `times-${tier || "chosen"}.tsv`);
  const seconds = (ms) => (ms === undefined ? "unknown" : (ms / 1000).toFixed(1));
  mkdirSync(join(root, "test-results"), { recursive: true });
  writeFileSync(table, "seconds\tCPU seconds\tended at\tresult\tfile\n");
  return ({ path, state, durationMs, cpuMs }) => {
    const row = [...[durationMs, cpuMs, performance.now() - startMs].map(seconds), state, path];
    appendFileSync(table, `${row.join("\t")}\n`);
  };
}

function showProgress({ files, fileCount, passed, failed }) {
  const line = `       ${files.length} of ${fileCount} files: ${passed} tests passed, ${failed} failed`;
  const partOf = (count) => Math.floor((count * PROGRESS_LINES) / fileCount);
  if (isTTY) process.stdout.write(`${CLEAR_LINE}${line}`);
  else if (files.length < fileCount && partOf(files.length) > partOf(files.length - 1)) say(line);
}

async function runTests(builtReleases) {
  const startMs = performance.now();
  const titles = [];
  const recordTime = openTimes(startMs);
  const run = await runVitest(args, {
    env: {
      TEST_TIER: tier,
      TEST_STATIC: String(hasStatic),
      TEST_RELEASES: JSON.stringify(builtReleases),
    },
    timeoutMs: TESTS_MS_MAX,
    onFailure(failure) {
      titles.push(failureTitle(failure));
      say(failureText(failure, process.env));
    },
    onProgress(progress) {
      recordTime(progress.files.at(-1));
      showProgress(progress);
    },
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
  const steps = tier === "quick" && hasStatic ? [LINT, FORMAT, EXAMPLES, TEST_TOOL_TYPES] : [];
  const checks = await Promise.all(steps.map(check));
  const releases = await buildReleases();
  const run = await runTests(releases.built);
  const failed = run.failed + releases.failed + checks.filter((isFine) => !isFine).length;
  if (tier === "quick") say("`npm run test:system` runs the slower tests.");
  say(`\nFinished in ${durationText(performance.now())}.`);
  say(`${run.passed} passed, ${failed} failed, ${run.skipped} skipped`);
  return failed === 0 ? 0 : 1;
}

if (words.includes("--help") || words.includes("-h")) process.stdout.write(HELP);
else process.exitCode = await main();
