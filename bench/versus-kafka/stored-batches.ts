import { setTimeout as delay } from "node:timers/promises";
import { Consumer } from "@platformatic/kafka";
import { present } from "@stratalog/base";
import type { Target } from "../kafka/target.ts";

const FETCH_BYTES = 1024 * 1024;
const COPY_MS_MAX = 120_000;

/**
 * Counts a topic's records and the batches that hold them, through Kafka's protocol. It waits for
 * `writtenCount` records, because no reader sees those that Kafka's followers are still copying.
 */
export async function countStored(target: Target, topic: string, writtenCount: number) {
  const untilMs = performance.now() + COPY_MS_MAX;
  for (;;) {
    const counts = await countVisible(target, topic);
    if (counts.recordCount >= writtenCount || performance.now() > untilMs) return counts;
    await delay(1_000);
  }
}

async function countVisible(target: Target, topic: string) {
  const bootstrapBrokers = target.bootstrap.split(",");
  const consumer = new Consumer({ clientId: "bench", groupId: "unused", bootstrapBrokers });
  const counts = { recordCount: 0, batchCount: 0 };
  try {
    const { topics } = await consumer.metadata({ topics: [topic] });
    const { id: topicId, partitions } = present(topics.get(topic), topic);
    const countPartition = async (node: number, partition: number): Promise<void> => {
      const asked = { partition, currentLeaderEpoch: -1, lastFetchedEpoch: -1 };
      for (let fetchOffset = 0n; ;) {
        const wanted = [{ ...asked, fetchOffset, partitionMaxBytes: FETCH_BYTES }];
        const request = { node, maxWaitTime: 0, topics: [{ topicId, partitions: wanted }] };
        const { responses } = await consumer.fetch(request);
        const { records: batches, highWatermark } = present(responses[0]?.partitions[0], topic);
        for (const { firstOffset, lastOffsetDelta, records } of batches ?? []) {
          counts.batchCount++;
          counts.recordCount += records.length;
          fetchOffset = firstOffset + BigInt(lastOffsetDelta + 1);
        }
        if (fetchOffset >= highWatermark) return;
      }
    };
    for (const [partition, { leader }] of partitions.entries())
      await countPartition(leader, partition);
  } finally {
    await consumer.close();
  }
  return counts;
}
