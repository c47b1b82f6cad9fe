import { CodedError } from "@stratalog/base";
import type { PartitionService, ProduceRequest, ProduceResult } from "@stratalog/partition";
import {
  BATCH_HEADER_BYTES,
  checkKeys,
  compressionTypeOf,
  type KeyCheck,
} from "@stratalog/record-batch";
import type { BatchRecoder } from "../ports/batch-recoder.ts";

type Replica = Pick<PartitionService, "produce">;
type Request = ProduceRequest & { readonly topic: string };

/**
 * Passes batches to their partitions in order, and checks the keys of those for compacted topics.
 * A compressed batch is checked in a thread, and later batches of its partition wait for it. The
 * broker's budget of unanswered bytes bounds the queue. Created by `ProduceService`.
 */
export class KeyedAppends {
  readonly #recoder: Pick<BatchRecoder, "checkKeys">;
  /** Resolves when the last waiting batch has reached its partition. */
  readonly #lastTurns = new Map<Replica, Promise<void>>();

  constructor(recoder: Pick<BatchRecoder, "checkKeys">) {
    this.#recoder = recoder;
  }

  append(replica: Replica, request: Request, needsKeys: boolean): Promise<ProduceResult> {
    const checked = needsKeys ? this.#check(request) : request;
    const previous = this.#lastTurns.get(replica);
    if (previous === undefined && !(checked instanceof Promise)) return replica.produce(checked);
    return new Promise((resolve) => {
      const turn = Promise.all([checked, previous]).then(([ready]) => {
        if (this.#lastTurns.get(replica) === turn) this.#lastTurns.delete(replica);
        resolve(replica.produce(ready));
      });
      this.#lastTurns.set(replica, turn);
    });
  }

  /** A refused batch still goes to its partition, which tracks the producer's sequence. */
  #check(request: Request): Request | Promise<Request> {
    const { batch } = request;
    if (batch.length < BATCH_HEADER_BYTES || compressionTypeOf(batch, 0) === "none") {
      return judged(request, checkKeys(batch));
    }
    return this.#recoder.checkKeys(batch).then(
      (check) => judged(request, check),
      // The thread's failure is THROTTLED, which waiting in the partition would not cure.
      (error: unknown) => ({ ...request, waitsForRoom: false, refusal: CodedError.from(error) }),
    );
  }
}

function judged(request: Request, check: KeyCheck): Request {
  const { topic } = request;
  if (!check.ok) {
    return { ...request, refusal: new CodedError(check.code, `${topic}: ${check.message}`) };
  }
  const { keylessCount, firstIndex: recordIndex } = check;
  if (keylessCount === 0) return request;
  const message = `topic ${topic} is compacted, so each record needs a key`;
  const details = { topic, keylessCount, recordIndex };
  return { ...request, refusal: new CodedError("INVALID_REQUEST", message, { details }) };
}
