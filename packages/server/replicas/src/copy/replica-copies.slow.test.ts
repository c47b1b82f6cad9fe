import { brokerId, present } from "@stratalog/base";
import { describeFrames } from "@stratalog/log-store/testing";
import { expect, test } from "vitest";
import { COPIED, CopyRig, FRAME_BYTES } from "../testing/copy-rig.ts";

const MIB = 1024 * 1024;
const { group } = COPIED;

async function rigWith(mebibytes: number, limitBytesPerSecond?: number): Promise<CopyRig> {
  const rig = await CopyRig.open(limitBytesPerSecond);
  await rig.produce(mebibytes * MIB);
  return rig;
}

async function expectSameLog({ leader, target }: CopyRig): Promise<void> {
  expect(await describeFrames(target.log)).toEqual(await describeFrames(leader.log));
}

function copiedFiles({ target }: CopyRig): Promise<readonly string[]> {
  return target.disk.fileSystem.list("/data/groups");
}

test("a follower is copied, its active segment included, on the copy lane", async () => {
  const rig = await rigWith(3);
  await rig.copy();
  await expectSameLog(rig);
  const totalBytes = rig.leader.log.lastIndex * FRAME_BYTES;
  expect(rig.progress).toEqual({ copiedBytes: totalBytes, totalBytes });
  expect([rig.leader, rig.follower, rig.target].map(({ copies }) => copies.bytes)).toEqual([
    { in: 0, out: 0 },
    { in: 0, out: totalBytes },
    { in: totalBytes, out: 0 },
  ]);
  expect(rig.network.sentCount.bulk).toBe(0);
});

test("the copy has the membership, the log start and the producers of its source", async () => {
  const rig = await rigWith(3);
  const confState = {
    voters: [1, 2],
    learners: [],
    votersOutgoing: [],
    learnersNext: [],
    autoLeave: false,
  };
  const membership = { confState, index: 2, revision: 5 };
  await rig.leader.disk.write([{ group, frames: [], membership }]);
  rig.forgetBelow(3);
  // The sources have applied two batches more than their segments give.
  await rig.produce(2 * FRAME_BYTES, { isCommitStored: false });
  await rig.copy();
  const { log } = rig.target;
  expect(log).toMatchObject({
    membership,
    logStartOffset: 3,
    lastIndex: rig.leader.log.lastIndex - 2,
  });
  const replica = await rig.target.openReplica();
  expect(replica.appliedIndex).toBe(log.lastIndex);
  const rest = await rig.leader.log.fetchFrames(log.lastIndex + 1, log.lastIndex + 3, MIB);
  const frames = rest === "compacted" ? [] : rest;
  await rig.target.disk.write([{ group, frames }]);
  replica.onCommitted(frames);
  const end = { index: rig.leader.log.lastIndex, nextOffset: rig.leader.log.nextOffset };
  const stateOf = (bytes?: Uint8Array) =>
    new TextDecoder().decode(bytes).replace(/"seenWallMs":\d+/, "");
  expect(stateOf(replica.snapshotAt(end))).toBe(stateOf(rig.leader.replica?.snapshotAt(end)));
});

test("a small log is left to Raft", async () => {
  const rig = await rigWith(0.5);
  await rig.copy();
  expect([rig.target.disk.store.groups(), await copiedFiles(rig)]).toEqual([[], []]);
});

test("a follower that is far behind does not end the copy early", async () => {
  const rig = await rigWith(4);
  rig.follower.log.appliedIndex = 25;
  await rig.copy();
  await expectSameLog(rig);
});

test("another source takes over from one that falls silent", async () => {
  const rig = await rigWith(4);
  await rig.copy({ atBytes: MIB, act: () => rig.network.cut(brokerId(2), brokerId(3)) });
  await expectSameLog(rig);
  expect(rig.leader.copies.bytes.out).toBeGreaterThan(0);
  expect(rig.leader.copies.bytes.out).toBeLessThan(3 * MIB);
});

test("a flipped bit is not copied, and its source finds that it is damaged", async () => {
  const rig = await rigWith(3);
  const { fileSystem, store } = rig.follower.disk;
  fileSystem.damage("/data/groups/1-1/00000000000000000001.seg", 700_000, new Uint8Array([1]));
  await rig.copy();
  await expectSameLog(rig);
  expect(store.repairers.of(group)?.holes).toHaveLength(1);
});

