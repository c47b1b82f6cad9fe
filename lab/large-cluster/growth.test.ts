import { expect, it } from "vitest";
import { growthsOf } from "./growth.ts";
import type { Reading } from "./load-meter.ts";

/** Every load grows with the number of brokers, but the bytes of the first one with its square. */
function readingOf(count: number): Reading {
  const brokers = Array.from({ length: count }, (_, at) => {
    return { messages: count, bytes: at === 0 ? count ** 2 : count, tasks: count, cpuMs: count };
  });
  return { simulatedMs: 1, brokers, subjects: new Map() };
}

it("finds one broker whose load grows with the square of the cluster", () => {
  const growths = growthsOf(readingOf(10), readingOf(30), 3);
  expect(growths.filter(({ isTooFast }) => isTooFast)).toMatchObject([
    { measure: "bytes", broker: "busiest", small: 100, large: 900, exponent: expect.closeTo(2) },
  ]);
});
