import type { TransactionOutcome } from "@stratalog/transactions";

/** The command that ends a producer's open transaction in a partition. It takes no offset. */
export interface TransactionEnd {
  readonly producerId: number;
  /** A replica that got compacted frames may never have seen the transaction's first batch. */
  readonly firstOffset: number;
  readonly outcome: TransactionOutcome;
}

/** First byte of the command. JSON ones begin with "{", of queues with 0x02, of the archive 0x03. */
export const TRANSACTION_END_TAG = 0x01;

const END_BYTES = 18;
const OUTCOMES: readonly TransactionOutcome[] = ["aborted", "committed"];

/** The tag, the outcome in one byte, then producer id and first offset in 64 bits each. */
export function encodeTransactionEnd(end: TransactionEnd): Uint8Array {
  const view = new DataView(new ArrayBuffer(END_BYTES));
  view.setUint8(0, TRANSACTION_END_TAG);
  view.setUint8(1, OUTCOMES.indexOf(end.outcome));
  view.setBigUint64(2, BigInt(end.producerId));
  view.setBigUint64(10, BigInt(end.firstOffset));
  return new Uint8Array(view.buffer);
}

/** Undefined for a form that this build does not know. */
export function decodeTransactionEnd(payload: Uint8Array): TransactionEnd | undefined {
  if (payload.length !== END_BYTES) return undefined;
  const view = new DataView(payload.buffer, payload.byteOffset, END_BYTES);
  const outcome = OUTCOMES[view.getUint8(1)];
  const producerId = Number(view.getBigUint64(2));
  return outcome && { producerId, firstOffset: Number(view.getBigUint64(10)), outcome };
}
