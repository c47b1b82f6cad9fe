import type { NewQueue } from "@stratalog/client";
import type { QueueLimits } from "@stratalog/queues";
import type { Dice } from "@stratalog/simulator";

/** The topic of all queues. It has one partition. */
export const JOBS_TOPIC = "events";
/** Longer than any jump of a clock. */
const KEEP_RESULTS_MS = 30 * 86_400_000;

/** The set-up of one run. */
export interface QueueShape {
  readonly names: readonly string[];
  /** One in so many jobs has a time. */
  readonly delayRate: number;
  readonly hasClockJumps: boolean;
  readonly hasSchedules: boolean;
  readonly keepsResults: boolean;
  /** Adds unique, fair and colliding keys, limits, aborts, and jobs with their own attempts. */
  readonly hasQueueOptions: boolean;
  /** The cluster begins at the base level, and is upgraded during the faults. */
  readonly isUpgraded: boolean;
  readonly limits: Partial<QueueLimits>;
  /** What the topic keeps of its records. */
  readonly keeps: "all" | "undone" | "bytes" | "time";
}

/** Each small limit is in some runs only: all at once would leave a queue little to do. */
export function drawQueueShape(dice: Dice): QueueShape {
  const hasFewEntries = dice.oneIn(4);
  const isUpgraded = dice.oneIn(8);
  const hasSchedules = dice.oneIn(3);
  return {
    isUpgraded,
    hasSchedules,
    keepsResults: dice.oneIn(3),
    hasQueueOptions: !dice.oneIn(3),
    delayRate: hasFewEntries ? dice.pick([1, 2]) : dice.pick([3, 8, 1000]),
    names: dice.pick([["a"], ["a"], ["a"], ["a", "b"]]),
    hasClockJumps: dice.oneIn(hasSchedules ? 2 : 5),
    keeps: dice.pick(["all", "all", "all", "undone", "undone", "bytes", "time"]),
    limits: {
      ...(hasFewEntries && { entriesMax: 3 + dice.below(10) }),
      ...(dice.oneIn(6) && { locksMax: 1 + dice.below(2) }),
      ...(dice.oneIn(4) && { lookAheadMax: 1 + dice.below(6) }),
      ...(dice.oneIn(2) && { stepJobsMax: 1 + dice.below(4) }),
      // Without a cache, the leader reads every key that it compares from the log.
      ...(dice.oneIn(2) && { keyCacheBytesMax: 0 }),
    },
  };
}

export function drawTopicConfig(dice: Dice, { keeps }: QueueShape): Record<string, string> {
  return {
    ...(keeps === "undone" && { "remove.done": "true" }),
    ...(keeps === "time" && { "retention.ms": "300" }),
    ...(keeps === "bytes" && { "retention.bytes": String(1 + dice.below(1500)) }),
    ...(dice.oneIn(3) && { "hold.max.bytes": String(500 + dice.below(3000)) }),
  };
}

export function drawQueue(dice: Dice, shape: QueueShape, name: string): NewQueue {
  const backoffMs = dice.pick([0, 40, 300]);
  return {
    name,
    topic: JOBS_TOPIC,
    from: dice.oneIn(4) ? "latest" : "earliest",
    orderBy: dice.pick(["key", "none", "none"]),
    holdsRecords: !dice.oneIn(4),
    lockMs: dice.pick([1000, 1000, 1000, 2000]),
    attempts: dice.pick([1, 1, 2, 3, 5]),
    backoffMs,
    maxBackoffMs: backoffMs * dice.pick([1, 4]),
    ...(shape.keepsResults && { keepResultsMs: KEEP_RESULTS_MS }),
    ...(shape.hasQueueOptions && drawOptions(dice)),
  };
}

function drawOptions(dice: Dice): Partial<NewQueue> {
  const common = { maxRunning: dice.oneIn(3) ? dice.pick([1, 2, 3]) : undefined };
  const kind = dice.pick(["plain", "unique", "unique", "fair", "fair"]);
  if (kind !== "fair") return { ...common, unique: kind === "unique" ? "key" : "none" };
  const maxRunningPerKey = dice.pick([undefined, 1, 1, 2]);
  return { ...common, orderBy: "none", fairBy: "key", maxRunningPerKey };
}
