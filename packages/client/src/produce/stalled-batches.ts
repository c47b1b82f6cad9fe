import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { LostStreams } from "../connection/lost-streams.ts";
import type { ProducerStream, SentBatch } from "./producer-stream.ts";

/** After this time without an answer a batch is stalled. A pause for a quota does not count. */
const STALLED_MS = 1_000;
/** A silent broker that still leads after this time is more likely overloaded than down. */
const FAILOVER_MS = 5_000;
/** How often a producer asks whether an overloaded broker still leads. */
const OVERLOAD_REFRESH_MS = 1_000;
/** A stream is given up when it is silent for the delivery timeout, but not before this time. */
const SILENT_MS_MIN = 30_000;
/** The longest timeout that brokers accept. */
const BROKER_TIMEOUT_MS_MAX = 300_000;
/** The broker gets this part of a batch's time, so that its reason arrives before the end. */
const BROKER_SHARE = 0.9;

/**
 * Watches batches that get no answer. A broker answers every batch of a stream that stays open, so
 * a second copy would only queue behind the first and add to the overload. A batch is therefore
 * sent again only when its partition has a new leader, or its stream has ended or is lost.
 */
export class StalledBatches {
  readonly #cluster: Cluster;
  readonly #deliveryTimeoutMs: number;
  readonly #lost: LostStreams;
  #refreshedMs = Number.NEGATIVE_INFINITY;

  constructor(cluster: Cluster, deliveryTimeoutMs: number) {
    this.#cluster = cluster;
    this.#lost = new LostStreams(cluster);
    this.#deliveryTimeoutMs = deliveryTimeoutMs;
  }

  /** How long the broker may take for a batch that is being sent. */
  timeoutMsOf({ queue, batch }: SentBatch): number {
    const leftMs = this.#deliveryTimeoutMs - queue.ageMs(batch, batch.sentMs);
    const timeoutMs = Math.max(STALLED_MS, Math.floor(leftMs * BROKER_SHARE));
    return Math.min(timeoutMs, BROKER_TIMEOUT_MS_MAX);
  }

  /**
   * Stops waiting for batches whose leader has changed or whose delivery timeout has passed.
   * Returns the topics whose leaders are to be refreshed. `streams` is keyed by broker id.
   */
  check(streams: ReadonlyMap<number, ProducerStream>, nowMs: number): ReadonlySet<string> {
    const cluster = this.#cluster;
    const topics = new Set<string>();
    const isRefreshDue = nowMs - this.#refreshedMs >= OVERLOAD_REFRESH_MS;
    const timeoutMs = Math.min(this.#deliveryTimeoutMs, BROKER_TIMEOUT_MS_MAX);
    const silentMsMax = Math.max(SILENT_MS_MIN, timeoutMs);
    for (const [brokerId, stream] of streams) {
      const error = new CodedError("REQUEST_TIMED_OUT", `broker ${brokerId} did not answer`);
      const warnAfterMs = cluster.options.requestTimeoutMs + stream.transferMs;
      const isLate = ({ queue, batch }: SentBatch): boolean => {
        const waitedMs = nowMs - Math.max(batch.sentMs, stream.throttledUntilMs);
        const isOld = queue.ageMs(batch, nowMs) >= this.#deliveryTimeoutMs;
        if (waitedMs < STALLED_MS && !isOld) return false;
        const silentMs = Math.min(waitedMs, nowMs - stream.answeredMs);
        const isSilent = silentMs >= STALLED_MS;
        if (isSilent) cluster.suspect(brokerId, silentMs < warnAfterMs ? undefined : error);
        if (isRefreshDue || (isSilent && silentMs < FAILOVER_MS)) topics.add(queue.topic);
        const leader = cluster.cache.leader(queue.topic, queue.partition);
        return isOld || (leader !== undefined && leader.brokerId !== brokerId);
      };
      stream.abandon(isLate, error);
      const isLost = (silentMs: number): boolean => this.#lost.check(brokerId, silentMs);
      stream.checkSilence(nowMs, silentMsMax + stream.transferMs, error, isLost);
    }
    if (isRefreshDue && topics.size > 0) this.#refreshedMs = nowMs;
    return topics;
  }
}
