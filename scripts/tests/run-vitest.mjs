// Runs vitest against the build, quietly, and follows what its reporter writes.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { runProgram, VITEST } from "../run-program.mjs";
import { root } from "../tools.mjs";
import { durationText, unfinishedText } from "./report.mjs";

const POLL_MS = 500;
const OUTPUT_LINES_MAX = 40;

/**
 * @typedef {object} Run
 * @property {number} fileCount
 * @property {{ path: string, durationMs: number }[]} files those that have ended
 * @property {string[]} interrupted the files that were running when `stop` ended the run
 * @property {number} passed
 * @property {number} failed
 * @property {number} skipped
 * @property {{ name: string, reason: string }[]} skips
 */

/**
 * Calls `onFailure` with each failure as its file ends, and `onProgress` after each file. A run that
 * `stop` ends has not failed for that reason.
 * @param {string[]} args for vitest
 * @param {{ env: object, timeoutMs: number, onFailure: Function, onProgress: Function, stop?: AbortSignal }} options
 * @returns {Promise<Run>}
 */
export async function runVitest(args, { env, timeoutMs, onFailure, onProgress, stop }) {
  const scratch = mkdtempSync(join(tmpdir(), "stratalog-test-"));
  const removeScratch = () => rmSync(scratch, { recursive: true, force: true });
  process.once("exit", removeScratch);
  const events = new JsonLines(join(scratch, "events.jsonl"));
  const skips = new JsonLines(join(scratch, "skips.jsonl"));
  const run = { fileCount: 0, files: [], passed: 0, failed: 0, skipped: 0, skips: [] };
  /** The last event of each file that has not ended, by its path. */
  const unfinished = new Map();
  const fail = (failure) => {
    run.failed++;
    onFailure(failure);
  };
  const follow = () => {
    for (const event of events.readNew()) {
      if (event.kind === "begin") run.fileCount = event.fileCount;
      if (event.kind === "start" || event.kind === "unfinished") unfinished.set(event.path, event);
      if (event.kind === "failure") fail(event);
      if (event.kind !== "end") continue;
      unfinished.delete(event.path);
      run.files.push(event);
      run.passed += event.passed;
      run.skipped += event.skipped;
      onProgress(run);
    }
  };
  const timer = setInterval(follow, POLL_MS);
  const reporter = join(root, "scripts", "tests", "event-reporter.ts");
  const { code, isOverdue, output } = await runProgram(
    [VITEST, "run", "--mode=compiled", `--reporter=${reporter}`, ...args],
    {
      capture: true,
      timeoutMs,
      stop,
      // Brokers refuse unknown variables that begin with STRATALOG_.
      env: { ...env, TEST_EVENTS_PATH: events.path, STRATALOG_SKIPS: skips.path },
    },
  );
  clearInterval(timer);
  follow();
  run.skips = skips.readNew();
  process.off("exit", removeScratch);
  removeScratch();
  if (stop?.aborted) return { ...run, interrupted: [...unfinished.keys()] };
  for (const [path, event] of unfinished) fail({ path, error: unfinishedText(event), output: "" });
  if (isOverdue || (code !== 0 && run.failed === 0)) {
    const exit = run.fileCount === 0 ? "No test was run." : `Vitest exited with code ${code}.`;
    const error = isOverdue ? `It reached its time limit of ${durationText(timeoutMs)}.` : exit;
    fail({ error, output: output.split("\n").slice(-OUTPUT_LINES_MAX).join("\n") });
  }
  return { ...run, interrupted: [] };
}

/** A file to which other processes append JSON objects, one a line. */
class JsonLines {
  #readCount = 0;

  constructor(path) {
    this.path = path;
    writeFileSync(path, "");
  }

  /** The objects since the last call. A last line without its line feed is still being written. */
  readNew() {
    const lines = readFileSync(this.path, "utf8").split("\n").slice(this.#readCount, -1);
    this.#readCount += lines.length;
    return lines.map((line) => JSON.parse(line));
  }
}
