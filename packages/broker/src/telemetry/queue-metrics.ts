import { type MetadataImage, queuesNamed } from "@stratalog/metadata";
import { JOB_STATES, type JobEvent, type QueueStatus } from "@stratalog/queues";
import { sumOfStatuses } from "@stratalog/services";
import { type BrokerMetrics, oncePerScrape } from "./broker-metrics.ts";

/** Queues with series of their own. Any client that may join a share group can make a queue. */
const QUEUES_MAX = 100;
/** Each kind of trouble has this much room of its own, so that no kind can hide another. */
export const TROUBLED_QUEUES_MAX = 500;
/** A wait that an alert may be about. */
const LONG_WAIT_MS = 60_000;
/** The label of the events of all further queues. No queue has this name. */
const OTHERS = "";

/** A queue in one partition that this broker leads. */
export interface LeaderQueueStatus {
  readonly queue: string;
  readonly topic: string;
  readonly status: QueueStatus;
}

/** The metrics of queues. Each broker reports the partitions that it leads. */
export class QueueMetrics {
  readonly #events = new Map<string, Map<JobEvent, number>>();
  /** Deaths are counted apart, so that healthy queues do not use up the names that alerts need. */
  readonly #deaths = new Map<string, Map<JobEvent, number>>();

  count(queue: string, event: JobEvent, jobCount: number): void {
    const queues = event === "dead" ? this.#deaths : this.#events;
    const limit = event === "dead" ? TROUBLED_QUEUES_MAX : QUEUES_MAX;
    const name = queues.has(queue) || queues.size < limit ? queue : OTHERS;
    let counts = queues.get(name);
    if (counts === undefined) queues.set(name, (counts = new Map()));
    counts.set(event, (counts.get(event) ?? 0) + jobCount);
  }

  /** Adds the metrics, which are read at each scrape. */
  addTo(
    metrics: BrokerMetrics,
    sources: { image(): MetadataImage; ledQueues(): Iterable<LeaderQueueStatus> },
  ): void {
    const shown = oncePerScrape(() => mostPressing(sources.ledQueues()));
    metrics.addLabelledGauge({
      name: "queue_jobs",
      help:
        "Jobs by state in the partitions that this broker leads. Queue gauges cover the " +
        `${QUEUES_MAX} queues with the oldest jobs, and up to ${TROUBLED_QUEUES_MAX} each that ` +
        "have dead jobs, are at a limit, or have kept a job waiting or locked for a minute.",
      labels: ["queue", "topic", "state"],
      read: () =>
        shown().flatMap(({ labels, counts }) =>
          JOB_STATES.map((state) => ({ labels: { ...labels, state }, value: counts[state] })),
        ),
    });
    metrics.addLabelledGauge({
      name: "queue_oldest_job_seconds",
      help:
        "How long the oldest job has waited for a worker, in the partitions that this broker " +
        "leads. The jobs of keys that are at maxRunningPerKey do not count.",
      labels: ["queue", "topic"],
      read: () =>
        shown().map(({ labels, oldestMs }) => ({
          labels,
          value: oldestMs / 1_000,
        })),
    });
    metrics.addLabelledGauge({
      name: "queue_oldest_lock_seconds",
      help:
        "The longest time for which a worker has been holding a job, in the partitions that this " +
        "broker leads.",
      labels: ["queue", "topic"],
      read: () =>
        shown().map(({ labels, oldestLockMs }) => ({ labels, value: oldestLockMs / 1_000 })),
    });
    metrics.addLabelledGauge({
      name: "queue_at_bound",
      help:
        "1 while a partition that this broker leads is at a limit: entries, look-ahead, locks " +
        "or hold.",
      labels: ["queue", "topic", "bound"],
      read: () =>
        shown().flatMap(({ labels, bounds }) =>
          bounds.map((bound) => ({ labels: { ...labels, bound }, value: 1 })),
        ),
    });
    metrics.addLabelledGauge({
      name: "queue_throttled",
      help: "1 while a queue keeps jobs waiting on purpose. The reason is rate, maxRunning or held.",
      labels: ["queue", "topic", "reason"],
      read: () =>
        shown().flatMap(({ labels, throttle }) =>
          throttle ? [{ labels: { ...labels, reason: throttle.reason }, value: 1 }] : [],
        ),
    });
    metrics.addLabelledCounter({
      name: "queue_job_events",
      help:
        "Jobs taken, done, retried, released, replaced, expired, dead, evicted by keepDeadMs, or lost " +
        `with their records. Queues beyond the first ${QUEUES_MAX} are counted without a name, ` +
        `but dead jobs are named for ${TROUBLED_QUEUES_MAX} queues.`,
      labels: ["queue", "event"],
      read: () => this.#readEvents(sources.image()),
    });
  }

  /** Deleted queues make room for others. */
  *#readEvents(image: MetadataImage) {
    for (const queues of [this.#events, this.#deaths]) {
      for (const [queue, counts] of queues) {
        if (queue !== OTHERS && queuesNamed(image, queue).length === 0) queues.delete(queue);
        else for (const [event, value] of counts) yield { labels: { queue, event }, value };
      }
    }
  }
}

/** The sums of each queue, for the queues that an alarm would be about. */
function mostPressing(ledQueues: Iterable<LeaderQueueStatus>) {
  const queues = new Map<
    string,
    { labels: Omit<LeaderQueueStatus, "status">; all: QueueStatus[] }
  >();
  for (const { status, ...labels } of ledQueues) {
    const key = `${labels.topic}/${labels.queue}`;
    const entry = queues.getOrInsert(key, { labels, all: [] });
    entry.all.push(status);
  }
  const sums = Array.from(queues.values(), ({ labels, all }) => ({
    labels,
    ...sumOfStatuses(all),
    oldestLockMs: Math.max(...all.map(({ oldestLockMs = 0 }) => oldestLockMs)),
  }));
  const byAge = sums.toSorted((a, b) => b.oldestMs - a.oldestMs);
  const waiting = byAge.filter(({ oldestMs }) => oldestMs >= LONG_WAIT_MS);
  const troubled = [
    sums.filter(({ counts }) => counts.dead > 0).toSorted((a, b) => b.counts.dead - a.counts.dead),
    byAge.filter(({ bounds }) => bounds.length > 0),
    sums
      .filter(({ oldestLockMs }) => oldestLockMs >= LONG_WAIT_MS)
      .toSorted((a, b) => b.oldestLockMs - a.oldestLockMs),
    // A throttled queue raises no alert, but the rule has to know that it was throttled.
    waiting.filter(({ throttle }) => throttle === undefined),
    waiting.filter(({ throttle }) => throttle !== undefined),
  ].flatMap((kind) => kind.slice(0, TROUBLED_QUEUES_MAX));
  return [...new Set([...byAge.slice(0, QUEUES_MAX), ...troubled])];
}
