import { PROBE_AFTER_MS } from "./core/stream-silence.ts";
import type { Cluster } from "./cluster.ts";

/** The broker gets a new call when the stream's own probe has been unanswered for two seconds. */
const ASK_AFTER_MS = PROBE_AFTER_MS + 2_000;
const ASK_LIMITS = { timeoutMs: 5_000 };
/**
 * The time that a stream has left once its broker has answered. An overloaded broker also answers
 * calls while a stream waits, so this time grows when streams are given up one after another.
 */
const GRACE = { firstMs: 1_000, factor: 8, forgetMs: 300_000 };

interface Inquiry {
  isAsking: boolean;
  answeredMs: number;
  lossesMs: number[];
}

/**
 * Finds the streams of one producer or reader whose entry broker has stopped. A proxy keeps such a
 * stream open, and no new leader ends the wait, because the broker at its far end is well.
 */
export class LostStreams {
  readonly #cluster: Cluster;
  readonly #byBroker = new Map<number, Inquiry>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Call this repeatedly while a stream is silent, and give the stream up when it returns true. */
  check(brokerId: number, silentMs: number): boolean {
    if (silentMs < ASK_AFTER_MS || !this.#cluster.usesEntry(brokerId)) return false;
    const nowMs = this.#cluster.environment.clock.monotonicMs();
    const inquiry = this.#byBroker.getOrInsertComputed(brokerId, () => ({
      isAsking: false,
      answeredMs: -Infinity,
      lossesMs: [],
    }));
    if (inquiry.answeredMs < nowMs - silentMs + PROBE_AFTER_MS) {
      if (!inquiry.isAsking) void this.#ask(brokerId, inquiry);
      return false;
    }
    const recent = inquiry.lossesMs.filter((lostMs) => nowMs - lostMs < GRACE.forgetMs);
    if (nowMs - inquiry.answeredMs < GRACE.firstMs * GRACE.factor ** recent.length) return false;
    inquiry.lossesMs = [...recent, nowMs];
    return true;
  }

  async #ask(brokerId: number, inquiry: Inquiry): Promise<void> {
    inquiry.isAsking = true;
    try {
      await this.#cluster.broker(brokerId)?.call("MetadataService", "getMetadata", {}, ASK_LIMITS);
      inquiry.answeredMs = this.#cluster.environment.clock.monotonicMs();
    } catch {
      // The broker itself may be down, and then a new stream would not help.
    }
    inquiry.isAsking = false;
  }
}
