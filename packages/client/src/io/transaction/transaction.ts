import { CodedError } from "@stratalog/base";
import type { ConsumedRecord } from "../../core/consumed-record.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
import type { Uninferred } from "../../core/uninferred.ts";
import type { OffsetCommit } from "../consume/consumer-options.ts";
import type { ProducerRecord } from "../producer/producer-record.ts";
import type { SendBatch } from "../producer/producer-requests.ts";
import type { SendResult } from "../../core/send-result.ts";
import type { OffsetClaim, RunningTransaction } from "./running-transaction.ts";

/** A record, which stands for itself and all before it, or offsets. */
export type OffsetsToCommit = ConsumedRecord<unknown, unknown> | readonly OffsetCommit[];

/** A `Consumer`, as far as a transaction uses it. */
interface ClaimingConsumer {
  readonly assignment: readonly TopicPartition[];
  /** @internal */
  claimOffsets(what: OffsetsToCommit | undefined): OffsetClaim;
}

/** A `Queue`, as far as a transaction uses it. */
interface JobQueue<Job> {
  add(job: Job): Promise<SendResult>;
  /** @internal */
  recordFor(job: Job): Promise<ProducerRecord>;
}

/**
 * The writes of one transaction; the argument of the function of `Producer.transaction`. They need
 * not be awaited: the commit waits for all. One that fails aborts the transaction, even when its
 * error is caught.
 */
export class Transaction<Key = unknown, Value = unknown> {
  readonly #open: RunningTransaction;
  /** Keeps jobs in the order of their calls. */
  #lastJob: Promise<unknown> | undefined;

  /** @internal */
  constructor(open: RunningTransaction) {
    this.#open = open;
  }

  /** Sends a record. Resolves when it is stored; readers get it once the transaction commits. */
  send(record: ProducerRecord<Key, Value>): Promise<SendResult> {
    return this.#open.write((writer) => writer.send(record));
  }

  /** Sends records to a topic; results in the order given. */
  sendBatch(batch: SendBatch<Key, Value>): Promise<readonly SendResult[]> {
    return this.#open.write((writer) => writer.sendBatch(batch));
  }

  /** Adds a job as `queue.add` does, with the queue's serdes. */
  add<Job>(queue: JobQueue<Job>, job: Uninferred<Job>): Promise<SendResult> {
    return this.#open.write(async (writer) => {
      if (typeof queue?.recordFor !== "function") throw notGiven("add", "log.queue");
      const turn = Promise.all([queue.recordFor(job), this.#lastJob]);
      this.#lastJob = turn;
      const [record] = await turn;
      return await writer.send(record);
    });
  }

  /**
   * Commits a consumer's offsets with the transaction: what `consumer.commit(what)` would commit
   * now. The consumer needs a group and `commit: "manual"`. The transaction aborts if another
   * member has one of the partitions by then.
   */
  commitOffsets(consumer: ClaimingConsumer, what?: OffsetsToCommit): Promise<void> {
    return this.#open.write(async () => {
      if (typeof consumer?.claimOffsets !== "function") {
        throw notGiven("commitOffsets", "log.consumer");
      }
      this.#open.claim(consumer.claimOffsets(what));
    });
  }
}

function notGiven(method: string, maker: string): CodedError {
  return new CodedError("INVALID_REQUEST", `the first argument of ${method} is made by ${maker}`);
}
