import { assert } from "@stratalog/base";
import { isTransactional, type RecordInput } from "@stratalog/record-batch";
import type { BatchBuffers } from "./batch-buffers.ts";
import { OpenBatch } from "./open-batch.ts";
import type { ProduceBatch } from "./produce-batch.ts";

/** Limits of the parts of a batch. */
export interface SplitOptions {
  /** Largest part; a single larger record gets its own part. */
  readonly maxBytes: number;
  readonly buffers: BatchBuffers;
  /** When set, the records for which it holds share no part with the others. */
  readonly isRefused?: ((record: RecordInput) => boolean) | undefined;
}

/**
 * Splits a batch into smaller ones, in order. Waiters move with their records; listeners of the
 * whole batch are called when all parts are stored or given up. The parts have the sequence number
 * -1 until `BatchSequencer.replace` assigns theirs.
 */
export function splitBatch(
  batch: ProduceBatch,
  records: Iterable<RecordInput>,
  { maxBytes, buffers, isRefused }: SplitOptions,
): readonly ProduceBatch[] {
  const expectedBytes = isRefused === undefined ? maxBytes : 0;
  const kind = { buffers, isTransactional: isTransactional(batch.bytes, 0) };
  const open = (): OpenBatch =>
    new OpenBatch({ maxBytes, expectedBytes, nowMs: batch.createdMs, ...kind });
  let part = open();
  const opened = [part];
  let recordIndex = 0;
  const waiters = batch.waiters[Symbol.iterator]();
  let wasApart: boolean | undefined;
  for (const record of records) {
    const isApart = isRefused?.(record) === true;
    const isBoundary = isApart !== (wasApart ?? isApart);
    wasApart = isApart;
    const { waiter, tag } = waiters.next().value ?? {};
    if (isBoundary || !part.tryAppend(record, waiter, tag)) {
      part = open();
      opened.push(part);
      part.tryAppend(record, waiter, tag);
    }
    if (batch.named?.has(recordIndex) === true) part.noteNamed();
    recordIndex++;
  }
  assert(recordIndex === batch.recordCount, "a batch was split into more or fewer records");
  for (const each of opened) each.hasIds = batch.hasIds;
  const parts = opened.map((each) => each.seal({ sequence: -1, identity: undefined }));
  shareListeners(batch.settledListeners, parts);
  return parts;
}

function shareListeners(listeners: readonly (() => void)[], parts: readonly ProduceBatch[]): void {
  let restCount = parts.length;
  const settle = (): void => {
    restCount--;
    if (restCount === 0) for (const listener of listeners) listener();
  };
  for (const part of parts) part.settledListeners.push(settle);
}
