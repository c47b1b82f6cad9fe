import { CodedError } from "@stratalog/base";
import type { Deadlines } from "./deadlines.ts";
import type { ReplicaProgress } from "./replica-progress.ts";

/**
 * Resolves once a majority has confirmed that this replica still leads, and it has applied all that
 * was committed before the call. A leader that is cut off gets no answer, hence the timeout.
 */
export function confirmLeader(
  state: ReplicaProgress,
  deadlines: Deadlines,
  timeoutMs: number,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (): void => {
      const message = `no majority confirms the leader of ${state.name}; retry`;
      reject(new CodedError("LEADER_NOT_AVAILABLE", message));
    };
    const deadline = deadlines.add(timeoutMs, fail);
    void state.replication
      .confirmLeadership()
      .then(() => resolve(), fail)
      .finally(() => deadlines.remove(deadline));
  });
}
