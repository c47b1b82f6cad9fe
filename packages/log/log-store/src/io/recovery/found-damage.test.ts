// Recovery does not read sealed segments, so damage in them is found by readers. From then on the
// replica may not vote, lead or acknowledge.
import { expect, test } from "vitest";
import type { GroupNumber } from "@stratalog/base";
import { FRAME_HEADER_BYTES } from "../../core/frame.ts";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import { FileSystemError } from "../../ports/file-system.ts";
import type { MemoryFileSystem } from "../../testing/memory-file-system.ts";
import { FIXTURE_DIRECTORY, StoreFixture } from "../../testing/store-fixture.ts";

interface Found {
  readonly group: GroupNumber;
  readonly reason: string;
}

/** A store with two groups and a flipped bit in the middle of the first one's only segment. */
async function damagedStore() {
  const before = await StoreFixture.open();
  const first = await before.group(1);
  const second = await before.group(2);
  for (const group of [first, second]) await before.appendData(group, 5);
  await before.store.close();
  const disk = before.disk();
  const names = [...disk.fileSystem.files().keys()];
  const segment = names.find((name) => /\/1-1\/\d+\.seg$/.test(name)) ?? "";
  const position = 400;
  const byte = disk.fileSystem.files().get(segment)?.[position] ?? 0;
  disk.fileSystem.damage(segment, position, Uint8Array.of(byte ^ 4));
  const found: Found[] = [];
  const onDamaged = (group: GroupNumber, reason: string): void => {
    found.push({ group, reason });
  };
  const fixture = await StoreFixture.open({ onDamaged }, disk);
  return { fixture, first, second, segment, found };
}

const whole = { fromOffset: 0, endOffset: 10, maxBytes: 100_000 };

test("a read that finds damage reports file and position, and the group once", async () => {
  const { fixture, first, segment, found } = await damagedStore();
  const log = fixture.store.view(first);
  expect(fixture.store.groups().map(({ state }) => state)).toEqual(["ready", "ready"]);
  const message = expect.stringMatching(new RegExp(`^${segment} at byte \\d+: `));
  for (const read of [
    () => log.readBatches(whole),
    () => log.fetchFrames(1, 6, 100_000),
    () => log.findByTimestamp(51, 10),
  ]) {
    await expect(read()).rejects.toMatchObject({ code: "STORAGE_DAMAGED", message });
  }

  expect(found).toEqual([{ group: first, reason: message }]);
  expect(fixture.store.groups()).toMatchObject([
    { group: first, state: "damaged", reason: message },
    { state: "ready" },
  ]);
  await expect(fixture.group(1)).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
  expect(fixture.fatal).toEqual([]);
});

test("a batch is left to a reader that checks, unless damage could hide it from that", async () => {
  const readWith = async (position: number, bits: number) => {
    const before = await StoreFixture.open();
    const group = await before.group(1);
    await before.appendData(group, 2);
    await before.store.close();
    const disk = before.disk();
    for (const [name, bytes] of disk.fileSystem.files()) {
      if (!name.endsWith(".seg")) continue;
      const at = SEGMENT_HEADER_BYTES + FRAME_HEADER_BYTES + position;
      disk.fileSystem.damage(name, at, Uint8Array.of((bytes[at] ?? 0) ^ bits));
    }
    const { store } = await StoreFixture.open({}, disk);
    return await store.view(group).readBatches({ ...whole, readerChecks: true });
  };
  // A bit of a value, the transactional bit, and the bit that makes the count of records 0.
  expect(await readWith(100, 1)).toMatchObject({ nextOffset: 4 });
  await expect(readWith(22, 0x10)).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
  await expect(readWith(60, 2)).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
});

test("damage is remembered after a restart with its files, and other groups continue", async () => {
  const { fixture, first, second, segment } = await damagedStore();
  await expect(fixture.store.view(first).fetchFrames(1, 6, 100_000)).rejects.toThrow(segment);
  // This frame is only in the write-ahead log when the process is killed.
  await fixture.appendData(first, 1);
  await fixture.appendData(second, 1);
  await fixture.time.advanceAsync(10);
  const again = await fixture.restart();
  expect(again.store.groups()).toMatchObject([
    { group: second, state: "ready" },
    { group: first, state: "damaged", reason: expect.stringContaining(segment) },
  ]);
  expect(again.store.view(second).lastIndex).toBe(6);
  const files = [...again.fileSystem.files().keys()];
  expect(files).toContain(segment);
  expect(files.filter((name) => name.endsWith(".wal.damaged")).length).toBeGreaterThan(0);
});

