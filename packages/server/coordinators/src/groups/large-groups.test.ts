import { beforeEach, describe, expect, it } from "vitest";
import { billingCluster, billingSteps } from "../testing/billing-group.ts";
import type { CoordinatorCluster } from "../testing/coordinator-cluster.ts";
import { FakeMember } from "../testing/fake-member.ts";

const COUNT = 200;

let cluster: CoordinatorCluster;
let coordinator;
let members: FakeMember[];
const { coordinatorOf } = billingSteps(() => cluster);
const group = () => [...cluster.broker(coordinator).coordinators.ledGroups()][0];
const messageCount = () => members.reduce((sum, { heard }) => sum + heard.length, 0);

/** A millisecond apart, so that the commands do not share a log entry by chance. */
async function inTurn(some, step) {
  for (const member of some) {
    step(member);
    await cluster.run(1);
  }
  await cluster.run(1_000);
}

beforeEach(async () => {
  cluster = await billingCluster();
  cluster.createTopic("wide", 2 * COUNT);
  coordinator = await coordinatorOf("billing");
  members = Array.from({ length: COUNT }, (_, index) => new FakeMember(cluster, "billing", index));
  for (const member of members) member.topics = ["wide"];
  await inTurn(members, (member) => member.joinAt(coordinator));
});

describe("a large group", () => {
  it("starts and shrinks with few rebalances, and few messages for each member", async () => {
    expect(members.map(({ owned }) => owned.length)).toEqual(Array(COUNT).fill(2));
    expect(group().groupEpoch).toBeLessThan(COUNT / 5);
    expect(messageCount()).toBeLessThan(15 * COUNT);
    const { groupEpoch } = group();
    await inTurn(members.splice(COUNT / 2), (member) => member.leave());
    expect(new Set(members.flatMap(({ owned }) => owned)).size).toBe(2 * COUNT);
    expect(group().groupEpoch - groupEpoch).toBeLessThan(10);
  });

  it("tells only the members that a change concerns, and is then stable", async () => {
    const leaving = members.splice(0, 1);
    const before = messageCount();
    await inTurn(leaving, (member) => member.leave());
    expect(messageCount() - before).toBe(2);
    const describing = cluster.broker(coordinator).coordinators.describeGroup("billing");
    await cluster.run(100);
    const { state, groupEpoch, members: described } = await describing;
    expect(state).toBe("stable");
    expect(new Set(described.map(({ memberEpoch }) => memberEpoch))).toEqual(new Set([groupEpoch]));
  });

  it("is described a few times when all of its members ask", async () => {
    const { coordinators } = cluster.broker(coordinator);
    const answers = [];
    await inTurn(members, () => answers.push(coordinators.describeGroup("billing")));
    expect(new Set(await Promise.all(answers)).size).toBeLessThan(10);
  });

  it("sends members with queued commands to the next coordinator", async () => {
    members[0].leave();
    await cluster.run(10);
    const late = new FakeMember(cluster, "billing", COUNT);
    late.joinAt(coordinator);
    cluster.failOver(coordinator);
    await cluster.run(1_000);
    expect(late.heard.map(({ type }) => type)).toEqual(["moved"]);
  });
});
