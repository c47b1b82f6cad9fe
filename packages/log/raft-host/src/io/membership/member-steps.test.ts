import { brokerId, type ReplicaEpoch, replicaNumber } from "@stratalog/base";
import { EMPTY_CONF_STATE } from "raft-ts";
import { describe, expect, it } from "vitest";
import { CHANGING_GROUP as GROUP, ChangingGroup } from "../../testing/changing-group.ts";
import { plainFrameCodec } from "../../testing/plain-frame-codec.ts";

const only = (...voters: number[]) => ({ ...EMPTY_CONF_STATE, voters });
const MOVE = ["adding", "promoting", "handing-over", "leaving-joint", "removing"] as const;

function isHibernating(group: ChangingGroup, ...brokers: number[]): boolean {
  return brokers.every((id) => group.broker(id).host.stats().hibernatingCount === 1);
}

describe("a change of members", () => {
  it.each([
    { from: [1], to: [2], steps: MOVE.join(" ") },
    { from: [1, 2, 3], to: [4, 3, 2], steps: MOVE.join(" ") },
    { from: [1, 2, 3], to: [1, 2, 4], steps: "adding promoting leaving-joint removing" },
    { from: [1], to: [1, 3, 2], steps: "adding adding promoting leaving-joint applying" },
    { from: [1, 2, 3], to: [1], steps: "applying promoting leaving-joint removing removing" },
    { from: [1, 2, 3], to: [1, 3, 2], steps: "applying" },
  ])("leads from $from to $to", async ({ from, to, steps }) => {
    const group = await ChangingGroup.found(from);
    expect((await group.change(to)).join(" ")).toBe(`${steps} settled`);
    const { self, lastIndex: index } = group.leader;
    expect(self).toBe(to[0]);
    expect(group.step()).toEqual({ type: "settled" });
    for (const id of to) {
      expect(group.at(id).membership).toEqual({ confState: only(...to), index, revision: 1 });
      expect(group.group(id).listener.texts()).toHaveLength(20);
    }
  });

  it.each([...MOVE, "settled"] as const)("is taken back after %s", async (step) => {
    const group = await ChangingGroup.found([1, 2, 3]);
    group.want([4, 2, 3]);
    await group.stepUntil(step);
    await group.change([1, 2, 3]);
    expect(group.at(1).membership).toMatchObject({ confState: only(1, 2, 3), revision: 2 });
  });

  it.each(MOVE)("takes writes when any one broker dies after %s", async (step) => {
    for (const broker of [1, 2, 4]) {
      const group = await ChangingGroup.found([1, 2, 3]);
      group.want([4, 2, 3]);
      await group.stepUntil(step);
      await group.time.advanceAsync(50);
      const disk = group.crash(broker);
      await group.write(1);
      group.startBroker(broker, disk);
      group.open(broker);
      await group.stepUntil("settled");
      expect(group.leader.nextOffset).toBe(21);
    }
  });

  it("is not undone by a new leader with stale metadata", async () => {
    const group = await ChangingGroup.found([1, 2, 3]);
    await group.change([1, 3, 2]);
    group.want([1, 2, 4]);
    await group.change([1, 2, 3]);
    group.crash(1);
    await group.write(1);
    const stale = { revision: 2, replicas: [1, 2, 4], isReady: () => true };
    expect(group.leader.stepTowards(stale)).toEqual({ type: "outdated" });
    expect(group.at(4).stepTowards(stale)).toEqual({ type: "not-leader" });
  });

  it("does not shrink an idle group to a replica that has just fallen silent", async () => {
    const group = await ChangingGroup.found([1, 2, 3]);
    await group.until(() => isHibernating(group, 1));
    group.isolate(3);
    group.want([3]);
    expect(await group.stepUntil("awaiting-majority")).toEqual(["applying", "awaiting-majority"]);
  });

  it("sets the order of candidates", async () => {
    const group = await ChangingGroup.found([1, 2, 3]);
    await group.change([1, 3, 2]);
    group.isolate(1);
    await group.until(() => group.at(3).isLeaderReady);
  });

  it("hands over to a replica that learns of its promotion after the request", async () => {
    const group = await ChangingGroup.found([1]);
    group.want([2]);
    await group.stepUntil("promoting");
    await group.time.advanceAsync(1);
    group.network.isBulkFull = true;
    await group.stepUntil("handing-over", 1);
    await group.time.advanceAsync(10);
    expect(group.at(2).membership.confState.learners).toEqual([2]);
    group.network.isBulkFull = false;
    expect((await group.stepUntil("leaving-joint")).length).toBeLessThan(6);
  });

  it("answers a pending read when the leader becomes the only voter", async () => {
    const group = await ChangingGroup.found([1, 2]);
    group.want([1]);
    await group.stepUntil("leaving-joint");
    await group.time.advanceAsync(3);
    group.network.cut(brokerId(1), brokerId(2));
    const indexes: number[] = [];
    void group.leader.confirmLeadership().then((index) => indexes.push(index));
    await group.until(() => indexes.length === 1);
  });
});

