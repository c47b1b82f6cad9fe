import { TOPIC_CONFIG, type TopicConfig } from "@stratalog/metadata";

/** A very short retention or `max.compaction.lag.ms` must not make a file of each write. */
const SEGMENT_MS_MIN = 1_000;
/** Nor must a small `retention.bytes` make dozens of files a second in a burst. */
const BURST_BYTES_MIN = 8 * 1024 * 1024;
/** A quiet partition has this many segments within a long retention. */
const SEGMENTS_PER_RETENTION = 16;

/** When the segments of a partition close, and when they are compressed. */
interface SegmentRule {
  readonly segmentBytes: number;
  readonly segmentMs: number;
  /** A small segment stays open beyond `segmentMs` until it has this age. */
  readonly smallSegmentMs: number;
  readonly compressionDelayMs?: number | undefined;
}

/** The rule for a topic. */
export function segmentRuleOf(config: TopicConfig): SegmentRule {
  const { segmentBytes, retentionMs, retentionBytes, compaction } = config;
  // The cleaner seals an overdue segment only between two writes, which a busy log may never allow.
  const lagMs = Math.max(SEGMENT_MS_MIN, compaction?.maxLagMs ?? Infinity);
  const segmentMs = Math.min(config.segmentMs, lagMs);
  const smallSegmentMs = Math.min(smallSegmentMsOf(config), lagMs);
  const agedMs = retentionMs < 0 ? Infinity : Math.max(SEGMENT_MS_MIN, retentionMs);
  // The share of the log is checked only once a second. A burst could fill the disk in that time,
  // with a segment that retention must keep until further records have arrived.
  const burstBytes = retentionBytes < 0 ? Infinity : Math.max(BURST_BYTES_MIN, retentionBytes / 3);
  return {
    segmentBytes: Math.min(segmentBytes, Math.floor(burstBytes)),
    segmentMs: Math.min(segmentMs, agedMs),
    smallSegmentMs,
    compressionDelayMs: config.compressionDelayMs,
  };
}

/**
 * How long retention can wait for a small segment. If each closed at `segment.ms`, a quiet partition
 * would gain files for ever. A shortened `segment.ms` applies to segments of every size.
 */
export function smallSegmentMsOf(config: TopicConfig): number {
  if (config.segmentMs < TOPIC_CONFIG["segment.ms"].default) return 0;
  const retentions = [config.retentionMs, config.localRetentionMs].filter((ms) => ms >= 0);
  return Math.min(...retentions) / SEGMENTS_PER_RETENTION;
}

/** The time that a merged segment may span. Retention removes only whole ones. */
export function mergeSpanMsOf(config: TopicConfig): number {
  const { segmentMs, retentionMs } = config;
  if (retentionMs < 0) return Infinity;
  return Math.max(Math.min(segmentMs, retentionMs), smallSegmentMsOf(config));
}
