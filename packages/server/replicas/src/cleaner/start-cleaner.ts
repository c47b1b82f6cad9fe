import {
  type GroupNumber,
  groupNumber,
  type KeyValueStore,
  type Logger,
  Semaphore,
  shape,
} from "@stratalog/base";
import type { CompactionFilter } from "@stratalog/log-store";
import { Cleaner, Eraser, type EraserOptions } from "@stratalog/partition";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import { LoadWatch } from "../copy/load-watch.ts";
import type { ErasedArchives } from "../erasure/archive-erasure-check.ts";
import { ErasureCheck } from "../erasure/erasure-check.ts";
import { ResultEraser } from "../erasure/result-eraser.ts";
import { StaleWal } from "../erasure/stale-wal.ts";
import { UnfinishedErasures } from "../erasure/unfinished-erasures.ts";
import { SNAPSHOT_KEYS } from "../hosting/open-partition.ts";
import type { LocalBroker } from "../local-broker.ts";
import { CleanerPace, type CleanerPaceOptions } from "./cleaner-pace.ts";
import { CompactionWatch } from "./compaction-watch.ts";
import { runCompression } from "./run-compression.ts";
import { runSplitting } from "./run-splitting.ts";

const ASK_TIMEOUT_MS = 5_000;
const CHECK_MS = 30_000;
const count = shape.integer(0);

/** Asks how far a broker has compacted its replicas of some groups. */
const REPORTS = declareCall({
  method: "cleaner.reports",
  callers: "members",
  request: jsonBody(shape.list(count)),
  answer: jsonBody(
    shape.list(
      shape.object({ group: count, replica: count, cleanOffset: count, placed: shape.list(count) }),
    ),
  ),
});

export interface CompactionOptions {
  readonly filter: CompactionFilter;
  readonly keyValue: Pick<KeyValueStore, "purge">;
  readonly backoffMs: number;
  readonly budget: Omit<CleanerPaceOptions, "time" | "signal" | "load">;
  /** Deadlines of erasures follow the clock of the records, which a test cluster can advance. */
  readonly erasing: Pick<EraserOptions, "time" | "backoffMs">;
  /** Whether the metadata has this start's registration, and so no withdrawn policy. */
  readonly hasCurrentPolicies: () => boolean;
  readonly archives: () => ErasedArchives;
  readonly logger: Logger;
}

/** The compaction and erasure of this broker's replicas. */
export interface RunningCleaner {
  readonly cleaner: Cleaner;
  readonly eraser: Eraser;
  readonly erasures: ErasureCheck;
  readonly unfinished: UnfinishedErasures;
  readonly stalls: CompactionWatch;
  /** Time that compaction has waited for its budget. */
  throttledMs(): number;
  stop(): Promise<void>;
}

/** Starts compaction, erasure and compression, and tells other brokers how far the first two are. */
export function startCleaner(
  local: LocalBroker,
  { budget, archives, keyValue, ...options }: CompactionOptions,
): RunningCleaner {
  const { calls, logs, steadyTime: time } = local;
  const stopping = new AbortController();
  const watch = new LoadWatch(time, () => logs.stats());
  const { signal } = stopping;
  const pacing = { ...budget, time, signal, load: () => watch.load() };
  const pace = new CleanerPace(pacing);
  const compressing = runCompression(local, { ...options, pacing });
  const splitting = runSplitting(logs, { ...options, pace, timers: time.timers, signal });
  const shared = { ...options, pace, time, semaphore: new Semaphore(1) };
  const staleWal = new StaleWal(local);
  const eraser = new Eraser({
    ...shared,
    ...options.erasing,
    leftovers: logs.leftovers,
    purgeSnapshots: () => keyValue.purge(SNAPSHOT_KEYS),
    checkpoint: () => logs.checkpoint(),
    isWalStale: () => staleWal.check(),
    onClosed: (group) => staleWal.add(groupNumber(group)),
  });
  eraser.start();
  const runningReplica = (group: GroupNumber) => archives().replicas.runningReplica(group);
  const { logger, erasing } = options;
  const results = new ResultEraser(local, { ...erasing, runningReplica, logger });
  results.start();
  const cleaner = new Cleaner({
    ...shared,
    ask: (broker, groups) => REPORTS.ask(calls, broker, groups, { timeoutMs: ASK_TIMEOUT_MS }),
  });
  REPORTS.serve(calls, (groups) => cleaner.reports(groups));
  const stalls = new CompactionWatch(cleaner, options.backoffMs);
  const check = (): void => {
    timer = time.timers.after(CHECK_MS, check);
    stalls.check(time.clock.monotonicMs());
  };
  let timer = time.timers.after(CHECK_MS, check);
  return {
    cleaner,
    eraser,
    erasures: new ErasureCheck(local, eraser, results, archives),
    unfinished: new UnfinishedErasures(local, { eraser, results, runningReplica, ...erasing.time }),
    stalls,
    throttledMs: () => pace.throttledMs,
    stop: async () => {
      const stopped = Promise.all([cleaner.stop(), eraser.stop(), compressing, splitting]);
      stopping.abort();
      timer.cancel();
      results.stop();
      await stopped;
      watch.stop();
    },
  };
}
