import { join } from "node:path";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { present } from "@stratalog/base";
import { connect, type Stratalog, type TopicSize } from "@stratalog/client";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { PRODUCTION_SETTINGS } from "../canonical/run.ts";
import { targetsOf } from "../kafka/clusters.ts";
import { LoadClient } from "../kafka/load-client.ts";
import { PARTITION_COUNT } from "../kafka/target.ts";
import type { HistoryEvent } from "./events.ts";
import { checkSingleBatches, type StoredLog } from "./stored-log.ts";

/** The ids and sequences of several producers compress less than those of one. */
const PRODUCER_COUNT = 4;
/** The smallest size that the SDK accepts. It has no room for a second event. */
const SINGLE_BATCH_BYTES = 256;
const IN_FLIGHT_MAX = 1_000;
/** A segment of up to this size stays plain, and each partition may end with one. */
const SMALL_SEGMENT_BYTES = 4_096;
const WAIT_MS_MAX = 300_000;

/** Starts a broker, and writes a topic of each kind. */
export async function stratalogLogs(
  kinds: readonly ("plain" | "compressed")[],
  events: readonly HistoryEvent[],
  running: AsyncDisposableStack,
): Promise<StoredLog[]> {
  const settings = { ...PRODUCTION_SETTINGS, "log.cleaner.backoff.ms": 1_000 };
  const cluster = running.use(
    await ProcessCluster.start({ brokers: 1, servesKafka: true, settings }),
  );
  const target = present(targetsOf(cluster, undefined)[0], "Stratalog");
  const logs: StoredLog[] = [];
  {
    await using client = connect({ brokers: cluster.addresses });
    for (const topic of kinds) {
      await write(client, topic, events);
      if (topic === "compressed") await compress(client, topic);
      const { storedBytes } = await sizeOnce(client, topic, () => true);
      const program = join(import.meta.dirname, "sdk-reader.ts");
      const reader = running.use(new LoadClient(process.execPath, [program, ...cluster.addresses]));
      logs.push({ name: `Stratalog, ${topic}`, target, topic, storedBytes, reader });
    }
  }
  // Recent events would otherwise come from the broker's memory, and not from its segments.
  await cluster.broker(1).stop();
  await cluster.startAll();
  await checkSingleBatches(target, present(kinds[0], "a kind of log"), events.length);
  return logs;
}

async function write(client: Stratalog, topic: string, events: readonly HistoryEvent[]) {
  const config = { partitions: PARTITION_COUNT, compressionDelayMs: -1 };
  await client.admin().createTopic({ name: topic, ...config });
  const producers = Array.from({ length: PRODUCER_COUNT }, () => {
    return client.producer({ maxBatchBytes: SINGLE_BATCH_BYTES });
  });
  for (let from = 0; from < events.length; from += IN_FLIGHT_MAX) {
    const sends = events.slice(from, from + IN_FLIGHT_MAX).map((event) => {
      const producer = present(producers[event.timestamp % PRODUCER_COUNT], "a producer");
      return producer.send({ topic, ...event });
    });
    await Promise.all(sends);
  }
}

/** Closes the newest segments too, so that the figures are those of a log that is all history. */
export async function compress(client: Stratalog, topic: string): Promise<void> {
  const change = (set: Record<string, string>) => client.admin().alterConfig(topic, { set });
  await change({ "segment.ms": "1000", "segment.compression.delay.ms": `${WAIT_MS_MAX}` });
  await sizeOnce(client, topic, ({ sizeBytes, compressionBacklogBytes }) => {
    const isCounted = compressionBacklogBytes > 0;
    return (
      isCounted && sizeBytes - compressionBacklogBytes <= PARTITION_COUNT * SMALL_SEGMENT_BYTES
    );
  });
  await change({ "segment.compression.delay.ms": "0" });
  await sizeOnce(client, topic, ({ compressionBacklogBytes }) => compressionBacklogBytes === 0);
}

/** The sizes of a topic, once they meet a condition. */
async function sizeOnce(client: Stratalog, topic: string, isMet: (size: TopicSize) => boolean) {
  for (const untilMs = performance.now() + WAIT_MS_MAX; ; await delay(200)) {
    const { topics } = await client.admin().describeTopicSizes();
    const size = present(
      topics.find(({ name }) => name === topic),
      topic,
    );
    if (isMet(size)) return size;
    if (performance.now() > untilMs) throw new Error(`not compressed: ${JSON.stringify(size)}`);
  }
}
