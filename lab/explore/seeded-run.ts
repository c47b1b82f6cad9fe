import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runVitest } from "../../scripts/tests/run-vitest.mjs";

/** Ends a run in which a seed has led to an endless loop, which no timeout of a test can do. */
const RUN_MS_MAX = 20 * 60_000;

/** Test files to run from the build with one value of TEST_SEED. */
export interface SeededRun {
  readonly seed: number;
  readonly files: readonly string[];
  readonly workerCount: number;
  /** Runs only the tests whose full name contains this text. */
  readonly testName?: string | undefined;
  /** Ends the run early. The files that have finished by then still count. */
  readonly signal: AbortSignal;
}

/** A failure with its seed. It has no path or test when vitest cannot tell which one caused it. */
export interface Finding {
  readonly seed: number;
  readonly path?: string;
  readonly test?: string;
  readonly error: string;
  /** What the test wrote to the console. */
  readonly output: string;
}

/** What a run has finished, and what it found. */
export interface SeededOutcome {
  readonly fileCount: number;
  readonly passedCount: number;
  readonly findings: readonly Finding[];
  /** The files that were running when the signal ended the run. */
  readonly interrupted: readonly string[];
}

/** Runs vitest once, and leaves neither processes nor temporary files behind. */
export async function runSeeded(run: SeededRun): Promise<SeededOutcome> {
  const { seed, files, workerCount, testName, signal } = run;
  // Tests that are killed cannot remove their temporary files, so they all get one folder.
  const scratch = mkdtempSync(join(tmpdir(), "explore-"));
  const findings: Finding[] = [];
  const filter = testName === undefined ? [] : [`--testNamePattern=${RegExp.escape(testName)}`];
  try {
    const result = await runVitest([...filter, ...files], {
      env: {
        TEST_SEED: String(seed),
        TEST_TIER: "",
        TMPDIR: scratch,
        // Unlike --maxWorkers, this variable also overrides what each project has configured.
        VITEST_MAX_WORKERS: String(workerCount),
      },
      timeoutMs: RUN_MS_MAX,
      stop: signal,
      onFailure: (failure: Omit<Finding, "seed">) => findings.push({ ...failure, seed }),
      onProgress: () => {},
    });
    const { passed: passedCount, interrupted } = result;
    return { fileCount: result.files.length, passedCount, findings, interrupted };
  } finally {
    rmSync(scratch, { recursive: true, force: true, maxRetries: 3 });
  }
}
