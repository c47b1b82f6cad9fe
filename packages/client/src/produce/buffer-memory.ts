import { CodedError, type Timer } from "@stratalog/base";
import { isUnreachable } from "../connection/core/unreachable-error.ts";
import type { ClientEnvironment } from "../ports/environment.ts";
import type { Scope } from "../runtime/scope.ts";

/** Greatest number of sends that wait for memory; more are refused. */
const WAITERS_MAX = 100_000;

interface Waiting {
  readonly room: PromiseWithResolvers<void>;
  /** Ends the wait. */
  readonly timer: Timer;
}

/**
 * A producer's buffer memory: the bytes of records that are not stored yet. Invariant: it exceeds
 * the limit by at most one record.
 */
export class BufferMemory {
  readonly #limitBytes: number;
  readonly #maxBlockMs: number;
  readonly #environment: ClientEnvironment;
  readonly #scope: Scope;
  readonly #obstacle: (() => CodedError | undefined) | undefined;
  #usedBytes = 0;
  #waiting = new Set<Waiting>();

  constructor(options: {
    readonly limitBytes: number;
    readonly maxBlockMs: number;
    readonly environment: ClientEnvironment;
    readonly scope: Scope;
    /** Returns the failure that keeps buffered records from being stored, if there is one. */
    readonly obstacle?: () => CodedError | undefined;
  }) {
    this.#obstacle = options.obstacle;
    this.#limitBytes = options.limitBytes;
    this.#maxBlockMs = options.maxBlockMs;
    this.#environment = options.environment;
    this.#scope = options.scope;
    const onClose = (): void => {
      this.#endWaits((each) => each.room.reject(this.#scope.closedError()));
    };
    this.#scope.onClose(onClose);
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get hasRoom(): boolean {
    return this.#usedBytes < this.#limitBytes;
  }

  take(sizeBytes: number): void {
    this.#usedBytes += sizeBytes;
  }

  giveBack(sizeBytes: number): void {
    this.#usedBytes -= sizeBytes;
    if (this.hasRoom && this.#waiting.size > 0) this.#endWaits((each) => each.room.resolve());
  }

  /** Deadline of a send that begins to wait now, on the monotonic clock. */
  dueMs(): number {
    return this.#environment.clock.monotonicMs() + this.#maxBlockMs;
  }

  /**
   * Resolves when there is room. All waiters wake together, so each must check `hasRoom` again.
   * Rejects with BUFFER_FULL at `dueMs`.
   */
  waitForRoom(signal?: AbortSignal, dueMs = this.dueMs()): Promise<void> {
    if (this.#scope.isClosed) return Promise.reject(this.#scope.closedError());
    if (this.#waiting.size >= WAITERS_MAX) {
      return Promise.reject(this.#full("too many sends are waiting for room"));
    }
    const { clock, timers } = this.#environment;
    const remainingMs = dueMs - clock.monotonicMs();
    const why = `the buffer stayed full for ${this.#maxBlockMs} ms`;
    if (remainingMs <= 0) return Promise.reject(this.#full(why));
    const room = Promise.withResolvers<void>();
    const expire = (): void => {
      this.#waiting.delete(waiting);
      room.reject(this.#full(why));
    };
    const waiting = { room, timer: timers.after(remainingMs, expire) };
    this.#waiting.add(waiting);
    if (signal === undefined) return room.promise;
    return this.#scope.race(room.promise, signal).finally(() => {
      this.#waiting.delete(waiting);
      waiting.timer.cancel();
    });
  }

  #endWaits(end: (waiting: Waiting) => void): void {
    const waiting = this.#waiting;
    this.#waiting = new Set();
    for (const each of waiting) {
      each.timer.cancel();
      end(each);
    }
  }

  #full(why: string): CodedError {
    const cause = this.#obstacle?.();
    return new CodedError(
      "BUFFER_FULL",
      `${this.#usedBytes} bytes of records are waiting to be stored, and ${why}: ${adviceFor(cause)}`,
      { cause },
    );
  }
}

function adviceFor(obstacle: CodedError | undefined): string {
  if (obstacle === undefined || obstacle.code === "THROTTLED") {
    return "send more slowly, or raise maxBufferBytes";
  }
  const what = isUnreachable(obstacle) ? "no broker is reachable for them" : "they are held up";
  return `${what} (${obstacle.message})`;
}
