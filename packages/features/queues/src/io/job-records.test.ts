import { expect, it } from "vitest";
import { offsetsOf, QueueHarness } from "../testing/queue-harness.ts";

const jobsOf = (sizes: readonly number[]) => sizes.map((size) => ({ value: "x".repeat(size) }));

it.each([
  ["in a batch of its own", [50_000]],
  ["at the start of a batch", [50_000, 10]],
])("a job above the byte limit, %s, comes alone and loses no attempt", async (_, sizes) => {
  const queue = await QueueHarness.open();
  await queue.add(jobsOf([10]));
  await queue.add(jobsOf(sizes));
  const take = () => queue.take(9, { maxBytes: 10_000 });
  expect(offsetsOf(await take())).toEqual([0]);
  expect((await take())?.jobs).toMatchObject([{ offset: 1, count: 1, attempt: 1 }]);
});

it("the header of a cut batch counts towards the byte limit", async () => {
  const queue = await QueueHarness.open();
  await queue.add(jobsOf([5_000, 5_000, 5_000]));
  expect((await queue.take(3, { maxBytes: 10_050 }))?.bytes).toBeLessThanOrEqual(10_050);
});
