import { type Logger, sleep, type Timers } from "@stratalog/base";
import type { LogStore } from "@stratalog/log-store";
import type { CleanerPace } from "./cleaner-pace.ts";

/**
 * Splits deleted records off the small segments of this broker's replicas, until `signal` aborts.
 * Resolves when no log is in use any more.
 */
export async function runSplitting(
  { splitter }: Pick<LogStore, "splitter">,
  options: {
    readonly pace: CleanerPace;
    readonly timers: Timers;
    readonly signal: AbortSignal;
    readonly backoffMs: number;
    readonly logger: Logger;
  },
): Promise<void> {
  const { pace, timers, signal, backoffMs, logger } = options;
  while (!signal.aborted) {
    try {
      await sleep(timers, backoffMs, signal);
      await splitter.sweep(pace, signal);
    } catch (error) {
      if (!signal.aborted) logger.warn({ error }, "segments could not be split; retrying later");
    }
  }
}
