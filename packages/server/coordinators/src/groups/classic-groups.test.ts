import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemberId } from "@stratalog/base";
import { ClassicMember } from "../testing/classic-member.ts";
import { CoordinatorCluster } from "../testing/coordinator-cluster.ts";
import { FakeMember } from "../testing/fake-member.ts";

const GROUP = "billing";
/** In which a new group waits for its members, and once more when some came. */
const FIRST_WAITS_MS = 7_000;
const BY_HAND = { memberId: "" as MemberId, generation: -1 };

let cluster: CoordinatorCluster;
let running: ClassicMember[] = [];

beforeEach(async () => {
  cluster = new CoordinatorCluster(3);
  cluster.createTopic("orders", 4);
  const found = cluster.broker(1).coordinators.findCoordinator(GROUP, { timeoutMs: 500 });
  await cluster.run(100);
  await cluster.host();
  await cluster.run(50);
  await found;
});

afterEach(() => {
  for (const member of running) member.kill();
  running = [];
  expect(cluster.fatal).toEqual([]);
});

function start(...changes: ConstructorParameters<typeof ClassicMember>[2][]): ClassicMember[] {
  const members = changes.map((one) => new ClassicMember(cluster, GROUP, one));
  running.push(...members);
  for (const member of members) void member.run();
  return members;
}

/** The broker that coordinates the group. */
function leader() {
  return cluster.brokers.find(({ coordinators }) => coordinators.leads(GROUP))!;
}

/** Settles a promise while time passes. */
async function soon<T>(answer: Promise<T>): Promise<T> {
  answer.catch(() => {});
  await cluster.run(20);
  return answer;
}

const owned = (members: readonly ClassicMember[]) => members.map((member) => member.owned);
const offset = (partition: number, value: number, metadata = "") => {
  return { topic: "orders", partition, offset: value, metadata };
};

describe("classic members", () => {
  it("do not time out while their answers wait for a slow commit", async () => {
    cluster = new CoordinatorCluster(3, 7_000);
    const found = cluster.broker(1).coordinators.findCoordinator(GROUP, { timeoutMs: 500 });
    await cluster.run(100);
    await cluster.host();
    await cluster.run(8_000);
    await found;
    const members = start({ sessionTimeoutMs: 6_000 }, { sessionTimeoutMs: 6_000 });
    await cluster.run(60_000);
    expect(members.flatMap(({ refusals }) => refusals)).not.toContain("UNKNOWN_MEMBER");
    expect(owned(members)).toEqual([
      [0, 2],
      [1, 3],
    ]);
  });

  it("share the partitions as their leader says, and again when one leaves or is killed", async () => {
    const [one, two, three] = start({}, {}, {});
    await cluster.run(FIRST_WAITS_MS);
    expect(owned([one!, two!, three!])).toEqual([[0, 3], [1], [2]]);
    await soon(two!.leave());
    await cluster.run(7_000);
    expect(owned([one!, three!])).toEqual([
      [0, 2],
      [1, 3],
    ]);
    three!.kill();
    await cluster.run(20_000);
    expect(one!.owned).toEqual([0, 1, 2, 3]);
  });

  it("keep their partitions when the coordinator moves", async () => {
    const members = start({}, {});
    await cluster.run(FIRST_WAITS_MS);
    const before = { owned: owned(members), generation: members[0]!.generation };
    for (let moves = 0; moves < 4; moves++) {
      cluster.failOver(leader().id);
      await cluster.run(5_000);
    }
    expect({ owned: owned(members), generation: members[0]!.generation }).toEqual(before);
    expect(members.flatMap(({ refusals }) => refusals)).toEqual([
      "MEMBER_ID_REQUIRED",
      "MEMBER_ID_REQUIRED",
    ]);
  });

  it("are removed by the next coordinator when they do not come back", async () => {
    const [one, two] = start({}, {});
    await cluster.run(FIRST_WAITS_MS);
    two!.kill();
    cluster.failOver(leader().id);
    await cluster.run(20_000);
    expect(one!.owned).toEqual([0, 1, 2, 3]);
  });

  it("come to rest after the coordinator moved in the middle of a rebalance", async () => {
    const members = start({}, {});
    await cluster.run(FIRST_WAITS_MS);
    members.push(...start({}));
    await cluster.run(2_950);
    for (let moves = 0; moves < 5; moves++) {
      cluster.failOver(leader().id);
      await cluster.run(3);
    }
    await cluster.run(20_000);
    expect(new Set(owned(members).flat())).toEqual(new Set([0, 1, 2, 3]));
    expect(owned(members).flat()).toHaveLength(4);
    expect(new Set(members.map(({ generation }) => generation)).size).toBe(1);
  });
});

