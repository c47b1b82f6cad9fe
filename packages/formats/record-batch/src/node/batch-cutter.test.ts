import { present } from "@stratalog/base";
import { expect, it } from "vitest";
import { BatchBuilder } from "../index.ts";
import { BatchCutter } from "./batch-cutter.ts";

it("cuts the same records when it walks only to them, also in a batch with gaps", () => {
  const builder = new BatchBuilder({});
  for (let size = 0; size < 200; size += 25) {
    builder.append({ key: null, value: new Uint8Array(size), headers: [], timestampMs: 1 });
  }
  const dense = builder.build();
  const kept = [1, 4, 5, 7].map((offset) => ({ offset, count: 1 }));
  const sparse = present(BatchCutter.of(dense), "a cutter").cut(kept, Infinity).batch;
  for (const batch of [dense, sparse]) {
    const whole = present(BatchCutter.of(batch), "a cutter");
    for (let offset = 0; offset < 8; offset++) {
      const ranges = [{ offset, count: 2 }];
      const part = BatchCutter.of(batch, offset, offset + 2);
      expect(part?.cut(ranges, Infinity)).toEqual(whole.cut(ranges, Infinity));
    }
  }
});
