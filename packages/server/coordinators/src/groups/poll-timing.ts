import type { MetadataImage } from "@stratalog/metadata";

/** The times of Kafka's clients with `group.protocol=consumer`, which cannot name their own. */
export interface PollTiming {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
}

/** Heartbeats in a session when the interval that is set would leave room for none. */
const HEARTBEATS_PER_SESSION = 3;

/** The times of a group: its own settings, and else this broker's. */
export function pollTimingOf(
  image: MetadataImage,
  groupId: string,
  defaults: PollTiming,
): PollTiming {
  const own = image.settings.group.get(groupId);
  const sessionTimeoutMs = Number(
    own?.["consumer.session.timeout.ms"] ?? defaults.sessionTimeoutMs,
  );
  const intervalMs = Number(
    own?.["consumer.heartbeat.interval.ms"] ?? defaults.heartbeatIntervalMs,
  );
  // The broker that checked a group's setting may have had another default for the second one.
  const heartbeatIntervalMs =
    intervalMs < sessionTimeoutMs
      ? intervalMs
      : Math.floor(sessionTimeoutMs / HEARTBEATS_PER_SESSION);
  return { sessionTimeoutMs, heartbeatIntervalMs };
}
