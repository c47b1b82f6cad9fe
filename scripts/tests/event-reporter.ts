// Vitest's reporter for the test commands. It writes events to the file that TEST_EVENTS_PATH names,
// one JSON object a line, so a run that is killed still tells what it had done.
import { appendFileSync } from "node:fs";
import { relative } from "node:path";
import type { UserConsoleLog } from "vitest";
import type { Reporter, TestCase, TestModule, TestSpecification } from "vitest/node";

/** An error as vitest has serialized it. */
interface TestError {
  readonly name?: string | undefined;
  readonly message?: string | undefined;
  readonly diff?: unknown;
  readonly stack?: string | undefined;
  readonly cause?: unknown;
}

const FRAMES_MAX = 6;
const CAUSES_MAX = 4;
/** Of what a test has written to the console, only this much of the end is kept. */
const OUTPUT_CHARACTERS_MAX = 20_000;

export default class EventReporter implements Reporter {
  /** Console output by the id of its test, suite or file. */
  readonly #output = new Map<string, string>();
  /** The files that have not ended, by path, each with the time of its last report. */
  readonly #running = new Map<string, { file: TestModule; atMs: number }>();

  onTestRunStart(files: readonly TestSpecification[]): void {
    write({ kind: "begin", fileCount: files.length });
    // Vitest calls no reporter when a signal ends it.
    process.once("exit", () => this.#writeUnfinished());
  }

  onTestModuleQueued(file: TestModule): void {
    const path = pathOf(file);
    write({ kind: "start", path });
    this.#running.set(path, { file, atMs: performance.now() });
  }

  onTestModuleCollected(file: TestModule): void {
    this.#noteReport(file);
  }

  onTestCaseResult(test: TestCase): void {
    this.#noteReport(test.module);
  }

  onUserConsoleLog({ taskId = "", content }: UserConsoleLog): void {
    const output = `${this.#output.get(taskId) ?? ""}${content}`;
    this.#output.set(taskId, output.slice(-OUTPUT_CHARACTERS_MAX));
  }

  onTestModuleEnd(file: TestModule): void {
    const path = pathOf(file);
    const tests = [...file.children.allTests()];
    this.#running.delete(path);
    this.#writeFailures(file);
    const count = (state: string): number =>
      tests.filter((test) => test.result().state === state).length;
    const { setupDuration, collectDuration, duration } = file.diagnostic();
    const durationMs = setupDuration + collectDuration + duration;
    const cpuMs: unknown = Reflect.get(file.meta(), "cpuMs");
    const counts = { passed: count("passed"), skipped: count("skipped") };
    write({ kind: "end", path, state: file.state(), ...counts, durationMs, cpuMs });
  }

  onTestRunEnd(_files: readonly TestModule[], unhandled: readonly TestError[]): void {
    for (const error of unhandled) {
      const file: unknown = Reflect.get(error, "VITEST_TEST_PATH");
      const path = typeof file === "string" ? relative(process.cwd(), file) : undefined;
      write({ kind: "failure", path, error: `Unhandled ${describeAll([error])}`, output: "" });
    }
  }

  #noteReport(file: TestModule): void {
    const path = pathOf(file);
    // Vitest handles a worker's messages concurrently, so a result can arrive after the file's end.
    if (this.#running.has(path)) this.#running.set(path, { file, atMs: performance.now() });
  }

  #writeUnfinished(): void {
    for (const [path, { file, atMs }] of this.#running) {
      this.#writeFailures(file);
      write({ kind: "unfinished", path, step: stepOf(file), silentMs: performance.now() - atMs });
    }
  }

  #writeFailures(file: TestModule): void {
    const path = pathOf(file);
    const tests = [...file.children.allTests()];
    const groups = [file, ...file.children.allSuites()];
    const outputOf = (ids: readonly string[]): string =>
      ids.map((id) => this.#output.get(id) ?? "").join("");
    const failures = [
      ...tests.map((test) => ({ test: test.fullName, errors: errorsOf(test), id: test.id })),
      // A file or suite has errors of its own when it cannot be loaded, or when a hook fails.
      ...groups.map((group) => ({ test: undefined, errors: group.errors(), id: undefined })),
    ].filter(({ errors }) => errors.length > 0);
    for (const [index, { test, errors, id }] of failures.entries()) {
      // The output of hooks belongs to all tests of the file, and is shown with its last failure.
      const shared = index === failures.length - 1 ? groups.map((group) => group.id) : [];
      const output = outputOf(id === undefined ? shared : [id, ...shared]);
      write({ kind: "failure", path, test, error: describeAll(errors), output });
    }
    for (const { id } of [...tests, ...groups]) this.#output.delete(id);
  }
}

function write(event: object): void {
  appendFileSync(String(process.env["TEST_EVENTS_PATH"]), `${JSON.stringify(event)}\n`);
}

function pathOf(file: TestModule): string {
  return relative(process.cwd(), file.moduleId).replaceAll("\\", "/");
}

function stepOf(file: TestModule): string {
  if (file.children.size === 0) return "its imports";
  const [next] = file.children.allTests("pending");
  return next === undefined ? "the end of its tests" : `the test "${next.fullName}"`;
}

function errorsOf(test: TestCase): readonly TestError[] {
  const result = test.result();
  return result.state === "failed" ? result.errors : [];
}

function describeAll(errors: readonly TestError[]): string {
  return errors.map((error) => describe(error, 0)).join("\n");
}

function describe(error: TestError, depth: number): string {
  const { name = "Error", message = "", diff, stack = "", cause } = error;
  const frames = stack
    .split("\n")
    .filter((line) => /^\s+at /.test(line) && !/node_modules|node:internal/.test(line))
    .slice(0, FRAMES_MAX);
  const lines = [`${name}: ${message}`, ...(typeof diff === "string" ? [diff] : []), ...frames];
  if (typeof cause === "object" && cause !== null && depth < CAUSES_MAX) {
    lines.push(`Caused by ${describe(cause, depth + 1)}`);
  }
  return lines.join("\n");
}
