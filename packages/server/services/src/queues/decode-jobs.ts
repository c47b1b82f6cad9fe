import type { RecordView } from "@stratalog/record-batch";
import type { ResponseBudget } from "../fetch/response-budget.ts";
import type { BatchRecoder } from "../ports/batch-recoder.ts";
import { JobBatches } from "./job-batches.ts";
import type { PartitionJobs } from "./work-request.ts";

/** An upper bound for the encoded fields of a job besides its record. */
const JOB_OVERHEAD_BYTES = 48;

/** A locked job with its record. */
export interface DecodedJob
  extends Pick<PartitionJobs, "partition" | "token" | "lockMs" | "waitedMs"> {
  readonly attempt: number;
  readonly priority: number;
  readonly record: RecordView;
}

/**
 * Decodes locked jobs in the order in which the queue chose them, while they fit in the budget.
 * `surplus` has the others. A job whose record is missing is passed over, because it would come
 * back for ever if it were released. Its lock runs out instead, which counts as an attempt.
 */
export async function decodeJobs(
  locked: PartitionJobs,
  recoder: BatchRecoder,
  budget: ResponseBudget,
): Promise<{ readonly jobs: readonly DecodedJob[]; readonly surplus?: PartitionJobs }> {
  const { partition, token, lockMs, waitedMs } = locked;
  const records = new JobBatches(recoder, locked.batches);
  const jobs: DecodedJob[] = [];
  for (const [index, run] of locked.jobs.entries()) {
    const { attempt, priority } = run;
    for (let { offset, count } = run; count > 0; offset++, count--) {
      const record = await records.at(offset);
      if (record === undefined) continue;
      if (!budget.admit(record, JOB_OVERHEAD_BYTES)) {
        const rest = [{ ...run, offset, count }, ...locked.jobs.slice(index + 1)];
        return { jobs, surplus: { ...locked, jobs: rest } };
      }
      jobs.push({ partition, token, attempt, priority, lockMs, waitedMs, record });
    }
  }
  return { jobs };
}
