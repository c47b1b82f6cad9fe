import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { describe, expect, it, vi } from "vitest";
import { COUNT, CountingPart } from "../../testing/counting-part.ts";
import { openLeader, openReplica, type ReplicaHarness, testBatch } from "../../testing/index.ts";
import type { StoragePressure } from "../overload-errors.ts";
import type { PartContext } from "./part.ts";

const counting = { create: (context: PartContext) => new CountingPart(context) };

function request() {
  const batch = testBatch({ producer: { id: 7, epoch: 0, sequence: 0 } });
  return { batch, acks: "all", timeoutMs: 1_000 } as const;
}

/** A leader whose only batch is deleted, while the write of its snapshot hangs or has failed. */
async function afterDeletion(write: () => Promise<void> = () => new Promise(() => {})) {
  const store = new MemoryKeyValueStore();
  const disk = { pressure: "none" as StoragePressure };
  const options = { snapshots: { store, key: "partition/1" }, pressure: () => disk.pressure };
  const leader = await openLeader(options, { counting });
  const stored = leader.replica.produce(request());
  leader.raft.commit();
  await stored;
  const index = leader.log.lastIndex;
  vi.spyOn(store, "write").mockImplementationOnce(write);
  leader.replica.forgetBelow(1);
  const isKept = (): boolean => leader.log.keptFromIndex <= index;
  const crash = async () => {
    const { log } = leader;
    // A checkpoint has removed all that it may.
    if (!isKept()) log.restartAfter({ index: log.lastIndex, nextOffset: 1 });
    log.keptFromIndex = Infinity;
    const restarted = await openReplica({ ...options, log }, { counting });
    restarted.raft.replay(restarted.replica.appliedIndex);
    restarted.raft.becomeLeader();
    restarted.raft.commit();
    return restarted;
  };
  await maintain(leader);
  return { ...leader, disk, isKept, crash };
}

async function maintain({ replica, time }: ReplicaHarness): Promise<void> {
  for (let second = 0; second < 5; second++) {
    await time.advanceAsync(1_000);
    replica.maintain();
  }
}

describe("a deleted batch that no snapshot covers", () => {
  it("is recognised when its producer repeats it after crashes", async () => {
    const { crash } = await afterDeletion();
    await crash();
    const { replica, raft } = await crash();
    const repeated = replica.produce(request());
    raft.commit();
    expect(await repeated).toMatchObject({ baseOffset: 0 });
    expect(replica.highWatermark).toBe(1);
  });

  it("gets its snapshot after a crash, and leaves the log", async () => {
    const { crash, isKept } = await afterDeletion();
    const restarted = await crash();
    expect(isKept()).toBe(true);
    await maintain(restarted);
    expect(isKept()).toBe(false);
  });

  it("gets another snapshot when the first one fails", async () => {
    const { crash, isKept } = await afterDeletion(() => Promise.reject(new Error("no space")));
    expect(isKept()).toBe(false);
    expect((await crash()).replica.producerOffsets()).toEqual([0]);
  });

  it("leaves a full disk without its snapshot", async () => {
    const leader = await afterDeletion();
    expect(leader.isKept()).toBe(true);
    leader.disk.pressure = "full";
    await maintain(leader);
    expect(leader.isKept()).toBe(false);
  });

  it("stays on a full disk once a keyed part has state", async () => {
    const leader = await afterDeletion();
    leader.raft.propose(COUNT);
    leader.raft.commit();
    leader.disk.pressure = "full";
    await maintain(leader);
    expect(leader.isKept()).toBe(true);
  });
});