describe("a group", () => {
  it("has one type of members at a time, and keeps its offsets when the type changes", async () => {
    const [classic] = start({});
    const early = new FakeMember(cluster, GROUP, 1);
    await cluster.run(200);
    await early.join();
    expect(early.heard).toMatchObject([{ type: "fenced", error: { code: "GROUP_NOT_EMPTY" } }]);
    await cluster.run(FIRST_WAITS_MS);
    const { kafkaGroups } = leader().coordinators;
    const commit = { groupId: GROUP, committer: classic!.committer, offsets: [offset(1, 41)] };
    expect(await soon(kafkaGroups.commitEach(commit))).toMatchObject([{ refusal: undefined }]);
    await soon(classic!.leave());
    const member = new FakeMember(cluster, GROUP, 2);
    await member.join();
    await cluster.run(20);
    expect(member.owned).toEqual([0, 1, 2, 3]);
    const [other] = start({});
    await cluster.run(500);
    expect(other!.refusals).toContain("INCONSISTENT_GROUP_PROTOCOL");
    const offsets = await soon(leader().coordinators.fetchOffsets(GROUP, "all"));
    expect(offsets).toMatchObject([{ partition: 1, offset: 41 }]);
    member.leave();
    await cluster.run(5_000);
    expect(other!.owned).toEqual([0, 1, 2, 3]);
  });

  it("with classic members is listed and described like others, and is not deleted", async () => {
    // The metadata names the topic "orders".
    const metadata = Buffer.from("0000000000010006", "hex").toString("base64");
    const [member] = start({
      protocols: [
        {
          name: "range",
          metadata: Buffer.concat([
            Buffer.from(metadata, "base64"),
            Buffer.from("orders"),
          ]).toString("base64") as never,
        },
      ],
    });
    await cluster.run(1_000);
    const { coordinators } = leader();
    const waiting = { groupId: GROUP, state: "assigning", memberCount: 1 };
    expect(await soon(coordinators.listGroups())).toMatchObject([waiting]);
    await expect(soon(coordinators.deleteGroup(GROUP))).rejects.toMatchObject({
      code: "GROUP_NOT_EMPTY",
    });
    await cluster.run(3_000);
    expect(await soon(coordinators.listGroups())).toEqual([
      {
        groupId: GROUP,
        state: "stable",
        memberCount: 1,
        classic: { phase: "stable", protocolType: "consumer" },
      },
    ]);
    const { memberId } = member!;
    expect(await soon(coordinators.describeGroup(GROUP))).toMatchObject({
      state: "stable",
      assignor: "range",
      groupEpoch: 1,
      members: [{ memberId, clientAddress: "127.0.0.1", topics: ["orders"], topicPrefixes: [] }],
    });
    await expect(soon(coordinators.deleteGroup(GROUP))).rejects.toMatchObject({
      code: "GROUP_NOT_EMPTY",
    });
    await soon(member!.leave());
    await soon(coordinators.deleteGroup(GROUP));
    expect(await soon(coordinators.listGroups())).toEqual([]);
  });
});

describe("offsets", () => {
  it("are committed or refused each by itself", async () => {
    const [member] = start({});
    await cluster.run(FIRST_WAITS_MS);
    const { kafkaGroups } = leader().coordinators;
    const offsets = [
      offset(0, 5),
      offset(9, 1),
      offset(1, 1, "x".repeat(4_097)),
      { ...offset(0, 1), topic: "payments" },
      offset(2, 7, "x".repeat(4_096)),
      offset(0, 6),
    ];
    const committer = member!.committer;
    const outcomes = await soon(kafkaGroups.commitEach({ groupId: GROUP, committer, offsets }));
    expect(outcomes.map(({ refusal }) => refusal)).toEqual([
      undefined,
      "UNKNOWN_TOPIC_OR_PARTITION",
      "OFFSET_METADATA_TOO_LARGE",
      "UNKNOWN_TOPIC_OR_PARTITION",
      undefined,
    ]);
    const stored = await soon(leader().coordinators.fetchOffsets(GROUP, "all"));
    expect(stored).toMatchObject([
      { partition: 0, offset: 6 },
      { partition: 2, offset: 7 },
    ]);
  });

  it("are taken from members and, without members, from anybody", async () => {
    const { kafkaGroups } = leader().coordinators;
    const refusalOf = async (committer: typeof BY_HAND) => {
      const commit = { groupId: GROUP, committer, offsets: [offset(0, 5)] };
      return (await soon(kafkaGroups.commitEach(commit)))[0]?.refusal;
    };
    expect(await refusalOf(BY_HAND)).toBeUndefined();
    expect(await refusalOf({ memberId: "x" as MemberId, generation: 3 })).toBe("UNKNOWN_MEMBER");
    const [member] = start({});
    await cluster.run(500);
    expect(await refusalOf(BY_HAND)).toBe("UNKNOWN_MEMBER");
    await cluster.run(3_500);
    expect(await refusalOf(BY_HAND)).toBe("UNKNOWN_MEMBER");
    expect(await refusalOf(member!.committer)).toBeUndefined();
    const old = { ...member!.committer, generation: 0 };
    expect(await refusalOf(old)).toBe("ILLEGAL_GENERATION");
  });

  it("are deleted, but not those of topics that a member reads", async () => {
    const { kafkaGroups } = leader().coordinators;
    const wanted = [{ topic: "orders", partitions: [0, 9] }];
    await expect(soon(kafkaGroups.deleteOffsets(GROUP, wanted))).rejects.toMatchObject({
      code: "GROUP_NOT_FOUND",
    });
    const offsets = [offset(0, 5), offset(1, 6)];
    await soon(kafkaGroups.commitEach({ groupId: GROUP, committer: BY_HAND, offsets }));
    const member = new FakeMember(cluster, GROUP, 1);
    await member.join();
    const kept = await soon(kafkaGroups.deleteOffsets(GROUP, wanted));
    expect(kept[0]?.refusal).toBe("GROUP_SUBSCRIBED_TO_TOPIC");
    member.leave();
    await cluster.run(20);
    const outcomes = await soon(kafkaGroups.deleteOffsets(GROUP, wanted));
    expect(outcomes.map(({ refusal }) => refusal)).toEqual([
      undefined,
      "UNKNOWN_TOPIC_OR_PARTITION",
    ]);
    const left = await soon(leader().coordinators.fetchOffsets(GROUP, "all"));
    expect(left).toMatchObject([{ partition: 1 }]);
  });
});
