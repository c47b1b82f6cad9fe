// Vitest runs this first for each test file. It tells the test commands which process runs the file,
// and how far it has got. Vitest's own reports are delayed, so a blocked process never sends its last.
import { appendFileSync } from "node:fs";
import { relative } from "node:path";
import { beforeAll, beforeEach, expect, type RunnerTestCase } from "vitest";

const eventsPath = process.env["TEST_EVENTS_PATH"];
const path = relative(process.cwd(), expect.getState().testPath ?? "").replaceAll("\\", "/");
const { pid } = process;
const running = new Set<RunnerTestCase>();

/** Reports the oldest running test, or else `otherStep`. */
function report(otherStep?: string): void {
  if (eventsPath === undefined) return;
  const [test] = running;
  const step = test === undefined ? otherStep : `the test "${test.fullTestName}"`;
  const timeoutMs = Math.max(0, ...[...running].map(({ timeout }) => timeout));
  appendFileSync(eventsPath, `${JSON.stringify({ kind: "step", path, pid, step, timeoutMs })}\n`);
}

report("its imports");
beforeAll(() => report("the hooks before its first test"));
beforeEach(({ task, onTestFinished }) => {
  running.add(task);
  report();
  onTestFinished(() => {
    running.delete(task);
    report(`the end of the test "${task.fullTestName}"`);
  });
});
