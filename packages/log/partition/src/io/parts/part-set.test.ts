import { decodeUtf8, present } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import { PARTITION_CONFIG_DEFAULTS } from "../../partition-config.ts";
import { COUNT, CountingPart } from "../../testing/counting-part.ts";
import { batchEntry, catchUp, keysOf, logStartEntry, open } from "../../testing/part-contract.ts";
import type { PartContext } from "./part.ts";
import { PartStore } from "./part-store.ts";

const KEY = "partition/5";
const batch = batchEntry();
const counting = { create: (context: PartContext) => new CountingPart(context) };

async function replicaWith(...history: Parameters<typeof catchUp>[1]) {
  const replica = await open(counting);
  await catchUp(replica, history);
  return replica;
}

describe("a snapshot", () => {
  it("of producers and log start has the bytes that every release writes", async () => {
    const producer = { id: 7, epoch: 1, sequence: 0 };
    const { replica, store, time } = await replicaWith(batchEntry({ producer }), logStartEntry(1));
    const handedOver = replica.snapshotAt({ index: 2, nextOffset: 1 });
    await replica.close();
    const expected =
      `{"index":2,"nextOffset":1,"logStartOffset":1,"producers":[{"id":7,"epoch":1,` +
      `"seenWallMs":${time.wallMs()},"batches":[{"firstSequence":0,"lastSequence":0,` +
      `"baseOffset":0}]}],"version":1}`;
    for (const bytes of [handedOver, await store.get(KEY)]) {
      expect(decodeUtf8(present(bytes, "snapshot"))).toBe(expected);
    }
  });

  it("writes only the chunks that have changed, also after a write that failed", async () => {
    const replica = await replicaWith(COUNT, COUNT, COUNT);
    const write = vi.spyOn(replica.store, "write").mockRejectedValueOnce(new Error("full"));
    await catchUp(replica, [COUNT, COUNT, COUNT, COUNT, batch, batch, batch, batch, batch]);
    await replica.replica.close();
    const changed = [KEY, `${KEY}/counting/1`];
    const keys = write.mock.calls.map(([changes]) => changes.map(({ key }) => key));
    expect(keys).toEqual([changed, changed, [KEY]]);
  });

  it("leaves no chunk that the leader's state lacks, and none of a deleted replica", async () => {
    const follower = await replicaWith(COUNT, COUNT, COUNT);
    await follower.replica.onSnapshot({ index: 9, nextOffset: 0, data: new Uint8Array(0) });
    expect(await keysOf(follower.store)).toEqual([KEY]);

    const running = await replicaWith(COUNT, COUNT, COUNT);
    await running.replica.close("deleted");
    expect(await keysOf(running.store)).toEqual([]);

    const { store } = await replicaWith(COUNT, COUNT, COUNT);
    await store.write([{ type: "put", key: `${KEY}0`, value: new Uint8Array(1) }], { sync: false });
    await PartStore.forget({ store, key: KEY });
    expect(await keysOf(store)).toEqual([`${KEY}0`]);
  });

  it("with a keyed part is refused by a build without that part", async () => {
    const source = await replicaWith(COUNT, COUNT, COUNT);
    const later = { code: "UNSUPPORTED_VERSION" };
    await expect(open({}, source)).rejects.toMatchObject(later);
    const data = source.replica.describeLogStart(0);
    const { replica } = await open({});
    await expect(replica.onSnapshot({ index: 1, nextOffset: 0, data })).rejects.toMatchObject(
      later,
    );
  });

  it("is damaged without a chunk, or without a frame after it, even one of no records", async () => {
    const damaged = { code: "STORAGE_DAMAGED" };
    const { log, store } = await replicaWith(COUNT, COUNT, COUNT);
    await store.write([{ type: "delete", key: `${KEY}/counting/0` }], { sync: false });
    await expect(open(counting, { log, store })).rejects.toMatchObject(damaged);

    const cut = await replicaWith(COUNT, COUNT, COUNT, COUNT);
    cut.log.dropBelow(5);
    await expect(open(counting, cut)).rejects.toMatchObject(damaged);
  });

  it("of the leader does not replace the log unless its keyed parts are stored", async () => {
    const data = (await replicaWith(COUNT)).replica.describeLogStart(0);
    const { replica, store } = await open(counting);
    vi.spyOn(store, "write").mockRejectedValueOnce(new Error("full"));
    await expect(replica.onSnapshot({ index: 1, nextOffset: 0, data })).rejects.toThrow("written");
  });

  it("of the leader counts by its own index after a later one was stored in vain", async () => {
    const history = [0, 1, 2].map((id) => batchEntry({ producer: { id, epoch: 0, sequence: 0 } }));
    const leader = await replicaWith(...history);
    const crashed = await open(counting);
    const later = { index: 3, nextOffset: 3, data: leader.replica.describeLogStart(3) };
    await crashed.replica.onSnapshot(later);
    const follower = await open(counting, crashed);
    const end = { index: 1, nextOffset: 1 };
    await follower.replica.onSnapshot({ ...end, data: leader.replica.describeLogStart(1) });
    follower.log.restartAfter(end);
    const restarted = await open(counting, follower);
    await catchUp(restarted, history);
    expect(restarted.replica.producerOffsets()).toEqual([0, 1, 2]);
  });
});

