import type { Clock } from "./ports/clock.ts";
import type { LogFields, Logger } from "./ports/logger.ts";

const REPEAT_MS = 10_000;
/** Bounds the lines of a client that causes another kind each time. */
const LINES_PER_SECOND = 10;
const KINDS_MAX = 256;

interface Kind {
  loggedAtMs: number;
  unloggedCount: number;
}

/**
 * Warnings that a client or a peer can cause at will, bounded in rate. The first of a kind is
 * logged at once, so a client that retries does not hide the refusals of others. Each line says
 * in `others` how many of its kind were left out since the line before.
 */
export class RefusalLog {
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #repeatMs: number;
  /** In the order of their latest refusal. */
  readonly #kinds = new Map<string, Kind>();
  #second = { startMs: Number.NEGATIVE_INFINITY, lineCount: 0 };

  /** `repeatMs` is the least time between two lines of one kind. */
  constructor(logger: Logger, clock: Clock, repeatMs = REPEAT_MS) {
    this.#logger = logger;
    this.#clock = clock;
    this.#repeatMs = repeatMs;
  }

  /** `kind` is equal for refusals that say the same, such as those of one address for one reason. */
  warn(kind: string, fields: LogFields, message: string): void {
    const nowMs = this.#clock.monotonicMs();
    const known = this.#touch(kind);
    if (nowMs - this.#second.startMs >= 1_000) this.#second = { startMs: nowMs, lineCount: 0 };
    if (nowMs - known.loggedAtMs < this.#repeatMs || this.#second.lineCount >= LINES_PER_SECOND) {
      known.unloggedCount++;
      return;
    }
    this.#second.lineCount++;
    this.#logger.warn({ ...fields, others: known.unloggedCount }, message);
    known.loggedAtMs = nowMs;
    known.unloggedCount = 0;
  }

  #touch(kind: string): Kind {
    const kinds = this.#kinds;
    const known = kinds.get(kind) ?? { loggedAtMs: Number.NEGATIVE_INFINITY, unloggedCount: 0 };
    kinds.delete(kind);
    kinds.set(kind, known);
    if (kinds.size > KINDS_MAX) {
      const [oldest = ""] = kinds.keys();
      kinds.delete(oldest);
    }
    return known;
  }
}
