import { errorFields } from "../core/error-chain.ts";
import { awaitingMarks, type FunctionMark } from "../runtime/function-marks.ts";
import type { Cluster } from "./cluster.ts";

/** The calls of one handler, or the body of one loop, that a close waits for. */
export interface RunningCode {
  readonly count: number;
  /** The function that awaits the handler, or that contains the loop. */
  readonly mark: FunctionMark | undefined;
  /** Ends the wait for a loop that has no unfinished record or job. Returns whether it did. */
  endIfDone?(): boolean;
}

/** What runs the application's code while it closes. */
export interface RunsCode {
  running(): readonly RunningCode[];
  /** Resolves when the brokers have the commits, outcomes and records so far. */
  storeDone(): Promise<void>;
}

const CHECK_MS = 50;
const STORE_MS_MAX = 5_000;

/** For each client, the marks of the handler calls and loops that are waiting for a close. */
const blocked = new WeakMap<Cluster, Set<{ readonly mark: FunctionMark }>>();
/** The closes that the application has asked for more than once. */
const isRepeated = new WeakMap<Promise<void>, boolean>();

/**
 * The promise for one caller of `close`. It follows `closed`, unless a handler or loop that the
 * close waits for awaits it. Then it resolves once all others have finished and their work is
 * stored, and the close goes on when that handler or loop has returned.
 */
export function awaitClose(cluster: Cluster, closing: RunsCode, closed: Promise<void>) {
  isRepeated.set(closed, isRepeated.has(closed));
  if (countOf(closing.running()) === 0) return closed;
  const waiting = waitUnlessOwn(cluster, closing, closed);
  closed.catch(() => {
    // A signal handler often ignores its call, and leaves the failure to the program's other one.
    if (isRepeated.get(closed) === true) waiting.catch(() => {});
  });
  return waiting;
}

async function waitUnlessOwn(cluster: Cluster, closing: RunsCode, closed: Promise<void>) {
  const { scope, environment } = cluster;
  let isOver = false;
  const over = Promise.allSettled([closed]).then(() => (isOver = true));
  const waiters = blocked.get(cluster) ?? new Set();
  blocked.set(cluster, waiters);
  let self: { readonly mark: FunctionMark } | undefined;
  try {
    for (;;) {
      await scope.waitFor(over, CHECK_MS);
      const running = closing.running().filter(({ count }) => count > 0);
      if (isOver || scope.isClosed || running.length === 0) return await closed;
      if (self === undefined) {
        // The stack is read at every check, because a handler may await this promise only later.
        const awaiting = awaitingMarks();
        const own = running.filter(({ mark }) => mark !== undefined && awaiting.has(mark));
        const mark = own[0]?.mark;
        if (mark === undefined) continue;
        // One function may run several loops, and any of them may be the caller.
        if (own.length === 1 && own[0]?.endIfDone?.() === true) return await closed;
        waiters.add((self = { mark }));
      }
      const waiting = [...waiters].filter(({ mark }) => running.some((each) => each.mark === mark));
      if (waiting.length >= countOf(running)) break;
    }
    await scope.waitFor(closing.storeDone(), STORE_MS_MAX);
  } finally {
    if (self !== undefined) waiters.delete(self);
  }
  closed.catch((error: unknown) => {
    environment.logger.error(errorFields(error), "a close has failed after its caller went on");
  });
}

function countOf(running: readonly RunningCode[]): number {
  return running.reduce((sum, { count }) => sum + count, 0);
}
