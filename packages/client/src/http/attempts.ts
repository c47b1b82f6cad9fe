import { backoffDelayMs, type CodedError, sleep } from "@stratalog/base";
import { type Failure, connectionFailure, unanswered } from "./core/failure.ts";
import { webTime } from "./web-time.ts";

/** The gateway answers within 25 s and sends a heartbeat every 15 s, so longer silence is a loss. */
export const SILENCE_MS = 40_000;
const BACKOFF = { firstMs: 100, maxMs: 5_000 };
/** Bounds `Retry-After` for the calls that have no time limit. */
const PAUSE_MS_MAX = 10 * 60_000;

/** The error of a call whose signal has aborted. */
export function abortedBy(signal: AbortSignal): CodedError {
  return unanswered("ABORTED", "the call was aborted by its signal", signal.reason).error;
}

/** One request. It ends with the caller's signal, or with `end`. */
export class HttpAttempt {
  /** The whole answer has arrived, so an abort would only cost time. */
  isComplete = false;
  readonly #controller = new AbortController();
  readonly #callerSignal: AbortSignal | undefined;
  readonly #mayResend: boolean;

  /** `mayResend` says that `fetch` may send a write again by itself. */
  constructor(signal: AbortSignal | undefined, mayResend = false) {
    this.#callerSignal = signal;
    this.#mayResend = mayResend;
    signal?.addEventListener("abort", this.end);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  readonly end = (): void => {
    this.#callerSignal?.removeEventListener("abort", this.end);
    if (!this.isComplete) this.#controller.abort();
  };

  /** Waits for a step of the request. It does not rely on `fetch` to heed the signal. */
  within<T>(limitMs: number, step: Promise<T>): Promise<T | Failure> {
    return new Promise((resolve) => {
      const finish = (outcome: T | Failure | Promise<T>): void => {
        timer.cancel();
        this.signal.removeEventListener("abort", onAbort);
        resolve(outcome);
      };
      const onAbort = (): void => finish(unanswered("ABORTED", "the request was aborted"));
      const timer = webTime.after(limitMs, () =>
        finish(unanswered("REQUEST_TIMED_OUT", "the gateway has not answered in time")),
      );
      this.signal.addEventListener("abort", onAbort);
      if (this.signal.aborted) onAbort();
      step.then(finish, (error: unknown) =>
        finish(isForNext(error) ? step : connectionFailure(error, this.#mayResend)),
      );
    });
  }
}

/**
 * While Next.js builds a page, its `fetch` throws an error with a `digest` to find out that the page
 * is dynamic. That error must reach Next.js as it is. Retries would make the build time out.
 */
function isForNext(error: unknown): boolean {
  return typeof (error as { digest?: unknown } | undefined)?.digest === "string";
}

/** The pauses between attempts, and the time that is left for them. */
export class Retries {
  readonly #endMs: number;
  readonly #signal: AbortSignal | undefined;
  #failureCount = 0;

  constructor(limitMs: number, signal: AbortSignal | undefined) {
    this.#endMs = webTime.monotonicMs() + limitMs;
    this.#signal = signal;
  }

  get leftMs(): number {
    return this.#endMs - webTime.monotonicMs();
  }

  /** Waits for the next attempt, or until the signal aborts. False means that there is none. */
  async pause({ isTransient, retryAfterMs }: Failure, neededMs = 0): Promise<boolean> {
    const [random = 0] = crypto.getRandomValues(new Uint8Array(1));
    const backoffMs = backoffDelayMs(BACKOFF, ++this.#failureCount) * (1 - random / 512);
    const pauseMs = Math.min(retryAfterMs + backoffMs, PAUSE_MS_MAX);
    if (!isTransient || pauseMs + neededMs >= this.leftMs) return false;
    await sleep(webTime, pauseMs, this.#signal).catch(() => undefined);
    return true;
  }
}
