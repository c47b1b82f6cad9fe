import type { BatchRange, BatchRead } from "@stratalog/log-store";
import { decodeBatch, patchBaseOffset } from "@stratalog/record-batch";
import { expect, it } from "vitest";
import { eventBatch } from "../testing/index-harness.ts";
import { RecordPicker } from "./record-picker.ts";

/** A log on a disk, with batches of four records. It overwrites the memory that is released. */
class DiskLog {
  heldCount = 0;
  heldCountMax = 0;
  readCount = 0;
  unreadableOffset = Infinity;
  compactedBelow = 0;

  async readBatches({ fromOffset }: BatchRange): Promise<BatchRead> {
    if (fromOffset >= this.unreadableOffset) throw new Error("unreadable");
    this.readCount++;
    this.heldCountMax = Math.max(this.heldCountMax, ++this.heldCount);
    await new Promise(setImmediate);
    const batch = eventBatch([{}, {}, {}, {}]);
    const baseOffset = Math.max(this.compactedBelow, fromOffset - (fromOffset % 4));
    patchBaseOffset(batch, 0, baseOffset);
    const release = (): void => {
      this.heldCount--;
      batch.fill(0);
    };
    const nextOffset = baseOffset + 4;
    return { kind: "batches", batches: [batch], bytes: batch.length, nextOffset, release };
  }

  /** Each batch that is requested takes a millisecond. */
  async pick(offsets: readonly number[], maxBytes = Infinity, maxMs = Infinity) {
    const clock = { monotonicMs: () => this.readCount };
    const source = { log: this, clock, endOffset: Infinity, inflate: async (batch) => batch };
    const { batches } = await new RecordPicker(source, offsets).pick(maxBytes, maxMs);
    await new Promise(setImmediate);
    expect(this.heldCount).toBe(0);
    return batches.flatMap((batch) => Array.from(decodeBatch(batch), ({ offset }) => offset));
  }
}

const scattered = Array.from({ length: 40 }, (_, at) => 5 * at);

it("reads a limited number of batches ahead, each once, in both directions", async () => {
  for (const offsets of [scattered, scattered.toReversed()]) {
    const log = new DiskLog();
    expect(await log.pick(offsets)).toEqual(offsets);
    expect(log).toMatchObject({ readCount: 40, heldCountMax: 13 });
  }
});

it("copies whole batches and parts of batches before it releases them", async () => {
  const offsets = [0, 1, 2, 3, 4, 6, 9, 11, 12, 20];
  expect(await new DiskLog().pick(offsets)).toEqual(offsets);
});

it("leaves out records whose batches were compacted away", async () => {
  const log = new DiskLog();
  log.compactedBelow = 8;
  expect(await log.pick([1, 5, 9, 14])).toEqual([9, 14]);
});

it("stops reading when its time is over, but not before the first batch", async () => {
  const log = new DiskLog();
  expect(await log.pick(scattered, Infinity, 20)).toEqual(scattered.slice(0, 8));
  expect(log.readCount).toBe(20);
  expect(await log.pick(scattered, Infinity, 0)).toEqual([0]);
});

it("fails for an unreadable batch only when the page needs it", async () => {
  const log = new DiskLog();
  log.unreadableOffset = 20;
  expect(await log.pick(scattered, 1)).toEqual([0]);
  await expect(log.pick(scattered)).rejects.toThrow("unreadable");
});
