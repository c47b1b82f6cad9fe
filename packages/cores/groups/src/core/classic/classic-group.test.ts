import type { MemberId } from "@stratalog/base";
import { beforeEach, describe, expect, it } from "vitest";
import { bytesOf, CLASSIC_GROUP, ClassicHarness } from "../../testing/classic-harness.ts";
import { classicSteps, identityOf } from "../../testing/classic-steps.ts";
import type { ClassicJoined } from "./classic-requests.ts";

const OTHER = [{ name: "range", metadata: bytesOf("other topics") }];

let harness: ClassicHarness;
const { join, joined, codeOf, assign, assignmentOf, stableGroup, heartbeat } = classicSteps(
  () => harness,
);

beforeEach(() => {
  harness = new ClassicHarness();
});

describe("the first JoinGroup", () => {
  it("is answered with an id when the client can join twice", () => {
    const first = join({ canJoinTwice: true });
    const answer = harness.joins.get(first);
    expect(answer).toMatchObject({ ok: false, code: "MEMBER_ID_REQUIRED" });
    const memberId = answer?.ok === false ? answer.memberId : undefined;
    const second = join({ canJoinTwice: true, memberId: memberId ?? ("" as MemberId) });
    expect(joined(second)).toMatchObject({ memberId, generation: 1, leaderId: memberId });
  });

  it("is taken from older clients and from static members at once", () => {
    expect(joined(join()).generation).toBe(1);
    harness = new ClassicHarness();
    expect(joined(join({ canJoinTwice: true, instanceId: "till-1" })).generation).toBe(1);
  });

  it("waits for a client that was given an id, but no longer than its session", () => {
    join({ canJoinTwice: true });
    const other = join();
    harness.commit();
    expect(harness.joins.has(other)).toBe(false);
    harness.advance(10_000);
    expect(joined(other).members).toHaveLength(1);
  });

  it("in a new group waits for more members, and longer when some come", () => {
    harness = new ClassicHarness({ initialDelayMs: 3_000 });
    const first = join();
    harness.advance(2_000);
    const second = join();
    harness.advance(2_000);
    harness.commit();
    expect(harness.joins.size).toBe(0);
    harness.advance(2_000);
    expect(joined(first).members).toHaveLength(2);
    expect(joined(second).members).toEqual([]);
  });

  it("waits no longer than the rebalance timeout for more members", () => {
    harness = new ClassicHarness({ initialDelayMs: 3_000 });
    const first = join({ rebalanceTimeoutMs: 7_000 });
    for (let second = 1; second <= 6; second++) {
      harness.advance(1_000);
      join({ rebalanceTimeoutMs: 7_000 });
    }
    harness.commit();
    expect(harness.joins.has(first)).toBe(false);
    harness.advance(1_000);
    expect(joined(first).members).toHaveLength(7);
  });
});

