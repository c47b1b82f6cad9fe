import { sleep, type Time, type Timer } from "@stratalog/base";
import { CopyBudget } from "./copy-budget.ts";
import { type Load, LOAD_INTERVAL_MS, worstLoad } from "./load-watch.ts";

/**
 * A copy fetches a log in pieces, one per request. All incoming copies share a window of this many
 * pieces that are requested and not yet written.
 */
const WINDOW_PIECES = 8;

/** What one copy knows of its source: the broker that it reads from. */
export interface SourceLoad {
  readonly load: Load;
  /** How fast the copied partition grows. */
  readonly growthBytesPerSecond: number;
  /** Asks the source again, without waiting for the answer. */
  refresh(): void;
}

/**
 * Paces the copies of logs to this broker. They share one rate limit, the budget, which is adjusted
 * at intervals to the worst load among this broker and the sources.
 */
export class CopyPacer {
  readonly budget: CopyBudget;
  readonly #time: Time;
  readonly #ownLoad: () => Load;
  readonly #sources = new Set<SourceLoad>();
  #timer: Timer | undefined;

  constructor(options: {
    readonly time: Time;
    readonly limitBytesPerSecond: number;
    readonly ownLoad: () => Load;
  }) {
    this.budget = new CopyBudget(options.limitBytesPerSecond);
    this.#time = options.time;
    this.#ownLoad = options.ownLoad;
  }

  /** Pieces that one copy may have under way. */
  get windowPieces(): number {
    return Math.ceil(WINDOW_PIECES / this.#sources.size);
  }

  /** Includes a source's load in the adjustments until the returned function is called. */
  follow(source: SourceLoad): () => void {
    this.#sources.add(source);
    // The first source starts the periodic adjustment. A busy source cannot wait for the next one
    // while the budget still has the high rate of an idle cluster.
    if (this.#sources.size === 1 || (this.budget.isIdle && source.load !== "idle")) this.#adjust();
    return () => {
      this.#sources.delete(source);
      if (this.#sources.size === 0) this.#timer?.cancel();
    };
  }

  /** Waits until budget and throttle allow a piece of at most `leftBytes`; resolves with its size. */
  async nextPiece(
    leftBytes: number,
    throttleBytesPerSecond: number,
    signal: AbortSignal,
  ): Promise<number> {
    const { budget } = this;
    const { clock, timers } = this.#time;
    // With more copies than pieces in the window, the pieces shrink.
    const share = Math.min(1, WINDOW_PIECES / this.#sources.size);
    const pieceBytes = budget.pieceBytesUnder(throttleBytesPerSecond);
    const sizeBytes = Math.min(leftBytes, Math.ceil(pieceBytes * share));
    if (Number.isFinite(throttleBytesPerSecond)) {
      const heldMs = budget.takeThrottled(sizeBytes, throttleBytesPerSecond, clock.monotonicMs());
      if (heldMs > 0) await sleep(timers, heldMs, signal);
    }
    const waitMs = budget.take(sizeBytes, clock.monotonicMs());
    if (waitMs > 0) await sleep(timers, waitMs, signal);
    return sizeBytes;
  }

  #adjust(): void {
    const sources = [...this.#sources];
    const load = worstLoad([this.#ownLoad(), ...sources.map((source) => source.load)]);
    const growths = sources.map((source) => source.growthBytesPerSecond);
    this.budget.adjust(load, growths);
    for (const source of sources) source.refresh();
    this.#timer?.cancel();
    this.#timer = this.#time.timers.after(LOAD_INTERVAL_MS, () => this.#adjust());
  }
}
