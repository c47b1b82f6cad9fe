import { brokerId, present } from "@stratalog/base";
import { EMPTY_CONF_STATE } from "raft-ts";
import { describe, expect, it } from "vitest";
import { encodeWireMessages } from "../../core/wire-codec.ts";
import { CHANGING_GROUP as GROUP, ChangingGroup } from "../../testing/changing-group.ts";
import { RecordingListener } from "../../testing/host-cluster.ts";
import { plainFrameCodec } from "../../testing/plain-frame-codec.ts";
import { forceMembership } from "./force-membership.ts";

const only = (...voters: number[]) => ({ ...EMPTY_CONF_STATE, voters });

class EmptyMachine extends RecordingListener {
  createSnapshot(): Uint8Array {
    return new Uint8Array(0);
  }
}

describe("a joining replica", () => {
  it("elects nobody with other empty ones while the founder is away", async () => {
    const group = await ChangingGroup.found([1]);
    group.crash(1);
    for (const id of [2, 3]) group.open(id, { campaignAtOnce: true, priority: "preferred" });
    await group.time.advanceAsync(10_000);
    for (const id of [2, 3]) expect(group.group(id).listener.roles).toEqual([]);
  });

  it("gets a log whose start lies before it joined", async () => {
    const group = await ChangingGroup.found([1], { residentCount: 2 });
    group.broker(1).storage.dropPrefix(GROUP, 10);
    await group.change([1, 2, 3]);
    expect(group.group(2).listener.texts()).toHaveLength(11);
  });

  it("applies no change again that its snapshot contained, also after a restart", async () => {
    const group = await ChangingGroup.found([1], {
      limits: { appendBytesMax: 1, inflightMessagesMax: 1 },
    });
    await group.change([1, 2, 3]);
    group.broker(1).storage.dropPrefix(GROUP, 10);
    group.want([1, 2, 4]);
    group.step();
    await group.until(() => group.at(4).lastIndex > 12);
    expect(group.at(4).membership).toEqual(group.leader.membership);
    group.restart(4);
    await group.until(() => {
      expect(group.at(4).membership).toEqual(group.leader.membership);
      return group.at(4).status().applied === group.leader.lastIndex;
    });
  });

  it("keeps its membership when a later snapshot has an older one", async () => {
    const group = await ChangingGroup.found([1]);
    group.open(2);
    const newer = { confState: { ...only(3), learners: [2] }, index: 90, revision: 2 };
    const older = { confState: { ...only(3), learners: [2, 4] }, index: 80, revision: 2 };
    for (const [at, membership] of [newer, older].entries()) {
      const place = { index: 10 + at, snapshotTerm: 1, nextOffset: 5, membership };
      const part = { totalBytes: 0, position: 0, bytes: new Uint8Array(0), ...place };
      const message = { type: "snapshot-part", from: 3, to: 2, term: 2 + at, ...part } as const;
      const parts = encodeWireMessages([{ group: GROUP, message, frames: [] }], plainFrameCodec);
      group.broker(2).host.handlePeerMessage(brokerId(3), "bulk", Buffer.concat(parts));
      await group.time.advanceAsync(10);
    }
    expect(group.at(2).status()).toMatchObject({ lastIndex: 11, confState: newer.confState });
    expect(group.broker(2).storage.durableLog(GROUP).membership).toEqual(newer);
  });
});

describe("a restarted replica", () => {
  it("has the changed membership at once, although its entries are gone", async () => {
    const group = await ChangingGroup.found([1, 2, 3]);
    await group.change([4]);
    await group.write(5);
    const { membership, lastIndex } = group.leader;
    group.broker(4).storage.dropPrefix(GROUP, lastIndex);
    group.restart(4);
    expect(group.at(4).membership).toEqual(membership);
    await group.until(() => group.leaderOf(GROUP) === 4, 50);
  });

  it("applies a change again that its listener stored and its log's membership lacks", async () => {
    const group = await ChangingGroup.found([1]);
    await group.change([1, 2, 3]);
    const { membership, lastIndex } = group.leader;
    group.broker(1).storage.durableLog(GROUP).membership = undefined;
    group.restart(1, { appliedIndex: lastIndex });
    await group.write(1);
    expect(group.at(1).membership).toEqual(membership);
  });

  it("sends such a change with the snapshot of its listener", async () => {
    const entry = { kind: "command", payload: Uint8Array.of(1), span: 0 } as const;
    const group = await ChangingGroup.found([1, 2, 3], { residentCount: 1, entry });
    const behind = group.crash(3);
    await group.write(5);
    group.want([1, 2, 4]);
    group.step();
    await group.until(() => group.at(1).membership.index > 0);
    const { membership } = group.at(1);
    group.broker(1).storage.dropPrefix(GROUP, membership.index - 1);
    group.crash(2);
    group.restart(1, { appliedIndex: membership.index, listener: new EmptyMachine() });
    expect(group.at(1).membership.index).toBe(0);
    group.startBroker(3, behind);
    group.open(3);
    await group.write(1);
    expect(group.at(3).membership).toEqual(membership);
  });

  it("has stored no membership when the members never changed, also after a snapshot", async () => {
    const group = await ChangingGroup.found([1, 2, 3]);
    const behind = group.crash(3);
    await group.write(5);
    group.broker(1).storage.dropPrefix(GROUP, 25);
    const { storage } = group.startBroker(3, behind);
    group.open(3);
    await group.until(() => storage.durableLog(GROUP).firstIndex === 26);
    expect(storage.durableLog(GROUP).membership).toBeUndefined();
  });

  it.each([
    { from: [1], to: [2], left: [2] },
    { from: [1, 2, 3], to: [3], left: [3] },
    { from: [1, 2, 3], to: [4, 5, 6], left: [5, 6] },
    { from: [1], to: [1, 2, 3], left: [2, 3] },
  ])("needs only $left after a crash of all when $from has just settled at $to", async (row) => {
    const group = await ChangingGroup.found(row.from);
    group.want(row.to);
    await group.stepUntil("settled", 1);
    const disks = new Map([...group.brokers.keys()].map((id) => [id, group.crash(id)]));
    for (const id of row.left) {
      group.startBroker(id, disks.get(id));
      group.open(id);
    }
    await group.write(1);
    expect(group.leader.nextOffset).toBe(21);
  });
});

describe("a forced membership", () => {
  it.each(["adding", "promoting", "leaving-joint"] as const)(
    "voids an uncommitted entry of %s, also for replicas that join later",
    async (step) => {
      const group = await ChangingGroup.found([1, 2, 3]);
      group.want([1, 2, 4]);
      await group.stepUntil(step);
      for (const id of [2, 3, 4]) group.crash(id);
      await group.time.advanceAsync(10);
      const disk = group.crash(1);
      const log = present(disk.get(GROUP), "log");
      expect(log.configIndexes.at(-1)).toBeGreaterThan(log.hardState.commit);
      const { storage } = group.startBroker(1, disk);
      const forced = forceMembership(storage, GROUP, { voter: 1, revision: ++group.revision });
      await Promise.all([forced, group.time.advanceAsync(10)]);
      group.open(1);
      await group.write(1);
      expect(group.leader.membership.confState).toEqual(only(1));
      await group.change([1, 5, 6]);
      expect(group.at(5).membership.confState).toEqual(only(1, 5, 6));
      expect(group.group(5).listener.texts()).toHaveLength(21);
    },
  );
});
