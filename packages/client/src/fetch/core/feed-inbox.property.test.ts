import {
  BatchBuilder,
  BatchFilter,
  compressBatch,
  JoinedBatches,
  patchBaseOffset,
} from "@stratalog/record-batch";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { BatchReader, rewoundTo } from "./batch-reader.ts";
import { ANY_SIZE, AS_STORED, batchSizeOf } from "./batch-size.ts";
import { FeedInbox } from "./feed-inbox.ts";
import { releaseRuns } from "./record-run.ts";

const origin = { topic: "t", partition: 0, serdes: { key: undefined, value: undefined } };

const storedBatch = fc.record({
  /** Which of its records compaction has left. */
  kept: fc.oneof(
    fc.constant([true]),
    fc.array(fc.constant(true), { minLength: 1, maxLength: 9 }),
    fc.array(fc.boolean(), { minLength: 1, maxLength: 9 }),
  ),
  compression: fc.constantFrom("none", "none", "none", "gzip", "lz4"),
  gapBefore: fc.constantFrom(0, 0, 0, 3),
  endsArrival: fc.constantFrom(false, false, false, true),
});
const storedBatches = fc.array(storedBatch, { minLength: 1, maxLength: 30 });
const size = fc.oneof(
  fc.constantFrom(AS_STORED, ANY_SIZE),
  fc.integer({ min: 1, max: 12 }).map((max) => batchSizeOf({ max })),
  fc.integer({ min: 1, max: 12 }).map((max) => batchSizeOf({ max, whole: true })),
);

/** Arrays of joined batches, and the offsets of the records in each stored batch. */
async function logOf(plans) {
  const [arrays, offsetsByBatch]: [Uint8Array[][], number[][]] = [[[]], []];
  let end = 0;
  for (const { kept, compression, gapBefore, endsArrival } of plans) {
    const base = end + gapBefore;
    const builder = new BatchBuilder();
    for (const at of kept.keys()) {
      const value = Buffer.from(String(base + at).padStart(40, "0"));
      builder.tryAppend({ key: null, value, timestampMs: 7 * (base + at) }, 10_000);
    }
    const whole = await compressBatch(builder.build(), compression);
    patchBaseOffset(whole, 0, base);
    end = base + kept.length;
    const left = new BatchFilter().filter(whole, ({ offset }) => kept[offset - base]);
    if (typeof left !== "object") continue;
    offsetsByBatch.push([...kept.keys()].filter((at) => kept[at]).map((at) => base + at));
    arrays.at(-1)?.push(left);
    if (endsArrival) arrays.push([]);
  }
  return { arrays: arrays.map((some) => Buffer.concat(some)), offsetsByBatch, end };
}

function inboxOf(arrays: readonly Uint8Array[], from: number, end: number) {
  const counts = { heldBytes: 0, recordCount: 0, batchCount: 0 };
  const share = { release: (sizeBytes) => (counts.heldBytes -= sizeBytes), want() {} };
  const inbox = new FeedInbox(origin, {
    watchesFetches: false,
    fetched(_at, _sizeBytes, { count }, batchCount) {
      counts.recordCount += count;
      counts.batchCount += batchCount;
    },
  });
  let position = from;
  for (const bytes of [...arrays, new Uint8Array()]) {
    const batches = new JoinedBatches(bytes);
    const arrival = { batches, from: position, share, arrivedMs: 0, next: undefined };
    position = Math.max(position, bytes.length === 0 && !arrays.includes(bytes) ? end : 0);
    position = Math.max(position, batches.endOffset);
    counts.heldBytes += bytes.length;
    inbox.add({ ...arrival, end: position });
  }
  return { inbox, counts };
}

function offsetsOf(range): number[] {
  const reader = new BatchReader(origin, range);
  const offsets: number[] = [];
  for (let record; (record = reader.next()) !== undefined; offsets.push(record.position)) {
    expect([Number(record.text()), record.timestamp]).toEqual([
      record.position,
      7 * record.position,
    ]);
  }
  return offsets;
}

