import { CodedError } from "@stratalog/base";
import type { PartitionService, ProduceRequest, ProduceResult } from "@stratalog/partition";
import {
  BATCH_HEADER_BYTES,
  baseTimestampOf,
  inspectRecords,
  compressionTypeOf,
  type RecordCheck,
  type RecordRules,
} from "@stratalog/record-batch";
import type { BatchRecoder } from "../ports/batch-recoder.ts";
import { RefusedRecords } from "./refused-records.ts";

type Replica = Pick<PartitionService, "produce">;
type Request = ProduceRequest & { readonly topic: string };

/**
 * Passes batches to their partitions in order, and reads the records of those that come with rules.
 * A compressed batch is checked in a thread, and later batches of its partition wait for it. The
 * broker's budget of unanswered bytes bounds the queue.
 */
export class CheckedAppends {
  readonly #recoder: Pick<BatchRecoder, "inspectRecords">;
  /** Resolves when the last waiting batch has reached its partition. */
  readonly #lastSubmits = new Map<Replica, Promise<void>>();

  constructor(recoder: Pick<BatchRecoder, "inspectRecords">) {
    this.#recoder = recoder;
  }

  append(replica: Replica, request: Request, rules?: RecordRules): Promise<ProduceResult> {
    const checked = rules === undefined ? request : this.#check(request, rules);
    const previous = this.#lastSubmits.get(replica);
    if (previous === undefined && !(checked instanceof Promise)) return replica.produce(checked);
    return new Promise((resolve) => {
      const submitted = Promise.all([checked, previous]).then(([ready]) => {
        if (this.#lastSubmits.get(replica) === submitted) this.#lastSubmits.delete(replica);
        resolve(replica.produce(ready));
      });
      this.#lastSubmits.set(replica, submitted);
    });
  }

  /** A refused batch still goes to its partition, which tracks the producer's sequence. */
  #check(request: Request, rules: RecordRules): Request | Promise<Request> {
    const { batch } = request;
    if (batch.length < BATCH_HEADER_BYTES || compressionTypeOf(batch, 0) === "none") {
      return judged(request, rules, inspectRecords(batch, rules));
    }
    return this.#recoder.inspectRecords(batch, rules).then(
      (check) => judged(request, rules, check),
      (error: unknown) => ({ ...request, refusal: CodedError.from(error) }),
    );
  }
}

function judged(request: Request, rules: RecordRules, check: RecordCheck): Request {
  const { topic, batch } = request;
  if (check.ok) {
    const isClean = check.keylessIndexes.length + check.untimelyIndexes.length === 0;
    if (isClean) return { ...request, maxTimestampMs: check.maxTimestampMs };
    return { ...request, refusal: new RefusedRecords(topic, check, rules) };
  }
  if (rules.needsKeys || rules.times !== undefined) {
    return { ...request, refusal: new CodedError(check.code, `${topic}: ${check.message}`) };
  }
  // Only the time was wanted. The topic takes unreadable records, so the first one's has to do.
  const firstMs = baseTimestampOf(batch, 0);
  return Number.isSafeInteger(firstMs) ? { ...request, maxTimestampMs: firstMs } : request;
}
