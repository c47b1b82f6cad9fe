import type { QueueDefinition } from "@stratalog/queues";
import type { Dice } from "../dice.ts";
import type { QueueShape } from "../queue-shape.ts";

/** Gives some runs unique keys and `maxRunning`, with more replica moves and clock jumps. */
export function withQueueOptions(shape: QueueShape, dice: Dice): QueueShape {
  // The controller refuses these options until the feature level allows them.
  if (shape.marksFromMs > 0 || dice.oneIn(2)) return shape;
  return {
    ...shape,
    hasQueueOptions: true,
    faultsMs: Math.max(shape.faultsMs, 6000),
    changesMembers: shape.changesMembers || dice.oneIn(5),
    hasClockJumps: shape.hasClockJumps || dice.oneIn(4),
    // Without a cache, the leader reads every key that it compares from the log.
    limits: { ...shape.limits, ...(dice.oneIn(2) && { keyCacheBytesMax: 0 }) },
  };
}

/** The options of one queue in such a run. */
export function drawQueueOptions(dice: Dice): Partial<QueueDefinition> {
  const isUniqueByKey = !dice.oneIn(4);
  const isLimited = !isUniqueByKey || dice.oneIn(2);
  return { isUniqueByKey, maxRunning: isLimited ? dice.pick([1, 2, 3]) : undefined };
}
