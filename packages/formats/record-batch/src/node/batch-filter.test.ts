import { expect, test } from "vitest";
import { BatchBuilder } from "../core/batch-builder.ts";
import { validateBatch } from "../core/batch-validation.ts";
import { replaceRecords } from "../core/codec.ts";
import { readBatchHeader } from "../core/header.ts";
import { FOREIGN_BATCHES } from "../testing/foreign-batches.ts";
import { BatchFilter, emptiedBatch } from "./batch-filter.ts";
import { compressBatch, decodeBatch } from "./codecs.ts";

const PRODUCER = { producerId: 7, producerEpoch: 1, baseSequence: 40 };

function fourRecords(): Uint8Array {
  const builder = new BatchBuilder(PRODUCER);
  for (const timestampMs of [10, 30, 90, 20]) {
    const key = Uint8Array.of(timestampMs);
    builder.append({
      key,
      value: new Uint8Array(200),
      headers: [{ key: "h", value: key }],
      timestampMs,
    });
  }
  return builder.build();
}

function described(batch: Uint8Array): readonly string[] {
  return [...decodeBatch(batch)].map(({ offset, timestampMs, key, value, headers }) =>
    [offset, timestampMs, key?.join(), value?.join(), headers.length].join(" "),
  );
}

function withOddOffsets(batch: Uint8Array): Uint8Array {
  const rest =
    new BatchFilter().filter(batch, ({ offset }) => offset % 2 === 1) ?? emptiedBatch(batch);
  if (rest === "unreadable") expect.unreachable();
  expect(described(rest)).toEqual(
    described(batch).filter((line) => Number.parseInt(line) % 2 === 1),
  );
  expect(validateBatch(rest, { maxBytes: 1 << 20, sparseBatches: "accept" }).ok).toBe(true);
  return rest;
}

test.each(["none", "gzip", "zstd"] as const)(
  "a batch keeps its place and codec %s",
  async (compression) => {
    const rest = withOddOffsets(await compressBatch(fourRecords(), compression));
    const header = {
      ...PRODUCER,
      compression,
      lastOffsetDelta: 3,
      recordCount: 2,
      maxTimestamp: 30,
    };
    expect(readBatchHeader(rest, 0)).toMatchObject(header);
  },
);

test.each(FOREIGN_BATCHES)("a batch of $name does not grow", ({ bytes }) => {
  expect(withOddOffsets(bytes).length).toBeLessThanOrEqual(bytes.length);
});

test("a batch with malformed records is unreadable, and none of them counts", () => {
  const batch = fourRecords();
  const first = batch.subarray(61, 61 + 215);
  for (const records of [batch.subarray(61, -1), Buffer.concat([first, first, first, first])]) {
    const malformed = replaceRecords(batch, "none", records);
    expect(new BatchFilter().filter(malformed, () => expect.unreachable())).toBe("unreadable");
  }
});
