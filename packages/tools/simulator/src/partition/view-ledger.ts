import { present } from "@stratalog/base";
import { type KeyedRecord, keyedRecords } from "@stratalog/log-store/testing";
import type { Frame } from "@stratalog/raft-host";
import { must } from "../raft/violation.ts";

/**
 * The full log of a compacted partition. A replica compacts only what it has applied, so the first
 * delivery of an entry has all of its records.
 */
export class ViewLedger {
  /** The last committed record of each key. */
  readonly last = new Map<string | null, KeyedRecord>();
  /** Entries that reached a replica after their batch was removed. */
  gapCount = 0;
  readonly #frames: Frame[] = [];
  readonly #records: KeyedRecord[] = [];

  /** Checks a delivered frame, and returns it as it was before any compaction. */
  restore(frame: Frame): Frame {
    const original = this.#frames[frame.index - 1];
    if (original === undefined) this.#add(frame);
    // Compaction also removes the commands that end transactions.
    if (original === undefined || (original.kind !== "data" && frame.kind !== "gap")) return frame;
    const { term, baseOffset, span } = original;
    const isSame = frame.term === term && frame.baseOffset === baseOffset && frame.span === span;
    must(isSame, `compaction keeps terms and offsets: index ${frame.index}`);
    if (frame.kind === "gap") this.gapCount++;
    else this.checkedRecords(frame.payload);
    return original;
  }

  /** The records of a batch, which must be the committed ones of their offsets. */
  checkedRecords(batch: Uint8Array): readonly KeyedRecord[] {
    const records = keyedRecords(batch);
    for (const { offset, timestampMs, key, value } of records) {
      const known = present(this.#records[offset], `record ${offset}`);
      const isSame =
        known.timestampMs === timestampMs && known.key === key && known.value === value;
      must(isSame, `compaction changes no record: offset ${offset}`);
    }
    return records;
  }

  #add(frame: Frame): void {
    const records = frame.kind === "data" ? keyedRecords(frame.payload) : [];
    must(records.length === frame.span, `only applied entries are compacted: ${frame.index}`);
    this.#frames.push(frame);
    this.#records.push(...records);
    for (const record of records) this.last.set(record.key, record);
  }
}