describe("a learner", () => {
  it("is promoted under a load that fills the leader and keeps it behind", async () => {
    const place = { term: 1, index: 1, baseOffset: 0 };
    const entry = { kind: "data", payload: Uint8Array.of(1), span: 1 } as const;
    const uncommittedBytesMax = 20 * plainFrameCodec.create({ ...entry, ...place }).byteLength;
    const group = await ChangingGroup.found([1], { entry, limits: { uncommittedBytesMax } });
    group.network.distanceMs.set(brokerId(2), 20);
    group.want([1, 2]);
    await group.until(() => {
      group.propose(20);
      return group.step().type === "settled";
    }, 1000);
  });

  it("is not promoted with 95 % of the log", async () => {
    const group = await ChangingGroup.found([1]);
    await group.write(200);
    group.want([2]);
    group.step();
    await group.time.advanceAsync(2000);
    group.network.isBulkFull = true;
    await group.write(10);
    await group.time.advanceAsync(2000);
    expect(group.step()).toEqual({ type: "catching-up", replica: 2, lagEntries: 10 });
  });

  it("neither takes the leadership nor counts for a majority", async () => {
    const group = await ChangingGroup.found([1, 2]);
    group.want([1, 2, 3]);
    group.step();
    await group.time.advanceAsync(100);
    const { leader } = group;
    leader.transferLeadership(3);
    expect(leader.status().transferee).toBe(0);
    group.crash(2);
    group.propose(1);
    await group.time.advanceAsync(100);
    expect(leader.commitIndex).toBe(group.at(3).lastIndex - 1);
    expect(group.step()).toEqual({ type: "awaiting-majority" });
  });

  it("to be does not take the leadership either", async () => {
    const group = await ChangingGroup.found([1, 2, 3]);
    group.want([1, 2, 4]);
    await group.stepUntil("leaving-joint");
    group.leader.transferLeadership(3);
    expect(group.leader.status().transferee).toBe(0);
  });
});

describe("a replica that is succeeded on its own broker", () => {
  it.each(["deleted", "failed", "refused"])("is replaced after it was %s", async (how) => {
    const group = await ChangingGroup.found([1, 2, 3]);
    await group.until(() => isHibernating(group, 1));
    const { host } = group.broker(1);
    if (how === "failed") host.failGroup(GROUP, "damaged");
    await group.delete(1);
    if (how === "refused") host.refuseGroup(GROUP, 1);
    const successor = replicaNumber({ brokerId: brokerId(1), replicaEpoch: 7 as ReplicaEpoch });
    group.want([successor, 2, 3]);
    await group.stepUntil("promoting");
    expect(group.leader.status().stoppedReplicas).toEqual([1]);
    await group.time.advanceAsync(100);
    group.leader.transferLeadership(successor);
    await group.stepUntil("settled");
    expect(group.leader.status()).toMatchObject({ id: successor, stoppedReplicas: [] });
    expect(group.group(1).listener.texts()).toHaveLength(20);
    await group.until(() => isHibernating(group, 1, 2, 3));
  });
});

describe("an idle group", () => {
  it("wakes for a change, and stays awake while steps are asked for", async () => {
    const group = await ChangingGroup.found([1, 2, 3]);
    await group.until(() => isHibernating(group, 1, 2, 3));
    const wanted = { revision: 1, replicas: [1, 2, 4], isReady: () => false };
    expect(group.leader.stepTowards(wanted)).toEqual({ type: "awaiting-replica", replica: 4 });
    await group.time.advanceAsync(1000);
    expect([1, 2, 3].filter((id) => isHibernating(group, id))).toEqual([]);
    await group.until(() => isHibernating(group, 1, 2, 3));
  });

  it("is led again at once when a leader commits its own demotion", async () => {
    const group = await ChangingGroup.found([1, 2, 3]);
    group.want([1, 2, 4]);
    await group.stepUntil("leaving-joint");
    for (const id of [2, 4]) group.network.cut(brokerId(1), brokerId(id));
    await group.time.advanceAsync(10);
    group.crash(1);
    await group.until(() => group.group(3).listener.roles.some(({ role }) => role === "leader"));
    await group.until(() => group.at(2).isLeaderReady, 100);
  });

  it.each([1, 3])("is not woken by replica %i, which missed its removal", async (removed) => {
    const group = await ChangingGroup.found([1, 2, 3]);
    group.isolate(removed);
    group.propose(30);
    const wanted = [1, 2, 3, 4].filter((id) => id !== removed);
    await group.change(wanted);
    await group.time.advanceAsync(4000);
    group.network.heal();
    for (let elapsedMs = 0; elapsedMs < 5000; elapsedMs += 20) {
      await group.time.advanceAsync(20);
      expect(isHibernating(group, ...wanted)).toBe(true);
    }
    expect(group.at(removed).role).toBe("pre-candidate");
    await group.change([1, 2, 3]);
    expect(group.at(removed).nextOffset).toBe(group.leader.nextOffset);
  });
});
