import { accept, type Done } from "@stratalog/base";
import type { GroupsState } from "../group.ts";
import type { GroupRecord } from "../records.ts";
import type { GroupResult } from "./command-result.ts";

/** Commits or drops the pending offsets of a producer, in all groups at once. */
export interface EndTransaction {
  readonly producerId: number;
  readonly outcome: "committed" | "aborted";
}

/** Never refuses. */
export function handleEndTransaction(
  state: GroupsState,
  { producerId, outcome }: EndTransaction,
): GroupResult<Done> {
  const records = (state.pendingWriters.get(producerId) ?? []).map(
    (groupId): GroupRecord => ({ type: "pending-ended", groupId, producerId, outcome }),
  );
  return accept(records, {});
}
