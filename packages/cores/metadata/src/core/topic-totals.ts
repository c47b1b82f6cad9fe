import { type BrokerId, PersistentMap } from "@stratalog/base";
import type { MetadataImage, TopicImage } from "./image.ts";
import { targetReplicas } from "./replica-set.ts";
import { nameForMetrics } from "./topic-name.ts";

// Every new topic or schedule is checked against all others. These functions do not read them all.

/** The replicas that a broker has or is getting, and how many of them are preferred leaders. */
interface ReplicaTotals {
  replicaCount: number;
  leaderCount: number;
}

type Topics = MetadataImage["topics"];

const countsOf = PersistentMap.summarizer((topics: Iterable<TopicImage>) => {
  let partitionCount = 0;
  const brokers = new Map<BrokerId, ReplicaTotals>();
  for (const { partitions } of topics) {
    partitionCount += partitions.length;
    for (const partition of partitions) {
      const replicas = targetReplicas(partition);
      for (const replica of replicas) {
        const totals = brokers.getOrInsert(replica.brokerId, { replicaCount: 0, leaderCount: 0 });
        totals.replicaCount++;
        if (replica === replicas[0]) totals.leaderCount++;
      }
    }
  }
  return { partitionCount, brokers };
});

const namesOf = PersistentMap.summarizer(
  (topics: Iterable<TopicImage>) =>
    new Map(Array.from(topics, ({ name }) => [nameForMetrics(name), name])),
);

const scheduleSumsOf = PersistentMap.summarizer((topics: Iterable<TopicImage>) => {
  const sum = { count: 0, jobBytes: 0 };
  for (const { schedules } of topics) {
    sum.count += schedules?.byKey.size ?? 0;
    sum.jobBytes += schedules?.totals.jobBytes ?? 0;
  }
  return sum;
});

/** The number of schedules of these topics, and the size of their jobs. */
export function scheduleTotals(topics: Topics): { count: number; jobBytes: number } {
  return scheduleSumsOf(topics).reduce((a, b) => ({
    count: a.count + b.count,
    jobBytes: a.jobBytes + b.jobBytes,
  }));
}

/** The number of partitions of these topics. */
export function partitionTotal(topics: Topics): number {
  return countsOf(topics).reduce((sum, { partitionCount }) => sum + partitionCount, 0);
}

/** A broker's share of the topics. Deleted ones are left out, because they will soon be gone. */
export function replicaTotals(image: MetadataImage, broker: BrokerId): ReplicaTotals {
  const sum = { replicaCount: 0, leaderCount: 0 };
  for (const { brokers } of countsOf(image.topics)) {
    const totals = brokers.get(broker);
    sum.replicaCount += totals?.replicaCount ?? 0;
    sum.leaderCount += totals?.leaderCount ?? 0;
  }
  return sum;
}

/** The name of the topic that metrics cannot tell from `name`, if there is one. */
export function metricsTwinOf(image: MetadataImage, name: string): string | undefined {
  const key = nameForMetrics(name);
  return namesOf(image.topics)
    .find((names) => names.has(key))
    ?.get(key);
}
