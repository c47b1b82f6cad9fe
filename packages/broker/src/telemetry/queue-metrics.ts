import { type MetadataImage, queuesNamed } from "@stratalog/metadata";
import { JOB_STATES, type JobEvent, type QueueStatus } from "@stratalog/queues";
import { sumOfStatuses } from "@stratalog/services";
import type { BrokerMetrics } from "./broker-metrics.ts";

/** Queues with series of their own. Any client that may join a share group can make a queue. */
const QUEUES_MAX = 100;
/** The label of the events of all further queues. No queue has this name. */
const OTHERS = "";

/** A queue in one partition that this broker leads. */
export interface LedQueueStatus {
  readonly queue: string;
  readonly topic: string;
  readonly status: QueueStatus;
}

/** The metrics of queues. Each broker reports the partitions that it leads. */
export class QueueMetrics {
  readonly #events = new Map<string, Map<JobEvent, number>>();

  count(queue: string, event: JobEvent, jobCount: number): void {
    const name = this.#events.has(queue) || this.#events.size < QUEUES_MAX ? queue : OTHERS;
    let counts = this.#events.get(name);
    if (counts === undefined) this.#events.set(name, (counts = new Map()));
    counts.set(event, (counts.get(event) ?? 0) + jobCount);
  }

  /** Adds the metrics, which are read at each scrape. */
  addTo(
    metrics: BrokerMetrics,
    sources: { image(): MetadataImage; led(): Iterable<LedQueueStatus> },
  ): void {
    metrics.addLabelledGauge({
      name: "queue_jobs",
      help:
        "Jobs by state in the partitions that this broker leads. Queue gauges cover at most " +
        `${QUEUES_MAX} queues: those at a limit and those with the oldest jobs.`,
      labels: ["queue", "topic", "state"],
      read: () =>
        mostPressing(sources.led()).flatMap(({ labels, counts }) =>
          JOB_STATES.map((state) => ({ labels: { ...labels, state }, value: counts[state] })),
        ),
    });
    metrics.addLabelledGauge({
      name: "queue_oldest_job_seconds",
      help:
        "How long the oldest job has waited for a worker, in the partitions that this broker " +
        "leads.",
      labels: ["queue", "topic"],
      read: () =>
        mostPressing(sources.led()).map(({ labels, oldestMs }) => ({
          labels,
          value: oldestMs / 1_000,
        })),
    });
    metrics.addLabelledGauge({
      name: "queue_at_bound",
      help:
        "1 while a partition that this broker leads is at a limit: entries, look-ahead, locks " +
        "or hold.",
      labels: ["queue", "topic", "bound"],
      read: () =>
        mostPressing(sources.led()).flatMap(({ labels, bounds }) =>
          bounds.map((bound) => ({ labels: { ...labels, bound }, value: 1 })),
        ),
    });
    metrics.addLabelledGauge({
      name: "queue_throttled",
      help: "1 while a queue keeps jobs waiting on purpose. The reason is rate, maxRunning or held.",
      labels: ["queue", "topic", "reason"],
      read: () =>
        mostPressing(sources.led()).flatMap(({ labels, throttle }) =>
          throttle ? [{ labels: { ...labels, reason: throttle.reason }, value: 1 }] : [],
        ),
    });
    metrics.addLabelledCounter({
      name: "queue_job_events",
      help:
        "Jobs taken, done, retried, released, replaced, expired, dead, evicted by keepDeadMs, or lost " +
        `with their records. Queues beyond the first ${QUEUES_MAX} are counted without a name.`,
      labels: ["queue", "event"],
      read: () => this.#readEvents(sources.image()),
    });
  }

  /** Deleted queues make room for others. */
  *#readEvents(image: MetadataImage) {
    for (const [queue, counts] of this.#events) {
      if (queue !== OTHERS && queuesNamed(image, queue).length === 0) this.#events.delete(queue);
      else for (const [event, value] of counts) yield { labels: { queue, event }, value };
    }
  }
}

/** The sums of each queue, for the queues that an alarm would be about. */
function mostPressing(led: Iterable<LedQueueStatus>) {
  const queues = new Map<string, { labels: Omit<LedQueueStatus, "status">; all: QueueStatus[] }>();
  for (const { status, ...labels } of led) {
    const key = `${labels.topic}/${labels.queue}`;
    const entry = queues.get(key) ?? { labels, all: [] };
    entry.all.push(status);
    queues.set(key, entry);
  }
  return Array.from(queues.values(), ({ labels, all }) => ({ labels, ...sumOfStatuses(all) }))
    .toSorted((a, b) => b.bounds.length - a.bounds.length || b.oldestMs - a.oldestMs)
    .slice(0, QUEUES_MAX);
}
