import { CodedError } from "@stratalog/base";
import { fromPublicOffset } from "../core/public-offset.ts";
import { type CursorOffsets, offsetsOfCursor } from "../replay/core/topic-cursor.ts";
import { groupByTopic, partitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import { listOffsets, type OffsetSpec, offsetSpecOf } from "../connection/list-offsets.ts";
import { newestTopic } from "../replay/newest-topic.ts";
import type { AssignedPartition, OffsetReset } from "./consumer-options.ts";
import type { StartPoint } from "./start-point.ts";

/** Where reading of a partition begins. */
export interface StartOffset extends TopicPartition {
  readonly offset: number;
  /** The group's committed offset; −1 for none. */
  readonly committed: number;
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
export interface StartRules extends ResetRules {
  readonly group: string | undefined;
  /** The offsets that the application has chosen, by the name of their partition. */
  readonly sought: ReadonlyMap<string, number>;
}

/**
 * The sought offsets, or else the group's committed ones. A partition without either begins at
 * `from`, unless it was created after the group: then it starts at its first record.
 */
export async function findStartOffsets(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  rules: StartRules,
): Promise<readonly StartOffset[]> {
  const { group, from, sought, signal } = rules;
  const { committed, fromFirst } =
    group === undefined ? NOTHING : await fetchStored(cluster, group, { partitions, signal });
  const missing = partitions.filter(
    (each) => !committed.has(partitionName(each)) && !sought.has(partitionName(each)),
  );
  const isNew = (each: TopicPartition): boolean => fromFirst.has(partitionName(each));
  const found = new Map<string, number>();
  for (const [some, rule] of [
    [missing.filter((each) => !isNew(each)), from],
    [missing.filter(isNew), "earliest"],
  ] as const) {
    if (some.length === 0) continue;
    for (const each of await resetOffsets(cluster, some, { ...rules, from: rule })) {
      found.set(partitionName(each), each.offset);
    }
  }
  return partitions.map((each) => {
    const key = partitionName(each);
    const known = committed.get(key);
    return {
      ...each,
      offset: sought.get(key) ?? known ?? found.get(key) ?? 0,
      committed: known ?? -1,
    };
  });
}

/** Where the partitions of the `assign` setting begin. */
export async function findFixedOffsets(
  cluster: Cluster,
  wanted: readonly AssignedPartition[],
  rules: Omit<StartRules, "group" | "from">,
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
    return { topic, partition, offset: rules.sought.get(name) ?? offset, committed: -1 };
  });
}

/**
 * The rule for an offset that is out of range. If retention deleted the records there, or the topic
 * was recreated, "latest" becomes "earliest", so that no existing record is skipped.
 */
export function resetAfter(error: CodedError, position: number, rule: OffsetReset): OffsetReset {
  const { logStartOffset } = error.details;
  const isRemoved = typeof logStartOffset === "number" && position < logStartOffset;
  return (isRemoved || isOfNewTopic(error)) && rule === "latest" ? "earliest" : rule;
}

/** Whether the offset belongs to a deleted topic that was created again. */
export function isOfNewTopic({ details }: CodedError): boolean {
  return details["isNewTopic"] === true;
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
  /** Partitions that were created after the group: they are read from their first record. */
  readonly fromFirst: ReadonlySet<string>;
}

const NOTHING: Stored = { committed: new Map(), fromFirst: new Set() };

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
    if (each.offset >= 0) committed.set(partitionName(each), each.offset);
    else if (each.fromFirst) fromFirst.add(partitionName(each));
  }
  return { committed, fromFirst };
}
