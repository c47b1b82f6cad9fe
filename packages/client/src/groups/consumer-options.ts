import { CodedError } from "@stratalog/base";
import { NO_KEY_FILTER } from "../core/options/call-options.ts";
import type { PointInTime } from "../core/public-time.ts";
import { builtInClassOf } from "../core/serdes/json-form.ts";
import type { OptionSetOf } from "../core/options/option-check.ts";
import {
  flag,
  listOf,
  numberFrom,
  objectWith,
  oneOf,
  orForms,
  signal,
  aName,
  aText,
} from "../core/options/option-kind.ts";
import type { Deserializer } from "../core/serdes/serde.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import { BUFFER_BYTES, BUFFER_BYTES_DEFAULT } from "../fetch/buffer-bytes.ts";
import { START_POINT, type StartPoint } from "./start-point.ts";

/** What a consumer does if its offset is out of range, or if it has neither an offset nor `from`. */
export type OffsetReset = "earliest" | "latest" | "none";

/** A partition that a consumer reads without joining a group, and where to start in it. */
export interface AssignedPartition extends TopicPartition {
  /**
   * Where to start. A timestamp selects the first record at or after that time, or the end if there
   * is no such record.
   */
  readonly offset: bigint | number | "earliest" | "latest" | SeekTime;
}

/** A position in a partition, given as a time. */
export interface SeekTime {
  /** The time to go to. */
  readonly timestamp: PointInTime;
}

/**
 * When offsets are committed: "after" processing (at-least-once), "before" processing
 * (at-most-once), or only when you commit them ("manual").
 */
export type CommitMode = "before" | "after" | "manual";

/** A consumer's position in one partition. */
export interface ConsumerPosition extends TopicPartition {
  /** The offset of the next record to deliver. */
  readonly offset: bigint;
  /**
   * The distance from `offset` to the end of the partition. It is undefined until the broker has
   * responded for the first time.
   */
  readonly lag: bigint | undefined;
}

/** An offset to commit or to seek to. */
export interface ConsumerOffset extends TopicPartition {
  /** The offset of the next record to read. */
  readonly offset: bigint | number;
}

/** An offset to commit, with optional metadata. */
export interface OffsetCommit extends ConsumerOffset {
  /**
   * A string to store with the offset, of at most 4,096 bytes in UTF-8. `describeGroup` returns it,
   * and the next commit replaces it. Default: "".
   */
  readonly metadata?: string;
}

/** The options that all consumers share. */
interface CommonOptions<Key, Value> {
  /** How many bytes may be buffered or in flight for each broker. Default: 8 MiB. */
  readonly bufferBytes?: number;
  /** The deserializer for keys. Default: keys are bytes. */
  readonly key?: Deserializer<Key>;
  /** The deserializer for values. Default: values are bytes. */
  readonly value?: Deserializer<Value>;
  /** Aborting this signal ends the loop or the run with ABORTED, and then closes the consumer. */
  readonly signal?: AbortSignal | undefined;
  /**
   * With "earliest" or "latest", the consumer skips records and tombstones that were deleted before
   * it had read them, and continues at the next record. Without `from`, this also says where to
   * start, as in Kafka, and "none" needs a committed offset. Default: such deletions, and an offset
   * beyond the end, fail with OFFSET_OUT_OF_RANGE.
   */
  readonly autoOffsetReset?: OffsetReset;
  /** True is the same as `from: "earliest"`, and false as `from: "latest"`. */
  readonly fromBeginning?: boolean;
  /**
   * When offsets are committed. "after" commits records once they are done, so a crash repeats some
   * (at-least-once). "before" commits each batch before delivering it, so a crash loses some
   * (at-most-once). "manual" leaves it to your calls of `commit` or `tx.commitOffsets`. Default:
   * "after".
   */
  readonly commit?: CommitMode;
  /** Also reads the records of open and aborted transactions. Default: false. */
  readonly uncommitted?: boolean;
  /** The time between automatic commits, in milliseconds. Default: 1,000. */
  readonly commitIntervalMs?: number;
}

