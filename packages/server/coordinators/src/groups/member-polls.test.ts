import { beforeEach, describe, expect, it } from "vitest";
import { CoordinatorCluster } from "../testing/coordinator-cluster.ts";
import { FakeMember } from "../testing/fake-member.ts";
import { PollingMember } from "../testing/polling-member.ts";

const GROUP = "billing";

let cluster: CoordinatorCluster;

beforeEach(async () => {
  cluster = new CoordinatorCluster(3);
  cluster.createTopic("orders", 4);
  const found = cluster.broker(1).coordinators.findCoordinator(GROUP, { timeoutMs: 500 });
  await cluster.run(100);
  await cluster.host();
  await cluster.run(50);
  await found;
});

function leader() {
  return cluster.brokers.find(({ coordinators }) => coordinators.leads(GROUP))!;
}

const sorted = (...lists: readonly (readonly number[])[]) => lists.flat().toSorted((a, b) => a - b);

/** Lets members send heartbeats for a while. */
async function heartbeats(members: readonly PollingMember[], rounds = 4): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    for (const member of members) await member.poll();
    await cluster.run(5_000);
  }
}

it("members without a stream share a group with those that have one", async () => {
  const [one, two] = [new PollingMember(cluster, GROUP, 1), new PollingMember(cluster, GROUP, 2)];
  await heartbeats([one]);
  expect(one.owned).toEqual([0, 1, 2, 3]);
  await heartbeats([one, two]);
  expect(sorted(one.owned, two.owned)).toEqual([0, 1, 2, 3]);
  expect(one.owned).toHaveLength(2);
  const streaming = new FakeMember(cluster, GROUP, 3);
  await streaming.join();
  for (let round = 0; round < 4; round++) {
    await heartbeats([one, two], 1);
    streaming.ping();
  }
  expect(sorted(one.owned, two.owned, streaming.owned)).toEqual([0, 1, 2, 3]);
  expect(streaming.owned).not.toEqual([]);
  const described = leader().coordinators.describeGroup(GROUP);
  await cluster.run(20);
  expect((await described).members.map(({ clientAddress }) => clientAddress).toSorted()).toEqual([
    "127.0.0.1",
    "127.0.0.1",
    "127.0.0.1:1",
  ]);
});

it("a partition is given to another member only when its owner has given it up", async () => {
  const [one, two] = [new PollingMember(cluster, GROUP, 1), new PollingMember(cluster, GROUP, 2)];
  await heartbeats([one]);
  await two.poll();
  expect(two.owned).toEqual([]);
  await one.poll();
  await two.poll();
  expect([one.owned.length, two.owned]).toEqual([2, []]);
  await one.poll();
  await two.poll();
  expect(two.owned).toHaveLength(2);
});

it("a new coordinator goes on with what members have, also in the middle of a change", async () => {
  const [one, two] = [new PollingMember(cluster, GROUP, 1), new PollingMember(cluster, GROUP, 2)];
  await heartbeats([one]);
  await two.poll();
  await one.poll();
  cluster.failOver(leader().id);
  await cluster.run(50);
  await heartbeats([one, two]);
  expect([one.owned.length, two.owned.length]).toEqual([2, 2]);
  expect([...one.refusals, ...two.refusals]).toEqual([]);
});

it.each([
  ["between two heartbeats of the other", () => Promise.resolve()],
  [
    "when the answer that gave them to the other is lost",
    (other: PollingMember) => other.poll("unheard"),
  ],
])("a member that is restarted gets its partitions back %s", async (_, meanwhile) => {
  const stays = new PollingMember(cluster, GROUP, 1);
  let restarted = new PollingMember(cluster, GROUP, 2);
  await heartbeats([stays, restarted]);
  // A new coordinator knows what its predecessor has sent.
  for (const isMoved of [false, true]) {
    await restarted.poll("leave");
    await meanwhile(stays);
    restarted = new PollingMember(cluster, GROUP, isMoved ? 4 : 3);
    await restarted.poll();
    if (isMoved) cluster.failOver(leader().id);
    await cluster.run(50);
    await heartbeats([stays, restarted], 2);
    expect([stays.owned.length, restarted.owned.length]).toEqual([2, 2]);
  }
  expect(stays.refusals).toEqual([]);
});

it("a member that changes its subscription twice in a row gets the last one", async () => {
  cluster.createTopic("second", 1);
  cluster.createTopic("third", 3);
  const member = new PollingMember(cluster, GROUP, 1);
  await heartbeats([member]);
  for (const topic of ["second", "third"]) {
    member.change({ topics: [topic] });
    await member.poll();
  }
  expect(member.owned).toEqual([0, 1, 2]);
});

it("a member may take as long to give partitions up as it has asked for", async () => {
  const slow = new PollingMember(cluster, GROUP, 1, { rebalanceTimeoutMs: 3_600_000 });
  await slow.poll();
  const known = leader().coordinators.kafkaGroups.subscriptionOf(GROUP, slow.memberId);
  expect(known?.rebalanceTimeoutMs).toBe(3_600_000);
});

