import { CodedError } from "@stratalog/base";
import { addPartitions } from "../admin/topic-changes.ts";
import type { Cluster } from "../connection/cluster.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import { listOffsets } from "../connection/list-offsets.ts";
import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { ConsumerSettings } from "../groups/consumer-options.ts";
import type { PartitionPosition } from "../groups/core/positions.ts";
import { fetchStored } from "../groups/start-offsets.ts";
import { wholeTopic } from "../replay/newest-topic.ts";
import { notesIn, type OffsetNotes } from "./core/offset-notes.ts";
import { StateTable } from "./core/state-table.ts";
import {
  basisMismatch,
  GROWN,
  hasBasis,
  type StatesBasis,
  staleStates,
} from "./core/states-basis.ts";
import { loadStates } from "./state-reader.ts";
import { openStatesTopic } from "./states-topic.ts";

/** Which states to load. */
export interface StatesToLoad {
  readonly group: string;
  readonly topic: string;
  readonly idleMs: number | undefined;
  readonly from: ConsumerSettings["from"];
  readonly partition: number;
  /** That partition of each input topic. */
  readonly inputs: readonly PartitionPosition[];
}

/** The states of a partition that match the group's committed offsets. */
export interface LoadedStates {
  readonly table: StateTable;
  /** For each input, in their order. */
  readonly bases: readonly Omit<StatesBasis, "offset">[];
  /** Whether a transform with states has committed an offset of the partition. */
  readonly hasBegun: boolean;
  readonly notes: OffsetNotes;
}

/** What the group has committed in one input. */
interface InputOffset {
  readonly input: PartitionPosition;
  readonly offset: number;
  readonly metadata: string;
}

/**
 * Loads the states of a partition. Rejects with INVALID_CONFIG if they would give wrong results.
 *
 * Resolves with undefined if they are ahead only because the group has committed meanwhile. This
 * member has then lost the partition, and does not know it yet.
 */
export async function loadCheckedStates(
  cluster: Cluster,
  wanted: StatesToLoad,
  signal: AbortSignal,
): Promise<LoadedStates | undefined> {
  const offsets = await committedOffsets(cluster, wanted, signal);
  try {
    return await loadAt(cluster, { ...wanted, offsets }, signal);
  } catch (error) {
    if (CodedError.from(error).code !== "INVALID_CONFIG") throw error;
    const later = await committedOffsets(cluster, wanted, signal);
    if (later.every(({ metadata }, at) => metadata === offsets[at]?.metadata)) throw error;
    return undefined;
  }
}

async function committedOffsets(
  cluster: Cluster,
  { group, inputs }: StatesToLoad,
  signal: AbortSignal,
): Promise<readonly InputOffset[]> {
  const stored = await fetchStored(cluster, group, { partitions: inputs, signal });
  return inputs.map((input) => {
    const name = partitionName(input);
    return {
      input,
      offset: stored.committed.get(name) ?? 0,
      metadata: stored.metadata.get(name) ?? "",
    };
  });
}

