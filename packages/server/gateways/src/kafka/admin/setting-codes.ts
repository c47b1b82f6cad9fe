import { CodedError } from "@stratalog/base";
import type { TopicSettingType } from "@stratalog/metadata";
import type {
  SettingSource,
  SettingsOwner,
  StoredSettingDetails,
  TopicSettingDetails,
} from "@stratalog/services";

/** Kafka's numbers for the types of resources that have settings. */
export const RESOURCE = { topic: 2, broker: 4, group: 32 } as const;

/** What a request about settings names. */
export interface ConfigResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

/** The group or broker that a resource names. Throws INVALID_REQUEST for other types. */
export function ownerOf({ resourceType, resourceName: name }: ConfigResource): SettingsOwner {
  if (resourceType === RESOURCE.group) return { owner: "group", name };
  if (resourceType === RESOURCE.broker) return { owner: "broker", name };
  const message = `resources of type ${resourceType} have no settings; topics, groups and brokers do`;
  throw new CodedError("INVALID_REQUEST", message);
}

/** Kafka's numbers for where a value of a group or broker was set. */
export const STORED_SOURCE: Readonly<Record<StoredSettingDetails["values"][0]["source"], number>> =
  {
    broker: 2,
    "all-brokers": 3,
    configuration: 4,
    default: 5,
    group: 8,
  };

/** Kafka's numbers for where a value was set. */
export const SOURCE: Readonly<Record<SettingSource, number>> = { topic: 1, broker: 4, default: 5 };

/** Kafka's numbers for the types of values. */
export const TYPE: Readonly<Record<TopicSettingType, number>> = {
  boolean: 1,
  text: 2,
  integer: 3,
  long: 5,
  double: 6,
  list: 7,
};

/** A setting's value at one source (topic, broker or default), under that source's name for it. */
interface Synonym {
  readonly name: string;
  readonly value: string;
  readonly source: number;
}

/** For a topic setting, the name of the Kafka broker setting that gives its default. */
const BROKER_NAMES: Readonly<Record<string, string>> = {
  "cleanup.policy": "log.cleanup.policy",
  "delete.retention.ms": "log.cleaner.delete.retention.ms",
  "file.delete.delay.ms": "log.segment.delete.delay.ms",
  "flush.messages": "log.flush.interval.messages",
  "flush.ms": "log.flush.interval.ms",
  "index.interval.bytes": "log.index.interval.bytes",
  "local.retention.bytes": "log.local.retention.bytes",
  "local.retention.ms": "log.local.retention.ms",
  "max.compaction.lag.ms": "log.cleaner.max.compaction.lag.ms",
  "max.message.bytes": "message.max.bytes",
  "message.timestamp.after.max.ms": "log.message.timestamp.after.max.ms",
  "message.timestamp.before.max.ms": "log.message.timestamp.before.max.ms",
  "message.timestamp.type": "log.message.timestamp.type",
  "min.cleanable.dirty.ratio": "log.cleaner.min.cleanable.ratio",
  "min.compaction.lag.ms": "log.cleaner.min.compaction.lag.ms",
  preallocate: "log.preallocate",
  "retention.bytes": "log.retention.bytes",
  "retention.ms": "log.retention.ms",
  "segment.bytes": "log.segment.bytes",
  "segment.index.bytes": "log.index.size.max.bytes",
  "segment.jitter.ms": "log.roll.jitter.ms",
  "segment.ms": "log.roll.ms",
};

/** Settings whose default has no name, because Kafka derives it from another setting or has none. */
const UNNAMED_DEFAULTS = new Set([
  "flush.ms",
  "follower.replication.throttled.replicas",
  "leader.replication.throttled.replicas",
  "remote.log.copy.disable",
  "remote.log.delete.on.disable",
  "remote.storage.enable",
  "retention.ms",
  "segment.jitter.ms",
  "segment.ms",
]);

/** All values of a topic's setting, the one in force first. */
export function synonymsOf({ name, values }: TopicSettingDetails): readonly Synonym[] {
  return values.flatMap(({ value, source }) => {
    if (source === "default" && UNNAMED_DEFAULTS.has(name)) return [];
    const nameThere = source === "topic" ? name : (BROKER_NAMES[name] ?? name);
    return [{ name: nameThere, value, source: SOURCE[source] }];
  });
}
