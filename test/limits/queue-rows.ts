import { QUEUE_SETTING } from "@stratalog/base";
import {
  ABORTED_JOBS_MAX,
  AWAITED_RANGES_MAX,
  CODE_BYTES_MAX,
  CODES_MAX,
  FAILURES_MAX,
  MESSAGE_BYTES_MAX,
  OUTCOME_RANGES_MAX,
  PROGRESS_BYTES_MAX,
  PROGRESS_JOBS_MAX,
  QUEUE_LIMITS,
  TAKE_JOBS_MAX,
  WAIT_CALLS_MAX,
  WAIT_JOBS_MAX,
  WORKER_BYTES_MAX,
} from "@stratalog/queues";
import { RESULT_BYTES_MAX } from "@stratalog/record-batch";
import type { OtherLimit, Proof } from "./limit.ts";
import { SCHEDULE_ROWS } from "./schedule-rows.ts";

const proofsIn =
  (file: string) =>
  (claim: string): Proof => ({ file, claim });
const inMetadata = proofsIn("packages/cores/metadata/src/core/commands/create-queue.test.ts");
const inWork = proofsIn("packages/server/services/src/queues/work-service.test.ts");
const inPart = proofsIn("packages/features/queues/src/io/queue-part.test.ts");
const inLookup = proofsIn("packages/features/queues/src/io/job-lookup.test.ts");
const inCounts = proofsIn("test/limits/queue-counts.test.ts");

const NAMES = inMetadata("has a name of up to 249 characters, and up to 15 others beside it");
const RANGES = inMetadata("takes each setting up to the ends of its range");
const LIMITS = inMetadata("take each limit up to the ends of its range");
const WAITS = proofsIn("packages/features/queues/src/io/job-waits.test.ts")(
  "is refused beyond the limits (%i calls)",
);
const REQUEST = inWork("has a name of up to 128 bytes, and a delay of up to 366 days");

function row(what: string, bound: number | string, beyond: string, proof: Proof): OtherLimit {
  return { what, bound: bound.toLocaleString("en-US"), beyond, proof };
}