async function loadAt(
  cluster: Cluster,
  wanted: StatesToLoad & { readonly offsets: readonly InputOffset[] },
  signal: AbortSignal,
): Promise<LoadedStates> {
  const { group, topic, idleMs, partition, inputs, offsets } = wanted;
  const hasBegun = offsets.some(({ metadata }) => hasBasis(metadata));
  const known = await Promise.all(inputs.map((input) => wholeTopic(cluster, input.topic, signal)));
  const partitionCount = commonPartitionCount(known);
  // A partition without states must not take the name of a topic that could still be restored.
  const mayCreate = async () => !hasBegun && !(await hasUsedStates(cluster, group, signal));
  const plan = { name: topic, partitions: partitionCount, mayCreate };
  const own = await openStatesTopic(cluster, plan, signal);
  if (own === undefined) {
    throw staleStates(wanted, "that topic does not exist (strata topic restore undoes a deletion)");
  }
  const differs = own.leaders.length !== partitionCount;
  if (differs && (await hasUsedStates(cluster, group, signal))) throw staleStates(wanted, GROWN);
  if (differs && !(await followsInput(cluster, plan, signal))) {
    const message =
      `topic ${topic} cannot keep states: it has ${own.leaders.length} partitions, and the input ` +
      `${partitionCount}. Name a topic that does not exist, which transform then creates`;
    throw new CodedError("INVALID_CONFIG", message, { details: { topic } });
  }
  const bases = known.map(({ origin }) => ({ states: own.origin, input: origin, partitionCount }));
  for (const [at, basis] of bases.entries()) {
    const { offset, metadata } = offsets[at] ?? { offset: 0, metadata: "" };
    const why = hasBasis(metadata)
      ? basisMismatch(metadata, { ...basis, offset })
      : `the input ${known[at]?.name} is new, or the group's offset in it was moved`;
    if (hasBegun && why !== undefined) throw staleStates(wanted, why);
  }
  const notes = notesIn(offsets.find(({ metadata }) => hasBasis(metadata))?.metadata ?? "");
  const sinceMs = notes.idleSinceMs ?? Math.floor(cluster.time.nowMs());
  const table = new StateTable(idleMs === undefined ? undefined : { idleMs, sinceMs });
  const offsetSum = hasBegun ? offsets.reduce((sum, { offset }) => sum + offset, 0) : Infinity;
  const place = { topic, partition, signal };
  if ((await earliestOf(cluster, place, signal)) > 0) {
    throw staleStates(wanted, "records of that topic were deleted");
  }
  if ((await loadStates(cluster, place, table, [group, offsetSum])) && !hasBegun) {
    const why = "the group was reset or deleted, has run without its states, or has a new input";
    throw staleStates(wanted, why);
  }
  for (const { input, offset } of hasBegun ? [] : offsets) {
    await checkStart(cluster, { ...wanted, input, start: Math.max(offset, input.start) }, signal);
  }
  return { table, bases, hasBegun, notes };
}

/**
 * An input may grow until the first states are stored, and their topic then grows with it. The
 * brokers refuse that if it has records. Resolves with whether it has the input's number now.
 */
async function followsInput(
  cluster: Cluster,
  { name, partitions }: { readonly name: string; readonly partitions: number },
  signal: AbortSignal,
): Promise<boolean> {
  const growing = addPartitions(cluster, { name, partitionCount: partitions }, { signal });
  await growing.catch((error: unknown) => {
    // Another partition's load may have been faster.
    const { code } = CodedError.from(error);
    if (code !== "INVALID_PARTITIONS" && code !== "ACCESS_DENIED") throw error;
  });
  return (await wholeTopic(cluster, name, signal)).leaders.length === partitions;
}

/** Rejects if new states would lack the first records of an input, unless `from` has said so. */
async function checkStart(
  cluster: Cluster,
  first: Pick<StatesToLoad, "from"> & { readonly input: TopicPartition; readonly start: number },
  signal: AbortSignal,
): Promise<void> {
  const { from, input, start } = first;
  if (start === 0 || (from !== undefined && from !== "earliest")) return;
  const isDeleted = start <= (await earliestOf(cluster, input, signal));
  if (isDeleted && from === "earliest") return;
  const why = isDeleted
    ? 'were deleted. To begin without them, create the consumer with from: "earliest"'
    : "the group has already read or skipped. To include them, use a new group. To begin without " +
      'them, create the consumer with from: "latest", which keeps the offsets that the group has';
  const message = `the states would lack the records of ${partitionName(input)} before offset ${start}, which ${why}`;
  const details = { topic: input.topic, partition: input.partition };
  throw new CodedError("INVALID_CONFIG", message, { details });
}

async function earliestOf(
  cluster: Cluster,
  { topic, partition }: TopicPartition,
  signal: AbortSignal,
): Promise<number> {
  const [found] = await listOffsets(cluster, [{ topic, partition, at: "earliest" }], signal);
  return found?.offset ?? 0;
}

/** Whether a transform with states has committed any of a group's offsets. */
async function hasUsedStates(
  cluster: Cluster,
  groupId: string,
  signal: AbortSignal,
): Promise<boolean> {
  const call = { method: "fetchOffsets", request: { groupId }, signal } as const;
  const { offsets } = await callCoordinator(cluster, groupId, call);
  return offsets.some(({ metadata }) => hasBasis(metadata));
}

function commonPartitionCount(
  topics: readonly { readonly name: string; readonly leaders: readonly unknown[] }[],
): number {
  const counts = new Set(topics.map(({ leaders }) => leaders.length));
  const [count] = counts;
  if (count !== undefined && counts.size === 1) return count;
  const list = topics.map(({ name, leaders }) => `${name} has ${leaders.length}`).join(", ");
  const message = `transform: topics that share states need the same number of partitions, but ${list}`;
  throw new CodedError("INVALID_CONFIG", message);
}
