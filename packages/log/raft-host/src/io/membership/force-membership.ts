import type { GroupNumber } from "@stratalog/base";
import { EMPTY_CONF_STATE, type ReplicaId } from "raft-ts";
import type { GroupLogStorage } from "../../ports/log-storage.ts";

/**
 * Makes the replica in `storage` the only voter of a group that lost its majority. Resolves when
 * that is durable. No host may run the group meanwhile. `revision` is the number of this decision
 * in the cluster's metadata.
 *
 * The replica then commits its whole log, without applying the configuration entries in it. Entries
 * that only other replicas had are lost, and those replicas must never run again.
 */
export function forceMembership(
  storage: GroupLogStorage,
  group: GroupNumber,
  { voter, revision }: { readonly voter: ReplicaId; readonly revision: number },
): Promise<void> {
  const confState = { ...EMPTY_CONF_STATE, voters: [voter] };
  const membership = { confState, index: storage.view(group).lastIndex, revision };
  return new Promise((resolve) => {
    storage.write([{ group, frames: [], membership }], resolve);
  });
}
