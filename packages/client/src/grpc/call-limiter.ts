import { type Clock, CodedError, type Timer, type Timers } from "@stratalog/base";
import { onAbort } from "../runtime/abort-watch.ts";
import { abortedError } from "../runtime/scope.ts";
import type { CallLimits } from "../ports/transport.ts";

/** Below the 128 streams that a connection to a broker allows by default. */
export const CALLS_IN_FLIGHT_MAX = 100;
/** A broker that works through a backlog is slow and not down, so attempts get at least this long. */
const BACKLOG_TIMEOUT_MS = 5_000;

interface Waiting {
  /** `wasAnswered`: the broker has answered the call that held this slot. */
  go(wasAnswered: boolean): void;
}

/**
 * Lets the attempts of one method to one broker take turns. A thousand consumers that start
 * together would otherwise use up their short timeouts behind each other, and their retries would
 * keep the broker too busy to answer any of them in time.
 *
 * An attempt's timeout begins when it gets a slot. It waits for one only while the broker keeps
 * answering, so that a broker that is down does not hold up the attempts at other brokers.
 */
export class CallLimiter {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #waiting = new Set<Waiting>();
  #inFlightCount = 0;
  #answeredMs = Number.NEGATIVE_INFINITY;

  constructor(time: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = time.clock;
    this.#timers = time.timers;
  }

  /** Runs `call` once it has a slot, and passes it the timeout that it then has. */
  async run<T>(
    limits: CallLimits & { readonly totalMs: number },
    call: (timeoutMs: number) => Promise<T>,
  ): Promise<T> {
    let { timeoutMs } = limits;
    if (this.#inFlightCount < CALLS_IN_FLIGHT_MAX) this.#inFlightCount++;
    else {
      const deadlineMs = this.#clock.monotonicMs() + limits.totalMs;
      if (await this.#wait(limits, deadlineMs)) timeoutMs = Math.max(timeoutMs, BACKLOG_TIMEOUT_MS);
      timeoutMs = Math.max(1, Math.min(timeoutMs, deadlineMs - this.#clock.monotonicMs()));
    }
    let wasAnswered = true;
    try {
      return await call(timeoutMs);
    } catch (error) {
      wasAnswered = !isSilence(CodedError.from(error));
      throw error;
    } finally {
      if (wasAnswered) this.#answeredMs = this.#clock.monotonicMs();
      const [next] = this.#waiting;
      if (next === undefined) this.#inFlightCount--;
      else next.go(wasAnswered);
    }
  }

  #wait({ timeoutMs, signal }: CallLimits, deadlineMs: number): Promise<boolean> {
    if (signal?.aborted === true) return Promise.reject(abortedError(signal));
    const startMs = this.#clock.monotonicMs();
    return new Promise((resolve, reject) => {
      let timer: Timer | undefined;
      const end = (outcome: boolean | CodedError): void => {
        this.#waiting.delete(waiting);
        timer?.cancel();
        forget?.();
        if (typeof outcome === "boolean") resolve(outcome);
        else reject(outcome);
      };
      const watch = (): void => {
        const silentMs = this.#answeredMs + Math.max(timeoutMs, BACKLOG_TIMEOUT_MS);
        const dueMs = Math.min(deadlineMs, Math.max(startMs + timeoutMs, silentMs));
        const leftMs = dueMs - this.#clock.monotonicMs();
        if (leftMs > 0) timer = this.#timers.after(leftMs, watch);
        else
          end(new CodedError("REQUEST_TIMED_OUT", "no answer in time", { outcomeUnknown: false }));
      };
      const waiting: Waiting = { go: end };
      const forget = signal && onAbort(signal, () => end(abortedError(signal)));
      this.#waiting.add(waiting);
      watch();
    });
  }
}

function isSilence({ code }: CodedError): boolean {
  return code === "REQUEST_TIMED_OUT" || code === "BROKER_NOT_AVAILABLE" || code === "ABORTED";
}
