import { protectionRefusal, type Refusal } from "@stratalog/base";
import { inheritedSettings } from "./event-store.ts";
import type { MetadataImage, TopicImage } from "./image.ts";
import type { QueueImage } from "./queue-image.ts";
import type { MetadataRecord } from "./records.ts";
import { replayMetadata } from "./replay.ts";
import {
  isProtected,
  queueRetention,
  type TopicConfigOverrides,
  topicSetting,
} from "./topic-config.ts";
import { topicLosses } from "./topic-losses.ts";

/** A protected topic always sets these itself, so that the brokers' defaults cannot change them. */
export const PINNED_SETTINGS = ["retention.ms", "retention.bytes"] as const;

/** The defaults of a broker that a topic with the settings `before` takes over if `set` protects it. */
export function pinnedDefaults(
  set: TopicConfigOverrides,
  brokerDefaults: TopicConfigOverrides,
  before: TopicConfigOverrides = {},
): TopicConfigOverrides | undefined {
  if (!isProtected(set)) return undefined;
  const defaults = inheritedSettings({ ...before, ...set }, brokerDefaults);
  return Object.fromEntries(PINNED_SETTINGS.map((name) => [name, topicSetting(defaults, name)]));
}

/**
 * Refuses a command whose metadata records would cost a protected topic some of its data. The
 * protection before the command counts, so one call cannot both remove it and lose data.
 */
export function refuseProtectedLoss(
  image: MetadataImage,
  records: readonly MetadataRecord[],
): Refusal | undefined {
  const ids = new Set(records.flatMap((record) => ("topicId" in record ? record.topicId : [])));
  let next: MetadataImage | undefined;
  for (const id of ids) {
    const before = image.topics.get(id);
    if (before === undefined || !isProtected(before.config)) continue;
    next ??= records.reduce(replayMetadata, image);
    const after = next.topics.get(id);
    const refused =
      after === undefined
        ? "it cannot be deleted"
        : (refusedSetting(before.config, after.config) ?? refusedQueueChange(before, after));
    if (refused !== undefined) return protectionRefusal(before.name, refused);
  }
  return undefined;
}

function refusedSetting(
  before: TopicConfigOverrides,
  after: TopicConfigOverrides,
): string | undefined {
  const unpinned = PINNED_SETTINGS.find((name) => name in before && !(name in after));
  if (unpinned !== undefined) return `${unpinned} cannot return to the brokers' default`;
  const names = Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
  const [first] = topicLosses(before, new Map(names.map((name) => [name, after[name] ?? null])));
  return first && `this change of ${first.setting} is refused (${first.loss})`;
}

/**
 * With `remove.done`, a topic that has queues deletes the records that none of them needs. So a
 * change to its queues can delete records too.
 */
function refusedQueueChange(before: TopicImage, after: TopicImage): string | undefined {
  const [old, holders] = [holdersOf(before), holdersOf(after)];
  if (!queueRetention(after.config).removesDone || holders.length === 0) return undefined;
  const holdsLess = ({ number, keepDeadMs = Infinity }: QueueImage): boolean => {
    const changed = holders.find((each) => each.number === number);
    return changed === undefined || (changed.keepDeadMs ?? Infinity) < keepDeadMs;
  };
  const mayStartLate = ({ number, from }: QueueImage): boolean =>
    from === "latest" || number < (before.nextQueueNumber ?? 1);
  const queue = old.length > 0 ? old.find(holdsLess) : holders.find(mayStartLate);
  return (
    queue &&
    `this change is refused (remove.done would delete records that queue ${queue.name} does not hold)`
  );
}

function holdersOf({ queues = [] }: TopicImage): readonly QueueImage[] {
  return queues.filter(({ holdsRecords }) => holdsRecords);
}
