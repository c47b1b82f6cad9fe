import { present } from "@stratalog/base";
import type { Dispatcher } from "./dispatcher.ts";
import type { FinishingJob, Settlement } from "./job.ts";
import { endOf, lockTokenOf } from "./job-run.ts";
import type { QueueState } from "./queue-state.ts";

/** The attempts that the settlements would end with success, each once. Renews their locks. */
export function finishingJobs(
  { locks, aborted }: QueueState,
  settlements: readonly Settlement[],
  dispatcher: Dispatcher,
): readonly FinishingJob[] {
  const jobs = new Map<number, FinishingJob>();
  for (const settlement of settlements) {
    if (settlement.action !== "done") continue;
    const { result } = settlement;
    for (const run of dispatcher.heldOf(settlement)) {
      const [token, attempt] = [lockTokenOf(run), run.failedCount + 1];
      const { worker, takenMs: startedMs } = present(locks.get(token), "the lock of a locked job");
      dispatcher.renew(token);
      for (let { offset } = run; offset < endOf(run); offset++) {
        if (jobs.has(offset) || aborted.has(offset)) continue;
        jobs.set(offset, { offset, token, attempt, worker, startedMs, result });
      }
    }
  }
  return [...jobs.values()];
}
