import { serverDefinition } from "@stratalog/protocol";
import { describe, expect, it } from "vitest";
import { groupDescriptions } from "./group-descriptions.ts";

const members = Array.from({ length: 500 }, (_, index) => {
  const owned = index === 0 ? [] : [{ topic: "orders", partitions: [index] }];
  const clientAddress = index === 300 ? "" : "127.0.0.1";
  return { memberId: String(index), clientAddress, owned, target: index === 400 ? [] : owned };
});
const group = { groupId: "billing", members, offsets: [{ topic: "orders", offset: 1 }] };

describe("the description of a large group", () => {
  it("is encoded once for all calls that share it", () => {
    const descriptionOf = groupDescriptions(1);
    const { responseSerialize } = serverDefinition("GroupService")["DescribeGroup"];
    const encode = () => responseSerialize(descriptionOf(group, false));
    expect(new Set([encode(), encode(), encode()]).size).toBe(1);
  });

  it("has, when brief, only some owners and those that hold up others", () => {
    const brief = groupDescriptions(1)(group, true);
    expect(brief.members.map(({ memberId }) => memberId)).toEqual(["1", "2", "300", "400"]);
    expect(brief.offsets).toEqual([]);
  });
});
