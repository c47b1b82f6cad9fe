import { expect, test } from "vitest";
import { ArchiveHarness } from "../testing/archive-harness.ts";

test("an archive is turned off and on while a window of ids needs some records", async () => {
  const harness = await ArchiveHarness.open({ archiveLimits: { resweepMs: 2_000 } });
  harness.firstNeededOffset = 4;
  harness.append(8);
  await harness.run(12);
  harness.update({ isOn: false, generation: 1 });
  harness.append(2);
  await harness.run(2);
  await harness.time.advanceAsync(100_000);
  expect(harness.status.isOverdue).toBe(false);

  harness.canRenew = false;
  harness.update({ isOn: true });
  await harness.run(2);
  expect(harness.status.overdueReason).toContain("message.id.window.ms");
  expect(harness.ranges()).not.toEqual([]);

  harness.canRenew = true;
  await harness.run(15);
  expect(harness.part.state).toMatchObject({ turn: 1, startOffset: 4, endOffset: 10 });
  expect(harness.status).toMatchObject({ isOverdue: false, trouble: undefined });
  expect(harness.ranges()).toEqual([]);
  harness.firstNeededOffset = undefined;
  harness.partition.replica.forgetBelow(8);
  expect(await harness.replay(4)).toEqual([4, 5, 6, 7, 8, 9]);
});
