// Vitest runs this before each test file. When a test or a hook fails, it prints the end of the log
// of each broker that was in use. It prints nothing otherwise.
import { aroundAll, beforeEach, type RunnerTask } from "vitest";
import { collectBrokerLogs } from "../clusters/broker-logs.ts";
import { logExcerpt } from "../clusters/log-excerpt.ts";

/** A test that starts many clusters fails in one of the last. */
const LOGS_MAX = 6;

const logs = collectBrokerLogs();
/** Excerpts for the suites whose `beforeAll` or `afterAll` has failed. */
const hookExcerpts = new Map<RunnerTask, string>();

function excerpts(): string {
  const last = [...logs].slice(-LOGS_MAX);
  return last.map((log) => logExcerpt(log.name, log.lines())).join("\n");
}

function print(text: string): void {
  if (text !== "") console.error(text);
}

/** Vitest has no event for a failed hook, so this looks for suites with errors of their own. */
function noteFailedHooks(task: RunnerTask): void {
  if (task.type !== "suite") return;
  const hasFailed = (task.result?.errors?.length ?? 0) > 0;
  if (hasFailed && !hookExcerpts.has(task)) hookExcerpts.set(task, excerpts());
  for (const child of task.tasks) noteFailedHooks(child);
}

beforeEach(({ task, onTestFailed }) => {
  onTestFailed(() => print(excerpts()));
  // A concurrent test cannot tell whether a stopped broker belongs to a test that is still running.
  if (logs.size === 0 || task.concurrent === true) return;
  noteFailedHooks(task.file);
  for (const log of logs) if (!log.isInUse()) logs.delete(log);
});

// Unlike an `afterAll`, this also runs when one of the file's own `afterAll` hooks throws.
// oxlint-disable-next-line no-empty-pattern -- Vitest reads the names of fixtures from the pattern.
aroundAll(async (runFile, {}, file) => {
  await runFile();
  noteFailedHooks(file);
  for (const text of new Set(hookExcerpts.values())) print(text);
});
