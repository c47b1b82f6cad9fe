import type { TopicSettingRule } from "./topic-setting-rule.ts";

const AS_RETENTION = -2;
/** Only whole segments leave a disk, and a new replica copies up to one that is archived. */
const ARCHIVED_SEGMENT_BYTES = 64 * 1024 * 1024;

/**
 * The controller stores this among the settings of a topic with a default backup, so that a later
 * change of the brokers' default deletes no backup. Clients can neither see nor set it.
 */
export const DEFAULT_BACKUP = "remote.storage.by.default";

/** The settings of a topic's archive. All but the interval have Kafka's names. */
export const ARCHIVE_TOPIC_CONFIG = {
  "remote.storage.enable": flag(
    "Whether the topic's records are uploaded to the cluster's archive. Without a value, the " +
      "brokers' `remote.storage.default` decides, and the archive is only a backup. With true, " +
      "uploaded records may leave the disks, and `segment.bytes` defaults to 64 MiB.",
  ),
  "local.retention.ms": local(
    "How long archived records also stay on the brokers' disks, in milliseconds",
  ),
  "local.retention.bytes": local(
    "How many bytes of archived records each partition also keeps on disk",
  ),
  "remote.upload.interval.ms": {
    kind: "number",
    type: "long",
    default: 300_000,
    min: 1_000,
    max: 86_400_000,
    isUnlisted: true,
    meaning:
      "The time within which a record is uploaded to the archive, in milliseconds. It is " +
      "the most that a restore can lose.",
  },
  "remote.log.copy.disable": flag(
    "Pauses uploads. New records stay on the brokers' disks in the meantime.",
  ),
  "remote.log.delete.on.disable": flag(
    "Allows you to set `remote.storage.enable=false`, which deletes all archived records, " +
      "including their local copies. A compacted or indexed topic loses only its backup. A " +
      "default backup can be turned off without this.",
  ),
} as const satisfies Record<string, TopicSettingRule>;

type Overrides = Readonly<Record<string, string>>;

export function archiveFlag(
  overrides: Overrides,
  name: "remote.storage.enable" | "remote.log.copy.disable" | "remote.log.delete.on.disable",
): boolean {
  return overrides[name]?.trim().toLowerCase() === "true";
}

export function isArchived(overrides: Overrides): boolean {
  return hasDefaultBackup(overrides) || archiveFlag(overrides, "remote.storage.enable");
}

/** Whether a topic is archived by the cluster's default. Such a topic drops nothing from its disks. */
export function hasDefaultBackup(overrides: Overrides): boolean {
  return overrides["remote.storage.enable"] === undefined && DEFAULT_BACKUP in overrides;
}

/** A topic's stored settings without what only the controller may write. */
export function withoutDefaultBackup(overrides: Overrides): Overrides {
  const { [DEFAULT_BACKUP]: _, ...own } = overrides;
  return own;
}

/** `segment.bytes` of a topic that sets none, where other topics have `otherBytes`. */
export function defaultSegmentBytes(overrides: Overrides, otherBytes: number): number {
  const isTiered = archiveFlag(overrides, "remote.storage.enable");
  return isTiered ? Math.min(otherBytes, ARCHIVED_SEGMENT_BYTES) : otherBytes;
}

/**
 * The numbers of an archived topic; −1 keeps all. The archive counts compressed bytes for
 * `retention.bytes`, so its value must be given here if it is to limit the disks too.
 */
export function archiveNumbers(overrides: Overrides, topicRetentionBytes = -1) {
  const number = (name: keyof typeof ARCHIVE_TOPIC_CONFIG, inherited = -1): number => {
    const value = Number(overrides[name] ?? ARCHIVE_TOPIC_CONFIG[name].default);
    return value === AS_RETENTION ? inherited : Math.min(value, Number.MAX_SAFE_INTEGER);
  };
  // What `retention.ms` deletes leaves the disks anyway.
  const retentionMs = number("local.retention.ms");
  const retentionBytes = number("local.retention.bytes", topicRetentionBytes);
  return { uploadIntervalMs: number("remote.upload.interval.ms"), retentionMs, retentionBytes };
}

function flag(meaning: string) {
  const choices = ["true", "false"] as const;
  return { kind: "choice", type: "boolean", default: "false", choices, meaning } as const;
}

function local(what: string) {
  const meaning =
    `${what}. -2 uses the topic's retention, and -1 keeps them all. Compacted and indexed topics ` +
    "always keep a full local copy.";
  const range = { min: AS_RETENTION, max: Number.MAX_SAFE_INTEGER };
  return { kind: "number", type: "long", default: AS_RETENTION, ...range, meaning } as const;
}
