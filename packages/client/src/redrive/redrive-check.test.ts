import { expect, it } from "vitest";
import { type GroupReading, listEveryGroup, RedriveCheck } from "./redrive-check.ts";

function check(groups: readonly GroupReading[] | undefined): Promise<void> {
  return new RedriveCheck({
    hasKeyIndex: async () => false,
    queuesOn: async () => [],
    groups: async () => groups,
  }).demandOnlyReader({ topic: "orders", group: "shipping" });
}

it.each([
  ["by name", { topics: ["orders"], target: [] }],
  ["by a prefix", { topics: [], target: [{ topic: "orders" }] }],
])("counts a group without offsets whose member reads the topic %s", async (_, member) => {
  const reading = { offsets: [], members: [member] };
  await check([{ groupId: "shipping", ...reading }]);
  await expect(check([{ groupId: "billing", ...reading }])).rejects.toThrow("by group billing.");
});

it("refuses a user from whom readers may be hidden", async () => {
  await expect(check(undefined)).rejects.toThrow("permission to describe all groups");
});

it("lists no groups while a broker that may coordinate some is silent", async () => {
  const listWith = (fenced: boolean) =>
    listEveryGroup(
      [
        { brokerId: 1, fenced: false },
        { brokerId: 2, fenced },
      ],
      async (brokerId) => {
        if (brokerId === 2) throw new Error("no answer");
        return { groups: [{ groupId: "shipping" }] };
      },
    );
  await expect(listWith(false)).rejects.toThrow("broker 2 has not listed its groups");
  expect(await listWith(true)).toEqual(["shipping"]);
});
