import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { baseOffsetOf } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { objectName, partitionFolder } from "../core/object-name.ts";
import { ArchiveHarness, PLACE, valueAt } from "../testing/archive-harness.ts";

const SETTINGS = { keepsLocalCopy: true, hasErasure: true };
const FOLDER = partitionFolder("cluster", PLACE);
const MARK = 9;

async function archived(count = 12, options = {}) {
  const harness = await ArchiveHarness.open({ settings: SETTINGS, ...options });
  harness.append(count);
  await harness.run(2);
  return harness;
}

/** Does to the log what a pass does that removes the record at offset 1. */
function erase({ partition: { log } }, erasedOffset = 12) {
  const at = log.frames.findIndex(({ baseOffset, span }) => baseOffset === 1 && span === 1);
  if (at >= 0) log.frames[at] = { ...log.frames[at], span: 0, byteLength: 0 };
  log.erasedOffset = erasedOffset;
}

const waitOf = (harness, unsettled = []) =>
  harness.awaited(harness.part.erasureWait(MARK, unsettled));

const hasRecord = ({ objects }) =>
  [...objects.objects.values()].some((bytes) => Buffer.from(bytes).includes(valueAt(1)));

function nameOf(firstOffset, endOffset, folder = FOLDER) {
  const rest = { bytesBefore: 0, maxTimestampMs: 0, closedMs: 0, lastCrc: 0 };
  return objectName(folder, { firstOffset, endOffset, ...rest });
}

async function erased(options = {}) {
  const harness = await archived(12, options);
  erase(harness);
  await harness.run(3);
  expect(await waitOf(harness)).toBeUndefined();
  return harness;
}

test("only an erasure makes a base of an uncompacted log, which is confirmed once it is alone", async () => {
  const harness = await archived(12, { archiveLimits: { rebaseMs: 1 } });
  expect([harness.part.state.base, hasRecord(harness)]).toEqual([undefined, true]);
  erase(harness);
  expect(await waitOf(harness)).toContain("has not been uploaded");
  await harness.run(1);
  expect(harness.part.state.base).toMatchObject({ endOffset: 12, erasedOffset: 12 });
  expect(await waitOf(harness)).toContain(`has not deleted ${FOLDER}`);
  await harness.run(2);
  expect([await waitOf(harness), hasRecord(harness)]).toEqual([undefined, false]);
  harness.append(4);
  await harness.run(2);
  expect([harness.part.state.base.attempt, harness.ranges()]).toEqual([0, ["12-16"]]);
  expect(await waitOf(harness)).toBeUndefined();
  expect(await harness.awaited(harness.part.erasureWait(12, []))).toContain(
    "has not been uploaded",
  );
});

test("in a directory, the file of an unfinished upload delays the confirmation", async () => {
  const harness = await erased();
  Object.assign(harness.bucket.store, { url: "file:///archive" });
  harness.objects.objects.set("~1.tmp", Buffer.from(valueAt(1)));
  expect(await waitOf(harness)).toContain("unfinished upload: ~1.tmp");
  harness.objects.objects.delete("~1.tmp");
  expect(await waitOf(harness)).toBeUndefined();
});

test("a base is read across its holes, and retention deletes its objects one by one", async () => {
  const harness = await erased();
  const read = await harness.awaited(
    harness.part.read({ fromOffset: 1, endOffset: 12, maxBytes: 1 }),
  );
  expect(baseOffsetOf(read.batches[0], 0)).toBe(2);
  const ofBase = () => harness.objects.names().filter((name) => name.includes("whole/"));
  const before = ofBase();
  await harness.awaited(harness.partition.replica.deleteRecords({ before: 6, timeoutMs: 9_000 }));
  await harness.run(2);
  expect(ofBase()).toEqual(before.slice(1));
  const step = await harness.awaited(harness.part.verify({ fromOffset: 0, isDeep: true }));
  expect(step).toMatchObject({ nextOffset: 12, faults: [] });
});

test("paused uploads owe the base, and say so", async () => {
  const harness = await archived();
  harness.update({ isPaused: true });
  erase(harness);
  await harness.run(3);
  expect(await waitOf(harness)).toContain("remote.log.copy.disable");
  expect(harness.part.erasureOwedMs).toBeGreaterThan(3_000);
  harness.update({ isPaused: false });
  await harness.run(3);
  expect([await waitOf(harness), harness.part.erasureOwedMs]).toEqual([undefined, undefined]);
});

