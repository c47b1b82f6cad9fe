import { brokerId } from "@stratalog/base";
import { expect, it } from "vitest";
import { ClusterDisks } from "./cluster-disks.ts";
import { CYCLE_MS } from "./peaks.ts";

const [ONE, TWO] = [brokerId(1), brokerId(2)];

function disk(id: string, replicaBytes: number, freeBytes = 100 - replicaBytes) {
  return { id, totalBytes: 100, freeBytes, replicaBytes, heldBytes: replicaBytes };
}

function watch() {
  const disks = new ClusterDisks();
  const report = (nowMs: number, ...all: ReturnType<typeof disk>[]) =>
    disks.update(
      [ONE, TWO],
      new Map(all.map((each, index) => [brokerId(index + 1), { disk: each }])),
      nowMs,
    );
  return { disks, report };
}

it("takes brokers on one file system for one disk, however full it is", () => {
  const { disks, report } = watch();
  report(0, disk("a", 9, 1), disk("a", 0, 1));
  expect([disks.useOf(ONE), disks.useOf(TWO)]).toEqual([0.9, 0.9]);
  expect([disks.areSeveral, disks.isHeavy(ONE, true)]).toEqual([false, false]);
});

it("counts old files as room, and remembers a broker that does not answer", () => {
  const { disks, report } = watch();
  report(0, disk("a", 0), { ...disk("b", 40, 10), heldBytes: 90 });
  report(1_000, disk("a", 0));
  expect(disks.useOf(TWO)).toBe(0.4);
});

it("keeps the mark of a heavy disk without a report, and near its threshold", () => {
  const { disks, report } = watch();
  const marks = () => [disks.isHeavy(ONE, false), disks.isHeavy(ONE, true)];
  expect(marks()).toEqual([false, true]);
  report(0, disk("a", 32), disk("b", 0));
  expect(marks()).toEqual([true, true]);
  report(1, disk("a", 28), disk("b", 0));
  expect(marks()).toEqual([false, true]);
  report(2, disk("a", 20), disk("b", 0));
  expect(marks()).toEqual([false, false]);
});

it("ignores a short loss of capacity, and remembers a long one for a cycle", () => {
  const { disks, report } = watch();
  for (const [nowMs, freeBytes, capacityBytes, lowCapacityBytes] of [
    [0, 90, 100, 100],
    [31_000, 40, 100, 100],
    [62_000, 40, 50, 50],
    [CYCLE_MS, 90, 100, 50],
    [3 * CYCLE_MS, 90, 100, 100],
  ] as const) {
    report(nowMs, disk("a", 10, freeBytes));
    expect(disks.of(ONE)).toMatchObject({ capacityBytes, lowCapacityBytes });
  }
});
