// A full disk may interrupt the removal of a group. The next removal or creation of the group
// finishes it first.
import type { KeyValueStore } from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { FileSystemError } from "../../ports/file-system.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";

/** A store whose only group was being removed when the disk was full. */
async function withStoppedDrop() {
  const stored = new MemoryKeyValueStore();
  let isFull = false;
  const keyValue: KeyValueStore = {
    get: (key) => stored.get(key),
    entries: (range) => stored.entries(range),
    write: (changes, options) =>
      isFull
        ? Promise.reject(new FileSystemError("ENOSPC", "write", "kv"))
        : stored.write(changes, options),
    close: () => stored.close(),
  };
  const fixture = await StoreFixture.open({ keyValue });
  const group = await fixture.group(1);
  fixture.store.view(group).segmentBytes = 1000;
  await fixture.appendData(group, 10, 300);
  await fixture.store.checkpoint();
  isFull = true;
  await expect(fixture.store.dropGroup(group)).rejects.toMatchObject({ code: "ENOSPC" });
  isFull = false;
  const restart = (): Promise<StoreFixture> =>
    StoreFixture.open({}, { fileSystem: fixture.fileSystem.afterKill(), keyValue: stored.image() });
  return { fixture, group, restart };
}

test("a second attempt frees the disk space", async () => {
  const { fixture, group } = await withStoppedDrop();
  // Callers find groups to remove in this list.
  expect(fixture.store.groups()).toMatchObject([{ group }]);
  await fixture.store.dropGroup(group);
  const files = [...fixture.fileSystem.files().keys()];
  expect(files.filter((path) => path.includes("/groups/"))).toEqual([]);
});

test("a group that is created again has no data of the dropped one, also after a restart", async () => {
  const { fixture, group, restart } = await withStoppedDrop();
  const log = await fixture.store.createGroup({ group, kind: "partition", replicaEpoch: 2 });
  expect(log.lastIndex).toBe(0);
  await fixture.appendData(group, 20);
  await fixture.store.checkpoint();
  const again = await restart();
  expect(again.store.groups()).toMatchObject([{ group, state: "ready" }]);
  expect(again.store.view(group).lastIndex).toBe(20);
});
