import { CodedError, FIRST_RECORD_METADATA, groupPlaceOf } from "@stratalog/base";
import { fromPublicOffset } from "../core/public-offset.ts";
import {
  compactedToOfCursor,
  type CursorOffsets,
  offsetsOfCursor,
} from "../replay/core/topic-cursor.ts";
import {
  groupByTopic,
  partitionName,
  type TopicPartition,
  without,
} from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import { listOffsets, type OffsetSpec, offsetSpecOf } from "../connection/list-offsets.ts";
import { newestTopic } from "../replay/newest-topic.ts";
import type { CommitOffset } from "./committer.ts";
import type { AssignedPartition, ConsumerSettings } from "./consumer-options.ts";
import { committedTopics, isNewTo } from "./new-group.ts";
import type { StartPoint } from "./start-point.ts";

/** Where reading of a partition begins. */
export interface StartOffset extends TopicPartition {
  readonly offset: number;
  /** The group's committed offset; −1 for none. */
  readonly committed: number;
  /** Whether a rule such as "earliest" has chosen the offset, because the reader had none. */
  readonly isByRule: boolean;
  /** How far compaction had come when the reader began, if it resumes and has stored that. */
  readonly compactedTo?: number | undefined;
}

/** Where a member of a group begins in a partition. */
export interface MemberStart extends StartOffset {
  /** What the group must store, so that its next member begins there too. */
  readonly unstored: CommitOffset | undefined;
}

/** Where reading begins without a usable offset. */
export interface ResetRules {
  readonly from: StartPoint | "none";
  readonly isUncommitted: boolean;
  readonly signal: AbortSignal;
}

/** A reader of committed records that begins at "latest" misses none of an open transaction. */
export function startSpecOf(
  at: OffsetSpec,
  reader: { readonly isUncommitted: boolean },
): OffsetSpec {
  return at === "latest" && !reader.isUncommitted ? "stable" : at;
}

/** Where reading begins. */
export interface StartRules
  extends Omit<ResetRules, "from">,
    Pick<ConsumerSettings, "group" | "from" | "topics" | "topicPrefixes"> {
  /** The offsets that the application has chosen, by the name of their partition. */
  readonly sought: ReadonlyMap<string, number>;
}

/**
 * The sought offsets, or else the group's committed ones. A partition without either begins at
 * `from`, unless the group reads it from its first record.
 */
export async function findStartOffsets(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  rules: StartRules,
): Promise<readonly MemberStart[]> {
  const { group, from = "earliest", sought, signal } = rules;
  const { committed, fromFirst, metadata, compacted } =
    group === undefined ? NOTHING : await fetchStored(cluster, group, { partitions, signal });
  const missing = partitions.filter(
    (each) => !committed.has(partitionName(each)) && !sought.has(partitionName(each)),
  );
  const older = missing.filter((each) => !fromFirst.has(partitionName(each)));
  if (rules.from === undefined) await checkUnread(cluster, older, rules);
  const lookUp = async (some: readonly TopicPartition[], at: ResetRules["from"]) => {
    const found = some.length > 0 ? await resetOffsets(cluster, some, { ...rules, from: at }) : [];
    return new Map(found.map((each) => [partitionName(each), each.offset]));
  };
  const chosen = await lookUp(from === "earliest" ? [] : older, from);
  const firsts = await lookUp(from === "latest" ? without(missing, older) : missing, "earliest");
  const isCursor = chosen.size > 0 && typeof from === "object" && "cursor" in from;
  const ofCursor = isCursor ? compactedToOfCursor(from.cursor) : [];
  return partitions.map(({ topic, partition }) => {
    const key = partitionName({ topic, partition });
    const [known, first] = [committed.get(key), firsts.get(key)];
    const byRule = chosen.get(key) ?? first;
    const offset = sought.get(key) ?? known ?? byRule ?? 0;
    const byCursor = chosen.has(key) ? ofCursor[partition] : undefined;
    const compactedTo = offset === known ? compacted.get(key) : byCursor;
    const start = { topic, partition, offset, committed: known ?? -1, compactedTo };
    const isByRule = byRule !== undefined;
    if (known !== undefined || metadata.get(key) === FIRST_RECORD_METADATA) {
      return { ...start, isByRule, unstored: undefined };
    }
    // A `from` before the first record is no position whose records could be missed later.
    const isFirst = isByRule
      ? first !== undefined && offset <= first
      : fromFirst.has(key) || rules.from === "earliest";
    const place = isFirst
      ? { offset: 0, metadata: FIRST_RECORD_METADATA }
      : { offset, compactedTo };
    return { ...start, isByRule, unstored: { topic, partition, ...place } };
  });
}

/**
 * Refuses to choose a start where the group may have skipped the records on purpose. Groups of
 * earlier releases and of Kafka's clients began at the end, and did not always store that.
 */
async function checkUnread(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  rules: StartRules,
): Promise<void> {
  const { group = "", signal } = rules;
  if (partitions.length === 0) return;
  const known = await committedTopics(cluster, group, signal);
  const doubtful = partitions.filter(({ topic }) => !isNewTo(rules, known, topic));
  if (doubtful.length === 0) return;
  const offsetsAt = (at: OffsetSpec) =>
    listOffsets(
      cluster,
      doubtful.map(({ topic, partition }) => ({ topic, partition, at })),
      signal,
    );
  const [starts, ends] = await Promise.all([offsetsAt("earliest"), offsetsAt("latest")]);
  const used = ends.find(({ offset }, index) => offset > (starts[index]?.offset ?? offset));
  if (used === undefined) return;
  throw new CodedError(
    "INVALID_CONFIG",
    `group ${group} is not new and has no offset in ${partitionName(used)}, which has records: ` +
      'create the consumer with from: "earliest" to read them, or from: "latest" to skip them ' +
      "(--from start or --from end for strata consume)",
    { details: { topic: used.topic, partition: used.partition } },
  );
}

