import { drainShareOf } from "../runtime/core/close-times.ts";
import { closeOptions } from "../core/options/call-options.ts";
import { takeOptions } from "../core/options/option-check.ts";
import type { RunsCode } from "./await-close.ts";
import type { Cluster } from "./cluster.ts";

/** A producer, consumer, queue or stream, as its client closes it. */
export interface Closable extends Partial<RunsCode> {
  /** One that is closed is left alone, because closing it again would repeat its failure. */
  readonly isClosed?: boolean;
  /**
   * Takes no more records or jobs. Resolves when the running handlers have finished, or have been
   * given up because their time was over.
   */
  drain?(timeoutMs: number | undefined): Promise<void>;
  /** Sends the records that wait for their batch to fill. */
  sendNow?(): void;
  /** Resolves when the transactions or updates that have been called so far have ended. */
  idle?(): Promise<unknown>;
  close(options?: { readonly timeoutMs?: number }): Promise<void>;
}

/** The two moments in the close of a worker or a consumer. */
export interface Closing {
  /** Its handlers have finished, or have been given up. */
  readonly drained: Promise<void>;
  /** The brokers know what is done, or the time is over. */
  readonly closed: Promise<void>;
}

/** Without a `timeoutMs`, the time for transactions and unsent records after the last handler. */
const FLUSH_TIMEOUT_MS = 10_000;
const CLOSE_OPTIONS = closeOptions("close");

/**
 * Checks the options of a public `close`, and calls `close` with their timeout. It returns that
 * very promise, so a program that closes twice has one rejection to handle.
 */
export function closeChecked(
  options: { readonly timeoutMs?: number },
  close: (timeoutMs: number | undefined) => Promise<void>,
): Promise<void> {
  try {
    // As a listener of a process signal, `close` gets its name. A refusal would lose unsent records.
    const isListener = typeof options === "string" && /^SIG[A-Z\d]+$/.test(options);
    return close(takeOptions(CLOSE_OPTIONS, isListener ? {} : options).timeoutMs);
  } catch (error) {
    return Promise.reject(error);
  }
}

/**
 * Closes what a client has made, so that work which has begun can finish: handlers first, then
 * transactions and updates, and last what all of those send with. `listOpen` is asked before each
 * step, because running code may make more. Resolves with the outcome of each `close`.
 */
export async function closeInOrder(
  cluster: Cluster,
  listOpen: () => readonly Closable[],
  timeoutMs: number | undefined,
): Promise<readonly PromiseSettledResult<void>[]> {
  const leftMs = timeAfterDrain(cluster, timeoutMs, FLUSH_TIMEOUT_MS);
  // The process may be killed before its handlers have finished.
  for (const each of listOpen()) each.sendNow?.();
  const drained = new Set<Closable>();
  for (let open = listOpen(); open.length > 0;) {
    for (const each of open) drained.add(each);
    const callerLeftMs = timeoutMs === undefined ? undefined : leftMs();
    await Promise.allSettled(open.map(async (each) => await each.drain?.(callerLeftMs)));
    open = listOpen().filter((each) => !drained.has(each));
  }
  const idle = Promise.allSettled(listOpen().map(async (each) => await each.idle?.()));
  await cluster.scope.waitFor(idle, drainShareOf(leftMs()));
  return await Promise.allSettled(listOpen().map((each) => each.close({ timeoutMs: leftMs() })));
}

/**
 * The time that a close has left for what follows its handlers. A `timeoutMs` counts from now.
 * Without one, `defaultMs` count from the first call of the result.
 */
export function timeAfterDrain(
  cluster: Cluster,
  timeoutMs: number | undefined,
  defaultMs: number,
): () => number {
  let leftMs = timeoutMs === undefined ? undefined : cluster.timeLeft(timeoutMs);
  return () => Math.max(0, (leftMs ??= cluster.timeLeft(defaultMs))());
}