describe("JoinGroup", () => {
  it("is parked until all known members have joined again", () => {
    const [one] = stableGroup({});
    const two = join();
    harness.commit();
    expect(harness.joins.has(two)).toBe(false);
    expect(heartbeat(one!)).toMatchObject({ code: "REBALANCE_IN_PROGRESS" });
    const again = join({ memberId: one!.memberId });
    expect(joined(again)).toMatchObject({ generation: 2, leaderId: one!.memberId });
    expect(joined(two)).toMatchObject({ generation: 2, members: [], leaderId: one!.memberId });
  });

  it("goes on without members that do not join again in time", () => {
    const [one] = stableGroup({ rebalanceTimeoutMs: 20_000 });
    const two = join({ rebalanceTimeoutMs: 15_000 });
    for (let second = 0; second < 20; second += 5) {
      expect(heartbeat(one!)).toMatchObject({ code: "REBALANCE_IN_PROGRESS" });
      harness.advance(5_000);
    }
    expect(joined(two)).toMatchObject({ generation: 2, leaderId: two && joined(two).memberId });
    expect(heartbeat(one!)).toMatchObject({ code: "UNKNOWN_MEMBER" });
  });

  it("refuses another type, and a member without a protocol that all support", () => {
    const range = { name: "range", metadata: bytesOf("r") };
    const sticky = { name: "sticky", metadata: bytesOf("s") };
    stableGroup({ protocols: [range] });
    expect(codeOf(join({ protocolType: "connect" }))).toBe("INCONSISTENT_GROUP_PROTOCOL");
    expect(codeOf(join({ protocols: [sticky] }))).toBe("INCONSISTENT_GROUP_PROTOCOL");
    expect(codeOf(join({ protocols: [] }))).toBe("INCONSISTENT_GROUP_PROTOCOL");
    expect(codeOf(join({ protocolType: "" }))).toBe("INCONSISTENT_GROUP_PROTOCOL");
    expect(codeOf(join({ protocols: [sticky, range] }))).toBeUndefined();
  });

  it("chooses the common protocol that most members prefer", () => {
    const offer = (...names: string[]) => ({
      protocols: names.map((name) => ({ name, metadata: bytesOf(`${name}!`) })),
    });
    const members = stableGroup(offer("a", "b", "c"), offer("c", "b", "a"), offer("d", "c", "b"));
    expect(members[0]).toMatchObject({ protocol: "c" });
    expect(members[0]!.members.map(({ metadata }) => metadata)).toEqual(["c!", "c!", "c!"]);
  });

  it("begins a rebalance for a leader and for new metadata, and repeats a lost answer", () => {
    const [leader, follower] = stableGroup({}, {});
    const repeated = join({ memberId: follower!.memberId });
    expect(joined(repeated)).toEqual(follower);
    const protocols = [{ name: "range", metadata: bytesOf("orders, payments") }];
    join({ memberId: follower!.memberId, protocols });
    expect(heartbeat(leader!)).toMatchObject({ code: "REBALANCE_IN_PROGRESS" });
    joined(join({ memberId: leader!.memberId }));
    harness = new ClassicHarness();
    const [alone] = stableGroup({});
    expect(joined(join({ memberId: alone!.memberId })).generation).toBe(2);
  });

  it("refuses an unknown id, and session timeouts that Kafka would not take", () => {
    expect(codeOf(join({ memberId: "someone" as MemberId }))).toBe("UNKNOWN_MEMBER");
    expect(codeOf(join({ sessionTimeoutMs: 5_999 }))).toBe("INVALID_SESSION_TIMEOUT");
    expect(codeOf(join({ sessionTimeoutMs: 1_800_001 }))).toBe("INVALID_SESSION_TIMEOUT");
    expect(codeOf(join({ sessionTimeoutMs: 1_800_000 }))).not.toBe("INVALID_SESSION_TIMEOUT");
  });

  it("offers at most 16 protocols, and has names of at most 255 characters", () => {
    const offer = (length: number, name: string) => {
      return { protocols: Array.from({ length }, () => ({ name, metadata: bytesOf("") })) };
    };
    const long = "x".repeat(256);
    const names = [{ clientId: long }, { instanceId: long }, { protocolType: long }];
    for (const beyond of [offer(17, "range"), offer(1, long), ...names]) {
      expect(codeOf(join(beyond))).toBe("INVALID_REQUEST");
    }
    expect(stableGroup(offer(16, long.slice(1)))).toHaveLength(1);
  });

  it("is refused in a full group", () => {
    for (let member = 0; member < 1_000; member++) join({ canJoinTwice: true });
    expect(codeOf(join())).toBe("GROUP_MAX_SIZE_REACHED");
  });

  it("may send each other so many bytes, and no more", () => {
    const metadata = bytesOf("x".repeat(9_000_000));
    const large = { protocols: [{ name: "range", metadata }] };
    const [one] = stableGroup(large);
    expect(codeOf(join(large))).toBe("GROUP_MAX_SIZE_REACHED");
    const assignments = [one!, one!].map(({ memberId }) => ({ memberId, assignment: metadata }));
    const sync = harness.sync({ ...identityOf(one!), assignments });
    expect(codeOf(sync)).toBe("GROUP_MAX_SIZE_REACHED");
  });

  it("whose connection closes does not hold the others up", () => {
    const [one] = stableGroup({});
    const gone = join();
    harness.act((group) => group.disconnect(gone));
    expect(joined(join({ memberId: one!.memberId })).members).toHaveLength(1);
    expect(harness.joins.has(gone)).toBe(false);
  });

  it("of a known member may come again over another connection", () => {
    const [one] = stableGroup({});
    const two = join();
    const three = join();
    const broken = join({ memberId: one!.memberId });
    joined(broken);
    const [again] = [join({ memberId: joined(two).memberId, protocols: OTHER })];
    harness.act((group) => group.disconnect(again!));
    harness.advance(9_000);
    for (const ticket of [broken, three]) join({ memberId: joined(ticket).memberId });
    const last = join({ memberId: joined(two).memberId, protocols: OTHER });
    expect(joined(last)).toMatchObject({ generation: 3 });
  });
});

