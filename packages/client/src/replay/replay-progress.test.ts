import { ManualTime } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { ANY_SIZE } from "../fetch/core/batch-size.ts";
import { ProgressMeter } from "./replay-progress.ts";

test("stored batches are joined only while the reader is quick", () => {
  const clock = new ManualTime();
  const meter = new ProgressMeter({ clock, intervalMs: 1_000, onProgress() {} });
  meter.begin([{ topic: "t", partition: 0, start: 0, end: 100 }]);
  const sizes = [1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 50, 50, 1].map((spentMs, position) => {
    clock.advance(spentMs);
    meter.pass(0, position);
    return meter.limit(ANY_SIZE).max;
  });
  expect(sizes).toEqual([1, 2, 4, 8, 16, 32, 64, 128, 256, 256, 1, 1, 2]);
});
