import type { BatchRange, BatchRead, RecordRead, RecordRequest } from "@stratalog/log-store";
import { assert } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import {
  decodeBatch,
  endOffsetOf,
  baseOffsetOf,
  maxTimestampOf,
  pickRecords,
} from "@stratalog/record-batch";
import { baseTimestampOf } from "@stratalog/record-batch/testing";
import type { RetentionSegment } from "../core/retention.ts";
import type { ReplicaLog } from "../ports/replica-log.ts";

/** A replica's log in memory, with write methods for a fake Raft group. */
export class MemoryLog implements ReplicaLog {
  readonly frames: Frame[] = [];
  readonly hardState = { commit: 0 };
  logStartOffset = 0;
  appliedIndex = 0;
  keptFromIndex = Number.POSITIVE_INFINITY;
  /** "later" makes reads asynchronous and lets them join batches, like reads from a disk. */
  readMode: "now" | "later" = "now";
  /** Result of `segments`. */
  files: readonly RetentionSegment[] = [];
  firstIndex = 1;

  get lastIndex(): number {
    return this.firstIndex - 1 + this.frames.length;
  }

  get nextOffset(): number {
    const last = this.frames.at(-1);
    return last === undefined ? this.logStartOffset : last.baseOffset + last.span;
  }

  get sizeBytes(): number {
    return this.frames.reduce((sum, frame) => sum + frame.byteLength, 0);
  }

  append(fields: Omit<Frame, "index" | "baseOffset" | "byteLength">): Frame {
    const frame: Frame = {
      ...fields,
      index: this.lastIndex + 1,
      baseOffset: this.nextOffset,
      byteLength: 40 + fields.payload.byteLength,
    };
    this.frames.push(frame);
    return frame;
  }

  truncateFrom(index: number): void {
    assert(index > this.hardState.commit, "committed frames are never truncated");
    this.frames.splice(index - this.firstIndex);
  }

  /** Removes the frames below an index, with their segments. */
  dropBelow(index: number): void {
    this.frames.splice(0, index - this.firstIndex);
    this.firstIndex = index;
  }

  /** Replaces the log with an empty one that continues a leader's snapshot. */
  restartAfter(end: { readonly index: number; readonly nextOffset: number }): void {
    this.dropBelow(end.index + 1);
    this.frames.length = 0;
    this.logStartOffset = end.nextOffset;
    this.hardState.commit = end.index;
  }

  setLogStart(offset: number): void {
    this.logStartOffset = Math.max(this.logStartOffset, offset);
  }

  readBatches(range: BatchRange): BatchRead | Promise<BatchRead> {
    const read = this.#read(range);
    if (this.readMode === "now") return read;
    const joins = range.mayJoin === true && read.kind === "batches" && read.batches.length > 1;
    return Promise.resolve(joins ? { ...read, batches: [Buffer.concat(read.batches)] } : read);
  }

  /** Reads one batch at a time. */
  async readRecords({ offsets, inflate }: RecordRequest): Promise<RecordRead> {
    const [fromOffset = 0] = offsets;
    const read = await this.readBatches({ fromOffset, endOffset: Infinity, maxBytes: 1 });
    const [batch] = read.kind === "batches" ? read.batches : [];
    if (batch === undefined || baseOffsetOf(batch, 0) > fromOffset) {
      return { records: [], sizeBytes: 0, count: 1 };
    }
    const own = offsets.filter(
      (one) => baseOffsetOf(batch, 0) <= one && one < endOffsetOf(batch, 0),
    );
    const ascending = own.toSorted((a, b) => a - b);
    const picked = pickRecords(await inflate(batch), ascending, (bytes) => bytes);
    const records = ascending[0] === fromOffset ? picked : picked.toReversed();
    const sizeBytes = records.reduce((sum, { bytes }) => sum + bytes.length, 0);
    return { records, sizeBytes, count: own.length };
  }

  async findByTimestamp(
    timestampMs: number,
    endOffset: number,
  ): Promise<{ readonly offset: number; readonly timestampMs: number } | undefined> {
    for (const frame of this.frames) {
      if (frame.kind !== "data" || frame.baseOffset + frame.span > endOffset) continue;
      assert(baseTimestampOf(frame.payload, 0) <= maxTimestampOf(frame.payload, 0), "timestamps");
      for (const record of decodeBatch(frame.payload, 0)) {
        if (record.timestampMs < timestampMs || record.offset < this.logStartOffset) continue;
        return { offset: record.offset, timestampMs: record.timestampMs };
      }
    }
    return undefined;
  }

  async findNewest(
    endOffset: number,
  ): Promise<{ readonly offset: number; readonly timestampMs: number } | undefined> {
    const visible = this.frames
      .filter(({ kind, baseOffset, span }) => kind === "data" && baseOffset + span <= endOffset)
      .flatMap(({ payload }) => [...decodeBatch(payload, 0)])
      .filter(({ offset }) => offset >= this.logStartOffset);
    const timestampMs = Math.max(...visible.map((record) => record.timestampMs));
    const newest = visible.find((record) => record.timestampMs === timestampMs);
    return newest && { offset: newest.offset, timestampMs };
  }

  epochOf(offset: number): number {
    return this.frames.findLast(({ baseOffset }) => baseOffset <= offset)?.term ?? 0;
  }

  endOfEpoch(epoch: number): { readonly epoch: number; readonly endOffset: number } | undefined {
    const last = this.frames.findLast(({ term }) => term <= epoch);
    if (epoch > (this.frames.at(-1)?.term ?? 0)) return undefined;
    return last && { epoch: last.term, endOffset: last.baseOffset + last.span };
  }

  segments(): readonly RetentionSegment[] {
    return this.files;
  }

  #read({ fromOffset, endOffset, maxBytes }: BatchRange): BatchRead {
    if (fromOffset < this.logStartOffset) return { kind: "below-log-start" };
    const batches: Uint8Array[] = [];
    let bytes = 0;
    let nextOffset = fromOffset;
    for (const frame of this.frames) {
      if (frame.span === 0 || frame.baseOffset + frame.span <= fromOffset) continue;
      if (frame.baseOffset + frame.span > endOffset) break;
      if (batches.length > 0 && bytes + frame.payload.byteLength > maxBytes) break;
      batches.push(frame.payload);
      bytes += frame.payload.byteLength;
      nextOffset = frame.baseOffset + frame.span;
    }
    return { kind: "batches", batches, bytes, nextOffset };
  }
}
