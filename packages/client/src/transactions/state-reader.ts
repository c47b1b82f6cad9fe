import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { Replay } from "../replay/replay.ts";
import type { StateTable } from "./core/state-table.ts";
import { staleStates } from "./core/states-basis.ts";
import { NO_STATES, type StatesPosition } from "./core/states-verdict.ts";
import { stateIn, writerIn } from "./state-records.ts";

/** A partition of the topic of the states, and the group that it must belong to. */
interface StatesPlace {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly signal: AbortSignal;
}

/**
 * Reads a partition into a table, once the transactions that are open there have ended. Resolves
 * with the position of the states. Rejects if they are those of another group.
 */
export async function loadStates(
  cluster: Cluster,
  place: StatesPlace,
  table: Pick<StateTable, "load">,
): Promise<StatesPosition> {
  const { topic, partition, signal } = place;
  let position = NO_STATES;
  for await (const batch of new Replay(cluster, {
    topic,
    partitions: [partition],
    signal,
  }).batches()) {
    let last: ConsumedRecord | undefined;
    for (const record of batch) {
      const state = stateIn(record);
      if (state === undefined) throw staleStates(place, "the topic has records that are no states");
      table.load(state);
      last = record;
    }
    if (last !== undefined) position = positionIn(last, place);
  }
  return position;
}

/** Compaction keeps the last record of a partition, even a tombstone, and so the position. */
function positionIn(record: ConsumedRecord, place: StatesPlace): StatesPosition {
  const { group = place.group, offsetSum, inputs } = writerIn(record) ?? {};
  if (group !== place.group) throw staleStates(place, `they belong to group ${group}`);
  return { offsetSum, inputs };
}
