// The schemas of the answers. They give the handlers their types, and describe the OpenAPI document.
import { z } from "zod";

const offset = z.string().regex(/^\d+$/).describe("The offset, as text so that nothing rounds it.");
const revision = z.string().describe('The entity\'s revision, or "none". Pass it as `expected`.');
const job = z.string().describe("Names the job in `GET /v1/queues/{queue}/jobs/{job}`.");

const place = {
  topic: z.string(),
  partition: z.int(),
  offset,
  origin: z.string().optional().describe("The ids of the cluster and the topic."),
};
const stored = z.object({
  ...place,
  duplicate: z.boolean().describe("True if the id was known, so that nothing new was stored."),
});
const added = stored.extend({ job });

const content = z.object({
  value: z.unknown().optional().describe("The value, if it is JSON."),
  text: z.string().optional().describe("The value, if it is other text."),
  base64: z.string().optional().describe("The value, if it is other bytes."),
});

const record = content.extend({
  partition: z.int(),
  offset,
  timestamp: z.int().describe("The record's time in milliseconds since 1970."),
  key: z.string().nullable().optional().describe("The key if it is text, or null without one."),
  keyBase64: z.string().optional().describe("The key, if it is other bytes."),
  headers: z.array(
    z.object({
      key: z.string(),
      value: z.string().nullable().optional(),
      base64: z.string().optional(),
    }),
  ),
  deleted: z.literal(true).optional().describe("The record is a tombstone, and has no value."),
  revision: revision.optional().describe("For an event: the entity's revision after it."),
});

const failure = z.object({ code: z.string(), message: z.string() });

/** The bodies of the answers, by their names in the OpenAPI document. */
export const ANSWERS = {
  Record: record,
  Stored: stored,
  StoredBatch: z.object({ results: z.array(stored) }),
  RecordPage: z.object({
    records: z.array(record),
    cursor: z.string().describe("Pass it as `cursor` to get the next page."),
    hasMore: z.boolean().describe("False if the page has reached `to`, or the topic's end."),
  }),
  Appended: stored.extend({ revision }),
  EventPage: z.object({
    records: z.array(record).describe("The events since the entity's last deletion."),
    revision,
    next: z.string().optional().describe("Pass it as `from`. The last page has none."),
  }),
  Added: added,
  AddedBatch: z.object({ results: z.array(added) }),
  Job: z.object({
    ...place,
    job,
    state: z.enum(["waiting", "delayed", "locked", "retrying", "dead", "finished"]),
    outcome: z
      .enum(["done", "dead", "cancelled", "replaced", "lost", "unknown", "not-found"])
      .optional()
      .describe("How the job has ended. Only done is a success."),
    attempts: z.int().optional(),
    maxAttempts: z.int().optional(),
    dueMs: z.number().optional().describe("When a delayed or retrying job becomes due."),
    progress: z.unknown().optional(),
    error: failure.optional().describe("Why the last attempt has failed."),
    result: content.optional().describe("What the job has returned, if anything."),
    resultError: failure.optional().describe("Why the result of a job that is done is missing."),
  }),
  Cancellation: z.object({
    outcome: z
      .enum(["cancelled", "aborted", "locked", "not-found"])
      .describe("With locked, a worker goes on with the job. A job that is done is not-found."),
  }),
  Problem: z.object({
    title: z.string(),
    status: z.int(),
    detail: z.string().describe("What has happened, and what to do."),
    code: z.string().describe("The SDK's error code."),
    retriable: z.boolean().describe("The same request may succeed later."),
    outcomeUnknown: z.boolean().describe("All or part of the write may have been stored."),
    safeToRetry: z.boolean().describe("Repeating the request cannot store anything twice."),
    details: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])),
    outcomes: z
      .array(
        z.union([
          z.object({ status: z.literal("stored"), result: stored.extend({ job: job.optional() }) }),
          z.object({ status: z.enum(["failed", "unknown"]), error: failure }),
        ]),
      )
      .optional()
      .describe("For a batch that may be partly stored: what happened to each line."),
  }),
};

/** The body of an answer. */
export type AnswerBody<Name extends keyof typeof ANSWERS> = z.infer<(typeof ANSWERS)[Name]>;

/** The body of a failure, as RFC 9457 describes it. */
export type ProblemBody = AnswerBody<"Problem">;