test("every size gives each record of a range once, and frees all bytes", async () => {
  const sizes = fc.array(size, { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(
      storedBatches,
      sizes,
      fc.tuple(fc.nat(12), fc.nat(12)),
      fc.array(fc.boolean(), { minLength: 1 }),
      async (plans, sizes, [from, cut], repacks) => {
        const { arrays, offsetsByBatch, end } = await logOf(plans);
        const to = Math.max(from, end - cut);
        const wanted = offsetsByBatch
          .map((offsets) => offsets.filter((offset) => offset >= from && offset < to))
          .filter((offsets) => offsets.length > 0);
        const left = wanted.flat();
        const { inbox, counts } = inboxOf(arrays, from, end);
        let position = from;
        for (
          let round = 0, first;
          (first = inbox.take(sizes[round % sizes.length], { to }));
          round++
        ) {
          const { max, isExact, isWhole } = sizes[round % sizes.length];
          const offsets = offsetsOf(first);
          let count = 0;
          for (let run = first; run; run = run.next)
            [count, position] = [count + run.count, run.end];
          expect(count).toBe(offsets.length);
          releaseRuns(first);
          if (repacks[round % repacks.length]) {
            inbox.repack();
            expect(inbox.unpackedBytes).toBe(0);
          }
          if (count === 0) continue;
          if (isWhole) {
            const filledAt = left[Math.min(max, left.length) - 1];
            expect(offsets.at(-1)).toBe(wanted.find((each) => each.includes(filledAt))?.at(-1));
          } else if (isExact) expect(count).toBe(Math.min(max, left.length));
          else expect(wanted.map((each) => each.at(-1))).toContain(offsets.at(-1));
          if (max === 1)
            expect(wanted.some((each) => offsets.every((at) => each.includes(at)))).toBe(true);
          expect(offsets).toEqual(left.splice(0, count));
          expect([first.from, position]).toEqual([offsets[0], (offsets.at(-1) ?? 0) + 1]);
          const half = Math.floor(count / 2);
          expect(offsetsOf(rewoundTo(offsets[half], first))).toEqual(offsets.slice(half));
        }
        expect([left, position, inbox.isEmpty, inbox.recordCount]).toEqual([[], to, true, 0]);
        const [recordCount, batchCount] = [wanted.flat().length, wanted.length];
        expect(counts).toMatchObject({ heldBytes: 0, recordCount });
        // Batches before the range are counted only when they are joined with one inside it.
        if (from === 0) expect(counts.batchCount).toBe(batchCount);
      },
    ),
    { numRuns: 300 },
  );
});

test("clearing frees the bytes that no reader has", async () => {
  await fc.assert(
    fc.property(storedBatches, size, async (plans, size) => {
      const { arrays, end } = await logOf(plans);
      const { inbox, counts } = inboxOf(arrays, 0, end);
      const taken = inbox.take(size, { to: Infinity });
      inbox.clear();
      releaseRuns(taken);
      expect([counts.heldBytes, inbox.take(size, { to: Infinity })]).toEqual([0, undefined]);
    }),
  );
});

test("the records before a damaged batch are delivered, and nothing after it", async () => {
  const single = { kept: [true], compression: "none", gapBefore: 0, endsArrival: false };
  const { arrays, end } = await logOf(Array(5).fill(single));
  await fc.assert(
    fc.property(fc.integer({ min: 21, max: 100 }), size, async (at, size) => {
      const bytes = Buffer.from(arrays[0]);
      bytes[(3 * bytes.length) / 5 + at] ^= 1;
      const { inbox } = inboxOf([bytes], 0, end);
      const read: number[] = [];
      while (read.length < 3) read.push(...offsetsOf(inbox.take(size, { to: Infinity })));
      expect(read).toEqual([0, 1, 2]);
      for (const _try of [1, 2]) {
        expect(() => inbox.take(size, { to: Infinity })).toThrow(
          "t/0 after offset 3 cannot be read",
        );
      }
    }),
  );
});