it("an empty list of topics or an empty expression subscribes to nothing", async () => {
  const member = new PollingMember(cluster, GROUP, 1, { topics: undefined, topicPattern: "" });
  for (const topics of [[], ["orders"], []]) {
    await heartbeats([member], 1);
    member.change({ topics });
    await heartbeats([member], 2);
    expect(member.owned).toHaveLength(4 * topics.length);
  }
  expect(member.refusals).toEqual([]);
});

describe("the assignor of a group", () => {
  async function assignor(): Promise<string> {
    const described = leader().coordinators.describeGroup(GROUP);
    await cluster.run(20);
    return (await described).assignor;
  }

  it("is the one that most of its present members ask for", async () => {
    const memberOf = (number: number, wanted?: string) => {
      return new PollingMember(cluster, GROUP, number, { assignor: wanted });
    };
    const [any, range] = [memberOf(1), memberOf(2, "range")];
    const uniform = [memberOf(3, "uniform"), memberOf(4, "uniform")];
    const seen: string[] = [];
    for (const member of [any, range, ...uniform]) {
      await member.poll();
      seen.push(await assignor());
    }
    for (const member of [...uniform, range]) {
      await member.poll("leave");
      seen.push(await assignor());
    }
    expect(seen.join()).toBe("uniform,range,range,uniform,uniform,range,uniform");
  });

  it("follows a member of the SDK too, and outlasts a change of its subscription", async () => {
    const polling = new PollingMember(cluster, GROUP, 1, { assignor: "range" });
    await polling.poll();
    polling.change({ topics: [] });
    await polling.poll();
    expect(await assignor()).toBe("range");
    await polling.poll("leave");
    await new FakeMember(cluster, GROUP, 2).join();
    expect(await assignor()).toBe("uniform");
  });
});

it("members leave at once, time out, and are told to join again", async () => {
  const [one, two] = [new PollingMember(cluster, GROUP, 1), new PollingMember(cluster, GROUP, 2)];
  await heartbeats([one, two]);
  await two.poll("leave");
  await heartbeats([one]);
  expect(one.owned).toEqual([0, 1, 2, 3]);
  await cluster.run(46_000);
  await one.poll();
  expect(one.refusals).toEqual(["UNKNOWN_MEMBER"]);
  await heartbeats([one]);
  expect(one.owned).toEqual([0, 1, 2, 3]);
});

it("a regular expression also finds topics that are created later", async () => {
  const changes = { topics: undefined, topicPattern: "(orders|mail)[.-].+" };
  const member = new PollingMember(cluster, GROUP, 1, changes);
  await heartbeats([member]);
  expect(member.owned).toEqual([]);
  cluster.createTopic("mail-eu", 2);
  cluster.createTopic("mail", 1);
  await cluster.run(500);
  await heartbeats([member]);
  expect(member.owned).toEqual([0, 1]);
  cluster.failOver(leader().id);
  await cluster.run(50);
  cluster.createTopic("orders.eu", 3);
  await cluster.run(500);
  await heartbeats([member]);
  expect(member.owned).toHaveLength(5);
});

it("a static name has one holder, until it is released", async () => {
  const named = (number: number) => {
    return new PollingMember(cluster, GROUP, number, { instanceId: "till-1" });
  };
  const [one, two] = [named(1), named(2)];
  await heartbeats([one]);
  await two.poll();
  expect(two.refusals).toEqual(["UNRELEASED_INSTANCE_ID"]);
  await one.poll("pause");
  await heartbeats([two]);
  expect(two.owned).toEqual([0, 1, 2, 3]);
});

it("refuses what it cannot do", async () => {
  const refusalOf = async (changes: object) => {
    const member = new PollingMember(cluster, GROUP, 9, changes);
    await member.poll();
    return member.refusals[0];
  };
  expect(await refusalOf({ assignor: "sticky" })).toBe("UNSUPPORTED_ASSIGNOR");
  expect(await refusalOf({ topicPattern: "(orders" })).toBe("INVALID_REGULAR_EXPRESSION");
  expect(await refusalOf({ topics: undefined })).toBe("INVALID_REQUEST");
  const member = new PollingMember(cluster, GROUP, 1);
  await heartbeats([member]);
  member.memberEpoch = 99;
  await member.poll();
  expect(member.refusals).toEqual(["FENCED_MEMBER_EPOCH"]);
});

it("commits are taken in the member's epoch", async () => {
  const member = new PollingMember(cluster, GROUP, 1);
  await heartbeats([member]);
  const refusalOf = async (committer: typeof member.committer) => {
    const offsets = [{ topic: "orders", partition: 0, offset: 5, metadata: "" }];
    const outcomes = leader().coordinators.kafkaGroups.commitEach({
      groupId: GROUP,
      committer,
      offsets,
    });
    await cluster.run(20);
    return (await outcomes)[0]?.refusal;
  };
  expect(await refusalOf(member.committer)).toBeUndefined();
  expect(await refusalOf({ ...member.committer, generation: 99 })).toBe("STALE_MEMBER_EPOCH");
  expect(await refusalOf({ memberId: "x" as never, generation: 1 })).toBe("UNKNOWN_MEMBER");
});
