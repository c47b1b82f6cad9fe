import type { LogFields, Logger, Timer, Timers } from "@stratalog/base";

const QUIET_MS = 60_000;
/** Different reasons that are logged within a minute: unknown peers may cause any number. */
const REASONS_MAX = 16;

/** Logs a warning for each reason at once, and then at most once a minute. */
export class RareWarnings {
  readonly #logger: Logger;
  readonly #timers: Timers;
  readonly #recent = new Map<string, Timer>();

  constructor(logger: Logger, timers: Timers) {
    this.#logger = logger;
    this.#timers = timers;
  }

  warn(reason: string, fields: LogFields, message: string): void {
    if (this.#recent.has(reason) || this.#recent.size >= REASONS_MAX) return;
    this.#recent.set(
      reason,
      this.#timers.after(QUIET_MS, () => this.#recent.delete(reason)),
    );
    this.#logger.warn(fields, message);
  }

  stop(): void {
    for (const timer of this.#recent.values()) timer.cancel();
    this.#recent.clear();
  }
}
