import {
  type AbortedRange,
  baseOffsetOf,
  belongsToTransaction,
  isInRanges,
  producerEpochOf,
  producerIdOf,
} from "@stratalog/record-batch";
import { decodeTransactionEnd, TRANSACTION_END_TAG } from "./transaction-end.ts";
import { TransactionTable } from "./transaction-table.ts";

/** What the frames of a log alone tell of its transactions, without a replica or a snapshot. */
export class TransactionScan {
  /** Whether a repair has given up entries, which may have been the ends of transactions. */
  hasLostEntries = false;
  readonly #table = new TransactionTable();
  /** By producer, the transactions whose end was in a hole. The end of a later one shows that. */
  readonly #unended = new Map<number, AbortedRange[]>();

  /** The first offset of the oldest transaction whose end was not among the frames. */
  get undecidedOffset(): number | undefined {
    let offset = this.#table.oldest?.firstOffset ?? Infinity;
    for (const [first] of this.#unended.values()) offset = Math.min(offset, first?.[1] ?? offset);
    return Number.isFinite(offset) ? offset : undefined;
  }

  /** Takes the next frame of the log. Any frames may be missing in between. */
  take(frame: {
    readonly kind: string;
    readonly baseOffset: number;
    readonly payload: Uint8Array;
  }): void {
    const { kind, baseOffset, payload } = frame;
    this.hasLostEntries ||= kind === "lost";
    if (kind === "data" && belongsToTransaction(payload, 0)) {
      const writer = { producerId: producerIdOf(payload, 0), epoch: producerEpochOf(payload, 0) };
      this.#table.applyBatch({ ...writer, firstOffset: baseOffset });
    } else if (kind === "command" && payload[0] === TRANSACTION_END_TAG) {
      const end = decodeTransactionEnd(payload);
      if (end === undefined) return;
      const { producerId, firstOffset } = end;
      const start = this.#table.open.get(producerId)?.firstOffset ?? firstOffset;
      if (start < firstOffset) {
        const earlier = this.#unended.get(producerId) ?? [];
        this.#unended.set(producerId, [...earlier, [producerId, start, firstOffset]]);
      }
      this.#table.applyEnd(end, baseOffset);
    }
  }

  /** A batch outside of transactions counts as committed. Ask after the last frame. */
  outcomeOf(batch: Uint8Array): "committed" | "aborted" | "undecided" {
    if (!belongsToTransaction(batch, 0)) return "committed";
    if (this.#table.isAborted(batch)) return "aborted";
    const [producerId, offset] = [producerIdOf(batch, 0), baseOffsetOf(batch, 0)];
    const isOpen = offset >= (this.#table.open.get(producerId)?.firstOffset ?? Infinity);
    const isUnended = isInRanges(this.#unended.get(producerId) ?? [], offset);
    return isOpen || isUnended ? "undecided" : "committed";
  }
}