/** The limits of queues. Each names the test that proves it. */
export const QUEUE_ROWS: readonly OtherLimit[] = [
  row("name of a queue", "249 characters", "INVALID_GROUP_ID", NAMES),
  row("queues of a topic, including those of share groups", 16, "INVALID_REQUEST", NAMES),
  row(
    "duration of a lock between two renewals",
    "12 hours, and at least 1 s",
    "INVALID_CONFIG",
    RANGES,
  ),
  row("attempts", QUEUE_SETTING.attempts.range.max, "INVALID_CONFIG", RANGES),
  row("back-off", "366 days", "INVALID_CONFIG", RANGES),
  row("`rate`", "1,000,000 jobs, in a window of 1 ms to 1 day", "INVALID_CONFIG", LIMITS),
  row(
    "`maxRunning`, `maxRunningPerKey`",
    QUEUE_SETTING.maxRunning.range.max,
    "INVALID_CONFIG",
    LIMITS,
  ),
  row("`keepDeadMs`, `keepResultsMs`", "3,660 days, and at least 1 s", "INVALID_CONFIG", LIMITS),
  row("delay of a retry or a release", "366 days", "INVALID_REQUEST", REQUEST),
  row("name of a worker", `${WORKER_BYTES_MAX} bytes`, "INVALID_REQUEST", REQUEST),
  row("unanswered asks and reports on a worker's stream", "16 and 10,000", "INVALID_REQUEST", {
    file: "packages/server/services/src/queues/work-session.test.ts",
    claim: "has up to 16 asks and 10,000 reports unanswered",
  }),
  row(
    "jobs in one take",
    TAKE_JOBS_MAX,
    "the rest comes with the next take",
    inWork("get at most 10,000 jobs at a time"),
  ),
  row("jobs in one page of a peek", 1_000, "the rest is on the next page", {
    file: "packages/server/services/src/queues/queue-service.test.ts",
    claim: "is listed in pages of up to 1,000 jobs, each job once",
  }),
  row(
    "`entries` of a partition",
    QUEUE_LIMITS.entriesMax,
    "new records wait in the log until jobs are done or removed",
    inPart("the queue says so, and loses nothing"),
  ),
  row(
    "`look-ahead`: waiting jobs per partition that an ordered queue searches for a free key",
    QUEUE_LIMITS.lookAheadMax,
    "later jobs wait whatever their key and priority, even if they are due or revived",
    inPart("says when one key fills its look-ahead, and goes on after a purge"),
  ),
  row(
    "keys that the leader of a unique queue caches, per partition",
    `${QUEUE_LIMITS.keyCacheBytesMax / 2 ** 20} MiB, of which a quarter is spare`,
    "the cache is emptied, and keys are read from the log as needed",
    {
      file: "packages/features/queues/src/io/unique/unique-keys.test.ts",
      claim: "keys that do not fit into the cache are read from the log",
    },
  ),
  row(
    "`locks` of a partition; the jobs of one take share one",
    QUEUE_LIMITS.locksMax,
    "no jobs are handed out until a lock ends",
    inCounts("a partition has up to locksMax locks, and hands out more when one ends"),
  ),
  row(
    "`hold`: bytes of a partition that a queue keeps from deletion",
    "the topic's `hold.max.bytes`, 10 GiB by default",
    "QUEUE_FULL, which names the job; Kafka's producers get POLICY_VIOLATION",
    inPart("outlast retention for a job, up to the hold's bound"),
  ),
  row(
    "code and message of a failure",
    `${CODE_BYTES_MAX} and ${MESSAGE_BYTES_MAX} bytes`,
    "they are truncated",
    inCounts("a failure keeps 64 bytes of its code and 200 of its message"),
  ),
  row(
    "failures of a partition that keep their message",
    FAILURES_MAX,
    `older ones keep only their code; a queue keeps ${CODES_MAX} codes, three of them built in`,
    inCounts("older failures than FAILURES_MAX lose their message"),
  ),
  row(
    "failures that a worker logs one by one in 10 s",
    "the first 10, then 50 with a new message, 50 with a message that is new apart from its numbers, and 50 from a new place in the code",
    "one line counts the rest",
    {
      file: "packages/client/src/queues/worker/worker-faults.test.ts",
      claim: "counts a flood with %s, and shows a different error in it",
    },
  ),
  row("bytes of a job's progress, as JSON", PROGRESS_BYTES_MAX, "the SDK drops it and warns", {
    file: "test/features/queues/job-status.test.ts",
    claim: "is a number, or JSON of up to 1,024 bytes",
  }),
  row("bytes of a job's result", RESULT_BYTES_MAX, "the job is done; RESULT_NOT_AVAILABLE", {
    file: "test/features/queues/job-results.test.ts",
    claim: "finishes a job once although its value is too large or cannot be serialized",
  }),
  row(
    "jobs of a queue that show their progress, per partition",
    PROGRESS_JOBS_MAX,
    "the oldest report is dropped",
    inLookup("is kept for the 10,000 jobs that reported last"),
  ),
  row(
    "ranges of jobs without success that a partition remembers",
    OUTCOME_RANGES_MAX,
    "the outcomes of older jobs become `unknown`",
    {
      file: "packages/features/queues/src/core/outcomes/outcome-table.test.ts",
      claim: "beyond OUTCOME_RANGES_MAX the oldest outcomes become unknown",
    },
  ),
  row("jobs in one call of `WaitJobs`", WAIT_JOBS_MAX, "INVALID_REQUEST; the SDK makes several", {
    file: "test/features/queues/job-outcomes.test.ts",
    claim: "works as a unary call on every broker, for up to 10,000 jobs",
  }),
  row("calls that wait for the jobs of a partition", WAIT_CALLS_MAX, "THROTTLED", WAITS),
  row("ranges of jobs that those calls wait for", AWAITED_RANGES_MAX, "THROTTLED", WAITS),
  row(
    "aborted jobs of a queue that are still running, per partition",
    ABORTED_JOBS_MAX,
    "THROTTLED",
    inLookup("is one of at most 10,000 that are still locked"),
  ),
  row("healthy queues in a broker's metrics", 100, "those with the youngest jobs are left out", {
    file: "packages/broker/src/telemetry/queue-metrics.test.ts",
    claim: "the 100 oldest queues and those at a limit have series",
  }),
  row(
    "queues whose activity a broker keeps for the console",
    2_000,
    "the least recently active queue loses its history",
    {
      file: "packages/broker/src/telemetry/queue-history.test.ts",
      claim: "forgets the least recently active queue at its limit",
    },
  ),
  ...SCHEDULE_ROWS,
];
