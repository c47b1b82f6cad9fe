import { groupNumber, SeededRandom } from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore } from "@stratalog/base/testing";
import {
  CRASH_DIRECTORY,
  type CrashDensity,
  CrashExaminer,
  type CrashMachine,
  type CrashTally,
  type Expectation,
  ObservedKeyValue,
  openTightStore,
} from "./crash-examiner.ts";
import { CrashWorkload } from "./crash-workload.ts";
import { LogModel } from "./log-model.ts";
import { type FileCall, MemoryFileSystem } from "./memory-file-system.ts";

/** Calls without an effect on the disk: a crash before them equals a crash before the next call. */
export const HARMLESS = new Set<FileCall["operation"]>([
  "list",
  "exists",
  "sizeBytes",
  "read",
  "close",
]);

/** A workload and the crashes to try. */
export interface CrashRun {
  /** Whether the workloads of compaction and of copies compress their closed segments. */
  readonly isCompressed?: boolean;
  /** Whether records are deleted, and their segment is split, before each round of compaction. */
  readonly isSplit?: boolean;
  readonly seed: number;
  readonly steps: number;
  readonly density: CrashDensity;
  /** Breaks the disk, to check that the test notices. */
  readonly sabotage?: (fileSystem: MemoryFileSystem) => void;
}

/** Result of a run. `counts` has every event of the workload. */
export interface CrashOutcome {
  readonly failures: readonly string[];
  readonly points: number;
  readonly states: number;
  readonly tally: CrashTally;
  readonly counts: Readonly<Record<string, number>>;
}

/** Events that must occur in every workload. */
export const CRASH_EVENTS = [
  "truncate",
  "deep truncate",
  "reset",
  "segments dropped",
  "checkpoint",
  "create or drop",
  "full disk",
  "WAL recycles",
  "segment cuts",
  "segment removals",
  "segments",
  "rolls",
  "bytes past the WAL",
] as const;

/** Counts file operations. */
class FileEvents {
  readonly #segments = new Set<string>();
  readonly #groups = new Set<string>();
  #recycles = 0;
  #cuts = 0;
  #removals = 0;

  see({ operation, path }: FileCall): void {
    if (operation === "rename" && path.endsWith(".wal")) this.#recycles++;
    if (!path.endsWith(".seg")) return;
    this.#segments.add(path);
    this.#groups.add(path.slice(0, path.lastIndexOf("/")));
    if (operation === "truncate") this.#cuts++;
    if (operation === "remove") this.#removals++;
  }

  get counts(): Readonly<Record<string, number>> {
    return {
      "WAL recycles": this.#recycles,
      "segment cuts": this.#cuts,
      "segment removals": this.#removals,
      segments: this.#segments.size,
      rolls: this.#segments.size - this.#groups.size,
    };
  }
}

function expectationOf(model: LogModel): Expectation {
  const expectation = model.expectation();
  return async ({ store }) => {
    const result = await model.match(expectation, (group) => store.group(groupNumber(group)));
    if (typeof result === "string") throw new Error(result);
  };
}

/**
 * Runs a seeded workload and crashes it before every call that changes the disk, and around every
 * write of the key-value store. The recovered state must be that after some write, not older than
 * the last acknowledged one. Stops at a failure.
 */
export async function crashEverywhere(run: CrashRun): Promise<CrashOutcome> {
  const fileSystem = new MemoryFileSystem();
  await fileSystem.makeDirectory(CRASH_DIRECTORY);
  await fileSystem.syncDirectory("/");
  run.sabotage?.(fileSystem);
  const keyValue = new ObservedKeyValue(new MemoryKeyValueStore());
  const time = new ManualTime();
  const model = new LogModel();
  const examiner = new CrashExaminer(() => expectationOf(model), run.seed, run.density);
  const live: CrashMachine = { fileSystem, keyValue: keyValue.inner };
  const events = new FileEvents();
  let points = 0;
  const running = new Set<Promise<void>>();
  const examine = async (call?: FileCall): Promise<void> => {
    const examining = examiner.examine(live, points++, call);
    running.add(examining);
    await examining.finally(() => running.delete(examining));
  };
  const store = await openTightStore(fileSystem, keyValue, time);
  fileSystem.observer = async (call) => {
    if (HARMLESS.has(call.operation)) return;
    events.see(call);
    await examine(call);
  };
  keyValue.observer = () => examine();
  const random = new SeededRandom(run.seed);
  const advance = (durationMs: number): Promise<void> => time.advanceAsync(durationMs);
  const leaveFree = (bytes: number): void => {
    fileSystem.capacityBytes = fileSystem.usedBytes() + bytes;
  };
  const workload = new CrashWorkload({ store, model, random, advance, leaveFree });
  await workload.setUp();
  for (let step = 0; step < run.steps && examiner.failures.length === 0; step++) {
    await workload.step();
  }
  // The workload has ended, but the store's own calls are still examined.
  fileSystem.observer = undefined;
  keyValue.observer = undefined;
  await Promise.all(running);
  const { failures, states, tally } = examiner;
  const bypassed = { "bytes past the WAL": store.stats().walBypassedBytes };
  const counts = { ...workload.counts, ...events.counts, ...bypassed };
  return { failures, points, states, tally, counts };
}
