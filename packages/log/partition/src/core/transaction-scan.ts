import { belongsToTransaction, producerEpochOf, producerIdOf } from "@stratalog/record-batch";
import { decodeTransactionEnd, TRANSACTION_END_TAG } from "./transaction-end.ts";
import { TransactionTable } from "./transaction-table.ts";

/** What the frames of a log alone tell of its transactions, without a replica or a snapshot. */
export class TransactionScan {
  readonly #table = new TransactionTable();

  /** The first offset of the oldest transaction whose end was not among the frames. */
  get undecidedOffset(): number | undefined {
    return this.#table.oldest?.firstOffset;
  }

  /** Takes the next frame of the log. */
  take(frame: {
    readonly kind: string;
    readonly baseOffset: number;
    readonly payload: Uint8Array;
  }): void {
    const { kind, baseOffset, payload } = frame;
    if (kind === "data" && belongsToTransaction(payload, 0)) {
      const writer = { producerId: producerIdOf(payload, 0), epoch: producerEpochOf(payload, 0) };
      this.#table.applyBatch({ ...writer, firstOffset: baseOffset });
    } else if (kind === "command" && payload[0] === TRANSACTION_END_TAG) {
      const end = decodeTransactionEnd(payload);
      if (end !== undefined) this.#table.applyEnd(end, baseOffset);
    }
  }

  isAborted(batch: Uint8Array): boolean {
    return this.#table.isAborted(batch);
  }
}
