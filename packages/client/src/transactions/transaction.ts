import { CodedError } from "@stratalog/base";
import { inTransaction, signalOptions } from "../core/options/call-options.ts";
import { takeOptions } from "../core/options/option-check.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { Uninferred } from "../core/uninferred.ts";
import type { OffsetClaim, OffsetsToCommit } from "../groups/transactional-offsets.ts";
import { placed, type ProducerRecord } from "../produce/producer-record.ts";
import type { SendBatch } from "../produce/producer-requests.ts";
import { type CallPartition, lastArgument } from "../produce/send-options.ts";
import type { SendResult } from "../core/send-result.ts";
import type { JobTiming } from "../queues/job-timing.ts";
import type { RunningTransaction } from "./running-transaction.ts";

/** The part of a {@link Consumer} that a transaction uses. */
interface ClaimingConsumer {
  /** The partitions that are currently assigned to the consumer. */
  readonly assignment: readonly TopicPartition[];
  /** @internal */
  claimOffsets(what: OffsetsToCommit | undefined): OffsetClaim;
}

/** The part of a {@link Queue} that a transaction uses. */
interface JobQueue<Job> {
  /** Adds a job. */
  add(job: Job): Promise<SendResult>;
  /** @internal */
  recordFor(job: Job, options?: JobTiming): Promise<ProducerRecord>;
}

const SEND_OPTIONS = inTransaction(lastArgument("tx.send"));
const SEND_BATCH_OPTIONS = inTransaction(lastArgument("tx.sendBatch"));
const COMMIT_OFFSETS_OPTIONS = inTransaction(signalOptions("tx.commitOffsets"));

/**
 * The `tx` object that {@link Producer.transaction} passes to your function. You do not have to
 * await its writes, because the commit waits for all of them. A write that fails aborts the
 * transaction, even if you catch the error.
 */
export class Transaction<Key = unknown, Value = unknown> {
  readonly #open: RunningTransaction;
  /** Keeps jobs in the order of their calls. */
  #lastJob: Promise<unknown> | undefined;

  /** @internal */
  constructor(open: RunningTransaction) {
    this.#open = open;
  }

  /**
   * Aborts when the transaction can no longer commit: after its timeout or a failed write, or when
   * the call's signal aborts or the producer closes. Your function is not interrupted, so pass this
   * signal to its other work, and check it before external side effects.
   */
  get signal(): AbortSignal {
    return this.#open.signal;
  }

  /**
   * Sends a record, and resolves once it is stored. Readers see it after the transaction commits.
   */
  send(record: ProducerRecord<Key, Value>): Promise<SendResult>;
  send(record: ProducerRecord<Key, Value>, options?: object): Promise<SendResult> {
    return this.#open.write((writer) => {
      const { partition } = takeOptions<CallPartition>(SEND_OPTIONS, options);
      return writer.send(placed(record, partition));
    });
  }

  /** Sends records to one topic, and resolves with their results in the same order. */
  sendBatch(batch: SendBatch<Key, Value>): Promise<readonly SendResult[]>;
  sendBatch(batch: SendBatch<Key, Value>, options?: object): Promise<readonly SendResult[]> {
    return this.#open.write((writer) => {
      const taken = takeOptions<CallPartition>(SEND_BATCH_OPTIONS, options);
      return writer.sendBatch(placed(batch, taken.partition));
    });
  }

  /** Adds a job to a queue as part of the transaction, using the queue's serdes. */
  add<Job>(queue: JobQueue<Job>, job: Uninferred<Job>, options?: JobTiming): Promise<SendResult> {
    return this.#open.write(async (writer) => {
      if (typeof queue?.recordFor !== "function") throw notGiven("add", "log.queue");
      const prepared = Promise.all([queue.recordFor(job, options), this.#lastJob]);
      this.#lastJob = prepared;
      const [record] = await prepared;
      return await writer.send(record);
    });
  }

  /**
   * Commits a consumer's offsets as part of the transaction. It takes the offsets that
   * `consumer.commit(what)` would commit now. The consumer must have `commit: "manual"` and a group
   * in the same cluster. The transaction aborts if one of the partitions has moved to another
   * member since its records were read.
   */
  commitOffsets(consumer: ClaimingConsumer, what?: OffsetsToCommit): Promise<void>;
  commitOffsets(
    consumer: ClaimingConsumer,
    what?: OffsetsToCommit,
    options?: object,
  ): Promise<void> {
    return this.#open.write(async () => {
      takeOptions(COMMIT_OFFSETS_OPTIONS, options);
      if (typeof consumer?.claimOffsets !== "function") {
        throw notGiven("commitOffsets", "log.consumer");
      }
      await this.#open.claim(consumer.claimOffsets(what));
    });
  }
}

function notGiven(method: string, maker: string): CodedError {
  return new CodedError(
    "INVALID_REQUEST",
    `the first argument of ${method} must come from ${maker}`,
  );
}