describe("SyncGroup", () => {
  it("gives every member the leader's bytes, and none to those that the leader left out", () => {
    harness = new ClassicHarness({ initialDelayMs: 3_000 });
    const tickets = [join(), join(), join()];
    harness.advance(6_000);
    const [leader, second, third] = tickets.map(joined);
    const follower = harness.sync({ ...identityOf(second!), assignments: [] });
    harness.commit();
    expect(harness.syncs.has(follower)).toBe(false);
    const assignments = [
      { memberId: leader!.memberId, assignment: bytesOf("0") },
      { memberId: second!.memberId, assignment: bytesOf("1") },
      { memberId: "stranger" as MemberId, assignment: bytesOf("2") },
    ];
    const own = harness.sync({ ...identityOf(leader!), assignments });
    expect([own, follower].map(assignmentOf)).toEqual(["0", "1"]);
    const late = harness.sync({ ...identityOf(third!), assignments: [] });
    expect(assignmentOf(late)).toBe("");
  });

  it("is answered after the assignment is stored, and a new coordinator knows it", () => {
    const leader = joined(join());
    const ticket = assign(leader);
    expect(harness.syncs.has(ticket)).toBe(false);
    harness.commit();
    expect(harness.syncs.has(ticket)).toBe(true);
    harness.failOver();
    expect(heartbeat(leader)).toEqual({ ok: true });
    const again = harness.sync({ ...identityOf(leader), assignments: [] });
    expect(assignmentOf(again)).toBe(`for ${leader.memberId}`);
  });

  it("refuses other generations, protocols and strangers", () => {
    const [one] = stableGroup({});
    const good = { ...identityOf(one!), assignments: [] };
    const refused = (changes: object) => codeOf(harness.sync({ ...good, ...changes }));
    expect(refused({ generation: 7 })).toBe("ILLEGAL_GENERATION");
    expect(refused({ memberId: "x" })).toBe("UNKNOWN_MEMBER");
    expect(refused({ protocol: "sticky" })).toBe("INCONSISTENT_GROUP_PROTOCOL");
    expect(refused({ protocolType: "connect" })).toBe("INCONSISTENT_GROUP_PROTOCOL");
    expect(refused({ protocol: "range", protocolType: "consumer" })).toBeUndefined();
    join();
    expect(refused({})).toBe("REBALANCE_IN_PROGRESS");
  });

  it("that waits ends when another member joins", () => {
    const [one, two] = stableGroup({}, {});
    const [first, second] = [one!, two!].map(({ memberId }) =>
      join({ memberId, protocols: OTHER }),
    );
    const parked = harness.sync({ ...identityOf(joined(second!)), assignments: [] });
    expect(joined(first!).generation).toBe(3);
    join();
    expect(codeOf(parked)).toBe("REBALANCE_IN_PROGRESS");
  });

  it("must come within the rebalance timeout", () => {
    const leader = joined(join({ rebalanceTimeoutMs: 15_000 }));
    harness.advance(8_000);
    expect(heartbeat(leader)).toEqual({ ok: true });
    harness.advance(8_000);
    expect(heartbeat(leader)).toMatchObject({ code: "UNKNOWN_MEMBER" });
    expect(harness.group.phase).toBe("empty");
  });
});

