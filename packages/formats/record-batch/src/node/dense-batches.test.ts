import * as fc from "fast-check";
import { expect, it } from "vitest";
import { BatchBuilder } from "../core/batch-builder.ts";
import { validateBatch } from "../core/batch-validation.ts";
import { endOffsetOf } from "../core/header.ts";
import type { RecordView } from "../core/record.ts";
import { BatchFilter, emptiedBatch } from "./batch-filter.ts";
import { decodeBatch } from "./codecs.ts";
import { denseBatches } from "./dense-batches.ts";

function sparseBatch(keeps: readonly boolean[]): Uint8Array {
  const builder = new BatchBuilder();
  for (const at of keeps.keys()) {
    const value = at % 3 === 0 ? null : new Uint8Array(10 * at);
    const headers = [{ key: "copy", value }];
    builder.append({ key: Uint8Array.of(at), value, headers, timestampMs: 100 - at });
  }
  const whole = builder.build();
  const left = new BatchFilter().filter(whole, ({ offset }) => keeps[offset] === true);
  const rest = left ?? emptiedBatch(whole);
  return rest === "unreadable" ? expect.unreachable() : rest;
}

function textOf({ offset, timestampMs, key, value, headers }: RecordView): string {
  return [offset, timestampMs, key?.[0], value?.length, headers[0]?.value?.length].join();
}

it("dense batches have the records of a sparse one, whatever the limit", async () => {
  const masks = fc.array(fc.boolean(), { minLength: 1, maxLength: 30, size: "max" });
  await fc.assert(
    fc.property(masks, fc.nat(10), fc.nat(2_000), async (keeps, start, plainBytesMax) => {
      const sparse = sparseBatch(keeps);
      const records: RecordView[] = [];
      for (let fromOffset = start; fromOffset < endOffsetOf(sparse, 0);) {
        const { batches, nextOffset } = await denseBatches(sparse, { fromOffset, plainBytesMax });
        for (const batch of batches) {
          expect(validateBatch(batch, { maxBytes: batch.length }).ok).toBe(true);
          records.push(...decodeBatch(batch));
        }
        expect(nextOffset).toBeGreaterThan(fromOffset);
        fromOffset = nextOffset;
      }
      const wanted = [...decodeBatch(sparse)].filter(({ offset }) => offset >= start);
      expect(records.map(textOf)).toEqual(wanted.map(textOf));
    }),
  );
});
