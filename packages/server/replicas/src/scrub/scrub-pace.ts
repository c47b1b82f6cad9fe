import { sleep, type Time } from "@stratalog/base";
import type { VerifyPace } from "@stratalog/key-index";
import { CleanerPace } from "../cleaner/cleaner-pace.ts";
import type { LoadWatch } from "../copy/load-watch.ts";

/** The share of the time in which the scrub works while producers write. */
const BUSY_SHARE = 0.04;
/** A terabyte in six days: even a broker that is always overloaded completes its passes. */
const BYTES_PER_SECOND_MIN = 2 * 1024 * 1024;
/** A smaller read costs about as much as one of this size. */
const BLOCK_BYTES_MIN = 64 * 1024;
const WATCH_MS = 500;

/** The budget of one run of the scrub. It measures the load until `signal` aborts. */
export function scrubPace(options: {
  readonly time: Time;
  readonly watch: Pick<LoadWatch, "load">;
  readonly bytesPerSecond: number;
  readonly signal: AbortSignal;
}): VerifyPace {
  const { time, watch, signal } = options;
  // A watch that is not asked during a long pause starts again as "busy", which would cause the
  // next long pause although no producer writes.
  const keepWatching = async (): Promise<void> => {
    for (;;) {
      watch.load();
      await sleep(time.timers, WATCH_MS, signal);
    }
  };
  // Only the signal ends the loop.
  keepWatching().catch(() => {});
  const pace = new CleanerPace({
    ...options,
    busyShare: BUSY_SHARE,
    blockMsMax: (sizeBytes) =>
      (1_000 * Math.max(sizeBytes, BLOCK_BYTES_MIN)) / BYTES_PER_SECOND_MIN,
    load: () => watch.load(),
  });
  return {
    admit: async (sizeBytes) => {
      signal.throwIfAborted();
      await pace.admit(sizeBytes);
    },
  };
}
