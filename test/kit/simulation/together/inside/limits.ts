import type { Dice } from "@stratalog/simulator";
import type { Workload } from "../../runner/simulation.ts";
import type { SharedTopic } from "../shared-topic.ts";
import { sendsWith } from "../workloads/sends.ts";

/** Larger than a segment, and than what the brokers copy instead of passing on. */
const LARGE_BYTES = [5_000, 20_000];

/** Draws limits that a few records reach. The memory that they count is free in the end. */
export const limits: Workload = {
  open: ({ world: { cluster, dice }, network, ending }) => {
    if (dice.oneIn(3)) cluster.segmentBytes = 16 * 1024;
    if (dice.oneIn(3)) cluster.partitionLimits = { readBytesMax: 1_000, snapshotFrames: 15 };
    if (dice.oneIn(2)) {
      network.produceLimits = {
        inflightBytes: dice.pick([500, 4_000]),
        inflightCount: dice.pick([2, 4]),
      };
    }
    const [walBypassBytes, hasLittleRoom] = [dice.pick([0, 100, 100, 1_000]), dice.oneIn(3)];
    for (const machine of cluster.machines) {
      machine.storageLimits = { ...machine.storageLimits, walBypassBytes };
      if (hasLittleRoom) machine.limits = { produceInflightBytes: 8_000 };
    }
    const leaks = (): readonly string[] =>
      cluster.machines.flatMap(({ id }) => {
        const { backpressure } = ending.services(id).produce;
        const bytes = backpressure.usedBytes || backpressure.budget.usedBytes;
        return bytes === 0 ? [] : `broker ${id} counts ${bytes} bytes of unanswered batches`;
      });
    return { check: () => ending.reach(leaks) };
  },
};

/** Sends bursts through a small producer. Some records are large, and some are dated back. */
export function burstySends(plan: Dice): Workload<SharedTopic> {
  return sendsWith({
    counts: [1, 2, 6, 24],
    producer: {
      maxBatchBytes: plan.pick([256, 1_024, 8_192]),
      maxBufferBytes: plan.pick([24_000, 1_000_000]),
      maxInFlight: plan.pick([1, 5, 5]),
      lingerMs: plan.pick([0, 0, 5]),
    },
    vary: ({ value }, { node, world: { dice } }) => ({
      value: value?.padEnd(dice.oneIn(30) ? dice.pick(LARGE_BYTES) : 0) ?? null,
      timestamp: node.clock.wallMs() - dice.below(dice.pick([1, 10, 10, 5_000])),
      isDatedBack: true,
    }),
  });
}
