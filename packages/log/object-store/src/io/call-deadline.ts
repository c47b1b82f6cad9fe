import type { Timers } from "@stratalog/base";
import { StoreFailure } from "../ports/store-failure.ts";

const DEADLINE_MS = 30_000;
/** Half a megabyte a second. A slower store could not keep up with a log anyway. */
const SLOWEST_BYTES_PER_MS = 512;
/** Stands for the size of a whole object, which is not known before it is read. */
export const USUAL_OBJECT_BYTES = 16 * 1024 * 1024;

/** How an adapter bounds its calls. */
export interface DeadlineOptions {
  readonly timers: Timers;
  /** For every call. By default 30 seconds, and 2 more for each MiB. */
  readonly deadlineMs?: number;
}

/** Bounds the calls of one store. */
export class CallDeadline {
  readonly #options: DeadlineOptions;
  readonly #url: string;
  readonly #advice: string;

  /** `advice` ends the message about a late call. */
  constructor(options: DeadlineOptions, url: string, advice: string) {
    this.#options = options;
    this.#url = url;
    this.#advice = advice;
  }

  limitMs(sizeBytes: number): number {
    return this.#options.deadlineMs ?? DEADLINE_MS + sizeBytes / SLOWEST_BYTES_PER_MS;
  }

  /**
   * Rejects at the deadline or the caller's abort, also if `call` never ends. The signal that `call`
   * gets aborts then.
   */
  async run<T>(
    sizeBytes: number,
    signal: AbortSignal | undefined,
    call: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    signal?.throwIfAborted();
    const { timers } = this.#options;
    const deadlineMs = this.limitMs(sizeBytes);
    const end = new AbortController();
    const ended = new Promise<never>((_resolve, reject) => {
      end.signal.addEventListener("abort", () => reject(end.signal.reason));
    });
    const timer = timers.after(deadlineMs, () => {
      const late = `${this.#url} did not answer within ${Math.ceil(deadlineMs / 1000)} s`;
      end.abort(new StoreFailure("slow", `${late}: ${this.#advice}.`));
    });
    const onAbort = (): void => end.abort(signal?.reason);
    signal?.addEventListener("abort", onAbort);
    try {
      return await Promise.race([ended, call(end.signal)]);
    } finally {
      timer.cancel();
      signal?.removeEventListener("abort", onAbort);
    }
  }
}
