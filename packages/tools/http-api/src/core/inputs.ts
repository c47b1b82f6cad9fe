// The schemas that validate requests. The OpenAPI document is made from the same ones.
import { looksLikeSeconds } from "@stratalog/base";
import { z } from "zod";
import { GATEWAY_LIMITS } from "./limits.ts";
import { JOB_TEXT, REVISION_TEXT } from "./positions.ts";

/** An integer, which a query has as text. */
function integer(min: number, max: number, description: string) {
  const error = `it must be an integer from ${min} to ${max}`;
  const range = z.int({ error }).min(min, { error }).max(max, { error });
  return z.preprocess(integerOfText, range).optional().describe(description);
}

function integerOfText(given: unknown): unknown {
  return typeof given === "string" && /^-?\d+$/.test(given) ? Number(given) : given;
}

function matching(pattern: RegExp, allowed: string) {
  return z.string().regex(pattern, { error: `it must be ${allowed}` });
}

/** Encoding would replace half of a surrogate pair, and so change the text in silence. */
const text = z.string().refine((given) => !/\p{Surrogate}/u.test(given), {
  error: "it is not valid Unicode; send it as base64",
});
const base64 = z.base64({ error: "it must be base64 with padding" });

const name = matching(/^[\w.-]{1,249}$/, '1 to 249 letters, digits, ".", "_" or "-"');
const topic = name.describe("The name of the topic.");
const queue = {
  queue: name.describe("The name of the queue."),
  topic: name.optional().describe("The queue's topic, if several have a queue of this name."),
};

/** An empty key is far more often a variable that was not set than a real key. */
const key = z
  .string({ error: "it is required" })
  .min(1, { error: "it must not be empty" })
  .describe("The key. Records with the same key stay in order.");
const entity = key.describe("The key of the entity.");
const partition = integer(0, 2 ** 31 - 1, "The partition. Default: chosen by the key or the id.");

/** A time in ISO 8601, or another form. */
function timeOr<Other extends z.ZodType>(other: Other, allowed: string) {
  const error = `it must be ${allowed}, or ISO 8601 with a zone (in a query, write + as %2B)`;
  return z.union([z.iso.datetime({ offset: true, error }), other], { error });
}

const MILLISECONDS = "milliseconds since 1970";
const timestamp = timeOr(
  z.preprocess(
    integerOfText,
    z
      .int()
      .min(0)
      .max(8.64e15)
      .refine((time) => !looksLikeSeconds(time), {
        error: "it looks like seconds: multiply it by 1000, or write a day in 1970 as ISO 8601",
      }),
  ),
  MILLISECONDS,
)
  .optional()
  .describe("The record's time, in milliseconds since 1970 or ISO 8601. Default: now.");
const DUE_TIME = "Delays the job until this time.";

const timing = {
  delayMs: integer(0, 1e13, "Delays the job by this many milliseconds."),
  at: timeOr(matching(/^\d{1,15}$/, MILLISECONDS), MILLISECONDS)
    .optional()
    .describe(DUE_TIME),
  priority: integer(0, 9, "Jobs with a higher priority run first. Default: 4."),
  attempts: integer(1, 10_000, "How many attempts the job gets. Default: the queue's."),
  backoffMs: integer(0, 366 * 86_400_000, "The delay after the first failure."),
};

const format = z
  .enum(["json", "text", "base64"])
  .optional()
  .describe("How to write values. One that does not fit takes the next form. Default: json.");
const max = (limit: number) => integer(1, limit, "Pages: the most records. Default: 1,000.");
const cursor = z
  .string()
  .optional()
  .describe("Continues an earlier read. It overrides `from`, unless it is empty.");
const waitMs = (what: string) => integer(0, GATEWAY_LIMITS.waitMs, `${what} Default: 0.`);

const flag = (what: string) =>
  z.enum(["true", "false"]).optional().describe(`${what} Default: false.`);
const job = matching(JOB_TEXT, "the `job` of an earlier answer").describe("The job.");

