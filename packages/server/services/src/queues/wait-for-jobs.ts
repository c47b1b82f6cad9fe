import { CodedError } from "@stratalog/base";
import { type EndedRange, type JobRange, WAIT_JOBS_MAX } from "@stratalog/queues";
import { ANSWER_SHARE, type Call } from "../call.ts";
import { partitionOutOfRange } from "../topics/partition-finder.ts";
import type { QueueFinder } from "./queue-finder.ts";
import { queueInfo, type QueueName } from "./queue-info.ts";
import { QueuePartitions, type QueuePartitionsOptions } from "./queue-partitions.ts";
import { checkWhole } from "./work-request.ts";

/**
 * A leader is asked to wait only this long at a time. That limits how long it keeps a wait whose
 * client has gone, and how long a wait outlasts its caller's permission.
 */
const ROUND_WAIT_MS = 3_000;
/** A leader that hangs is noticed after this time, however long the client is willing to wait. */
const ROUND_TIMEOUT_MS = 10_000;
const WAITER_CHARACTERS_MAX = 128;

/** Jobs of one partition whose outcomes a caller wants. */
export interface OutcomeQuery {
  readonly partition: number;
  /** In any order. They may overlap. */
  readonly ranges: readonly JobRange[];
  readonly maxWaitMs: number;
  /** A call ends the wait of an earlier one with the same id. */
  readonly waiter?: string | undefined;
}

export interface OutcomeAnswer {
  readonly ended: readonly EndedRange[];
  readonly leader: number;
}

/** Asks the partition's leader until one of the jobs has ended or the time is up. */
export async function waitForJobs(
  options: QueuePartitionsOptions & { readonly finder: QueueFinder },
  name: QueueName,
  query: OutcomeQuery,
  call: Call,
): Promise<OutcomeAnswer> {
  const { finder, clock } = options;
  const { partition, waiter } = query;
  const placed = finder.named(name, "describeQueue", call.principal);
  const queue = queueInfo(placed);
  const image = placed.topic.partitions[partition];
  if (image === undefined) throw partitionOutOfRange(placed.topic, partition);
  checkWhole("the length of waiter", waiter?.length ?? 0, 0, WAITER_CHARACTERS_MAX);
  const ranges = checkedRanges(query.ranges);
  const untilMs = clock.monotonicMs() + Math.min(query.maxWaitMs, call.timeoutMs * ANSWER_SHARE);
  const leftMs = (): number => Math.max(0, Math.floor(untilMs - clock.monotonicMs()));
  const round = { ...call, timeoutMs: ROUND_TIMEOUT_MS };
  for (;;) {
    const partitions = new QueuePartitions(options, queue.topic, round);
    const asking = partitions.ask(image, async (queues, place) => {
      finder.check(queue, "describeQueue", call.principal);
      const request = { ranges, waiter, maxWaitMs: Math.min(leftMs(), ROUND_WAIT_MS) };
      return { ...(await queues.wait(queue.number, request).catch(asRead)), ...place };
    });
    const { ended, isSuperseded, leader } = await asking.catch(asRead);
    finder.demand(queue, "describeQueue", call.principal);
    if (ended.length > 0 || isSuperseded === true || leftMs() === 0 || call.signal.aborted) {
      const mayPeek = finder.allows(placed, "handleJobs", call.principal);
      return { ended: mayPeek ? ended : ended.map(withoutMessage), leader };
    }
  }
}

/** A wait changes nothing, so one that an election or a shutdown interrupts can be repeated. */
function asRead(cause: unknown): never {
  const { code, message } = CodedError.from(cause);
  if (code !== "OUTCOME_UNKNOWN" && code !== "ABORTED" && code !== "CLOSED") throw cause;
  throw new CodedError("LEADER_NOT_AVAILABLE", message, { cause });
}

/** A failure's message may quote the job's record. */
function withoutMessage(range: EndedRange): EndedRange {
  return { ...range, failure: range.failure && { code: range.failure.code, message: "" } };
}

/** The same jobs, ascending and without overlap. */
function checkedRanges(ranges: readonly JobRange[]): readonly JobRange[] {
  const jobCount = ranges.reduce((sum, { count }) => sum + count, 0);
  checkWhole("the number of jobs", jobCount, 1, WAIT_JOBS_MAX);
  const merged: { offset: number; count: number }[] = [];
  for (const { offset, count } of ranges.toSorted((a, b) => a.offset - b.offset)) {
    checkWhole("offset", offset, 0, Number.MAX_SAFE_INTEGER - count);
    const last = merged.at(-1);
    if (last === undefined || last.offset + last.count < offset) merged.push({ offset, count });
    else last.count = Math.max(last.count, offset + count - last.offset);
  }
  return merged;
}
