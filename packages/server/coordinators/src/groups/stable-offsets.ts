import { CodedError, type GroupId, type Timers } from "@stratalog/base";
import { type GroupsState, type PartitionKey, pendingKeys } from "@stratalog/groups";
import type { GroupsReplica } from "./groups-machine.ts";

/** Longest wait for the transactions that hold offsets. Clients then ask again. */
const STABLE_WAIT_MS = 5_000;

/**
 * Resolves with the state once each of the partitions has been without a pending offset. They need
 * not be so at the same moment, which a busy group might never reach. Rejects with
 * COORDINATOR_NOT_AVAILABLE.
 */
export async function whenStable(
  { machine, timers }: { readonly machine: GroupsReplica; readonly timers: Timers },
  groupId: GroupId,
  keys: readonly PartitionKey[],
): Promise<GroupsState> {
  const stable = Promise.withResolvers<GroupsState>();
  let unstable = keys;
  const check = (): void => {
    const pending = pendingKeys(machine.state.groups.get(groupId));
    unstable = unstable.filter((key) => pending.has(key));
    if (unstable.length === 0) stable.resolve(machine.state);
  };
  const stopListening = machine.onChange(({ records }) => {
    if (records?.some((record) => record.groupId === groupId) ?? true) check();
  });
  const timer = timers.after(STABLE_WAIT_MS, () => {
    const message = `an open transaction holds offsets of group ${groupId}; ask again`;
    stable.reject(new CodedError("COORDINATOR_NOT_AVAILABLE", message));
  });
  check();
  try {
    return await stable.promise;
  } finally {
    stopListening();
    timer.cancel();
  }
}