describe("heartbeats and leaving", () => {
  it("a silent member is removed after its session, a member with a parked request is not", () => {
    const [one, two] = stableGroup({}, {});
    harness.advance(9_000);
    expect(heartbeat(one!)).toEqual({ ok: true });
    harness.advance(2_000);
    expect(heartbeat(two!)).toMatchObject({ code: "UNKNOWN_MEMBER" });
    expect(heartbeat(one!)).toMatchObject({ code: "REBALANCE_IN_PROGRESS" });
    expect(joined(join({ memberId: one!.memberId })).members).toHaveLength(1);
    harness = new ClassicHarness();
    const [busy] = stableGroup({ sessionTimeoutMs: 50_000 });
    const waiting = join({ sessionTimeoutMs: 6_000 });
    harness.advance(40_000);
    joined(join({ memberId: busy!.memberId }));
    expect(joined(waiting).generation).toBe(2);
  });

  it("a leaving member is gone at once, and each member of a list has its own answer", () => {
    const [one, two] = stableGroup({}, { instanceId: "till-2" });
    const stranger = { memberId: "x" as MemberId };
    const wrongId = { memberId: one!.memberId, instanceId: "till-2" };
    const byName = { memberId: "" as MemberId, instanceId: "till-2" };
    const answers = harness.act((group) => group.leave([stranger, wrongId, byName]));
    expect(answers).toEqual([
      { ok: false, code: "UNKNOWN_MEMBER" },
      { ok: false, code: "FENCED_INSTANCE_ID" },
      { ok: true },
    ]);
    expect(heartbeat(one!)).toMatchObject({ code: "REBALANCE_IN_PROGRESS" });
    expect(heartbeat(two!)).toMatchObject({ code: "UNKNOWN_MEMBER" });
  });

  it("the last one leaves an empty group, which is free for another type", () => {
    const [one] = stableGroup({});
    const sdkJoin = {
      type: "join",
      groupId: CLASSIC_GROUP,
      memberId: "00000000-0000-4000-8000-000000000001" as MemberId,
      memberEpoch: 0,
      revision: 0,
      owned: new Set<never>(),
      clientId: "sdk",
      topics: ["orders"],
      sessionTimeoutMs: 45_000,
      rebalanceTimeoutMs: 60_000,
      assignor: "uniform",
    } as const;
    expect(harness.run(sdkJoin)).toBe("GROUP_NOT_EMPTY");
    harness.act((group) => group.leave([one!]));
    harness.commit();
    expect(harness.group.isIdle).toBe(true);
    expect(harness.state.groups.get(CLASSIC_GROUP)).toMatchObject({ classic: { generation: 2 } });
    expect(harness.run(sdkJoin)).toBeUndefined();
    const ticket = join();
    expect(() => harness.commit()).toThrow("GROUP_NOT_EMPTY");
    expect(harness.joins.has(ticket)).toBe(false);
  });
});

describe("a commit", () => {
  const commit = (member: ClassicJoined) =>
    harness.act((group) => group.commit(identityOf(member)));

  it("is taken while members are asked to join again, and refused while they sync", () => {
    const [one] = stableGroup({});
    expect(commit(one!)).toEqual({ ok: true });
    join();
    expect(commit(one!)).toEqual({ ok: true });
    const next = joined(join({ memberId: one!.memberId }));
    expect(commit(one!)).toMatchObject({ code: "ILLEGAL_GENERATION" });
    expect(commit(next)).toMatchObject({ code: "REBALANCE_IN_PROGRESS" });
    expect(commit({ ...next, memberId: "x" as MemberId })).toMatchObject({
      code: "UNKNOWN_MEMBER",
    });
  });
});

it("a member whose JoinGroup waits does not time out when its earlier SyncGroup is refused", () => {
  const [leader, follower] = stableGroup({}, {});
  const tickets = [leader!, follower!].map(({ memberId }) => join({ memberId }));
  const [next, waiting] = tickets.map((ticket) => joined(ticket));
  const sync = harness.sync({ ...identityOf(waiting!), assignments: [] });
  const again = join({ memberId: waiting!.memberId, protocols: OTHER });
  expect(codeOf(sync)).toBe("REBALANCE_IN_PROGRESS");
  for (let beat = 0; beat < 5; beat++) {
    harness.advance(3_000);
    heartbeat(next!);
  }
  join({ memberId: next!.memberId });
  expect(joined(again).memberId).toBe(waiting!.memberId);
});
