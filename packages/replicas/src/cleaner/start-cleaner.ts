import { type Logger, shape } from "@stratalog/base";
import type { Sieve } from "@stratalog/log-store";
import { Cleaner } from "@stratalog/partition";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import { LoadWatch } from "../copy/load-watch.ts";
import type { LocalBroker } from "../local-broker.ts";
import { CleanerPace, type CleanerPaceOptions } from "./cleaner-pace.ts";
import { CompactionWatch } from "./compaction-watch.ts";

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
  readonly sieve: Sieve;
  readonly backoffMs: number;
  readonly budget: Omit<CleanerPaceOptions, "time" | "signal" | "load">;
  /** Whether the metadata has this start's registration, and so no withdrawn policy. */
  readonly hasCurrentPolicies: () => boolean;
  readonly logger: Logger;
}

/** The compaction of this broker's replicas. */
export interface RunningCleaner {
  readonly cleaner: Cleaner;
  readonly stalls: CompactionWatch;
  /** Time that compaction has waited for its budget. */
  throttledMs(): number;
  stop(): Promise<void>;
}

/** Starts compaction under its budget, and tells other brokers how far it has come. */
export function startCleaner(
  { calls, logs, steadyTime: time }: LocalBroker,
  { budget, ...options }: CompactionOptions,
): RunningCleaner {
  const stopping = new AbortController();
  const watch = new LoadWatch(time, () => logs.stats());
  const { signal } = stopping;
  const pace = new CleanerPace({ ...budget, time, signal, load: () => watch.load() });
  const cleaner = new Cleaner({
    ...options,
    pace,
    time,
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
    stalls,
    throttledMs: () => pace.throttledMs,
    stop: async () => {
      const stopped = cleaner.stop();
      stopping.abort();
      timer.cancel();
      await stopped;
      watch.stop();
    },
  };
}
