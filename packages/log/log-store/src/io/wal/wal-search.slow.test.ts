// A bad sector in a WAL file: the store starts without the file if recovery does not need it, and
// otherwise reports the file.
import type { GroupNumber } from "@stratalog/base";
import { expect, test } from "vitest";
import { FileSystemError } from "../../ports/file-system.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";

type Disk = ReturnType<StoreFixture["disk"]>;

/** Opens a copy of a disk that cannot read one file; returns the last index or the error. */
async function openWithout(file: string, disk: Disk, group: GroupNumber): Promise<number | string> {
  const fileSystem = disk.fileSystem.afterKill();
  fileSystem.observer = ({ operation, path }) => {
    if (operation === "read" && path === file) throw new FileSystemError("EIO", operation, path);
  };
  try {
    const { store } = await StoreFixture.open({}, { fileSystem, keyValue: disk.keyValue.image() });
    const [found] = store.groups();
    return found?.state === "ready" ? store.view(group).lastIndex : `${found?.reason}`;
  } catch (error) {
    return String(error);
  }
}

/** Results for a disk with one log, for each WAL file that cannot be read. */
async function judge(disk: Disk, group: GroupNumber, lastIndex: number) {
  const outcomes = { served: 0, refused: 0 };
  const files = [...disk.fileSystem.files().keys()].filter((path) => path.endsWith(".wal"));
  for (const file of files) {
    const outcome = await openWithout(file, disk, group);
    if (outcome === lastIndex) outcomes.served++;
    else expect(outcome).toContain(`the disk cannot read ${file}, `);
    if (outcome !== lastIndex) outcomes.refused++;
  }
  return outcomes;
}

async function filledStore() {
  const fixture = await StoreFixture.open();
  const group = await fixture.group(1);
  await fixture.appendData(group, 40, 1000);
  await fixture.store.checkpoint();
  await fixture.appendData(group, 30, 1000);
  return { fixture, group };
}

test("a start fails only for an unreadable file that may have the only copy of records", async () => {
  const { fixture, group } = await filledStore();
  const killed = await judge(fixture.disk(), group, 70);
  expect(killed.served).toBeGreaterThan(1);
  expect(killed.refused).toBeGreaterThan(1);
  await fixture.store.close();
  const closed = await judge(fixture.disk(), group, 70);
  expect(closed.served).toBeGreaterThan(killed.served);
});

test("no damage is hidden when a start is killed while it copies the end of the log", async () => {
  const { fixture, group } = await filledStore();
  const disk = fixture.disk();
  const disks: Disk[] = [];
  disk.fileSystem.observer = ({ operation, path }) => {
    if (operation === "read" || !path.includes("/wal/")) return;
    disks.push({ fileSystem: disk.fileSystem.afterKill(), keyValue: disk.keyValue.image() });
  };
  await StoreFixture.open({}, disk);
  for (const one of disks) await judge(one, group, 70);
});

test("an unreadable mark is replaced", async () => {
  const { fixture, group } = await filledStore();
  const disk = fixture.disk();
  const marks = [...disk.fileSystem.files().keys()].filter((path) => path.endsWith("durable.mark"));
  expect(marks).toHaveLength(1);
  expect(await openWithout(marks[0]!, disk, group)).toBe(70);
});
