import { TRANSACTION_END_TAG } from "./transaction-end.ts";

/**
 * The command before a transaction's first batch in a partition. It has the transaction's number,
 * for which a batch has no field. It takes no offset, and opens nothing without that batch.
 */
export interface TransactionBegin {
  readonly producerId: number;
  readonly number: number;
}

const BEGIN_BYTES = 18;
/** Stands where an end has its outcome. Both share their tag, so compaction removes them alike. */
const BEGIN = 2;

/** The tag, the byte `BEGIN`, then producer id and number in 64 bits each. */
export function encodeTransactionBegin({ producerId, number }: TransactionBegin): Uint8Array {
  const view = new DataView(new ArrayBuffer(BEGIN_BYTES));
  view.setUint8(0, TRANSACTION_END_TAG);
  view.setUint8(1, BEGIN);
  view.setBigUint64(2, BigInt(producerId));
  view.setBigUint64(10, BigInt(number));
  return new Uint8Array(view.buffer);
}

/** Undefined for any other command with that tag. */
export function decodeTransactionBegin(payload: Uint8Array): TransactionBegin | undefined {
  if (payload.length !== BEGIN_BYTES || payload[1] !== BEGIN) return undefined;
  const view = new DataView(payload.buffer, payload.byteOffset, BEGIN_BYTES);
  return { producerId: Number(view.getBigUint64(2)), number: Number(view.getBigUint64(10)) };
}
