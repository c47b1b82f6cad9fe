import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { ArchiveHarness } from "../testing/archive-harness.ts";
import { restorePointAt } from "./restore-point-at.ts";

const KEPT = { backupRetentionMs: 12_000 };
const ALL = ["0-4", "4-8", "8-12"];

async function archived(options = {}) {
  const snapshots = { store: new MemoryKeyValueStore(), key: "partition/1" };
  const harness = await ArchiveHarness.open({ ...KEPT, snapshots, ...options });
  harness.append(12);
  await harness.run(2);
  const restart = async (changed = {}) => {
    const { objects, time, partition } = harness;
    await partition.replica.close();
    const same = { objects, time, snapshots, log: partition.log };
    return await ArchiveHarness.open({ ...KEPT, ...same, ...changed });
  };
  return { harness, restart };
}

async function deleteBefore(harness, before, seconds = 2) {
  await harness.awaited(harness.partition.replica.deleteRecords({ before, timeoutMs: 9_000 }));
  await harness.run(seconds);
}

async function startAt({ stored }, atMs) {
  return (await restorePointAt(stored, await stored.restorePoint(["cluster"]), atMs)).startOffset;
}

const notesOf = ({ objects }) => objects.names().filter((name) => name.includes("/start-"));

test("the objects of each deletion stay for their own time, which a new leader continues", async () => {
  const { harness: first, restart } = await archived();
  await deleteBefore(first, 6, 5);
  const betweenMs = first.time.wallMs();
  await deleteBefore(first, 12);
  const harness = await restart();
  const starts = () => Promise.all([0, betweenMs, Infinity].map((ms) => startAt(harness, ms)));
  expect([harness.ranges(), await starts()]).toEqual([ALL, [0, 6, 12]]);
  await harness.run(4);
  expect([harness.ranges(), await starts()]).toEqual([ALL.slice(1), [6, 6, 12]]);
  await harness.run(5);
  expect([harness.ranges(), await starts()]).toEqual([[], [12, 12, 12]]);
  await harness.run(4);
  expect(notesOf(harness)).toHaveLength(1);
});

test("a note from a clock that was far ahead holds up no later deletion", async () => {
  const { harness, restart } = await archived();
  await deleteBefore(harness, 4);
  const name = notesOf(harness).at(-1);
  await harness.objects.delete(name);
  await harness.objects.put(name.replace(/\w+$/, "f".repeat(12)), []);
  await deleteBefore(harness, 8);
  await (await restart()).run(8);
  expect(harness.ranges()).toEqual(["8-12"]);
});

test("readers, the size and a verification leave kept objects out", async () => {
  const { harness } = await archived();
  await deleteBefore(harness, 8);
  await expect(harness.replay(7)).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
  const step = await harness.awaited(harness.part.verify({ fromOffset: 0, isDeep: true }));
  expect(step).toMatchObject({ objectCount: 1, sizeBytes: harness.status.sizeBytes, faults: [] });
});

test("a deletion just before the first sweep with the setting can be undone", async () => {
  const { harness, restart } = await archived({ backupRetentionMs: 0 });
  await deleteBefore(harness, 2);
  await deleteBefore(harness, 8, 0);
  expect([await startAt(await restart(), 0), harness.ranges()]).toEqual([2, ALL]);
});

test("turning the setting off drops the kept objects", async () => {
  const { harness, restart } = await archived();
  await deleteBefore(harness, 8);
  await restart({ backupRetentionMs: 0 });
  expect([harness.ranges(), notesOf(harness)]).toEqual([["8-12"], []]);
});

test("a compacted topic keeps none", async () => {
  const { harness } = await archived({ settings: { keepsLocalCopy: true, isCompacted: true } });
  await deleteBefore(harness, 8);
  expect([harness.ranges(), notesOf(harness)]).toEqual([["8-12"], []]);
});

test("turning erasure on drops them, and a confirmation waits for objects and notes", async () => {
  const { harness } = await archived({ settings: { keepsLocalCopy: true } });
  const waitOf = () => harness.awaited(harness.part.erasureWait(11, []));
  await deleteBefore(harness, 12);
  const late = [harness.listed()[0].name, notesOf(harness)[0]];
  harness.update({ hasErasure: true });
  await harness.run(2);
  expect([harness.ranges(), await startAt(harness, 0)]).toEqual([[], 12]);
  for (const name of late) {
    await harness.objects.put(name, []);
    expect(await waitOf()).toContain(`has not deleted ${name}`);
    await harness.run(2);
    expect(await waitOf()).toBeUndefined();
  }
});
