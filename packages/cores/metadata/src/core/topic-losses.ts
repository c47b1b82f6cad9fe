import { isArchived } from "./archive-topic-config.ts";
import {
  erasureMsOf,
  hasCleanupPolicy,
  idWindowMsOf,
  queueRetention,
  resolveTopicConfig,
  type TopicConfigOverrides,
  wantsKeyIndex,
} from "./topic-config.ts";

type Settings = TopicConfigOverrides;

interface LossRule {
  /** The settings that can cause the loss. */
  readonly settings: readonly string[];
  /** How much a topic keeps. A change that lowers this number causes the loss. */
  readonly kept: (settings: Settings) => number;
  readonly loss: string;
  /** Whether a backup retention normally keeps what is lost. */
  readonly isUndoable?: true;
}

const limit = (value: number): number => (value < 0 ? Infinity : value);
const compaction = (settings: Settings) => resolveTopicConfig(settings).compaction;

const RULES: readonly LossRule[] = [
  {
    settings: ["retention.ms", "cleanup.policy", "import.source"],
    kept: (settings) => limit(resolveTopicConfig(settings).retentionMs),
    loss: "a shorter retention deletes old records",
    isUndoable: true,
  },
  {
    settings: ["retention.bytes", "cleanup.policy", "import.source"],
    kept: (settings) => limit(resolveTopicConfig(settings).retentionBytes),
    loss: "a lower size limit deletes old records",
    isUndoable: true,
  },
  {
    settings: ["cleanup.policy", "min.compaction.lag.ms", "import.source"],
    kept: (settings) => compaction(settings)?.minLagMs ?? Infinity,
    loss: "compaction deletes all but the last record of each key",
  },
  {
    settings: ["delete.retention.ms"],
    kept: (settings) => compaction(settings)?.deleteRetentionMs ?? Infinity,
    loss: "tombstones are deleted sooner",
  },
  {
    settings: ["remove.done"],
    kept: (settings) => Number(!queueRetention(settings).removesDone),
    loss: "the records of finished jobs are deleted",
    isUndoable: true,
  },
  {
    settings: ["message.id.window.ms"],
    kept: idWindowMsOf,
    loss: "older message ids are forgotten, and no longer keep their records from being deleted",
  },
  {
    settings: ["index.keys"],
    kept: (settings) => Number(wantsKeyIndex(settings)),
    loss: "the key index is deleted, so streams and reads by key stop working, and a default retention applies",
  },
  {
    settings: ["erasure.ms"],
    kept: (settings) => Number(erasureMsOf(settings) === undefined),
    loss: "erasure lets clients remove events for good, and cannot be turned off again",
  },
  {
    settings: ["remote.storage.enable"],
    kept: (settings) => Number(isArchived(settings)),
    loss: "the archived records are deleted",
  },
];

/** The brokers' defaults for these are hidden while a topic has its own, so any may be shorter. */
const WORST_DEFAULTS: Settings = { "retention.ms": "0", "retention.bytes": "0" };

/** What a change of a topic's effective settings loses, by the setting that causes it. Null resets one. */
export function topicLosses(
  before: Settings,
  changes: ReadonlyMap<string, string | null>,
): readonly { readonly setting: string; readonly loss: string }[] {
  const entries = [...new Map([...Object.entries(before), ...changes])];
  const after = Object.fromEntries(
    entries.flatMap(([name, given]) => {
      const value = given ?? WORST_DEFAULTS[name];
      return value === undefined ? [] : [[name, value]];
    }),
  );
  return RULES.flatMap(({ settings, kept, loss, isUndoable }) => {
    const setting = settings.find((name) => changes.has(name));
    if (setting === undefined || kept(after) >= kept(before)) return [];
    const isGuess = changes.get(setting) === null && setting in WORST_DEFAULTS;
    const text = isGuess ? "the brokers' default may delete old records" : loss;
    return [{ setting, loss: isUndoable ? text + backupException(after) : text }];
  });
}

function backupException(settings: Settings): string {
  if (!isArchived(settings)) return "";
  const text = ", and the backup will not keep them, because the topic";
  if (erasureMsOf(settings) !== undefined) return `${text} has erasure`;
  return isCompacted(settings) ? `${text} is compacted` : "";
}

/** Whether a topic is compacted. */
export function isCompacted(settings: Settings): boolean {
  return hasCleanupPolicy(settings, "compact");
}
