import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { LostStreams } from "./lost-streams.ts";

/** The seconds at which streams are given up, if each is as silent as the one before it. */
async function lossesIn(seconds: number, { usesEntry = true, answers = true } = {}) {
  const time = new ManualTime();
  const call = () => (answers ? Promise.resolve({}) : Promise.reject(new Error("no answer")));
  const cluster = {
    environment: { clock: time },
    usesEntry: () => usesEntry,
    broker: () => ({ call }),
  };
  const lost = new LostStreams(cluster);
  const losses: number[] = [];
  for (let second = 1; second <= seconds; second++) {
    await time.advanceAsync(1_000);
    if (lost.check(1, 1_000 * (second - (losses.at(-1) ?? 0)))) losses.push(second);
  }
  return losses;
}

it("gives the first stream up soon, and has more patience with an overloaded broker", async () => {
  expect(await lossesIn(300)).toEqual([13, 33, 109]);
});

it("keeps a direct stream, and one whose broker answers no call either", async () => {
  expect(await lossesIn(300, { usesEntry: false })).toEqual([]);
  expect(await lossesIn(300, { answers: false })).toEqual([]);
});