/** Where the partitions of the `assign` setting begin. */
export async function findFixedOffsets(
  cluster: Cluster,
  wanted: readonly AssignedPartition[],
  rules: Pick<StartRules, "isUncommitted" | "signal" | "sought">,
): Promise<readonly StartOffset[]> {
  const queries = wanted.flatMap(({ topic, partition, offset: at }) => {
    if (typeof at === "bigint" || typeof at === "number") return [];
    return [{ topic, partition, at: startSpecOf(offsetSpecOf(at), rules) }];
  });
  const found = await listOffsets(cluster, queries, rules.signal);
  const offsets = new Map(found.map((each) => [partitionName(each), each.offset]));
  return wanted.map(({ topic, partition, offset: at }) => {
    const name = partitionName({ topic, partition });
    const isNumeric = typeof at === "bigint" || typeof at === "number";
    const offset = isNumeric ? fromPublicOffset(at) : (offsets.get(name) ?? 0);
    const sought = rules.sought.get(name);
    const isByRule = !isNumeric && sought === undefined;
    return { topic, partition, offset: sought ?? offset, committed: -1, isByRule };
  });
}

/** The offsets that `from` stands for. Throws OFFSET_OUT_OF_RANGE for "none". */
async function resetOffsets(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  rules: ResetRules,
): Promise<readonly (TopicPartition & { readonly offset: number })[]> {
  const { from, signal } = rules;
  if (from === "none") {
    const names = partitions.map(partitionName).join(", ");
    throw new CodedError(
      "OFFSET_OUT_OF_RANGE",
      `there is no usable offset for ${names}, and autoOffsetReset is "none". A group first ` +
        "needs offsets, from admin.resetOffsets or " +
        "`strata group reset-offsets GROUP --topic TOPIC --to start --execute`",
    );
  }
  if (typeof from === "object" && "offset" in from) {
    return partitions.map((each) => ({ ...each, offset: fromPublicOffset(from.offset) }));
  }
  if (typeof from === "object" && "offsets" in from) {
    const earliest = await resetOffsets(cluster, partitions, { ...rules, from: "earliest" });
    return earliest.map((each) => {
      return { ...each, offset: fromPublicOffset(from.offsets[each.partition] ?? each.offset) };
    });
  }
  if (typeof from === "object" && !("timestamp" in from)) {
    let offsets: CursorOffsets = [];
    // A cursor belongs to one topic, so this throws for every other one.
    for (const topic of new Set(partitions.map((each) => each.topic))) {
      offsets = offsetsOfCursor(from.cursor, await newestTopic(cluster, topic, signal));
    }
    const earliest = await resetOffsets(cluster, partitions, { ...rules, from: "earliest" });
    return earliest.map((each) => ({ ...each, offset: offsets[each.partition] ?? each.offset }));
  }
  const at = startSpecOf(offsetSpecOf(from), rules);
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, at }));
  return await listOffsets(cluster, queries, signal);
}

/**
 * Applies the reset rule to one partition. Retries without a time limit, because a running consumer
 * outlasts an outage. Resolves to undefined once `isWanted` is false.
 */
export async function resetOffset(
  cluster: Cluster,
  partition: TopicPartition,
  rules: ResetRules & { readonly isWanted: () => boolean },
): Promise<number | undefined> {
  while (rules.isWanted()) {
    try {
      const [found] = await resetOffsets(cluster, [partition], rules);
      return rules.isWanted() ? found?.offset : undefined;
    } catch (thrown) {
      if (!CodedError.from(thrown).retriable) throw thrown;
    }
  }
  return undefined;
}

/** The stored offsets of a group. */
interface Stored {
  readonly committed: ReadonlyMap<string, number>;
  /** Partitions that are new to the group: they are read from their first record. */
  readonly fromFirst: ReadonlySet<string>;
  readonly metadata: ReadonlyMap<string, string>;
  /** How far compaction had come when the group began, where its last commit has said so. */
  readonly compacted: ReadonlyMap<string, number | undefined>;
}

const NOTHING: Stored = {
  committed: new Map(),
  fromFirst: new Set(),
  metadata: new Map(),
  compacted: new Map(),
};

/** Waits while a transaction has offsets of one of the partitions. */
export async function fetchStored(
  cluster: Cluster,
  groupId: string,
  about: { readonly partitions: readonly TopicPartition[]; readonly signal: AbortSignal },
): Promise<Stored> {
  const response = await callCoordinator(cluster, groupId, {
    method: "fetchOffsets",
    request: { groupId, partitions: groupByTopic(about.partitions) },
    signal: about.signal,
  });
  const committed = new Map<string, number>();
  const fromFirst = new Set<string>();
  for (const each of response.offsets) {
    const place = groupPlaceOf(each);
    if (place === "first") fromFirst.add(partitionName(each));
    else if (place !== undefined) committed.set(partitionName(each), place);
  }
  const metadata = new Map(response.offsets.map((each) => [partitionName(each), each.metadata]));
  const compacted = new Map(response.offsets.map((one) => [partitionName(one), one.compactedTo]));
  return { committed, fromFirst, metadata, compacted };
}
