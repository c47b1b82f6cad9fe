import {
  BATCH_MAGIC,
  baseOffsetOf,
  type BatchHeader,
  decodeBatch,
  magicOf,
  patchProducer,
  totalBytesOf,
  validateBatch,
  withoutTransaction,
} from "@stratalog/record-batch";
import { importError } from "./import-error.ts";

/** One partition's part of the response to a `read_committed` fetch. */
export interface CommittedFetch {
  /** The partition, for messages. */
  readonly label: string;
  readonly fromOffset: number;
  /** Concatenated batches, of which the last may be truncated. They are modified in place. */
  readonly records: Uint8Array;
  readonly aborted: readonly { readonly producerId: number; readonly firstOffset: number }[];
}

/**
 * In every Kafka record format, these first bytes hold the offset, the length and the magic byte.
 */
const PREFIX_BYTES = 17;
/** The last byte of a transaction marker's key has this value for an abort. */
const ABORT_MARKER = 0;
const AS_STORED = {
  maxBytes: Number.POSITIVE_INFINITY,
  controlBatches: "accept",
  sparseBatches: "accept",
} as const;

/**
 * Returns the batches that have committed records, and the offset after the last complete batch.
 * Producer ids are removed from the batches, because they could collide with the target cluster's.
 * That changes the checksum, so the source's checksum is verified first.
 */
export function committedBatches(fetched: CommittedFetch): {
  readonly batches: readonly Uint8Array[];
  readonly nextOffset: number;
  /** The leader epoch of the last whole batch; −1 without one. */
  readonly lastEpoch: number;
} {
  const upcoming = fetched.aborted.toSorted((a, b) => b.firstOffset - a.firstOffset);
  const aborting = new Set<number>();
  const batches: Uint8Array[] = [];
  let nextOffset = fetched.fromOffset;
  let lastEpoch = -1;
  for (const { batch, header } of wholeBatches(fetched)) {
    const endOffset = header.baseOffset + header.lastOffsetDelta + 1;
    for (let next = upcoming.at(-1); next && next.firstOffset < endOffset; next = upcoming.at(-1)) {
      aborting.add(next.producerId);
      upcoming.pop();
    }
    const isAborted = header.isTransactional && aborting.has(header.producerId);
    if (header.isControl) {
      if (isAborted && isAbortMarker(batch)) aborting.delete(header.producerId);
    } else if (!isAborted && header.recordCount > 0 && endOffset > nextOffset) {
      batches.push(withoutProducer(batch, header));
    }
    nextOffset = Math.max(nextOffset, endOffset);
    lastEpoch = header.leaderEpoch;
  }
  return { batches, nextOffset, lastEpoch };
}

function* wholeBatches({ label, records }: CommittedFetch) {
  for (let position = 0; position + PREFIX_BYTES <= records.length;) {
    const end = position + totalBytesOf(records, position);
    if (end > records.length) return;
    const place = `${label} of the source at offset ${baseOffsetOf(records, position)}`;
    if (magicOf(records, position) < BATCH_MAGIC) {
      const advice = "delete these records there, or copy the topic with MirrorMaker";
      const message = `${place} has a record format older than Kafka 0.11: ${advice}`;
      throw importError("UNSUPPORTED_VERSION", message);
    }
    const batch = records.subarray(position, Math.max(position, end));
    const checked = validateBatch(batch, AS_STORED);
    if (!checked.ok) throw importError(checked.code, `${place}: ${checked.message}`);
    yield { batch, header: checked.header };
    position = end;
  }
}

/** Compaction can leave a marker's batch without its record. Such a batch ends no transaction. */
function isAbortMarker(batch: Uint8Array): boolean {
  const [marker] = decodeBatch(batch);
  return marker?.key?.[3] === ABORT_MARKER;
}

function withoutProducer(batch: Uint8Array, header: BatchHeader): Uint8Array {
  if (header.producerId === -1) return batch;
  const plain = header.isTransactional ? withoutTransaction(batch, () => batch) : batch;
  patchProducer(plain, {});
  return plain;
}