const entityWrite = z.strictObject({
  topic,
  key: entity,
  expected: matching(
    new RegExp(`^(?:none|some|any)$|${REVISION_TEXT.source}`),
    'the revision of an earlier answer, "none", "some" or "any"',
  )
    .optional()
    .describe("The revision that the entity must have. Default: any."),
});

/** The parameters of the routes, from the path and the query. */
export const PARAMETERS = {
  none: z.strictObject({}),
  topic: z.strictObject({ topic }),
  record: z.strictObject({ topic, key: key.optional(), partition }),
  records: z.strictObject({
    topic,
    key: key.optional().describe("Reads only the records with this key."),
    from: timeOr(z.enum(["earliest", "latest"]), '"earliest", "latest"')
      .optional()
      .describe(
        "Where to start if there is no cursor. In pages that do not wait, a time selects the records from that time on. Default: earliest.",
      ),
    cursor,
    to: z
      .string()
      .optional()
      .describe(
        "Pages: a time in ISO 8601 that selects the records before it, or a cursor at which to end, such as that of a page from `latest`. Pass it with every page.",
      ),
    max: max(GATEWAY_LIMITS.longPageCount),
    waitMs: waitMs("Pages: how long to wait if there is no record."),
    format,
  }),
  append: entityWrite.extend({ raw: flag("Stores events even if they are null or not JSON.") }),
  deletion: entityWrite,
  events: z.strictObject({
    topic,
    key: entity,
    from: matching(REVISION_TEXT, "a revision, such as the `next` of a page")
      .optional()
      .describe("The first revision to read."),
    after: matching(
      new RegExp(`^none$|${REVISION_TEXT.source}`),
      "the revision of an earlier answer",
    )
      .optional()
      .describe("Streams: begins after this revision of a page or a write, instead of `from`."),
    cursor: cursor.describe(
      "Streams: continues after an earlier event, instead of `from` or `after`.",
    ),
    max: max(GATEWAY_LIMITS.recordCount),
    direction: z
      .enum(["forwards", "backwards"])
      .optional()
      .describe("Pages: backwards begins with the newest event. Default: forwards."),
    format,
  }),
  queue: z.strictObject(queue),
  newJob: z.strictObject({ ...queue, key: key.optional(), ...timing }),
  job: z.strictObject({
    ...queue,
    job,
    waitMs: waitMs("How long to wait for the job's end."),
    format,
  }),
  cancellation: z.strictObject({
    ...queue,
    job: job.optional(),
    key: key.optional().describe("The job's key instead of `job`, in a queue with unique keys."),
    abort: flag("Also cancels a job that is running."),
  }),
};

/** One header in a line's list. */
export const LINE_HEADER = z.union([
  z.strictObject({ key: text, value: text.nullable() }),
  z.strictObject({ key: text, base64 }),
]);

const content = {
  value: z.unknown().optional().describe("A JSON value, which is stored as it is written here."),
  text: text.optional().describe("A value that is text."),
  base64: base64.optional().describe("A value that is any bytes."),
  headers: z
    .union([z.array(LINE_HEADER), z.record(text, text.nullable())], {
      error: "it must be an object of texts, or a list of { key, value } and { key, base64 }",
    })
    .optional()
    .describe("The record's headers."),
};

const keyed = {
  key: text.nullable().optional().describe("A key that is text."),
  keyBase64: base64.optional().describe("A key that is any bytes."),
  id: text.min(1).optional().describe("The message id, which makes a repeated write count once."),
  partition,
};

/** One line of each kind of batch. */
export const BATCH_LINES = {
  record: z.strictObject({
    ...keyed,
    ...content,
    deleted: z.literal(true).optional().describe("Makes the record a tombstone, without a value."),
    timestamp,
  }),
  event: z.strictObject(content),
  job: z.strictObject({
    ...keyed,
    ...content,
    ...timing,
    at: timeOr(z.int().min(0), MILLISECONDS).optional().describe(DUE_TIME),
  }),
};
