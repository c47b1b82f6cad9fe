import type { Stratalog } from "@stratalog/client";
import type { ClientProcess } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";
import { Ledger } from "../ledger.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** The first round also connects, and so may take any time. */
const ROUNDS = [1, 12, 12];
/** Less than the timeouts and probes that get a client out of a stall. */
const ROUND_MS_MAX = 700;
/** Long enough to try again after an election that the faults have left behind. */
const PATIENCE_MS = 10_000;

/**
 * On a healed cluster, a burst reaches a live reader at once. During the faults, a lost wake-up or
 * a leak of credit looks like one of them, because a timeout cures it.
 */
export const promptService: Workload<SharedTopic> = {
  open: (simulation, topics) => ({
    check: () => {
      const topic = simulation.world.dice.pick(topics);
      return simulation.ending.reach(async () => {
        const process = simulation.process("prober");
        return await slowRounds(process.sdk(), process, topic).finally(() => process.kill());
      }, PATIENCE_MS);
    },
  }),
};

async function slowRounds(
  log: Stratalog,
  { world, instance }: ClientProcess,
  topic: SharedTopic,
): Promise<readonly string[]> {
  const ledger = Ledger.of(world);
  const producer = log.producer({ maxBatchBytes: 1_024 });
  const ends = await log.admin().describeEnds(topic.name);
  const offsets = Object.fromEntries(
    ends.map(({ partition, endOffset }) => [partition, endOffset]),
  );
  const options = { from: { offsets }, bufferBytes: 1_024 };
  // A group has credit for each partition too, but would pass over deleted records in silence.
  const live = topic.has("retention")
    ? log.replay({ topic: topic.name, follow: true, ...options })
    : log.consumer({ group: instance, topics: [topic.name], ...options });
  const reader = live[Symbol.asyncIterator]();
  for (const [round, length] of ROUNDS.entries()) {
    const startMs = world.nowMs;
    // New keys, so that compaction removes none of them.
    const unread = new Set(Array.from({ length }, () => ledger.draw(topic, `p${world.next()}`)));
    await Promise.all(
      [...unread].map(({ key, value }) => producer.send({ topic: topic.name, key, value })),
    );
    while (unread.size > 0) {
      const next = await reader.next();
      if (next.done === true) return ["a live reader has ended"];
      unread.delete(ledger.onRead(next.value, instance));
    }
    const tookMs = Math.round(world.nowMs - startMs);
    if (round > 0 && tookMs > ROUND_MS_MAX)
      return [`${length} records need ${tookMs} ms to a reader`];
  }
  return [];
}
