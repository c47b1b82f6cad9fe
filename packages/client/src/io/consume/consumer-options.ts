import { CodedError, type Logger } from "@stratalog/base";
import type { OptionSetOf } from "../../core/options/option-check.ts";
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
} from "../../core/options/option-kind.ts";
import type { Deserializer } from "../../core/serde.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
import { BUFFER_BYTES, BUFFER_BYTES_DEFAULT } from "../fetch/buffer-bytes.ts";
import { warnOnce } from "../warn-once.ts";
import { START_POINT, type StartPoint, whyFromIsIgnored } from "./start-point.ts";

/** Where a consumer begins without a committed offset, or when that is out of range. */
export type OffsetReset = "earliest" | "latest" | "none";

/** A partition that a consumer reads without group management, and where it begins. */
export interface AssignedPartition extends TopicPartition {
  /** With a timestamp: the first record of that time or later, or the end without one. */
  readonly offset: bigint | number | "earliest" | "latest" | SeekTime;
}

/** A moment: milliseconds since 1970, or a Date. */
export interface SeekTime {
  readonly timestamp: number | Date;
}

/** When a record counts as done. */
export type CommitMode = "before" | "after" | "manual";

/** A consumer's position in a partition. */
export interface ConsumerPosition extends TopicPartition {
  /** Offset of the next record to deliver. */
  readonly offset: bigint;
  /** Records from there to the end; undefined before the broker's first answer. */
  readonly lag: bigint | undefined;
}

/** An offset to commit or to seek to: that of the next record to read. */
export interface ConsumerOffset extends TopicPartition {
  readonly offset: bigint | number;
}

/** An offset to commit, with metadata of the application. */
export interface OffsetCommit extends ConsumerOffset {
  /**
   * At most 4,096 bytes in UTF-8; `describeGroup` has it. The next commit replaces it. Default "".
   */
  readonly metadata?: string;
}

/** Options of all consumers. */
interface CommonOptions<Key, Value> {
  /** Bytes buffered or in flight per broker. Default 8 MiB. */
  readonly bufferBytes?: number;
  /** How keys are read. Default: as bytes. */
  readonly key?: Deserializer<Key>;
  /** How values are read. Default: as bytes. */
  readonly value?: Deserializer<Value>;
  /** Ends the loop with ABORTED. */
  readonly signal?: AbortSignal;
  /**
   * Where to begin without a committed offset. Default "latest", as in Kafka: records that were
   * sent before the group existed are not read. If retention has deleted the records at a committed
   * offset, reading continues at the oldest record, or, with "none", ends with OFFSET_OUT_OF_RANGE.
   */
  readonly autoOffsetReset?: OffsetReset;
  /** The same as `autoOffsetReset: "earliest"`. Default false. */
  readonly fromBeginning?: boolean;
  /**
   * When records are committed. Default "after": once they are done, so that no record is lost and
   * a crash repeats some. "before": a batch is committed before its first record is delivered, so
   * that no record is repeated and a crash loses some. "manual": only by `commit` or by a
   * transaction.
   */
  readonly commit?: CommitMode;
  /** Whether records of open and aborted transactions are read too. Default false. */
  readonly uncommitted?: boolean;
  /** Milliseconds between commits. Default 1,000. */
  readonly commitIntervalMs?: number;
}

/** A member of a consumer group: the group's members share the partitions of its topics. */
export interface GroupConsumerOptions<Key = Uint8Array, Value = Uint8Array>
  extends CommonOptions<Key, Value> {
  /** 1 to 249 characters, and no control characters; INVALID_GROUP_ID otherwise. */
  readonly group: string;
  /** Names of topics; they need not exist yet. */
  readonly topics?: readonly string[];
  /** Every topic whose name begins with one of these, also one that is created later. */
  readonly topicPrefixes?: readonly string[];
  readonly assign?: never;
  /**
   * Where to begin in a partition for which the group has no committed offset, in the words of
   * `replay`. A group that has committed goes on from there. Default "latest".
   */
  readonly from?: StartPoint;
  /**
   * Static name: a restarted member with the same name takes over the partitions of its
   * predecessor, which ends with FENCED_INSTANCE_ID if it still runs. Must be unique in the group.
   */
  readonly instanceId?: string;
  /** Milliseconds without a heartbeat until the group removes the member. Default 45,000. */
  readonly sessionTimeoutMs?: number;
  /** Milliseconds that the consumer may take to give up a partition. Default 300,000. */
  readonly rebalanceTimeoutMs?: number;
  /** Milliseconds that one record may take before the consumer leaves the group. Default 300,000. */
  readonly maxPollIntervalMs?: number;
  /** How partitions are distributed; the choice of most members counts. Default "uniform". */
  readonly assignor?: "uniform" | "range";
}