test("a copy that retention passes begins again at the new log start", async () => {
  const rig = await rigWith(6);
  await rig.copy({ atBytes: 1, act: () => rig.forgetBelow(80) });
  const { log } = rig.target;
  expect(log.firstIndex).toBeGreaterThan(60);
  expect(log).toMatchObject({ logStartOffset: 80, lastIndex: rig.leader.log.lastIndex });
});

test("an aborted copy resumes without getting its bytes again", async () => {
  const rig = await rigWith(4);
  const aborted = rig.copy({ atBytes: 2 * MIB, act: (control) => control.abort() });
  await expect(aborted).rejects.toMatchObject({ code: "ABORTED" });
  await rig.target.copies.discardExcept(() => true);
  await rig.copy();
  await expectSameLog(rig);
  expect(rig.target.copies.bytes.in).toBeLessThan(rig.progress.totalBytes + FRAME_BYTES);
});

test("a copy that is not wanted any more stops and leaves no file", async () => {
  const rig = await rigWith(3);
  let discarding: Promise<void> | undefined;
  const act = (): void => {
    discarding = rig.target.copies.discardExcept(() => false);
  };
  await expect(rig.copy({ atBytes: MIB, act })).rejects.toMatchObject({ code: "ABORTED" });
  await present(discarding, "discard");
  expect(await copiedFiles(rig)).toEqual([]);
});

test("a disk that is too small is refused before a byte is sent", async () => {
  const rig = await rigWith(3);
  rig.target.disk.fileSystem.capacityBytes = 3 * MIB;
  const message = expect.stringMatching(
    /^no room for the copy of group 1: \/data has 2.\d MiB free/,
  );
  await expect(rig.copy()).rejects.toMatchObject({ code: "STORAGE_FULL", message });
  expect([rig.network.sentCount.copy, await copiedFiles(rig)]).toEqual([0, []]);
});

test("a broker that is not registered gets nothing", async () => {
  const rig = await rigWith(2);
  rig.members.clear();
  const message = "no source for the copy of group 1: broker 3 is not registered (yet)";
  await expect(rig.copy()).rejects.toMatchObject({ code: "BROKER_NOT_AVAILABLE", message });
});

test("a source that knows only an earlier replica on that broker gives nothing", async () => {
  const rig = await rigWith(2);
  rig.knownEpoch--;
  await expect(rig.copy()).rejects.toThrow("broker 3 is not known to get a replica of group 1");
});

test("a copy keeps to its limit and counts the wait", async () => {
  const rig = await rigWith(3, MIB);
  const startMs = rig.time.monotonicMs();
  await rig.copy();
  expect((rig.time.monotonicMs() - startMs) / 1_000).toBeCloseTo(3, 0);
  expect(rig.target.copies.throttledMs.limit / 1_000).toBeCloseTo(3, 0);
});

test("a copy yields to the producers of its source, and still outruns its partition", async () => {
  const rig = await rigWith(8, 8 * MIB);
  for (const { disk } of [rig.leader, rig.follower]) {
    Object.defineProperty(disk.store, "isOverloaded", { value: true });
  }
  const startMs = rig.time.monotonicMs();
  // 1.25 MB/s, which is above the floor of a partition at rest.
  let steps = 0;
  rig.everyStep = () => (++steps % 4 === 0 ? rig.produce(FRAME_BYTES) : undefined);
  await rig.copy();
  expect(rig.time.monotonicMs() - startMs).toBeGreaterThan(2_500);
  expect(rig.target.copies.throttledMs.producers).toBeGreaterThan(2_000);
  expect(rig.leader.log.sizeBytes - rig.target.log.sizeBytes).toBeLessThan(1.2 * MIB);
});

test("an idle copy over a link of 1 Mbit/s has no read that times out", async () => {
  const rig = await rigWith(5, 1024 * MIB);
  // After a second without records the budget allows its largest pieces.
  await rig.time.advanceAsync(5_000);
  let freeMs = 0;
  for (const id of [1, 2]) {
    const link = present(rig.network.node(brokerId(id)), "link");
    const send = link.send.bind(link);
    link.send = (to, lane, kind, parts) => {
      if (lane !== "copy") return send(to, lane, kind, parts);
      const bytes = Buffer.concat(parts);
      const nowMs = rig.time.monotonicMs();
      freeMs = Math.max(freeMs, nowMs) + Math.ceil(bytes.length / 125);
      rig.time.after(freeMs - nowMs, () => void send(to, lane, kind, [bytes]));
      return "sent";
    };
  }
  await rig.copy();
  await expectSameLog(rig);
  expect(rig.follower.copies.bytes.out + rig.leader.copies.bytes.out).toBe(rig.progress.totalBytes);
});
