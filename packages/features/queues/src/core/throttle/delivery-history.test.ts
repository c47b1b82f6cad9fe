import { SeededRandom } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { VarintReader, VarintWriter } from "../varints.ts";
import { DeliveryHistory } from "./delivery-history.ts";

it.each([3, 3_000])("a long history with gaps up to %d ms is small and errs late", (gapMs) => {
  const random = new SeededRandom(testSeed());
  const [written, writer] = [new DeliveryHistory(), new VarintWriter()];
  let nowMs = 0;
  const times = Array.from({ length: 50_000 }, () => {
    nowMs += Math.floor(random.fraction() * gapMs);
    written.add(nowMs, 1);
    return nowMs;
  });
  written.write(writer);
  expect(writer.length).toBeLessThan(16_384);
  const history = DeliveryHistory.read(new VarintReader(writer.toBytes()));
  for (let nth = 1; nth <= times.length; nth += 97) {
    const [trueMs = 0, keptMs] = [times.at(-nth), history.timeOfNewest(nth)];
    expect(keptMs).toBeGreaterThanOrEqual(trueMs);
    expect(keptMs - trueMs).toBeLessThanOrEqual((nowMs - trueMs) / 64);
    expect(history.countSince(keptMs)).toBeGreaterThanOrEqual(nth);
    expect(history.countSince(keptMs + 1)).toBeLessThan(nth);
  }
});
