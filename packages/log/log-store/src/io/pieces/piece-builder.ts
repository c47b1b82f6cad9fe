import { CodedError, sleep } from "@stratalog/base";
import type { LogStoreSettings } from "../store-options.ts";

/** A step is followed by a pause of this many times its duration. */
const PAUSE_FACTOR = 9;
/** Shorter pauses are added up. */
const PAUSE_MS_MIN = 10;
const PAUSE_MS_MAX = 1_000;

/** Writes some piece tables of one log. Resolves with whether it should be called again. */
export type BuildStep = () => Promise<boolean>;

/**
 * Builds the piece tables of a store's logs in the background, one step at a time and in turns. It
 * works a tenth of the time, so it slows down when the disk or the event loop is busy.
 */
export class PieceBuilder {
  /** The tables must not use up the disk's reserve. */
  isDiskFull: () => boolean = () => false;
  readonly #settings: Pick<LogStoreSettings, "clock" | "timers" | "logger">;
  readonly #waiting = new Set<BuildStep>();
  readonly #stopping = new AbortController();
  #running: Promise<void> | undefined;

  constructor(settings: Pick<LogStoreSettings, "clock" | "timers" | "logger">) {
    this.#settings = settings;
  }

  add(step: BuildStep): void {
    if (this.#stopping.signal.aborted) return;
    this.#waiting.add(step);
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined;
    });
  }

  /** Resolves when no step is running. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#waiting.clear();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock, timers, logger } = this.#settings;
    const { signal } = this.#stopping;
    let pauseMs = 0;
    for (const step of this.#waiting) {
      this.#waiting.delete(step);
      if (this.isDiskFull()) continue;
      const startMs = clock.monotonicMs();
      try {
        if (await step()) this.add(step);
      } catch (error) {
        logger.debug({ reason: CodedError.from(error).message }, "piece tables were not written");
      }
      pauseMs += PAUSE_FACTOR * (clock.monotonicMs() - startMs);
      if (pauseMs < PAUSE_MS_MIN) continue;
      await sleep(timers, Math.min(pauseMs, PAUSE_MS_MAX), signal).catch(() => {});
      pauseMs = 0;
    }
  }
}
