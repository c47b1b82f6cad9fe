import type { Logger } from "@stratalog/base";
import {
  type DeletedArchive,
  isResultsTopic,
  type MetadataRecord,
  type PurgeReason,
} from "@stratalog/metadata";

const REASONS: Readonly<Record<PurgeReason, string>> = {
  expired: "its day has passed",
  requested: "a client asked for that",
  minor: "it was small and short-lived, and many such topics have been deleted since",
  limit: "the cluster has reached its limit of partitions or schedules",
  disk: "a broker needs the disk space",
  erasure: "it could not have carried out an erasure in time",
  snapshots: "it has snapshots of a topic with erasure, and erasures would not reach them",
  brokers: "its replicas are lost, or cannot leave a decommissioned broker",
};

/** Test suites cause many purges, which must not bury the warnings that matter. */
const ROUTINE: ReadonlySet<PurgeReason> = new Set(["expired", "requested", "minor"]);

/** Tells operators which deleted topics these committed records have removed for good, and why. */
export function logPurges(logger: Logger, records: readonly MetadataRecord[]): void {
  for (const record of records) {
    if (record.type === "deleted-archive-noted") logShortenedBackup(logger, record.deleted);
    if (record.type !== "topic-purged" || isResultsTopic(record.name)) continue;
    const { name: topic, topicId, reason } = record;
    const isEarly = reason !== "expired" && reason !== "requested";
    const message = `purged deleted topic ${topic}${isEarly ? " early" : ""}: ${REASONS[reason]}`;
    logger[ROUTINE.has(reason) ? "info" : "warn"]({ topic, topicId, reason }, message);
  }
}

function logShortenedBackup(
  logger: Logger,
  { name: topic, topicId, sinceMs, erasureDueMs }: DeletedArchive,
): void {
  // The note is written a second time when it gets its `sinceMs`.
  if (erasureDueMs === undefined || sinceMs !== undefined || isResultsTopic(topic)) return;
  const message = `the backup of deleted topic ${topic} goes by the deadline of an unfinished erasure`;
  logger.warn({ topic, topicId, erasureDueMs }, message);
}
