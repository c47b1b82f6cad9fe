import { openBatch, validateBatch } from "@stratalog/record-batch";
import { asBuffer } from "../../runtime/as-buffer.ts";
import type { RecordOrigin } from "../../core/consumed-record.ts";
import type { HeldJob } from "./held-job.ts";
import { Job } from "./job.ts";

const ANY_BATCH = {
  maxBytes: Number.MAX_SAFE_INTEGER,
  controlBatches: "accept",
  sparseBatches: "accept",
} as const;

/**
 * Gives jobs, which are sorted by offset, their records. Returns the reason for those that are left
 * without one.
 */
export function readJobs(
  jobs: readonly HeldJob[],
  batches: readonly Uint8Array[],
  origin: RecordOrigin<unknown, unknown>,
): string {
  let problem = "its batch is damaged";
  let index = 0;
  for (const batch of batches) {
    const validation = validateBatch(batch, ANY_BATCH);
    const opened = validation.ok ? openBatch(asBuffer(batch)) : validation;
    if (!opened.ok) {
      problem = opened.message;
      continue;
    }
    const { cursor } = opened;
    while (cursor.next()) {
      let job = jobs[index];
      while (job !== undefined && job.offset < cursor.offset) job = jobs[++index];
      if (job?.offset === cursor.offset) job.record = new Job(origin, cursor, job);
    }
  }
  return problem;
}

/** Stands in for a job whose record cannot be read. It has no key, value or headers. */
export function emptyJob(
  job: HeldJob,
  origin: RecordOrigin<unknown, unknown>,
): Job<unknown, unknown> {
  const nothing = { keyStart: 0, keyLength: -1, valueStart: 0, valueLength: -1, timestampMs: -1 };
  const fields = { ...nothing, offset: job.offset, views: { of: () => null }, headers: () => [] };
  return new Job(origin, fields, job);
}
