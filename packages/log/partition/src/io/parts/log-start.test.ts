import { describe, expect, it } from "vitest";
import { openLeader, openReplica, type ReplicaHarness, testBatch } from "../../testing/index.ts";

/** A leader with committed records at offsets 0 to 5, two in each batch, and their timestamps. */
async function leaderWithRecords(): Promise<ReplicaHarness> {
  const harness = await openLeader();
  for (const timestampMs of [10, 30, 20]) {
    const batch = testBatch({ values: ["a", "b"], timestampMs });
    const call = harness.replica.produce({ batch, acks: "all", timeoutMs: 1_000 });
    harness.raft.commit();
    await call;
  }
  return harness;
}

describe("deleting records", () => {
  it("resolves once the command is committed, also for the middle of a batch", async () => {
    const { replica, raft, time } = await leaderWithRecords();
    const call = replica.deleteRecords({ before: 3, timeoutMs: 1_000 });
    await time.advanceAsync(0);
    expect(replica.logStartOffset).toBe(0);
    raft.commit();
    expect(await call).toBe(3);
    await expect(Promise.resolve().then(() => replica.read({ offset: 2, maxBytes: 1 })))
      .rejects //
      .toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
    expect(await replica.read({ offset: 3, maxBytes: 1 })).toMatchObject({
      bounds: { logStartOffset: 3 },
    });
  });

  it("can delete everything, and answers at once when that is gone", async () => {
    const { replica, raft, log, time } = await leaderWithRecords();
    const call = replica.deleteRecords({ before: "end", timeoutMs: 1_000 });
    await time.advanceAsync(0);
    raft.commit();
    expect(await call).toBe(6);
    const { lastIndex } = log;
    expect(await replica.deleteRecords({ before: 2, timeoutMs: 1_000 })).toBe(6);
    expect(log.lastIndex).toBe(lastIndex);
  });

  it.each(["end", 7] as const)(
    "before %s fails on a deposed leader, whose successor may have more records",
    async (before) => {
      const { replica, raft, time } = await leaderWithRecords();
      const emptied = replica.deleteRecords({ before: 6, timeoutMs: 1_000 });
      await time.advanceAsync(0);
      raft.commit();
      await emptied;
      raft.quorum = "denies";
      await expect(replica.deleteRecords({ before, timeoutMs: 1_000 })).rejects.toMatchObject({
        code: "LEADER_NOT_AVAILABLE",
      });
    },
  );

  it.each([-1, 7])("refuses offset %d, which is outside the partition", async (before) => {
    const { replica } = await leaderWithRecords();
    await expect(replica.deleteRecords({ before, timeoutMs: 1_000 })).rejects.toMatchObject({
      code: "OFFSET_OUT_OF_RANGE",
    });
  });

  it("is refused by a follower, and fails when leadership moves or the time is over", async () => {
    const follower = await openReplica();
    await expect(follower.replica.deleteRecords({ before: 0, timeoutMs: 1 })).rejects.toMatchObject(
      { code: "NOT_LEADER" },
    );
    const { replica, raft, time } = await leaderWithRecords();
    const late = replica.deleteRecords({ before: 1, timeoutMs: 1_000 });
    const isLate = expect(late).rejects.toMatchObject({ code: "REQUEST_TIMED_OUT" });
    await time.advanceAsync(0);
    await time.advanceAsync(1_100);
    await isLate;
    const lost = replica.deleteRecords({ before: 2, timeoutMs: 1_000 });
    await time.advanceAsync(0);
    raft.becomeFollower({ leader: 2, truncate: true });
    await expect(lost).rejects.toMatchObject({ code: "NOT_LEADER", outcomeUnknown: true });
    await expect(lost).rejects.not.toHaveProperty("details.leaderId");
  });

  it("waits for the first entry of a new leader, which knows the end", async () => {
    const { replica, raft, log, time } = await leaderWithRecords();
    raft.becomeFollower({ leader: 2, truncate: false });
    raft.becomeLeader();
    const { lastIndex } = log;
    const deleted = replica.deleteRecords({ before: 1, timeoutMs: 1_000 });
    await time.advanceAsync(100);
    expect(log.lastIndex).toBe(lastIndex);
    raft.commit();
    await time.advanceAsync(100);
    raft.commit();
    expect(await deleted).toBe(1);
  });
});

describe("the epochs of records", () => {
  it("end where the next one begins, and are told with an offset", async () => {
    const { replica, raft } = await leaderWithRecords();
    raft.becomeFollower({ leader: 2, truncate: false });
    raft.becomeLeader();
    raft.commit();
    const epoch = replica.leaderEpoch;
    expect(replica.endOfEpoch({ epoch: 1 })).toEqual({ epoch: 1, endOffset: 6 });
    expect(replica.endOfEpoch({ epoch })).toEqual({ epoch, endOffset: 6 });
    expect(replica.endOfEpoch({ epoch: epoch + 1 })).toBeUndefined();
    expect(() => replica.endOfEpoch({ epoch: 1, leaderEpoch: 1 })).toThrow("refresh metadata");
    expect(await replica.listOffset("newest")).toEqual({
      offset: 2,
      timestampMs: 30,
      stableOffset: 6,
      leaderEpoch: epoch,
      recordEpoch: 1,
    });
  });
});
