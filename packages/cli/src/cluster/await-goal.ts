import { type Clock, CodedError, sleep, type Timers } from "@stratalog/base";
import type { Admin, Repair } from "@stratalog/client";
import type { Output } from "../output/output.ts";
import { ChangeProgress } from "./change-progress.ts";
import { stepOf } from "./repairs-text.ts";

/** The state that a command waits for. */
export interface Goal {
  /** The last line when it is reached. */
  readonly text: string;
  /** Whether one of the controller's replica changes belongs to this goal. */
  includes(repair: Repair): boolean;
  /** superseded: the cluster wants something else by now. */
  check(left: readonly Repair[]): Promise<"done" | "pending" | "superseded">;
}

/** How a wait ended, and the changes that were left. */
export interface WaitEnd {
  readonly state: "done" | "blocked" | "superseded" | "interrupted";
  readonly repairs: readonly Repair[];
}

/** What a wait uses. */
export interface WaitParts {
  readonly admin: Pick<Admin, "describeRepairs">;
  readonly output: Output;
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly timers: Timers;
}

const POLL_MS = 500;

/**
 * How long a state must last before it ends the wait, or for "pending" before the lack of progress
 * is explained. A broker's metadata may be behind, and a broker that restarts blocks moves for a
 * moment.
 */
const PATIENCE_MS = {
  done: 0,
  superseded: 5_000,
  blocked: 15_000,
  unreachable: 60_000,
  pending: 10_000,
} as const;

type Look =
  | {
      readonly state: "done" | "superseded" | "blocked" | "pending";
      readonly repairs: readonly Repair[];
    }
  | { readonly state: "unreachable"; readonly error: CodedError };

/**
 * Shows the progress towards a goal until it is reached or out of reach, and says why when nothing
 * advances. Rejects when the controller stays away. Called by `runChange`.
 */
export async function awaitGoal(goal: Goal, parts: WaitParts): Promise<WaitEnd> {
  const { output, signal, clock, timers } = parts;
  const progress = new ChangeProgress();
  let repairs: readonly Repair[] = [];
  let last = { key: "", sinceMs: 0, isExplained: false };
  while (!signal.aborted) {
    const look = await lookAt(goal, parts);
    if (signal.aborted) break;
    const nowMs = clock.monotonicMs();
    const key = keyOf(look);
    if (key !== last.key) last = { key, sinceMs: nowMs, isExplained: false };
    const hasLasted = nowMs - last.sinceMs >= PATIENCE_MS[look.state];
    if (look.state === "unreachable") {
      if (hasLasted) throw look.error;
      output.progress(`waiting: ${look.error.message}`);
    } else {
      repairs = look.repairs;
      if (hasLasted && look.state !== "pending") return { state: look.state, repairs };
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

async function lookAt(goal: Goal, { admin, signal }: WaitParts): Promise<Look> {
  try {
    const all = await admin.describeRepairs({ signal });
    const repairs = all.repairs.filter((repair) => goal.includes(repair));
    const state = await goal.check(repairs);
    const isBlocked = repairs.length > 0 && repairs.every((repair) => repair.state === "blocked");
    return { state: state === "pending" && isBlocked ? "blocked" : state, repairs };
  } catch (thrown) {
    const error = CodedError.from(thrown);
    const mayPass = error.retriable && error.code !== "UNKNOWN_TOPIC_OR_PARTITION";
    if (mayPass || signal.aborted) return { state: "unreachable", error };
    throw error;
  }
}

/** Equal for two looks between which nothing has advanced. */
function keyOf(look: Look): string {
  if (look.state !== "pending") return look.state;
  return `pending ${look.repairs.map((each) => `${each.name} ${each.state} ${each.copiedBytes}`).join()}`;
}