/** A consumer of fixed partitions; with a group, it can commit offsets. */
export interface AssignedConsumerOptions<Key = Uint8Array, Value = Uint8Array>
  extends CommonOptions<Key, Value> {
  /** The partitions to read, and where to begin. */
  readonly assign: readonly AssignedPartition[];
  /** The group for commits, which are refused while it has members. Default: none. */
  readonly group?: string;
  readonly topics?: never;
  readonly topicPrefixes?: never;
}

/** How a consumer reads. */
export type ConsumerOptions<Key = Uint8Array, Value = Uint8Array> =
  | GroupConsumerOptions<Key, Value>
  | AssignedConsumerOptions<Key, Value>;

/** The rules of the options, with the names that other clients use for them. */
export const CONSUMER_OPTIONS: OptionSetOf<GroupConsumerOptions> = {
  owner: "consumer",
  code: "INVALID_CONFIG",
  rules: {
    group: { kind: aName, otherWords: ["groupId", "consumerGroup"] },
    topics: { kind: listOf(aText, "a list of names"), otherWords: ["topic", "subscribe"] },
    topicPrefixes: { kind: listOf(aText, "a list of texts") },
    assign: {
      kind: listOf(objectWith("a partition"), "a list of { topic, partition, offset }"),
      otherWords: ["assignments"],
    },
    instanceId: { kind: aName, otherWords: ["groupInstanceId"] },
    sessionTimeoutMs: { kind: numberFrom(1_000, 1_800_000) },
    rebalanceTimeoutMs: { kind: numberFrom(1_000, 1_800_000) },
    maxPollIntervalMs: { kind: numberFrom(100, 86_400_000) },
    assignor: {
      kind: oneOf("uniform", "range"),
      otherWords: ["partitionAssigner", "partitionAssigners", "partitionAssignmentStrategy"],
    },
    bufferBytes: { kind: BUFFER_BYTES },
    key: { kind: objectWith("a serde", "deserialize"), otherWords: ["keyDeserializer"] },
    value: { kind: objectWith("a serde", "deserialize"), otherWords: ["valueDeserializer"] },
    signal: { kind: signal, otherWords: ["abortSignal"] },
    from: { kind: START_POINT, isNew: true, otherWords: ["start", "fromOffset", "fromTimestamp"] },
    autoOffsetReset: { kind: oneOf("earliest", "latest", "none") },
    fromBeginning: { kind: flag },
    uncommitted: { kind: flag },
    commit: {
      kind: orForms(oneOf("before", "after", "manual"), [true, "after"]),
      otherWords: ["autoCommit", "enableAutoCommit"],
    },
    commitIntervalMs: { kind: numberFrom(10, 3_600_000), otherWords: ["autoCommitInterval"] },
  },
  refusesDryRun: true,
  elsewhere: { eachMessage: 'give "handler" to consumer.run' },
  harmless: { autoCommit: true, enableAutoCommit: true, clientId: "any" },
};

/** The options with defaults filled in. */
export interface ConsumerSettings {
  readonly group: string | undefined;
  readonly topics: readonly string[];
  readonly topicPrefixes: readonly string[];
  readonly assign: readonly AssignedPartition[] | undefined;
  /** Where to begin without a committed offset. */
  readonly from: StartPoint | "none";
  /** Where to continue when an offset is out of range. */
  readonly reset: OffsetReset;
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
  logger: Logger,
): ConsumerSettings {
  const member: Partial<GroupConsumerOptions<Key, Value>> =
    options.assign === undefined ? options : {};
  const { fromBeginning, group } = options;
  const topics = member.topics ?? [];
  const topicPrefixes = member.topicPrefixes ?? [];
  const isWhole = group !== undefined && topics.length + topicPrefixes.length > 0;
  if (options.assign === undefined && !isWhole) {
    throw new CodedError("INVALID_CONFIG", "a consumer needs group and topics, or assign");
  }
  const isFromBeginning = fromBeginning === true;
  if (isFromBeginning && (options.autoOffsetReset ?? "earliest") !== "earliest") {
    throw new CodedError("INVALID_CONFIG", "fromBeginning and autoOffsetReset contradict");
  }
  const why = whyFromIsIgnored(options);
  if (why !== undefined) {
    warnOnce(logger, { option: "from" }, `consumer: "from" is ignored, because ${why}`);
  }
  const from = why === undefined ? member.from : undefined;
  const isFromEarliest = isFromBeginning || from === "earliest";
  const reset = options.autoOffsetReset ?? (isFromEarliest ? "earliest" : "latest");
  return {
    group,
    topics,
    topicPrefixes,
    assign: options.assign,
    from: from ?? reset,
    reset,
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
