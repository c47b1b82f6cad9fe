import { basisIn, CodedError, type StatesBasis } from "@stratalog/base";
import { addPartitions } from "../admin/topic-changes.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import { listOffsets } from "../connection/list-offsets.ts";
import type { ConsumerSettings } from "../groups/consumer-options.ts";
import type { PartitionPosition } from "../groups/core/positions.ts";
import { wholeTopic } from "../replay/newest-topic.ts";
import { notesIn, type OffsetNotes } from "./core/offset-notes.ts";
import { StateTable } from "./core/state-table.ts";
import {
  GROWN,
  lateStart,
  movedOffsets,
  staleStates,
  unknownPosition,
} from "./core/states-basis.ts";
import { type InputPosition, judgeStates, sumOf } from "./core/states-verdict.ts";
import { neededOffsets } from "./needed-offsets.ts";
import {
  offsetsOfGroup,
  committedOffsets,
  findFacts,
  hasCommitted,
  type InputOffset,
} from "./state-facts.ts";
import { loadStates } from "./state-reader.ts";
import type { StatesMemory } from "./states-memory.ts";
import { openStatesTopic } from "./states-topic.ts";

/** Which states to load. */
export interface StatesToLoad {
  readonly group: string;
  readonly topic: string;
  readonly idleMs: number | undefined;
  readonly from: ConsumerSettings["from"];
  readonly inputTopics: readonly string[];
  /** Closes when the transform ends. */
  readonly scope: { readonly signal: AbortSignal };
  readonly memory: StatesMemory;
  readonly partition: number;
  /** That partition of each input topic. */
  readonly inputs: readonly PartitionPosition[];
}

/** The states of a partition that match the group's committed offsets. */
export interface LoadedStates {
  readonly table: StateTable;
  /** For each input, in their order. */
  readonly bases: readonly Pick<StatesBasis, "states" | "input" | "partitionCount">[];
  /** The metadata of each input's committed offset. */
  readonly metadata: readonly string[];
  /** Where the states are in their earlier inputs, which may come back. */
  readonly leftOut: readonly InputPosition[];
  /** The sum of the offsets at the states' last change. */
  readonly changedAt: number;
  /** Whether the states depend on the offsets of the partition. */
  readonly hasBegun: boolean;
  readonly notes: OffsetNotes;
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
  const site = { ...wanted, signal };
  const offsets = await committedOffsets(cluster, site);
  try {
    return await loadAt(cluster, { ...wanted, offsets }, signal);
  } catch (error) {
    const isRefused = CodedError.from(error).code === "INVALID_CONFIG";
    if (isRefused && (await hasCommitted(cluster, site, offsets))) return undefined;
    throw error;
  }
}

async function loadAt(
  cluster: Cluster,
  wanted: StatesToLoad & { readonly offsets: readonly InputOffset[] },
  signal: AbortSignal,
): Promise<LoadedStates | undefined> {
  const { group, topic, idleMs, partition, inputs, offsets } = wanted;
  const known = await Promise.all(inputs.map((input) => wholeTopic(cluster, input.topic, signal)));
  const own = await fittingTopic(cluster, { ...wanted, known }, signal);
  const notes = notesIn(offsets.find(({ metadata }) => basisIn(metadata))?.metadata ?? "");
  const sinceMs = notes.idleSinceMs ?? Math.floor(cluster.time.nowMs());
  const table = new StateTable(idleMs === undefined ? undefined : { idleMs, sinceMs });
  const place = { group, topic, partition, signal };
  const position = await wanted.memory.load(place, table, (into) =>
    loadStates(cluster, place, into),
  );
  const site = { ...wanted, own, known, signal };
  const starts = inputs.map(({ start }) => start);
  const verdict = judgeStates(await findFacts(cluster, site, { offsets, position, starts }));
  const refused = verdict.inputs.find(({ kind }) => kind !== "goes-on" && kind !== "new");
  if (refused?.kind === "move") {
    if (await hasCommitted(cluster, site, offsets)) return undefined;
    const needed = await neededOffsets(cluster, { ...site, signal: wanted.scope.signal }, verdict);
    throw movedOffsets({ ...wanted, position }, refused, needed);
  }
  if (refused?.kind === "unknown") throw unknownPosition(wanted, position);
  if (refused !== undefined) throw lateStart(wanted, refused.input);
  const partitionCount = own.leaders.length;
  return {
    table,
    bases: known.map(({ origin }) => ({ states: own.origin, input: origin, partitionCount })),
    metadata: offsets.map(({ metadata }) => metadata),
    leftOut: verdict.leftOut,
    changedAt:
      position.offsetSum ?? sumOf(verdict.inputs.map(({ input }) => ({ offset: input.next }))),
    hasBegun: verdict.inputs.some(({ kind }) => kind !== "new"),
    notes,
  };
}

/** The topic of the states. Rejects unless it is whole, and has the partitions of the inputs. */
async function fittingTopic(
  cluster: Cluster,
  wanted: StatesToLoad & {
    readonly offsets: readonly InputOffset[];
    readonly known: readonly KnownTopic[];
  },
  signal: AbortSignal,
): Promise<KnownTopic> {
  const { group, topic, partition, offsets, known } = wanted;
  const bases = offsets.flatMap(({ metadata }) => basisIn(metadata) ?? []);
  const partitionCount = commonPartitionCount(known);
  if (bases.some((each) => each.partitionCount !== partitionCount))
    throw staleStates(wanted, GROWN);
  // A partition without states must not take the name of a topic that could still be restored.
  const mayCreate = async () =>
    bases.length === 0 && !(await hasUsedStates(cluster, group, signal));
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
  const [first] = await listOffsets(cluster, [{ topic, partition, at: "earliest" }], signal);
  if ((first?.offset ?? 0) > 0) throw staleStates(wanted, "records of that topic were deleted");
  return differs ? await wholeTopic(cluster, topic, signal) : own;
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

/** Whether a transform with states has committed any of a group's offsets. */
export async function hasUsedStates(
  cluster: Cluster,
  groupId: string,
  signal: AbortSignal,
): Promise<boolean> {
  const offsets = await offsetsOfGroup(cluster, groupId, signal);
  return offsets.some(({ metadata }) => basisIn(metadata) !== undefined);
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
