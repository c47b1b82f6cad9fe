import { errorFields } from "../core/error-chain.ts";
import { drainShareOf, drainTimeOf } from "../runtime/core/close-times.ts";
import {
  type StackFunctions,
  currentCallers,
  type FunctionMark,
  isAmong,
} from "../runtime/function-marks.ts";
import type { Cluster } from "./cluster.ts";

/** The calls of one handler, or the body of one loop, that a close waits for. */
export interface RunningCode {
  readonly count: number;
  /** The functions that call and await the handler, or that contain the loop. */
  readonly mark: FunctionMark | undefined;
  readonly drainTimeoutMs?: number | undefined;
  /** Ends the wait for a loop that has no unfinished record or job. Returns whether it did. */
  endIfDone?(): boolean;
}

/** What runs the application's code while it closes. */
export interface RunsCode {
  running(): readonly RunningCode[];
  /** Resolves when the brokers have the commits, outcomes and records so far. */
  storeDone(): Promise<void>;
}

/** One call of `close`. */
interface CloseCall {
  readonly closed: Promise<void>;
  readonly timeoutMs: number | undefined;
}

const CHECK_MS = 50;
const STORE_MS_MAX = 5_000;

/** For each client, the stacks of the handler calls and loops that are waiting for a close. */
const blocked = new WeakMap<Cluster, Set<StackFunctions>>();
/** The closes that the application has asked for more than once. */
const isRepeated = new WeakMap<Promise<void>, boolean>();

/**
 * The promise for one caller of `close`. It follows `closed`, unless a handler or loop that the
 * close waits for awaits it. Then it resolves once all others have finished and their work is
 * stored, and the close goes on when that handler or loop has returned. At the latest, a call from
 * a handler or loop resolves shortly before that would be given up.
 */
export function awaitClose(cluster: Cluster, closing: RunsCode, call: CloseCall) {
  const { closed } = call;
  isRepeated.set(closed, isRepeated.has(closed));
  if (countOf(closing.running()) === 0) return closed;
  const waiting = waitUnlessOwn(cluster, closing, call);
  closed.catch(() => {
    // A signal handler often ignores its call, and leaves the failure to the program's other one.
    if (isRepeated.get(closed) === true) waiting.catch(() => {});
  });
  return waiting;
}

async function waitUnlessOwn(cluster: Cluster, closing: RunsCode, call: CloseCall) {
  const { scope, environment } = cluster;
  const { closed, timeoutMs } = call;
  const [calledBy, calledMs] = [currentCallers(), environment.clock.monotonicMs()];
  const isNearlyOver = ({ drainTimeoutMs }: RunningCode): boolean =>
    environment.clock.monotonicMs() - calledMs >=
    drainShareOf(drainTimeOf(timeoutMs, drainTimeoutMs));
  let isOver = false;
  const over = Promise.allSettled([closed]).then(() => (isOver = true));
  const waiters = blocked.getOrInsert(cluster, new Set());
  let self: StackFunctions | undefined;
  try {
    for (;;) {
      await scope.waitFor(over, CHECK_MS);
      const running = closing.running().filter(({ count }) => count > 0);
      if (isOver || scope.isClosed || running.length === 0) return await closed;
      // The stack is read at every check, because a handler may await this promise only later.
      const awaitedBy = self ?? currentCallers();
      // A stack trace does not show every way of awaiting, and the caller's work must not repeat.
      const isOwn = ({ mark }: RunningCode) => isAmong(mark, awaitedBy) || isAmong(mark, calledBy);
      if (running.some((each) => isOwn(each) && isNearlyOver(each))) break;
      if (self === undefined) {
        const own = running.filter(({ mark }) => isAmong(mark, awaitedBy));
        if (own.length === 0) continue;
        // One function may run several loops, and any of them may be the caller.
        if (own.length === 1 && own[0]?.endIfDone?.() === true) return await closed;
        waiters.add((self = awaitedBy));
      }
      const waiting = [...waiters].filter((each) =>
        running.some(({ mark }) => isAmong(mark, each)),
      );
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
