import type { TopicSettingRule } from "./topic-setting-rule.ts";

const AS_RETENTION = -2;
/** Only whole segments leave a disk, and a new replica copies up to one that is archived. */
const ARCHIVED_SEGMENT_BYTES = 64 * 1024 * 1024;

/** The settings of a topic's archive. All but the interval have Kafka's names. */
export const ARCHIVE_TOPIC_CONFIG = {
  "remote.storage.enable": flag(
    "Uploads the records to the cluster's archive. The default of `segment.bytes` is then 64 MiB.",
  ),
  "local.retention.ms": local("Milliseconds that archived records stay on the disks too"),
  "local.retention.bytes": local("Bytes per partition that stay on the disks of archived records"),
  "remote.upload.interval.ms": {
    kind: "number",
    type: "long",
    default: 300_000,
    min: 1_000,
    max: 86_400_000,
    isUnlisted: true,
    meaning: "Milliseconds within which a record is in the archive: the most that a restore loses.",
  },
  "remote.log.copy.disable": flag("Pauses the uploads. New records stay on the disks meanwhile."),
  "remote.log.delete.on.disable": flag(
    "Allows `remote.storage.enable=false`, which deletes all archived records, from the disks " +
      "too. A compacted or indexed topic loses only its backup.",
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
  return archiveFlag(overrides, "remote.storage.enable");
}

/** `segment.bytes` of a topic that sets none, where other topics have `otherBytes`. */
export function defaultSegmentBytes(overrides: Overrides, otherBytes: number): number {
  return isArchived(overrides) ? Math.min(otherBytes, ARCHIVED_SEGMENT_BYTES) : otherBytes;
}

/** The numbers of an archived topic; −1 keeps all. */
export function archiveNumbers(overrides: Overrides) {
  const number = (name: keyof typeof ARCHIVE_TOPIC_CONFIG): number => {
    const value = Number(overrides[name] ?? ARCHIVE_TOPIC_CONFIG[name].default);
    // What retention deletes leaves the disks anyway.
    return value === AS_RETENTION ? -1 : Math.min(value, Number.MAX_SAFE_INTEGER);
  };
  const retentionMs = number("local.retention.ms");
  const retentionBytes = number("local.retention.bytes");
  return { uploadIntervalMs: number("remote.upload.interval.ms"), retentionMs, retentionBytes };
}

function flag(meaning: string) {
  const choices = ["true", "false"] as const;
  return { kind: "choice", type: "boolean", default: "false", choices, meaning } as const;
}

function local(what: string) {
  const meaning = `${what}; below 0 all stay. Compacted and indexed topics always stay whole.`;
  const range = { min: AS_RETENTION, max: Number.MAX_SAFE_INTEGER };
  return { kind: "number", type: "long", default: AS_RETENTION, ...range, meaning } as const;
}
