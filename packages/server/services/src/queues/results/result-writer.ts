import { type Clock, CodedError, present, QUEUE_SETTING, type Timer } from "@stratalog/base";
import { type PartitionImage, resultsTopicOf, type TopicImage } from "@stratalog/metadata";
import type {
  FinishingJob,
  JobResult,
  PartitionQueues,
  RefusedRange,
  Settlement,
} from "@stratalog/queues";
import { RESULT_BYTES_MAX, resultTooLarge } from "@stratalog/record-batch";
import type { Principal } from "../../access/principal.ts";
import type { ClusterMetadata } from "../../ports/cluster.ts";
import type { ResultEntry } from "../../ports/result-log.ts";
import type { PartitionShare, ProduceBackpressure } from "../../produce/produce-backpressure.ts";
import type { QueueFinder } from "../queue-finder.ts";
import type { QueueRef } from "../queue-info.ts";
import { QueuePartitions, type QueuePartitionsOptions } from "../queue-partitions.ts";
import { inPortions } from "./local-result-log.ts";
import { resultBytes } from "./result-record.ts";

/** A worker gets an answer well before it would take this broker for dead. */
const STORE_TIMEOUT_MS = 5_000;
/** The part of that time that results may wait for room. */
const ROOM_WAIT_MS = 1_000;
const RENEW_MS = QUEUE_SETTING.lockMs.range.min / 4;
const CALL_BYTES = 2 * 1024 * 1024;
const PROBLEM_LENGTH_MAX = 500;
const NOT_SENT: JobResult = { problem: "its worker sent none" };

export interface ResultWriterOptions extends QueuePartitionsOptions {
  readonly finder: QueueFinder;
  readonly metadata: ClusterMetadata;
  readonly backpressure: ProduceBackpressure;
  /** The clock by which partitions date their locks and segments. */
  readonly partitionClock: Clock;
}

interface Report {
  readonly queue: QueueRef;
  readonly partition: number;
  readonly settlements: readonly Settlement[];
  readonly principal: Principal;
}

/**
 * Stores an entry for each attempt that succeeds, before its job becomes done. An attempt without a
 * result gets one too, because the value of an earlier attempt would otherwise be taken for it.
 */
export class ResultWriter {
  readonly #options: ResultWriterOptions;
  readonly #shares = new WeakMap<PartitionImage, PartitionShare>();

  constructor(options: ResultWriterOptions) {
    this.#options = options;
  }

  /** The topic with a queue's results; undefined if it keeps none. */
  #topicOf(queue: QueueRef): TopicImage | undefined {
    const { finder, metadata } = this.#options;
    const placed = finder.current(queue);
    return placed && resultsTopicOf(metadata.image, placed.queue);
  }

  /** Throws a CodedError unless a settlement may have its result. */
  check({ action, count, result }: Settlement): void {
    if (action !== "done") throw invalid(`a result cannot be sent with the action ${action}`);
    if (count > 1 && result?.value !== undefined) {
      throw invalid(`a result's value belongs to one job, but count is ${count}`);
    }
  }

  /** Stores the results, and then calls `settle`. After a failure, nothing is settled. */
  async store(
    queues: PartitionQueues,
    report: Report,
    settle: () => Promise<readonly RefusedRange[]>,
  ): Promise<readonly RefusedRange[]> {
    const { queue, partition, settlements } = report;
    const storedTokens = new Map<number, number>();
    // A holder that is named without a token may have locked a job again during the write.
    for (;;) {
      const topic = this.#topicOf(queue);
      const { term, jobs } = queues.finishing(queue.number, settlements);
      const missing = jobs.filter(({ offset, token }) => storedTokens.get(offset) !== token);
      if (topic === undefined || missing.length === 0) return await settle();
      const finish = { partition, term, finishedMs: this.#options.partitionClock.wallMs() };
      const entries = missing.map((job) => entryOf(job, finish));
      const stopRenewing = this.#keepLocks(queues, queue, entries);
      await this.#append(topic, entries, report).finally(stopRenewing);
      for (const { offset, token } of missing) storedTokens.set(offset, token);
    }
  }

  async #append(topic: TopicImage, entries: readonly ResultEntry[], { queue, principal }: Report) {
    const { backpressure } = this.#options;
    const call = { principal, timeoutMs: STORE_TIMEOUT_MS, signal: new AbortController().signal };
    const partitions = new QueuePartitions(this.#options, topic.name, call);
    const only = present(topic.partitions[0], "the partition of a results topic");
    const bytes = entries.reduce((sum, entry) => sum + resultBytes(entry), 0);
    const share = this.#shareOf(only);
    const waiting = backpressure.wait(share, bytes, ROOM_WAIT_MS);
    if (waiting !== undefined) await waiting;
    backpressure.take(share, bytes);
    try {
      for (const portion of inPortions(entries, CALL_BYTES)) {
        await partitions.ask(only, ({ results }) => results.append(portion));
      }
    } catch (cause) {
      // The cause's details are left out, or a worker would look for its jobs at the wrong leader.
      const why = CodedError.from(cause).message;
      const message = `the results of queue ${queue.name} cannot be stored right now: ${why}`;
      throw new CodedError("LEADER_NOT_AVAILABLE", message, { cause });
    } finally {
      backpressure.release(share, bytes);
    }
  }

  /** This broker may have no replica of the results, so they count as stuck without a leader. */
  #shareOf(partition: PartitionImage): PartitionShare {
    const { backpressure, leaders } = this.#options;
    let share = this.#shares.get(partition);
    if (share === undefined) {
      share = backpressure.shareOf({
        get isStuck() {
          return leaders.leaderOf(partition.group) === undefined;
        },
      });
      this.#shares.set(partition, share);
    }
    return share;
  }

  /** A worker stops renewing with its report, and a slow write must not make the work run again. */
  #keepLocks(queues: PartitionQueues, { number }: QueueRef, entries: readonly ResultEntry[]) {
    const { timers } = this.#options;
    const renew = (): void => {
      timer = timers.after(RENEW_MS, renew);
      queues.renew(number, [...new Set(entries.map(({ token }) => token))]).catch(() => {
        // The settlement will fail for the same reason.
      });
    };
    let timer: Timer = timers.after(RENEW_MS, renew);
    return () => timer.cancel();
  }
}

/** The fields are listed, because object spread is slow and this runs for every job. */
function entryOf(
  { offset, token, attempt, worker, startedMs, result }: FinishingJob,
  { partition, term, finishedMs }: Pick<ResultEntry, "partition" | "term" | "finishedMs">,
): ResultEntry {
  const { value, isNull, problem } = kept(result);
  return {
    partition,
    offset,
    term,
    token,
    attempt,
    worker,
    startedMs,
    finishedMs,
    isNull,
    problem,
    value,
  };
}

function kept({ value, isNull, problem }: JobResult = NOT_SENT): JobResult {
  if (problem !== undefined) return { problem: problem.slice(0, PROBLEM_LENGTH_MAX) };
  if (value === undefined) return { isNull };
  return value.length > RESULT_BYTES_MAX ? { problem: resultTooLarge(value.length) } : { value };
}

function invalid(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}
