import type { Logger, TopicId } from "@stratalog/base";
import type { GroupDescriptor } from "@stratalog/log-store";
import { isImporting, storedTopic } from "@stratalog/metadata";
import type { Load } from "../copy/load-watch.ts";
import type { LocalBroker } from "../local-broker.ts";
import { CleanerPace, type CleanerPaceOptions } from "./cleaner-pace.ts";

/** Until the disk is low no client waits for compression, so it gets little while producers write. */
const BUSY_BYTES_PER_SECOND = 16 * 1024 * 1024;

export interface CompressionOptions {
  readonly pacing: CleanerPaceOptions;
  /** The pause after a sweep that found nothing to do. A low disk ends it. */
  readonly backoffMs: number;
  /** Whether the topics' settings are at least as new as this start. */
  readonly hasCurrentPolicies: () => boolean;
  readonly logger: Logger;
}

/**
 * Compresses the closed segments of this broker's replicas, leaders and followers alike, until the
 * pace's signal aborts. Resolves when no log is in use any more.
 */
export async function runCompression(
  { logs, view }: Pick<LocalBroker, "logs" | "view">,
  { pacing, backoffMs, hasCurrentPolicies, logger }: CompressionOptions,
): Promise<void> {
  const { time, signal } = pacing;
  const { compressor } = logs;
  // Producers may be waiting for the room that compression frees, so it does not yield to them then.
  const load = (): Load => (compressor.isUrgent ? "idle" : pacing.load());
  const usual = new CleanerPace({ ...pacing, load, busyBytesPerSecond: BUSY_BYTES_PER_SECOND });
  // An import counts as a producer, and would wait for the compression that yields to it.
  const importing = new CleanerPace({ ...pacing, load });
  const paceOf = ({ topicId }: GroupDescriptor): CleanerPace => {
    // The cast is safe: the descriptor was made from the topic's image.
    const topic = storedTopic(view.image, topicId as TopicId);
    return topic !== undefined && isImporting(topic.config) ? importing : usual;
  };
  signal.addEventListener("abort", () => compressor.onUrgent());
  while (!signal.aborted) {
    await new Promise<void>((resolve) => {
      const timer = time.timers.after(backoffMs, resolve);
      compressor.onUrgent = () => {
        timer.cancel();
        resolve();
      };
    });
    try {
      let hasProgressed = !signal.aborted && hasCurrentPolicies();
      while (hasProgressed) hasProgressed = await compressor.sweep(paceOf, signal);
    } catch (error) {
      if (!signal.aborted)
        logger.warn({ error }, "segments could not be compressed; retrying later");
    }
  }
}
