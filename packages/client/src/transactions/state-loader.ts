import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { PartitionPosition } from "../groups/core/positions.ts";
import { fetchStored } from "../groups/start-offsets.ts";
import { wholeTopic } from "../replay/newest-topic.ts";
import { StateTable } from "./core/state-table.ts";
import {
  basisMismatch,
  GROWN,
  hasBasis,
  MOVED,
  type StatesBasis,
  staleStates,
} from "./core/states-basis.ts";
import { loadStates, openStatesTopic } from "./states-topic.ts";

/** Which states to load. */
export interface StatesToLoad {
  readonly group: string;
  readonly topic: string;
  readonly idleMs: number | undefined;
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
}

/** Loads the states of a partition. Rejects with INVALID_CONFIG if they would give wrong results. */
export async function loadCheckedStates(
  cluster: Cluster,
  wanted: StatesToLoad,
  signal: AbortSignal,
): Promise<LoadedStates> {
  const { group, topic, idleMs, partition, inputs } = wanted;
  const stored = await fetchStored(cluster, group, { partitions: inputs, signal });
  const offsets = inputs.map((input) => {
    const name = partitionName(input);
    return { offset: stored.committed.get(name) ?? 0, metadata: stored.metadata.get(name) ?? "" };
  });
  const hasBegun = offsets.some(({ metadata }) => hasBasis(metadata));
  const known = await Promise.all(inputs.map((input) => wholeTopic(cluster, input.topic, signal)));
  const partitionCount = commonPartitionCount(known);
  const plan = { name: topic, partitions: partitionCount, mayCreate: !hasBegun };
  const own = await openStatesTopic(cluster, plan, signal);
  if (own === undefined) {
    throw staleStates(wanted, "that topic does not exist (strata topic restore undoes a deletion)");
  }
  if (own.leaders.length !== partitionCount) throw staleStates(wanted, GROWN);
  const bases = known.map(({ origin }) => ({ states: own.origin, input: origin, partitionCount }));
  for (const [at, basis] of bases.entries()) {
    const { offset, metadata } = offsets[at] ?? { offset: 0, metadata: "" };
    const why = hasBasis(metadata) ? basisMismatch(metadata, { ...basis, offset }) : MOVED;
    if (hasBegun && why !== undefined) throw staleStates(wanted, why);
  }
  const table = new StateTable(
    idleMs === undefined ? undefined : { idleMs, inputCount: inputs.length },
  );
  const offsetSum = hasBegun ? offsets.reduce((sum, { offset }) => sum + offset, 0) : Infinity;
  const place = { topic, partition, signal };
  if ((await loadStates(cluster, place, table, [group, offsetSum])) && !hasBegun) {
    throw staleStates(wanted, "the group was reset or deleted, or has run without its states");
  }
  return { table, bases, hasBegun };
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
