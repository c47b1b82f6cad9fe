import { baseOffsetOf, emptiedBatch, validateBatch } from "@stratalog/record-batch";
import { expect, it } from "vitest";
import { markerBatch, sourceBatch } from "../testing/source-batches.ts";
import { committedBatches } from "./committed-batches.ts";

const of = (producerId: number) => ({ producerId, isTransactional: true });

function read(batches: readonly Uint8Array[], options = {}) {
  const fetched = { label: "t/0", fromOffset: 0, records: Buffer.concat(batches), aborted: [] };
  const { batches: kept, nextOffset } = committedBatches({ ...fetched, ...options });
  return { kept, offsets: kept.map((batch) => baseOffsetOf(batch, 0)), nextOffset };
}

it("leaves out markers and aborted batches, and keeps the same producer's other transactions", () => {
  const log = [
    sourceBatch(0, ["a=1"], of(7)),
    markerBatch(1, 7, "commit"),
    sourceBatch(2, ["a=2"], of(7)),
    sourceBatch(3, ["b=1"], of(8)),
    sourceBatch(4, ["a=3"], of(7)),
    markerBatch(5, 7, "abort"),
    sourceBatch(6, ["a=4"], of(7)),
    markerBatch(7, 7, "commit"),
    markerBatch(8, 8, "commit"),
    sourceBatch(9, ["a=5", "a=6"], of(7)),
    markerBatch(11, 7, "abort"),
  ];
  const aborted = [9, 2].map((firstOffset) => ({ producerId: 7, firstOffset }));
  expect(read(log, { aborted })).toMatchObject({ offsets: [0, 3, 6], nextOffset: 12 });
  // A resumed import begins within the aborted transaction.
  expect(read(log.slice(4), { aborted, fromOffset: 4 }).offsets).toEqual([6]);
});

it("removes the producer, and leaves a right checksum", () => {
  const { kept } = read([
    sourceBatch(0, ["a=1"], of(7)),
    sourceBatch(1, ["a=1"], { producerId: 8 }),
  ]);
  const header = { producerId: -1, isTransactional: false };
  expect(kept.map((batch) => validateBatch(batch, { maxBytes: 100 }))).toMatchObject([
    { header },
    { header },
  ]);
});

it("passes a batch that compaction has emptied, but not one that is cut off", () => {
  const cut = sourceBatch(5, ["a=1"]).subarray(0, -1);
  const log = [emptiedBatch(sourceBatch(0, ["a=1", "a=2"])), cut];
  expect(read(log)).toMatchObject({ offsets: [], nextOffset: 2 });
});

it("gives no new checksum to a damaged batch", () => {
  const batch = sourceBatch(3, ["a=1"], of(7));
  batch[batch.length - 2] ^= 1;
  expect(() => read([batch])).toThrow("t/0 of the source at offset 3: checksum");
});

it("refuses the formats of before Kafka 0.11", () => {
  const batch = sourceBatch(0, ["a=1"]);
  batch[16] = 1;
  expect(() => read([batch])).toThrow("older than Kafka 0.11");
});
