import type { Cluster } from "../connection/cluster.ts";
import { Replay } from "../replay/replay.ts";
import type { StateTable } from "./core/state-table.ts";
import { staleStates } from "./core/states-basis.ts";
import { stateIn, type StatesWriter, WRITER_HEADER } from "./state-records.ts";

/**
 * Reads a partition into a table, once the transactions that are open there have ended. Resolves
 * with whether it has any record. Rejects if one is from another group, or from a later offset.
 */
export async function loadStates(
  cluster: Cluster,
  place: { readonly topic: string; readonly partition: number; readonly signal: AbortSignal },
  table: StateTable,
  [group, offsetSum]: StatesWriter,
): Promise<boolean> {
  const { topic, partition, signal } = place;
  let hasRecords = false;
  for await (const batch of new Replay(cluster, {
    topic,
    partitions: [partition],
    signal,
  }).batches()) {
    hasRecords = true;
    for (const record of batch) {
      const state = stateIn(record);
      if (state === undefined) throw staleStates(place, "the topic has records that are no states");
      table.load(state);
      const header = record.header(WRITER_HEADER);
      if (header === undefined) continue;
      const [itsGroup, itsSum] = JSON.parse(header) as StatesWriter;
      if (itsGroup !== group) throw staleStates(place, `they belong to group ${itsGroup}`);
      if (itsSum > offsetSum) {
        throw staleStates(place, "the group's offset was moved back, or an input was left out");
      }
    }
  }
  return hasRecords;
}
