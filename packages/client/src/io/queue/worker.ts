import { CodedError } from "@stratalog/base";
import { onAbort } from "../abort-watch.ts";
import type { Cluster } from "../cluster.ts";
import { abortedError } from "../scope.ts";
import type { HandlerSlots } from "./handler-slots.ts";

/** Default timeout of `close`, beyond the time that handlers get. */
export const CLOSE_TIMEOUT_MS = 10_000;

/** Runs a handler for the jobs of a queue until it is closed. Made by `Queue.work`. */
export class Worker implements AsyncDisposable {
  /**
   * Resolves when the worker has been closed. Rejects when it cannot go on, because the queue was
   * deleted or a right revoked; that is also logged.
   */
  readonly finished: Promise<void>;
  readonly #cluster: Cluster;
  readonly #slots: HandlerSlots;
  readonly #drainTimeoutMs: number;
  #closing: Promise<void> | undefined;

  /** @internal */
  constructor(
    cluster: Cluster,
    slots: HandlerSlots,
    options: { readonly drainTimeoutMs: number; readonly signal: AbortSignal | undefined },
  ) {
    this.#cluster = cluster;
    this.#slots = slots;
    this.#drainTimeoutMs = options.drainTimeoutMs;
    const { signal } = options;
    const forget = signal && onAbort(signal, () => void this.#close(abortedError(signal)));
    this.finished = slots.supply.ended.then((error) => {
      forget?.();
      if (error !== undefined && this.#closing === undefined) throw error;
    });
    // The application need not await it.
    this.finished.catch(() => {});
  }

  /**
   * Gives back at once the jobs that have not begun. Running handlers get `drainTimeoutMs`; then
   * their signals abort, and their jobs go back too. None of that counts as an attempt. Takes at
   * most about `timeoutMs`, by default 10,000 more than `drainTimeoutMs`.
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    return this.#close(new CodedError("CLOSED", "the worker was closed"), options.timeoutMs);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #close(reason: CodedError, timeoutMs?: number): Promise<void> {
    this.#closing ??= this.#drain(reason, timeoutMs ?? this.#drainTimeoutMs + CLOSE_TIMEOUT_MS);
    return this.#closing;
  }

  async #drain(reason: CodedError, timeoutMs: number): Promise<void> {
    const { supply } = this.#slots;
    const leftMs = this.#cluster.timeLeft(timeoutMs);
    supply.stop();
    // Part of a short timeout is kept for giving jobs back.
    const drainMs = Math.min(this.#drainTimeoutMs, Math.max(timeoutMs / 2, timeoutMs - 1_000));
    await this.#cluster.scope.waitFor(this.#slots.idle(), drainMs);
    await supply.close(reason, Math.max(0, leftMs()));
  }
}
