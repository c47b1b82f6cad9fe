import { QUEUE_SETTING } from "@stratalog/base";
import { QUEUE_DEFAULTS, type QueueSettings } from "./queue-image.ts";
import type { TopicSettingRule } from "./topic-setting-rule.ts";

/** The settings of Kafka's share groups, which are the queues of the group's name. */
export const SHARE_GROUP_RULES = {
  "share.auto.offset.reset": {
    kind: "choice",
    type: "text",
    default: "latest",
    choices: ["earliest", "latest"],
    because: "to begin at a time, use kafka-share-groups --reset-offsets --by-duration",
    meaning: "Where the queue begins that the first member of a share group makes on a topic.",
  },
  "share.delivery.count.limit": {
    kind: "number",
    type: "integer",
    default: QUEUE_DEFAULTS.joined.attempts,
    ...QUEUE_SETTING.attempts.range,
    meaning: "Attempts of the queues of this name, after which a record is a dead letter.",
  },
  "share.heartbeat.interval.ms": {
    kind: "number",
    type: "integer",
    default: 5_000,
    min: 100,
    max: 60_000,
    meaning: "Interval of the heartbeats of a share group's members.",
  },
  "share.isolation.level": {
    kind: "choice",
    type: "text",
    default: "read_uncommitted",
    choices: ["read_committed", "read_uncommitted"],
    meaning: "Has no effect: with either value, only committed records are delivered.",
  },
  "share.record.lock.duration.ms": {
    kind: "number",
    type: "integer",
    default: QUEUE_DEFAULTS.joined.lockMs,
    ...QUEUE_SETTING.lockMs.range,
    meaning: "Time for which the queues of this name lock a record.",
  },
  "share.renew.acknowledge.enable": {
    kind: "choice",
    type: "boolean",
    default: "true",
    choices: ["true"],
    because: "every worker of a queue may renew its locks",
    meaning: "Whether a member may renew the lock of a record.",
  },
  "share.session.timeout.ms": {
    kind: "number",
    type: "integer",
    default: 45_000,
    min: 1_000,
    max: 1_800_000,
    meaning: "Time without a heartbeat after which a member of a share group is not listed.",
  },
} as const satisfies Record<string, TopicSettingRule>;

/** The settings of a group that stand for a number of its queues. */
const QUEUE_NUMBERS = [
  ["share.delivery.count.limit", "attempts"],
  ["share.record.lock.duration.ms", "lockMs"],
] as const;

type QueueNumbers = Partial<Pick<QueueSettings, "attempts" | "lockMs">>;

/** What settings of a group that are set or reset mean for its queues. */
export function queueNumbersOf(
  set: Readonly<Record<string, string>>,
  reset: readonly string[] = [],
): QueueNumbers {
  const numbers = QUEUE_NUMBERS.flatMap(([setting, field]) => {
    const value =
      set[setting] ?? (reset.includes(setting) ? QUEUE_DEFAULTS.joined[field] : undefined);
    return value === undefined ? [] : [[field, Number(value)] as const];
  });
  return Object.fromEntries(numbers);
}

/** A queue's value for a setting of its group; undefined for a setting that is not the queue's. */
export function queueValueOf(queue: QueueSettings, setting: string): string | undefined {
  const field = QUEUE_NUMBERS.find(([name]) => name === setting)?.[1];
  return field === undefined ? undefined : String(queue[field]);
}
