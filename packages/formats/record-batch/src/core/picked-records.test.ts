import { expect, it } from "vitest";
import { decodeBatch } from "../node/codecs.ts";
import { BatchBuilder } from "./batch-builder.ts";
import { validateBatch } from "./batch-validation.ts";
import { patchBaseOffset } from "./header.ts";
import { pickRecords, sparseBatchesOf } from "./picked-records.ts";

function batchAt(baseOffset: number, timestampMs: number): Uint8Array {
  const builder = new BatchBuilder();
  const headers = [{ key: "h", value: Uint8Array.of(9) }];
  builder.append({ key: null, value: Uint8Array.of(1), timestampMs });
  builder.append({ key: Uint8Array.of(2), value: new Uint8Array(200), timestampMs: 5 });
  builder.append({ key: Uint8Array.of(3), value: null, headers, timestampMs });
  const batch = builder.build();
  patchBaseOffset(batch, 0, baseOffset);
  return batch;
}

it("joins records of several batches, and starts another batch where offsets are too far apart", () => {
  const sources = [batchAt(7, 2 ** 45), batchAt(2 ** 31, -1), batchAt(2 ** 31 + 5, 0)];
  const wanted = sources.flatMap((batch) => [...decodeBatch(batch)].filter((_, at) => at !== 1));
  const picked = sources.flatMap((batch, at) => {
    const offsets = wanted.slice(2 * at, 2 * at + 2).map(({ offset }) => offset);
    return pickRecords(batch, offsets, (bytes) => bytes);
  });
  const batches = sparseBatchesOf(picked);
  const rules = { maxBytes: Infinity, sparseBatches: "accept" } as const;
  expect(batches.map((batch) => validateBatch(batch, rules).ok)).toEqual([true, true]);
  expect(batches.flatMap((batch) => [...decodeBatch(batch)])).toEqual(wanted);
  const backwards = sparseBatchesOf(picked.toReversed()).toReversed();
  expect(backwards.flatMap((batch) => [...decodeBatch(batch)])).toEqual(wanted);
});
