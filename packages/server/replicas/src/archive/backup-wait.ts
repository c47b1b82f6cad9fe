// Decides how long a deletion waits for the backup of one group, and what it asks the leader for.
import type { BackupLag } from "@stratalog/partition";

/** Long enough for a failed upload to be repeated, or for a short transaction to end. */
const OBSTACLE_WAIT_MS = 3_000;
const OUT_OF_TIME = "the time ran out";

/** What a deletion wants of a group's backup. */
export interface BackupGoal {
  /** The offset that the backup must reach. Undefined for the leader's present state. */
  readonly target: number | undefined;
  /** When the deletion goes ahead at the latest, on the monotonic clock. */
  readonly deadlineMs: number;
}

/** What a backup lacks when the deletion goes ahead, and why. */
export interface BackupGap {
  /** Absent until a leader has answered. */
  readonly lacks?: string;
  readonly reason: string;
}

/** The wait for a backup that is not complete yet. */
export interface BackupWait {
  readonly goal: BackupGoal;
  /** The target of the next request. A leader's choice is kept, or producers would move it on. */
  readonly target: number | undefined;
  /** The goal's deadline, or an earlier time while the uploads have an obstacle. */
  readonly giveUpAtMs: number;
  readonly gap: BackupGap;
}

export function beginWait(goal: BackupGoal): BackupWait {
  return { goal, target: goal.target, giveUpAtMs: goal.deadlineMs, gap: { reason: OUT_OF_TIME } };
}

/** Uploads that make progress get all the time. An obstacle has a few seconds to go away. */
export function waitAfterAnswer(
  { goal, giveUpAtMs }: BackupWait,
  { target, lacks, obstacle }: BackupLag,
  nowMs: number,
): BackupWait | "complete" {
  if (lacks === undefined) return "complete";
  return {
    goal,
    target,
    giveUpAtMs: obstacle ? Math.min(giveUpAtMs, nowMs + OBSTACLE_WAIT_MS) : goal.deadlineMs,
    gap: { lacks, reason: obstacle ?? OUT_OF_TIME },
  };
}

/** The next leader chooses its own target. An earlier answer says more than this failure. */
export function waitAfterFailure(wait: BackupWait, failure: string): BackupWait {
  const hasAnswer = wait.gap.lacks !== undefined;
  const gap = hasAnswer ? wait.gap : { reason: `no leader answers: ${failure}` };
  return { ...wait, target: wait.goal.target, gap };
}
