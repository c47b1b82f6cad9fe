import type { DescribeGroupResponse, GroupMember } from "@stratalog/protocol";
import { describe, expect, it } from "vitest";
import { whyIdle } from "./idle-member.ts";

function member(memberId: string, fields: Partial<GroupMember>): GroupMember {
  return {
    memberId,
    instanceId: "",
    clientId: "shop",
    clientAddress: "10.0.0.1:5",
    memberEpoch: 1,
    topics: ["orders"],
    topicPrefixes: [],
    owned: [],
    target: [],
    expiresInMs: 45_000,
    ...fields,
  };
}

function groupOf(...members: readonly GroupMember[]): DescribeGroupResponse {
  return {
    groupId: "billing",
    state: "stable",
    groupEpoch: 1,
    assignmentEpoch: 1,
    assignor: "uniform",
    members,
    offsets: [],
    coordinatorId: 1,
  };
}

const self = member("me", {});
const one = [{ topic: "orders", partitions: [0] }];
const two = [{ topic: "orders", partitions: [0, 1] }];

describe("a member without partitions waits", () => {
  it("for a member that ended without closing, with the time left", () => {
    const gone = member("a", { clientAddress: "", owned: one, target: one, expiresInMs: 7_200 });
    const text = "member a (shop) exited without closing; its partitions will be reassigned in 8 s";
    expect(whyIdle(groupOf(self, gone), "me")).toEqual({ isWait: true, text });
    const older = { ...gone, expiresInMs: 0 };
    expect(whyIdle(groupOf(self, older), "me").text).toMatch(
      /reassigned when its session times out$/,
    );
  });

  it("for a member that still has to give partitions up", () => {
    const busy = member("a", { owned: two, target: one });
    expect(whyIdle(groupOf(busy, self), "me")).toMatchObject({
      isWait: true,
      text: expect.stringContaining("member a (shop at 10.0.0.1:5) must hand over") as string,
    });
  });

  it("for the coordinator, when no member has partitions", () => {
    const text = "the coordinator has not assigned any yet";
    expect(whyIdle(groupOf(self), "me")).toEqual({ isWait: true, text });
  });

  it("for partitions that the coordinator has already given it", () => {
    const [assigned, other] = [
      member("me", { target: one }),
      member("a", { owned: one, target: one }),
    ];
    for (const group of [groupOf(assigned), groupOf(assigned, other)]) {
      expect(whyIdle(group, "me")).toEqual({ isWait: true, text: "its assignment is on the way" });
    }
  });

  it("for nothing, when the other members own all partitions", () => {
    const owner = member("a", { owned: one, target: one });
    expect(whyIdle(groupOf(self, owner), "me")).toMatchObject({ isWait: false });
  });
});