/** The options of a consumer that shares partitions with the other members of its group. */
export interface GroupConsumerOptions<Key = Uint8Array, Value = Uint8Array>
  extends CommonOptions<Key, Value> {
  /**
   * The name of the consumer group: 1 to 249 characters, without control characters. Other names
   * fail with INVALID_GROUP_ID.
   */
  readonly group: string;
  /** The topics to read. They do not have to exist yet. */
  readonly topics?: readonly string[];
  /**
   * Reads every topic whose name starts with one of these prefixes, including topics that are
   * created later.
   */
  readonly topicPrefixes?: readonly string[];
  /** Cannot be combined with `topics` or `topicPrefixes`. */
  readonly assign?: never;
  /**
   * Where to start in a topic that the group has not read yet. The group stores that start, so the
   * option has no effect on later runs. Default: "earliest".
   */
  readonly from?: StartPoint;
  /**
   * A static member name, which must be unique in the group. A restarted consumer with the same
   * name takes over its predecessor's partitions. If the predecessor is still running, it fails
   * with FENCED_INSTANCE_ID.
   */
  readonly instanceId?: string;
  /**
   * How long the group waits for a heartbeat before it removes this member, in milliseconds.
   * Default: 45,000.
   */
  readonly sessionTimeoutMs?: number;
  /** How long the consumer may take to hand over a partition, in milliseconds. Default: 300,000. */
  readonly rebalanceTimeoutMs?: number;
  /**
   * How long one record may take before the consumer leaves its group, in milliseconds. Default:
   * 300,000.
   */
  readonly maxPollIntervalMs?: number;
  /**
   * The strategy for distributing partitions. The group uses the one that most members choose. A
   * transform whose topics share states always chooses "range". Default: "uniform".
   */
  readonly assignor?: "uniform" | "range";
}

/** The options of a consumer that reads fixed partitions instead of joining a group. */
export interface AssignedConsumerOptions<Key = Uint8Array, Value = Uint8Array>
  extends CommonOptions<Key, Value> {
  /** The partitions to read without joining a group, and where to start in each. */
  readonly assign: readonly AssignedPartition[];
  /**
   * The group to commit offsets for. Commits are rejected while that group has members. Default:
   * none.
   */
  readonly group?: string;
  /** Cannot be combined with `assign`. */
  readonly topics?: never;
  /** Cannot be combined with `assign`. */
  readonly topicPrefixes?: never;
}

/** The options of {@link Stratalog.consumer}. */
export type ConsumerOptions<Key = Uint8Array, Value = Uint8Array> =
  GroupConsumerOptions<Key, Value> | AssignedConsumerOptions<Key, Value>;

/** The rules of the options. */
export const CONSUMER_OPTIONS: OptionSetOf<GroupConsumerOptions> = {
  owner: "consumer",
  code: "INVALID_CONFIG",
  rules: {
    group: { kind: aName },
    topics: {
      kind: listOf(aText, "a list of names"),
      adviceFor: (wrong) =>
        builtInClassOf(wrong) === "RegExp"
          ? 'to read all topics whose names begin alike, use "topicPrefixes"'
          : undefined,
    },
    topicPrefixes: { kind: listOf(aText, "a list of strings") },
    assign: {
      kind: listOf(objectWith("a partition"), "a list of { topic, partition, offset }"),
      excludes: ["topics", "topicPrefixes", "instanceId", "assignor"],
    },
    instanceId: { kind: aName },
    sessionTimeoutMs: { kind: numberFrom(1_000, 1_800_000) },
    rebalanceTimeoutMs: { kind: numberFrom(1_000, 1_800_000) },
    maxPollIntervalMs: { kind: numberFrom(100, 86_400_000) },
    assignor: { kind: oneOf("uniform", "range") },
    bufferBytes: { kind: BUFFER_BYTES },
    key: { kind: objectWith("a serde", "deserialize") },
    value: { kind: objectWith("a serde", "deserialize") },
    signal: { kind: signal },
    from: { kind: START_POINT },
    autoOffsetReset: { kind: oneOf("earliest", "latest", "none") },
    fromBeginning: { kind: flag },
    uncommitted: { kind: flag },
    commit: { kind: orForms(oneOf("before", "after", "manual"), [true, "after"]) },
    commitIntervalMs: { kind: numberFrom(10, 3_600_000) },
  },
  mistakes: {
    clientId: "pass it to connect",
    eachMessage: 'pass "handler" to consumer.run',
    keys: NO_KEY_FILTER,
  },
};

