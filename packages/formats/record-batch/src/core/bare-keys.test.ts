import * as fc from "fast-check";
import { expect, it } from "vitest";
import { openBatch } from "../node/codecs.ts";
import { BareKeys } from "./bare-keys.ts";
import { BatchBuilder } from "./batch-builder.ts";
import { BATCH_HEADER_BYTES } from "./header.ts";

const keys = new BareKeys();
const field = fc.option(
  fc.constantFrom(0, 1, 2, 63, 64, 4_000).map((size) => new Uint8Array(size)),
);
const records = fc.array(fc.record({ key: field, value: field, timestampMs: fc.nat() }), {
  minLength: 1,
  maxLength: 4,
});

function batchOf(inputs: readonly Parameters<BatchBuilder["append"]>[0][]): Uint8Array {
  const builder = new BatchBuilder();
  for (const input of inputs) builder.append(input);
  return builder.build();
}

function scanned(batch: Uint8Array): unknown {
  const length = keys.scan(batch);
  if (length === undefined) return undefined;
  const { offsetDeltas, keyStarts, keyLengths, tombstones } = keys;
  const columns = [offsetDeltas, keyStarts, keyLengths, tombstones];
  return Array.from({ length }, (_, at) => columns.map((column) => column[at]));
}

function byCursor(batch: Uint8Array): unknown {
  const opened = openBatch(batch);
  if (!opened.ok) return undefined;
  const { cursor } = opened;
  const found = [];
  while (cursor.next()) {
    found.push([cursor.offset, cursor.keyStart, cursor.keyLength, Number(cursor.valueLength < 0)]);
  }
  return cursor.isCorrupt ? undefined : found;
}

it("finds what a cursor finds in records without headers", async () => {
  await fc.assert(
    fc.property(records.map(batchOf), (batch) => {
      expect(scanned(batch)).toEqual(byCursor(batch));
    }),
  );
});

it("leaves records with headers to a cursor", () => {
  const headers = [{ key: "", value: null }];
  expect(scanned(batchOf([{ key: null, value: null, timestampMs: 0, headers }]))).toBeUndefined();
});

it("never reads a changed byte in another way than a cursor", () => {
  const inputs = [null, Uint8Array.of(1, 0)].map((key) => ({ key, value: key, timestampMs: 0 }));
  const whole = batchOf(inputs);
  for (let at = BATCH_HEADER_BYTES - 4; at < whole.length; at++) {
    for (let byte = 0; byte < 256; byte++) {
      const batch = whole.with(at, byte);
      expect(scanned(batch) ?? byCursor(batch), `${byte} at ${at}`).toEqual(byCursor(batch));
    }
  }
});