describe("the log", () => {
  it("keeps a keyed part's commands until a snapshot has them", async () => {
    const replica = await replicaWith(batch, batch, batch);
    const { log, raft, store, time } = replica;
    raft.receive(COUNT);
    raft.commit();
    const disk = Promise.withResolvers<void>();
    vi.spyOn(store, "write").mockReturnValueOnce(disk.promise);
    // The stored snapshot covers all records: only the command calls for another.
    replica.replica.forgetBelow(3);
    await time.advanceAsync(0);
    expect(log.keptFromIndex).toBe(4);
    disk.resolve();
    await time.advanceAsync(0);
    expect(log.keptFromIndex).toBe(5);
  });

  it("keeps the frames after a keyed part's snapshot from the start on", async () => {
    const { log, store } = await replicaWith(COUNT, batch, batch);
    log.keptFromIndex = Infinity;
    await open(counting, { log, store });
    expect(log.keptFromIndex).toBe(4);
  });
});

describe("records that a part needs", () => {
  async function leaderThatNeeds(offset: number) {
    const leader = await replicaWith(batch, batch, batch);
    leader.raft.becomeLeader();
    leader.raft.commit();
    leader.part.firstNeededOffset = offset;
    return leader;
  }

  it("outlast their retention", async () => {
    const { replica, raft, log, part, time } = await leaderThatNeeds(1);
    const file = { sizeBytes: 1, maxTimestampMs: 0, createdMs: 0 };
    log.files = [0, 1, 2].map((at) => ({ ...file, baseOffset: at, nextOffset: at + 1 }));
    replica.updateConfig({ ...PARTITION_CONFIG_DEFAULTS, retentionBytes: 0 });
    const startAfterRetention = async (): Promise<number> => {
      replica.maintain();
      await time.advanceAsync(0);
      raft.commit();
      return replica.logStartOffset;
    };
    expect(await startAfterRetention()).toBe(1);
    part.firstNeededOffset = undefined;
    expect(await startAfterRetention()).toBe(2);
  });

  it("do not keep the records before them from a part's deletion", async () => {
    const { replica, raft } = await leaderThatNeeds(1);
    expect(replica.proposeLogStart(3)).toBe(true);
    raft.commit();
    expect(replica.logStartOffset).toBe(1);
    expect(replica.proposeLogStart(3)).toBe(false);
  });

  it("are not deleted by a user, nor ahead of the leader's command", async () => {
    const { replica } = await leaderThatNeeds(1);
    for (const before of [2, "end"] as const) {
      await expect(replica.deleteRecords({ before, timeoutMs: 1 })).rejects.toMatchObject({
        code: "OFFSET_NOT_AVAILABLE",
        details: { firstNeededOffset: 1 },
      });
    }
    replica.forgetBelow(3);
    expect(replica.logStartOffset).toBe(1);
  });
});
