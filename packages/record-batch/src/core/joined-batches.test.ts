import { expect, test } from "vitest";
import { BatchBuilder } from "./batch-builder.ts";
import { crc32cPortable, useNativeCrc32c } from "./crc32c.ts";
import { ATTRIBUTES_POSITION } from "./header.ts";
import { JoinedBatches } from "./joined-batches.ts";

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
