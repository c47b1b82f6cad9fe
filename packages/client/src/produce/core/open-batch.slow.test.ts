import { BATCH_RECORDS_MAX, decodeBatch, recordCountOf } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { BatchBuffers } from "./batch-buffers.ts";
import { OpenBatch } from "./open-batch.ts";
import { PartitionQueue } from "./partition-queue.ts";

test("a batch has at most as many records as brokers accept", () => {
  const queue = new PartitionQueue({
    topic: "orders",
    partition: 0,
    kind: "plain",
    buffers: new BatchBuffers({ bufferBytes: 1024, keptBytesMax: 1024 }),
    maxBatchBytes: 15 << 20,
    isIdempotent: false,
    maxInFlight: 5,
  });
  const record = { key: null, value: null, timestampMs: 1 } as const;
  for (let count = 0; count < BATCH_RECORDS_MAX; count++) {
    expect(queue.append(record, 0, undefined).closed).toBe(undefined);
  }
  const { closed } = queue.append(record, 0, undefined);
  expect(closed?.recordCount).toBe(BATCH_RECORDS_MAX);
  expect(recordCountOf(closed?.bytes ?? new Uint8Array(61), 0)).toBe(BATCH_RECORDS_MAX);
  expect(queue.open?.recordCount).toBe(1);
});

test("a batch that outgrows its buffer moves to a larger one of the pool, and returns its own", () => {
  const buffers = new BatchBuffers({ bufferBytes: 256 << 10, keptBytesMax: 1 << 20 });
  const [small, large] = [new Uint8Array(8 << 10), new Uint8Array(16 << 10)];
  for (const buffer of [small, large]) buffers.giveBack(buffer);
  const open = new OpenBatch({ maxBytes: 256 << 10, expectedBytes: 8 << 10, nowMs: 0, buffers });
  const values = [1, 2].map((byte) => new Uint8Array(6_000).fill(byte));
  for (const value of values) open.tryAppend({ key: null, value, timestampMs: 1 });
  const { bytes } = open.seal({ sequence: -1, identity: undefined });
  expect([bytes.buffer === large.buffer, buffers.take(8 << 10)?.buffer === small.buffer]).toEqual([
    true,
    true,
  ]);
  expect([...decodeBatch(bytes)].map(({ value }) => value?.join())).toEqual(
    values.map((value) => value.join()),
  );
});