/** The options with defaults filled in. */
export interface ConsumerSettings {
  readonly group: string | undefined;
  readonly topics: readonly string[];
  readonly topicPrefixes: readonly string[];
  readonly assign: readonly AssignedPartition[] | undefined;
  /** Where to begin without a committed offset. Undefined if the application has not said it. */
  readonly from: StartPoint | "none" | undefined;
  /** Where to continue when an offset is out of range, if the application has said it. */
  readonly reset: OffsetReset | undefined;
  readonly isUncommitted: boolean;
  /** "manual" without a group. */
  readonly commit: CommitMode;
  readonly commitIntervalMs: number;
  readonly bufferBytes: number;
  readonly instanceId: string;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  readonly maxPollIntervalMs: number;
  readonly assignor: string;
}

/** Fills in the defaults of checked options. Throws INVALID_CONFIG for options that contradict. */
export function consumerSettings<Key, Value>(
  options: ConsumerOptions<Key, Value>,
): ConsumerSettings {
  const member: Partial<GroupConsumerOptions<Key, Value>> =
    options.assign === undefined ? options : {};
  const { autoOffsetReset, group } = options;
  const topics = member.topics ?? [];
  const topicPrefixes = member.topicPrefixes ?? [];
  const isWhole = group !== undefined && topics.length + topicPrefixes.length > 0;
  if (options.assign === undefined && !isWhole) {
    throw new CodedError("INVALID_CONFIG", "a consumer needs group and topics, or assign");
  }
  const from = startOf(options);
  return {
    group,
    topics,
    topicPrefixes,
    assign: options.assign,
    from,
    reset: autoOffsetReset,
    isUncommitted: options.uncommitted ?? false,
    commit: group === undefined ? "manual" : (options.commit ?? "after"),
    commitIntervalMs: options.commitIntervalMs ?? 1_000,
    bufferBytes: options.bufferBytes ?? BUFFER_BYTES_DEFAULT,
    instanceId: member.instanceId ?? "",
    sessionTimeoutMs: member.sessionTimeoutMs ?? 45_000,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs ?? 300_000,
    maxPollIntervalMs: member.maxPollIntervalMs ?? 300_000,
    assignor: member.assignor ?? "",
  };
}

function startOf(
  options: Pick<GroupConsumerOptions, "from" | "fromBeginning" | "autoOffsetReset"> & {
    readonly assign?: unknown;
  },
): ConsumerSettings["from"] {
  const { from, fromBeginning, autoOffsetReset, assign } = options;
  if (from !== undefined && assign !== undefined) {
    const message = "from cannot be combined with assign: give each partition its own offset";
    throw new CodedError("INVALID_CONFIG", message);
  }
  const named = from ?? autoOffsetReset;
  if (fromBeginning === undefined) return named;
  if (!fromBeginning) return named ?? "latest";
  if (named === undefined || named === "earliest") return "earliest";
  const other = from === undefined ? "autoOffsetReset" : "from";
  const message = `fromBeginning and ${other} contradict each other: set only one`;
  throw new CodedError("INVALID_CONFIG", message);
}
