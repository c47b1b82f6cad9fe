// Runs vitest against the build, quietly, and follows what its reporter writes.
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { killWithDescendants } from "../process-tree.mjs";
import { runProgram, VITEST } from "../run-program.mjs";
import { root } from "../tools.mjs";
import { durationText, unfinishedText } from "./report.mjs";
import { silenceLimitMs, SilenceWatch } from "./silence-watch.mjs";

const POLL_MS = 500;
const OUTPUT_LINES_MAX = 40;

/**
 * @typedef {object} EndedFile
 * @property {string} path
 * @property {"passed" | "failed" | "skipped"} state
 * @property {number} durationMs
 * @property {number} [cpuMs] missing where it could not be measured
 */

/**
 * @typedef {object} Run
 * @property {number} fileCount
 * @property {EndedFile[]} files
 * @property {string[]} interrupted the files that were running when `stop` ended the run
 * @property {number} passed
 * @property {number} failed
 * @property {number} skipped
 * @property {{ name: string, reason: string }[]} skips
 */

/**
 * Calls `onFailure` with each failure as its file ends, and `onProgress` after each file. A run that
 * `stop` ends has not failed for that reason. A file that stays silent is killed, and fails.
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
  const tally = new Tally(onFailure, onProgress);
  const { run, unfinished } = tally;
  const watch = new SilenceWatch(silenceLimitMs({ ...process.env, ...env }));
  const follow = () => {
    const nowMs = performance.now();
    for (const event of events.readNew()) {
      watch.onEvent(event, nowMs);
      tally.onEvent(event);
    }
    for (const file of watch.takeSilent(nowMs)) {
      killWithDescendants(file.pid);
      tally.onKilled(file);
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
  events.close();
  skips.close();
  process.off("exit", removeScratch);
  removeScratch();
  if (stop?.aborted) return { ...run, interrupted: [...unfinished.keys()] };
  for (const [path, event] of unfinished) {
    tally.fail({ path, error: unfinishedText(event), output: "" });
  }
  if (isOverdue || (code !== 0 && run.failed === 0)) {
    const exit = run.fileCount === 0 ? "No test was run." : `Vitest exited with code ${code}.`;
    const error = isOverdue ? `It reached its time limit of ${durationText(timeoutMs)}.` : exit;
    tally.fail({ error, output: output.split("\n").slice(-OUTPUT_LINES_MAX).join("\n") });
  }
  return { ...run, interrupted: [] };
}

/** Adds up the events of a run. */
class Tally {
  run = { fileCount: 0, files: [], passed: 0, failed: 0, skipped: 0, skips: [] };
  /** The last event of each file that has not ended, by its path. */
  unfinished = new Map();
  #killed = new Set();
  #startsMs = new Map();
  #onFailure;
  #onProgress;

  constructor(onFailure, onProgress) {
    this.#onFailure = onFailure;
    this.#onProgress = onProgress;
  }

  onEvent(event) {
    const { kind, path } = event;
    if (kind === "begin") this.run.fileCount = event.fileCount;
    if (kind === "failure" && !this.#repeatsKill(event)) this.fail(event);
    if (this.#killed.has(path)) return;
    if (!this.#startsMs.has(path)) this.#startsMs.set(path, performance.now());
    if (kind === "start" || kind === "unfinished") this.unfinished.set(path, event);
    if (kind === "end") this.#end(event);
  }

  onKilled(file) {
    const { path } = file;
    this.#killed.add(path);
    const error = `${unfinishedText(file)}\nIt was killed, with the processes that it had started.`;
    this.fail({ path, error, output: "" });
    const durationMs = performance.now() - this.#startsMs.get(path);
    this.#end({ path, state: "failed", passed: 0, skipped: 0, durationMs });
  }

  fail(failure) {
    this.run.failed++;
    this.#onFailure(failure);
  }

  /** Vitest reports each dead worker again, without naming its file. */
  #repeatsKill({ path, error }) {
    return this.#killed.size > 0 && path === undefined && error.includes("Worker exited");
  }

  #end(file) {
    this.unfinished.delete(file.path);
    this.run.files.push(file);
    this.run.passed += file.passed;
    this.run.skipped += file.skipped;
    this.#onProgress(this.run);
  }
}

/** A file to which other processes append JSON objects, one a line. */
class JsonLines {
  #descriptor;
  #rest = Buffer.alloc(0);

  constructor(path) {
    this.path = path;
    this.#descriptor = openSync(path, "w+");
  }

  /** The objects since the last call. A last line without its line feed is still being written. */
  readNew() {
    // A read from a descriptor continues where the last one ended.
    const bytes = Buffer.concat([this.#rest, readFileSync(this.#descriptor)]);
    this.#rest = bytes.subarray(bytes.lastIndexOf("\n") + 1);
    const lines = bytes.toString().split("\n").slice(0, -1);
    return lines.map((line) => JSON.parse(line));
  }

  close() {
    closeSync(this.#descriptor);
  }
}
