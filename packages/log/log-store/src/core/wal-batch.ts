import { crc32c } from "@stratalog/record-batch";
import { alignUp } from "./bytes.ts";
import type { SegmentInfo } from "./checkpoint-format.ts";
import type { Frame } from "./frame.ts";
import type { RecordSink } from "./group-state.ts";
import type { StoredHardState } from "./hard-state.ts";
import type { StoredMembership } from "./membership.ts";
import {
  encodeWalBatchHeader,
  checksumSeed,
  WAL_ALIGNMENT_BYTES,
  WAL_BATCH_HEADER_BYTES,
} from "./wal-batch-header.ts";
import { type LogReset, WalRecordTable } from "./wal-records.ts";

interface HardStateChange {
  readonly group: number;
  readonly hardState: StoredHardState | undefined;
}

interface BatchEntry {
  readonly group: number;
  /** Byte of the table at which its record begins. */
  readonly position: number;
  readonly payload: Uint8Array;
}

/** The records of all groups that one group commit writes. */
export class WalBatch implements RecordSink {
  readonly batch: number;
  /** Called in order after the batch is synced. */
  readonly completions: (() => void)[] = [];
  /** The hard states that this batch changes, in order; undefined when the group was dropped. */
  readonly hardStates: HardStateChange[] = [];
  readonly #table: WalRecordTable;
  #entries: BatchEntry[] = [];
  #payloadBytes = 0;

  constructor(batch: number, table = new WalRecordTable()) {
    this.batch = batch;
    this.#table = table;
  }

  get table(): WalRecordTable {
    return this.#table;
  }

  get payloads(): readonly Uint8Array[] {
    return this.#entries.map(({ payload }) => payload);
  }

  get payloadBytes(): number {
    return this.#payloadBytes;
  }

  /** Size in a file, without the hard states that the first batch of a file repeats. */
  get sizeBytes(): number {
    return WAL_BATCH_HEADER_BYTES + this.#table.sizeBytes + this.#payloadBytes;
  }

  get isEmpty(): boolean {
    return this.#table.recordCount === 0;
  }

  addEntry(group: number, frame: Frame): void {
    this.#entries.push({ group, position: this.#table.sizeBytes, payload: frame.payload });
    this.#table.addEntry(group, frame);
    this.#payloadBytes += frame.payload.length;
  }

  /** The groups that have at least this many bytes of payloads in the batch. */
  groupsWith(minBytes: number): readonly number[] {
    if (this.#payloadBytes < minBytes) return [];
    const bytes = new Map<number, number>();
    for (const { group, payload } of this.#entries) {
      bytes.set(group, (bytes.get(group) ?? 0) + payload.length);
    }
    return [...bytes].filter(([, sum]) => sum >= minBytes).map(([group]) => group);
  }

  /** Replaces the payloads of some groups by the synced segments that hold them. */
  leaveOutPayloads(placed: ReadonlyMap<number, readonly SegmentInfo[]>): void {
    for (const { group, position, payload } of this.#entries) {
      if (!placed.has(group)) continue;
      this.#table.markPlaced(position);
      this.#payloadBytes -= payload.length;
    }
    this.#entries = this.#entries.filter(({ group }) => !placed.has(group));
    for (const [group, segments] of placed) this.#table.addSegments(group, segments);
  }

  addHardState(group: number, hardState: StoredHardState): void {
    this.#table.addHardState(group, hardState);
    this.hardStates.push({ group, hardState });
  }

  addTruncate(group: number, from: number, nextOffset: number): void {
    this.#table.addTruncate(group, from, nextOffset);
  }

  addReset(group: number, reset: LogReset): void {
    this.#table.addReset(group, reset);
  }

  addMembership(group: number, membership: StoredMembership): void {
    this.#table.addMembership(group, membership);
  }

  addDrop(group: number, replicaEpoch: number): void {
    this.#table.addDrop(group, replicaEpoch);
    this.hardStates.push({ group, hardState: undefined });
  }
}

/** The fields of a batch that are known only when it is written. */
export interface WalBatchPlace {
  readonly fileNumber: number;
  readonly syncedThrough: number;
  readonly replayFrom: number;
  /** Hard states of all groups before this batch, when it is the first of its file. */
  readonly head: ReadonlyMap<number, StoredHardState> | undefined;
  /** The batch is the last one of a clean stop. */
  readonly isSeal: boolean;
}

/** Encodes a batch as parts for one vectored write. `sizeBytes` is its aligned size in the file. */
export function encodeWalBatch(
  batch: WalBatch,
  place: WalBatchPlace,
): { readonly parts: readonly Uint8Array[]; readonly sizeBytes: number } {
  const head = encodeHead(place.head);
  const table = batch.table.bytes;
  // The table contains every payload's checksum, so the payload bytes are not read again here.
  const headCrc = crc32c(head.bytes, 0, head.bytes.length, checksumSeed(place.fileNumber));
  const header = encodeWalBatchHeader({
    fileNumber: place.fileNumber,
    batch: batch.batch,
    syncedThrough: place.syncedThrough,
    replayFrom: place.replayFrom,
    recordCount: head.recordCount + batch.table.recordCount,
    tableBytes: head.bytes.length + table.length,
    payloadBytes: batch.payloadBytes,
    tableCrc: crc32c(table, 0, table.length, headCrc),
    isHead: place.head !== undefined,
    isSeal: place.isSeal,
  });
  const written = header.length + head.bytes.length + table.length + batch.payloadBytes;
  const sizeBytes = alignUp(written, WAL_ALIGNMENT_BYTES);
  const padding = PADDING.subarray(0, sizeBytes - written);
  return { parts: [header, head.bytes, table, ...batch.payloads, padding], sizeBytes };
}

const PADDING = new Uint8Array(WAL_ALIGNMENT_BYTES);
const NO_HEAD = new WalRecordTable(0);

function encodeHead(head: ReadonlyMap<number, StoredHardState> | undefined): WalRecordTable {
  if (head === undefined) return NO_HEAD;
  const table = new WalRecordTable(0);
  for (const [group, hardState] of head) table.addHardState(group, hardState);
  return table;
}
