import { type MetadataImage, queuesNamed } from "@stratalog/metadata";
import type { ScheduleOutcome } from "@stratalog/queues";
import type { BrokerMetrics } from "./broker-metrics.ts";
import { TROUBLED_QUEUES_MAX } from "./queue-metrics.ts";
import type { ReplicaCensus } from "./replica-census.ts";

/** Queues with series of their own. */
const QUEUES_MAX = 100;
/** The label of all further queues. No queue has this name. */
const OTHERS = "";

/** The metrics of schedules. Each broker reports the partitions that it leads. */
export class ScheduleMetrics {
  readonly #times = new Map<string, Record<ScheduleOutcome, number>>();

  count(queue: string, outcome: ScheduleOutcome, count: number): void {
    const name = this.#times.has(queue) || this.#times.size < QUEUES_MAX ? queue : OTHERS;
    const counts = this.#times.getOrInsert(name, { added: 0, missed: 0 });
    counts[outcome] += count;
  }

  /** Adds the metrics, which are read at each scrape. */
  addTo(metrics: BrokerMetrics, image: () => MetadataImage, census: () => ReplicaCensus): void {
    metrics.addLabelledCounter({
      name: "queue_schedule_times",
      help:
        "Scheduled times by outcome: added as a job, or missed, so that a later job stands for " +
        `them. Queues beyond the first ${QUEUES_MAX} are counted without a name.`,
      labels: ["queue", "outcome"],
      read: () => this.#readTimes(image()),
    });
    metrics.addLabelledGauge({
      name: "queue_schedules_failing",
      help: "Schedules that cannot add their job, in the partitions that this broker leads.",
      labels: ["queue", "topic"],
      read: () => failingSchedules(census()),
    });
  }

  /** Deleted queues make room for others. */
  *#readTimes(image: MetadataImage) {
    for (const [queue, counts] of this.#times) {
      if (queue !== OTHERS && queuesNamed(image, queue).length === 0) {
        this.#times.delete(queue);
        continue;
      }
      for (const [outcome, value] of Object.entries(counts))
        yield { labels: { queue, outcome }, value };
    }
  }
}

function failingSchedules({ withQueues }: ReplicaCensus) {
  const series = new Map<string, { labels: { queue: string; topic: string }; value: number }>();
  for (const { replica, wanted } of withQueues) {
    const { name: topic, queues = [] } = wanted.topic;
    for (const { name: queue, number } of queues) {
      const count = replica.schedules?.failingCount(number);
      if (count === undefined) continue;
      const key = `${topic}/${queue}`;
      series.set(key, { labels: { queue, topic }, value: (series.get(key)?.value ?? 0) + count });
    }
  }
  return [...series.values()].toSorted((a, b) => b.value - a.value).slice(0, TROUBLED_QUEUES_MAX);
}