test("a damaged group can be dropped, and created again", async () => {
  const { fixture, first } = await damagedStore();
  await expect(fixture.store.view(first).fetchFrames(1, 6, 100_000)).rejects.toThrow("byte");
  await fixture.store.dropGroup(first);
  await fixture.group(1);
  await fixture.appendData(first, 1);
  await fixture.store.close();
  const again = await StoreFixture.open({}, fixture.disk());
  expect(again.store.groups().map(({ state }) => state)).toEqual(["ready", "ready"]);
});

test("a log that its user marks as damaged counts like one with damage that a reader found", async () => {
  const { fixture, first, second, found } = await damagedStore();
  fixture.store.view(second).markDamaged("the log diverges");
  fixture.store.view(second).markDamaged("again");
  expect(found).toEqual([{ group: second, reason: "the log diverges" }]);
  await fixture.time.advanceAsync(10);
  const again = await fixture.restart();
  expect(again.store.groups()).toMatchObject([
    { group: first, state: "ready" },
    { group: second, state: "damaged", reason: "the log diverges" },
  ]);
});

/** A disk that cannot read a file. */
function failReads(fileSystem: MemoryFileSystem, segment: string): void {
  fileSystem.observer = ({ operation, path }) => {
    if (operation === "read" && path === segment) throw new FileSystemError("EIO", operation, path);
  };
}

test("a segment that the disk cannot read is damage of its group", async () => {
  const { fixture, second, found } = await damagedStore();
  const segment = `${FIXTURE_DIRECTORY}/groups/2-1/00000000000000000001.seg`;
  failReads(fixture.fileSystem, segment);
  const read = fixture.store.view(second).readBatches(whole);
  await expect(read).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
  expect(found).toEqual([{ group: second, reason: expect.stringContaining(segment) }]);
});

test("a segment that the disk cannot read keeps no other group from starting", async () => {
  const { fixture, first, second } = await damagedStore();
  await fixture.store.close();
  const disk = fixture.disk();
  failReads(disk.fileSystem, `${FIXTURE_DIRECTORY}/groups/2-1/00000000000000000001.seg`);
  const { store } = await StoreFixture.open({}, disk);
  expect(store.groups()).toMatchObject([
    { group: first, state: "ready" },
    { group: second, state: "damaged" },
  ]);
});

test("records after the damage are stored, and other groups are not affected", async () => {
  const { fixture, first, second, segment, found } = await damagedStore();
  // As after a power cut: the index is never synced and has to be built from the segment.
  await fixture.fileSystem.remove(segment.replace(".seg", ".idx"));
  await fixture.appendData(first, 1);
  await fixture.appendData(second, 1);
  const again = await fixture.restart();
  expect(again.store.groups().map(({ state }) => state)).toEqual(["ready", "ready"]);
  await fixture.time.advanceAsync(31_000);
  expect(fixture.fatal).toEqual([]);
  const log = fixture.store.view(first);
  expect(await log.fetchFrames(6, 7, 100_000)).toHaveLength(1);
  await expect(log.fetchFrames(1, 6, 100_000)).rejects.toThrow("bad-checksum");
  expect(found).toEqual([{ group: first, reason: expect.stringContaining(segment) }]);
});

test("damage that prevents a cut marks only its own group as damaged", async () => {
  const { fixture, first, second, segment, found } = await damagedStore();
  const { store, time } = fixture;
  const { frames } = fixture.dataWrite(first);
  // Uncommitted, but already in the segment when a new leader replaces it.
  await fixture.write([{ group: first, frames }]);
  await time.advanceAsync(1500);
  await fixture.write([{ group: first, truncateFrom: 6, frames }]);
  await time.advanceAsync(1500);
  expect(fixture.fatal).toEqual([]);
  expect(found).toEqual([{ group: first, reason: expect.stringContaining(segment) }]);
  expect(await store.view(first).fetchFrames(6, 7, 100_000)).toHaveLength(1);
  await expect(store.view(first).fetchFrames(1, 7, 100_000)).rejects.toThrow(segment);
  await fixture.appendData(second, 1);
  const again = await fixture.restart();
  expect(again.store.groups()).toMatchObject([
    { group: second, state: "ready" },
    { group: first, state: "damaged" },
  ]);
});
