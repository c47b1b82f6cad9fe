import type { QueueLimits } from "@stratalog/queues";
import type { Dice } from "./dice.ts";

/** The set-up of one run. */
export interface QueueShape {
  readonly names: readonly string[];
  readonly workerCount: number;
  /** One in so many jobs has a time. */
  readonly delayRate: number;
  readonly faultsMs: number;
  readonly sizes: "tiny" | "usual";
  readonly changesMembers: boolean;
  readonly latencyMs: readonly [minimum: number, maximum: number];
  readonly hasFullDisks: boolean;
  readonly hasClockJumps: boolean;
  readonly hasSchedules: boolean;
  /** Adds unique and colliding keys, `maxRunning`, aborts, and jobs with their own attempts. */
  readonly hasQueueOptions: boolean;
  /** When the feature level begins to allow marks on locks and jobs. */
  readonly marksFromMs: number;
  readonly limits: Partial<QueueLimits>;
  readonly retention: { readonly retentionMs: number; readonly retentionBytes: number };
  readonly removesDone: boolean;
  readonly holdMaxBytes: number;
}

/** Each small limit is in some runs only: all at once would leave a queue little to do. */
export function drawQueueShape(dice: Dice): QueueShape {
  const keeps = dice.pick(["all", "all", "all", "all", "undone", "undone", "bytes", "time"]);
  const hasFewEntries = dice.oneIn(4);
  const shape: QueueShape = {
    hasSchedules: false,
    hasQueueOptions: false,
    delayRate: hasFewEntries ? dice.pick([1, 2]) : dice.pick([3, 8, 1000]),
    names: dice.pick([["a"], ["a"], ["a"], ["a", "b"]]),
    workerCount: dice.pick([2, 2, 3]),
    faultsMs: dice.oneIn(12) ? 10_000 : 4000,
    // Retention deletes whole segments. Otherwise small files mostly cost time.
    sizes: keeps === "all" && !dice.oneIn(4) ? "usual" : "tiny",
    changesMembers: dice.oneIn(6),
    latencyMs: dice.oneIn(3) ? [1, 20] : [0.1, 2],
    hasFullDisks: dice.oneIn(6),
    hasClockJumps: dice.oneIn(4),
    limits: {
      ...(hasFewEntries && { entriesMax: 3 + dice.below(10) }),
      ...(dice.oneIn(4) && { locksMax: 1 + dice.below(2) }),
      ...(dice.oneIn(4) && { lookAheadMax: 1 + dice.below(6) }),
      ...(dice.oneIn(2) && { stepJobsMax: 1 + dice.below(4) }),
    },
    retention: {
      retentionMs: keeps === "time" ? 300 : -1,
      retentionBytes: keeps === "bytes" ? dice.below(1500) : -1,
    },
    removesDone: keeps === "undone",
    holdMaxBytes: dice.oneIn(3) ? 500 + dice.below(3000) : -1,
    marksFromMs: dice.oneIn(5) ? 2000 : 0,
  };
  if (dice.oneIn(2)) return shape;
  // A schedule fires only a few times in a run, so it needs more time, moves and jumps.
  return {
    ...shape,
    hasSchedules: true,
    faultsMs: Math.max(shape.faultsMs, 6000),
    changesMembers: shape.changesMembers || dice.oneIn(5),
    hasClockJumps: shape.hasClockJumps || dice.oneIn(3),
  };
}
