import { BatchCutter, baseOffsetOf, PRIORITY_DEFAULT } from "@stratalog/record-batch";
import { scanPlainBatch } from "../core/batch-scan.ts";
import { viewsOf } from "../core/inspection.ts";
import type { JobView } from "../core/job.ts";
import { sliceOf } from "../core/job-run.ts";
import { outcomeAt } from "../core/outcomes/ended-jobs.ts";
import type { LookedUpJob } from "../ports/partition-queues.ts";
import type { LeaderTools, LeaderQueue } from "./leader-queue.ts";

/**
 * Finds out what has become of the job at an offset. The draft is read before the first await, so
 * the answer is that of the moment of the call. It is undefined if the job's record is deleted but
 * the queue has yet to drop the job, because the job has no outcome until then.
 */
export async function lookUpJob(
  leader: LeaderTools,
  queue: LeaderQueue,
  { offset, hasRecord }: { readonly offset: number; readonly hasRecord: boolean },
): Promise<LookedUpJob | undefined> {
  const { state } = queue.draft;
  const { log, transactions } = leader.context.state;
  const outcome = state.outcomes && outcomeAt(state, offset);
  if (offset >= log.nextOffset || outcome === "not-found") return { type: "none" };
  const run = state.jobs.runOf(offset);
  const isGone = run === undefined && (offset < state.scannedTo || state.cancelled.has(offset));
  // A folded run has neither the due time nor the priority of each of its jobs.
  const isExact = run !== undefined && run.state !== "folded";
  const [known] = isExact ? viewsOf(state, sliceOf(run, offset, offset + 1), queue.jobInfo) : [];
  const needsBatch = isGone
    ? transactions.aborted.firstOffsetFrom(offset) <= offset
    : hasRecord || known === undefined;
  const stored = needsBatch ? await batchWith(leader, offset) : undefined;
  if (stored !== undefined && transactions.isAborted(stored)) return { type: "none" };
  if (isGone) return { type: "finished", offset, outcome };
  if (offset < leader.context.state.startOffset) return undefined;
  const plain = stored && (await leader.records.plain(stored));
  const job = known ?? viewOfRecord(offset, plain, leader.context.clock.wallMs());
  const cutter = hasRecord && plain !== undefined ? BatchCutter.of(plain) : undefined;
  return { type: "found", job, batch: cutter?.cut([{ offset, count: 1 }], Infinity).batch };
}

/** Also reads behind an open transaction. Undefined if the record is deleted or not replicated. */
async function batchWith({ context }: LeaderTools, offset: number) {
  const { startOffset, highWatermark: endOffset } = context.state;
  if (offset < startOffset || offset >= endOffset) return undefined;
  const read = await context.state.readBatches({ fromOffset: offset, endOffset, maxBytes: 1 });
  const [batch] = read.kind === "batches" ? read.batches : [];
  return batch !== undefined && baseOffsetOf(batch, 0) <= offset ? batch : undefined;
}

/** The job that a scan would make of a record now. */
function viewOfRecord(offset: number, batch: Uint8Array | undefined, nowMs: number): JobView {
  const range = { fromOffset: offset, endOffset: offset + 1, runsMax: 1, jobsMax: 1 };
  const request = { ...range, wantsKeys: false, wantsKeyBytes: false, isRepeated: true };
  const found = batch && scanPlainBatch(batch, request).found[0];
  const { dueMs = 0, priority = PRIORITY_DEFAULT, retry, failure } = found ?? {};
  const job = {
    offset,
    priority,
    failedCount: 0,
    ...retry,
    timeMs: Math.max(dueMs, nowMs),
    failure,
  };
  if (failure !== undefined) return { ...job, state: "dead", isDeadAheadOfScan: true };
  return { ...job, state: dueMs > nowMs ? "delayed" : "waiting" };
}
