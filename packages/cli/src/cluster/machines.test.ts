import { expect, it } from "vitest";
import { majorityWarnings, sharesMachines, sharingWarning } from "./machines.ts";

const on = (machines: string) =>
  machines.split("").map((machine, at) => ({ brokerId: at + 1, machine }));

it("machines matter only where there are several, and one is shared", () => {
  expect(["aab", "aaa", "abc"].map(on).map(sharesMachines)).toEqual([true, false, false]);
  expect(sharesMachines([{ brokerId: 1 }, { brokerId: 2 }])).toBe(false);
});

it("a move gets a warning when it shares a machine without need", () => {
  const warning = "brokers 1, 2 share machine a, and c has no replica";
  expect(sharingWarning(on("aabc"), [1, 2, 3])).toBe(warning);
  expect(sharingWarning(on("aabc"), [1, 3, 4])).toBeUndefined();
  expect(sharingWarning(on("aabb"), [1, 2, 3])).toBeUndefined();
});

it("a machine or rack that groups depend on is named with some of them", () => {
  const machineRisks = [{ machine: "a", groupCount: 9, names: ["controller", "orders/0"] }];
  const rackRisks = [{ rack: "west", groupCount: 1, names: ["orders/1"] }];
  expect(majorityWarnings({ machineRisks, rackRisks })).toEqual([
    "the loss of machine a would leave no majority for controller, orders/0 and 7 more",
    "the loss of rack west would leave no majority for orders/1",
  ]);
});
