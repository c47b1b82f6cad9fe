import * as fc from "fast-check";
import { expect, test } from "vitest";
import { BatchBuilder } from "./batch-builder.ts";
import { patchLogAppendTime } from "./batch-time.ts";
import { crc32cPortable, useNativeCrc32c } from "./crc32c.ts";
import { ATTRIBUTES_POSITION, patchBaseOffset } from "./header.ts";
import { JoinedBatches } from "./joined-batches.ts";
import { plainSection, RecordCursor } from "./record-cursor.ts";

const CRC_POSITION = ATTRIBUTES_POSITION - 4;
const builder = new BatchBuilder();
builder.append({ key: null, value: new Uint8Array(250).fill(7), timestampMs: 1 });
const batch = builder.build();
const threeBatches = () => Uint8Array.of(...batch, ...batch, ...batch);

test("verifies intact batches with one call of the native checksum", () => {
  const sizes = [];
  useNativeCrc32c((bytes, start, end, seed) => {
    sizes.push(end - start);
    return crc32cPortable(bytes, start, end, seed);
  });
  expect(new JoinedBatches(threeBatches())).toMatchObject({ isDamaged: false, recordCount: 3 });
  expect(sizes).toEqual([3 * batch.length]);
});

test.each([[[0]], [[1]], [[2]], [[1, 2]]])(
  "ends before the first damaged batch, whichever byte is wrong in the batches %j",
  (damaged) => {
    for (let at = CRC_POSITION; at < batch.length; at++) {
      const bytes = threeBatches();
      for (const index of damaged) bytes[index * batch.length + at] ^= 1 << (at % 8);
      expect(new JoinedBatches(bytes).intactBytes).toBe(damaged[0] * batch.length);
    }
  },
);

test("ends before a batch that is cut off", () => {
  for (let size = batch.length; size < 2 * batch.length; size++) {
    expect(new JoinedBatches(threeBatches().subarray(0, size)).intactBytes).toBe(batch.length);
  }
});

function recordsOf(cursor: RecordCursor) {
  const records = [];
  while (cursor.next()) records.push(cursor.view());
  return records;
}

test("one cursor over joined batches reads what a cursor for each does, up to a flipped bit", async () => {
  const time = fc.integer({ min: 0, max: 2 ** 42 });
  const record = fc.record({
    key: fc.option(fc.uint8Array()),
    value: fc.option(fc.uint8Array()),
    timestampMs: time,
  });
  const plan = fc.tuple(
    fc.array(record, { minLength: 1 }),
    fc.maxSafeNat(),
    fc.option(time, { freq: 2 }),
  );
  const property = fc.property(fc.array(plan, { minLength: 2 }), fc.nat(), (plans, bit) => {
    const batches = plans.map(([records, offset, appendedMs]) => {
      const each = new BatchBuilder();
      for (const input of records) each.append(input);
      const bytes = Buffer.from(each.build());
      patchBaseOffset(bytes, 0, offset);
      if (appendedMs !== null) patchLogAppendTime(bytes, appendedMs);
      return bytes;
    });
    const last = batches.pop();
    last[CRC_POSITION + ((bit >> 3) % (last.length - CRC_POSITION))] ^= 1 << (bit & 7);
    const joined = new JoinedBatches(Buffer.concat([...batches, last]));
    const separate = batches.flatMap((bytes) =>
      recordsOf(new RecordCursor(plainSection(bytes, 0))),
    );
    expect(recordsOf(joined.cursorOver(0, joined.intactBytes))).toEqual(separate);
  });
  await fc.assert(property);
});
