import { isError, type Time } from "@stratalog/base";
import { FileSystemError, type FileSystemErrorCode } from "../../../ports/file-system.ts";

/** Ends a call of Node's callback interface, which costs a third of its promise interface. */
export type Callback<T> = (error: Error | null, result?: T) => void;

const KNOWN_CODES: readonly string[] = [
  "ENOENT",
  "EEXIST",
  "EACCES",
  "ENOSPC",
  "EIO",
  "EMFILE",
  "EINVAL",
];

/** A blocking call that took longer has waited for the disk. Such calls are faster in parallel. */
const CACHED_CALL_MS_MAX = 0.25;
/** Signals, and other brokers in the same process, wait at most this long for the event loop. */
const BLOCKING_TURN_MS = 50;

/** Maps Node's errors to the port's error codes. */
export function mapError(error: unknown, operation: string, path: string): FileSystemError {
  const code =
    isError(error) && "code" in error && typeof error.code === "string" ? error.code : "";
  // EDQUOT is a full disk for this user; EPERM and EROFS are refusals like EACCES.
  if (code === "EDQUOT") return new FileSystemError("ENOSPC", operation, path, error);
  if (code === "EPERM" || code === "EROFS") {
    return new FileSystemError("EACCES", operation, path, error);
  }
  const known = KNOWN_CODES.includes(code) ? (code as FileSystemErrorCode) : "OTHER";
  return new FileSystemError(known, operation, path, error);
}

/**
 * Runs system calls in the thread pool, or within `allowBlocking` in the calling thread. A trip
 * through the pool costs several times as much as a call that the kernel answers from memory.
 */
export class FileCalls {
  readonly #time: Time;
  #allowanceCount = 0;
  /** Calls in this turn of the event loop may block until then; undefined before the first. */
  #blockUntilMs: number | undefined;

  constructor(time: Time) {
    this.#time = time;
  }

  async allowBlocking<T>(work: () => Promise<T>): Promise<T> {
    this.#allowanceCount++;
    try {
      return await work();
    } finally {
      this.#allowanceCount--;
    }
  }

  /** Runs one of the two forms of a call. A call that always waits for the disk has only one. */
  run<T = void>(
    operation: string,
    path: string,
    pooled: (done: Callback<T>) => void,
    blocking?: () => T,
  ): Promise<T> {
    if (blocking !== undefined && this.#mayBlock()) return this.#block(operation, path, blocking);
    return new Promise((resolve, reject) => {
      pooled((error, result) => {
        if (error === null) resolve(result as T);
        else reject(mapError(error, operation, path));
      });
    });
  }

  #mayBlock(): boolean {
    if (this.#allowanceCount === 0) return false;
    const { clock, timers } = this.#time;
    const nowMs = clock.monotonicMs();
    if (this.#blockUntilMs === undefined) {
      this.#blockUntilMs = nowMs + BLOCKING_TURN_MS;
      timers.endOfTurn(() => {
        this.#blockUntilMs = undefined;
      });
    }
    return nowMs < this.#blockUntilMs;
  }

  #block<T>(operation: string, path: string, call: () => T): Promise<T> {
    const { clock } = this.#time;
    const startMs = clock.monotonicMs();
    try {
      return Promise.resolve(call());
    } catch (error) {
      return Promise.reject(mapError(error, operation, path));
    } finally {
      if (clock.monotonicMs() - startMs > CACHED_CALL_MS_MAX) this.#blockUntilMs = startMs;
    }
  }
}
