import { type Clock, CodedError, sleep, type Timers } from "@stratalog/base";
import type { Admin, Repair } from "@stratalog/client";
import { unlessDenied } from "../access/unless-denied.ts";
import type { Output } from "../output/output.ts";
import { ChangeProgress } from "./change-progress.ts";
import { stepOf } from "./repairs-text.ts";

/** The state that a command waits for. */
export interface Goal {
  /** The line to print when the goal is reached. */
  readonly text: string;
  /** Whether a repair belongs to this goal. Any change of replicas counts as a repair. */
  includes(repair: Repair): boolean;
  /**
   * Whether the goal is reached, given its repairs that are `left`. "superseded": the change was
   * cancelled, or replaced by another one.
   */
  check(left: readonly Repair[]): Promise<"done" | "pending" | "superseded">;
}

/** How a wait ended, and the repairs that were left. */
export interface WaitEnd {
  readonly state: "done" | "blocked" | "superseded" | "interrupted";
  readonly repairs: readonly Repair[];
}

/** What a wait uses. */
export interface WaitDependencies {
  readonly admin: Pick<Admin, "describeRepairs">;
  readonly output: Output;
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly timers: Timers;
}

const POLL_MS = 500;

/**
 * How long a state must last before it ends the wait. The delay is needed because a broker's
 * metadata may be stale, and a restart blocks repairs for a moment. "pending" never ends the wait:
 * after this time without progress, the reason is printed.
 */
const PATIENCE_MS = {
  done: 0,
  superseded: 5_000,
  blocked: 15_000,
  unreachable: 60_000,
  pending: 10_000,
} as const;

/** The result of one poll of the controller. */
type Poll =
  | {
      readonly state: "done" | "superseded" | "blocked" | "pending";
      readonly repairs: readonly Repair[];
    }
  | { readonly state: "unreachable"; readonly error: CodedError };

/**
 * Shows the progress towards a goal until it is reached, blocked or superseded. Rejects when the
 * controller stays unreachable.
 */
export async function awaitGoal(goal: Goal, deps: WaitDependencies): Promise<WaitEnd> {
  const { output, signal, clock, timers } = deps;
  const progress = new ChangeProgress();
  let repairs: readonly Repair[] = [];
  let last = { key: "", sinceMs: 0, isExplained: false };
  while (!signal.aborted) {
    const poll = await pollGoal(goal, deps);
    if (signal.aborted) break;
    const nowMs = clock.monotonicMs();
    const key = progressKey(poll);
    if (key !== last.key) last = { key, sinceMs: nowMs, isExplained: false };
    const hasLasted = nowMs - last.sinceMs >= PATIENCE_MS[poll.state];
    if (poll.state === "unreachable") {
      if (hasLasted) throw poll.error;
      output.progress(`waiting: ${poll.error.message}`);
    } else {
      repairs = poll.repairs;
      if (hasLasted && poll.state !== "pending") return { state: poll.state, repairs };
      const [first] = repairs;
      if (hasLasted && !last.isExplained && first !== undefined) {
        output.note(`${first.name}: ${stepOf(first)}`);
        last.isExplained = true;
      }
      output.progress(progress.line(repairs, nowMs));
    }
    await sleep(timers, POLL_MS);
  }
  return { state: "interrupted", repairs };
}

async function pollGoal(goal: Goal, { admin, signal }: WaitDependencies): Promise<Poll> {
  try {
    // A user who manages only a topic sees no repairs, but the goal can still be checked.
    const all = await unlessDenied(admin.describeRepairs({ signal }));
    const repairs = (all?.repairs ?? []).filter((repair) => goal.includes(repair));
    const state = await goal.check(repairs);
    const isBlocked = repairs.length > 0 && repairs.every((repair) => repair.state === "blocked");
    return { state: state === "pending" && isBlocked ? "blocked" : state, repairs };
  } catch (thrown) {
    const error = CodedError.from(thrown);
    const isTransient = error.retriable && error.code !== "UNKNOWN_TOPIC_OR_PARTITION";
    if (isTransient || signal.aborted) return { state: "unreachable", error };
    throw error;
  }
}

/** A text that stays the same from poll to poll while nothing advances. */
function progressKey(poll: Poll): string {
  if (poll.state !== "pending") return poll.state;
  return `pending ${poll.repairs.map((each) => `${each.name} ${each.state} ${each.copiedBytes}`).join()}`;
}
