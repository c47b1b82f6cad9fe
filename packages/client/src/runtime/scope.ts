import { CodedError, type Timer, type Timers } from "@stratalog/base";
import { onAbort, raceAbort } from "./abort-watch.ts";
import { WeakMembers } from "./weak-members.ts";

/**
 * The lifetime of a client, producer or consumer. Every wait in a scope rejects with CLOSED when
 * the scope closes, and with ABORTED when the caller's signal aborts. Closing a parent closes its
 * children.
 */
export class Scope {
  readonly #what: string;
  readonly #timers: Timers;
  readonly #controller = new AbortController();
  readonly #parent: Scope | undefined;
  #unlink: (() => void) | undefined;
  #droppable: WeakMembers<Scope> | undefined;
  /** Repeats `signal.aborted`, whose getter is too slow to call for each record. */
  #isClosed = false;

  constructor(what: string, timers: Timers, parent?: Scope) {
    this.#what = what;
    this.#timers = timers;
    this.#parent = parent;
    this.#linkToParent();
    if (parent?.isClosed === true) this.close();
  }

  /**
   * A child that this scope does not keep in memory, for an object that a program may drop without
   * closing it.
   */
  droppableChild(what: string): Scope {
    const child = new Scope(what, this.#timers, this);
    child.#unlink?.();
    child.#unlink = (this.#droppable ??= new WeakMembers()).add(child);
    return child;
  }

  /** Aborts at close. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Resolves at close. */
  get closed(): Promise<void> {
    if (this.isClosed) return Promise.resolve();
    // The caller may hold nothing but the promise, so the parent has to keep this scope.
    this.#linkToParent();
    return new Promise((resolve) => {
      this.onClose(resolve);
    });
  }

  /** Calls `callback` once at close. Returns a function that removes the callback. */
  onClose(callback: () => void): () => void {
    return onAbort(this.signal, callback);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  close(): void {
    if (this.isClosed) return;
    this.#isClosed = true;
    this.#unlink?.();
    this.#controller.abort(this.closedError());
    for (const child of this.#droppable ?? []) child.close();
  }

  closedError(): CodedError {
    return new CodedError("CLOSED", `the ${this.#what} was closed`);
  }

  /** Throws CLOSED after close, and ABORTED when the signal has aborted. */
  check(signal?: AbortSignal): void {
    if (this.isClosed) throw this.closedError();
    if (signal?.aborted === true) throw abortedError(signal);
  }

  /** Waits; rejects as soon as the scope closes or the signal aborts. Leaves no timer behind. */
  sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    let timer: Timer | undefined;
    const elapsed = new Promise<void>((resolve) => {
      timer = this.#timers.after(delayMs, resolve);
    });
    return this.race(elapsed, signal).finally(() => timer?.cancel());
  }

  /** Waits until a promise settles, `timeoutMs` have passed or the scope closes. */
  async waitFor(promise: Promise<unknown> | undefined, timeoutMs: number): Promise<void> {
    const done = new AbortController();
    const timeout = this.sleep(timeoutMs, done.signal).catch(() => {
      // The promise has settled, or the scope was closed.
    });
    try {
      await Promise.race([promise, timeout]);
    } finally {
      done.abort();
    }
  }

  /** The outcome of a promise, or a rejection as soon as the scope closes or the signal aborts. */
  race<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
    const signals = signal === undefined ? [this.signal] : [this.signal, signal];
    const reason = (): CodedError => (this.isClosed ? this.closedError() : abortedError(signal));
    return raceAbort(promise, signals, reason);
  }

  /** Like `race`, but also rejects with `lateError()` after the timeout. */
  async within<T>(
    promise: Promise<T>,
    limits: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
    lateError: () => CodedError,
  ): Promise<T> {
    const late = Promise.withResolvers<never>();
    const timer = this.#timers.after(limits.timeoutMs, () => late.reject(lateError()));
    try {
      return await this.race(Promise.race([promise, late.promise]), limits.signal);
    } finally {
      timer.cancel();
    }
  }

  #linkToParent(): void {
    this.#unlink?.();
    this.#unlink = this.#parent?.onClose(() => this.close());
  }
}

/** The error of a call that its caller aborted. */
export function abortedError(signal: AbortSignal | undefined): CodedError {
  return new CodedError("ABORTED", "the caller's signal aborted the call", {
    cause: signal?.reason,
  });
}