test("a base waits until the archive has reached the marks", async () => {
  const harness = await archived(10);
  erase(harness, 10);
  await harness.run(2);
  expect(harness.part.state).not.toHaveProperty("base");
  await harness.run(8);
  expect(harness.part.state.base).toMatchObject({ attempt: 0, erasedOffset: 10 });
});

test("a base is given up when a repair has undone an erasure, and holds no pass back", async () => {
  const harness = await archived();
  const { log } = harness.partition;
  const readBatches = log.readBatches.bind(log);
  const compactable = new Set();
  log.readBatches = (range) => {
    compactable.add(harness.part.compactableOffset);
    // The next pass has already raised the erased offset again.
    if (range.fromOffset > 6) log.erasureSetbacks = 1;
    return readBatches(range);
  };
  erase(harness);
  await harness.run(4);
  expect(harness.part.state.base).toMatchObject({ attempt: 1, erasedOffset: 12 });
  expect([await waitOf(harness), ...compactable]).toEqual([undefined, 12]);
});

test.each([
  ["begins in the base and ends beyond it", nameOf(0, 14)],
  ["belongs to another attempt", nameOf(0, 4, `${FOLDER}whole/00000000-00000000/`)],
])("a deposed leader's upload that %s is awaited, and deleted", async (_, name) => {
  const harness = await erased();
  expect(await waitOf(harness, [name])).toContain("may still arrive");
  expect(await waitOf(harness, [nameOf(12, 14)])).toBeUndefined();
  await harness.objects.put(name, [Buffer.from(valueAt(1))]);
  expect(await waitOf(harness)).toContain(name);
  await harness.run(1);
  expect([await waitOf(harness), hasRecord(harness)]).toEqual([undefined, false]);
});

test("an upload that has failed counts as unsettled for a while", async () => {
  const { bucket, store, time } = await archived(0);
  store.set("lost-answer");
  await expect(bucket.put(nameOf(0, 4), [])).rejects.toThrow();
  expect(bucket.unsettled.namesUnder([FOLDER])).toEqual([nameOf(0, 4)]);
  await time.advanceAsync(bucket.limits.lateUploadMs);
  expect(bucket.unsettled.namesUnder([FOLDER])).toEqual([]);
});

test("a restore point that is missing is awaited, and written again", async () => {
  const harness = await erased();
  await harness.objects.delete(harness.objects.names().find((name) => name.includes("mark-")));
  expect(await waitOf(harness)).toContain("restore point");
  await harness.run(1);
  expect(await waitOf(harness)).toBeUndefined();
});

test("an archive that was turned off counts until it is empty, in a store that is the right one", async () => {
  const harness = await archived();
  harness.update({ isOn: false, generation: 1 });
  erase(harness);
  expect(await waitOf(harness)).toContain("has not deleted");
  await harness.run(3);
  expect(await waitOf(harness)).toBeUndefined();
  await harness.objects.put(nameOf(0, 4), []);
  expect(await waitOf(harness)).toContain("has not deleted");
  await harness.run(1);
  expect(await waitOf(harness)).toBeUndefined();
  await harness.objects.delete("cluster/id");
  await expect(waitOf(harness)).rejects.toThrow("lacks the object");
});

test.each([
  [[], "second"],
  [["cluster"], "cluster"],
])(
  "a restored cluster that has taken over %j has its base under %s",
  async (takenOver, clusterId) => {
    const snapshots = { store: new MemoryKeyValueStore(), key: "partition/1" };
    const { objects, time, partition } = await erased({ snapshots });
    await partition.replica.close();
    partition.log.erasedOffset = 0;
    const same = { objects, time, snapshots, log: partition.log };
    const harness = await archived(0, { ...same, clusterId: "second", takenOver });
    expect(harness.part.state.base.clusterId).toBe("cluster");
    erase(harness);
    await harness.run(3);
    expect(harness.part.state.base).toMatchObject({ clusterId, attempt: 0, erasedOffset: 12 });
    expect(await waitOf(harness)).toBeUndefined();
  },
);
