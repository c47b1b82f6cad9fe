import { SeededRandom } from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { FileSystemError } from "../../ports/file-system.ts";
import { MemoryFileSystem } from "../../testing/memory-file-system.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";
import { makeDurableDirectory } from "./durable-directory.ts";

test("a directory with new parents survives a power cut, and later calls sync nothing", async () => {
  const fileSystem = new MemoryFileSystem();
  await makeDurableDirectory(fileSystem, "/srv/log/data");
  const random = new SeededRandom(1);
  const restarted = fileSystem.afterPowerCut({ random, keep: 0 });
  expect(await restarted.exists("/srv/log/data")).toBe(true);
  const calls: string[] = [];
  restarted.observer = ({ operation }) => {
    calls.push(operation);
  };
  await makeDurableDirectory(restarted, "/srv/log/data");
  expect(calls).not.toContain("syncDirectory");
});

test.each(["/data", "/data/a", "/data/a/log"])(
  "records survive a power cut although the sync of %s failed at the first start",
  async (failing) => {
    const disk = { fileSystem: new MemoryFileSystem(), keyValue: new MemoryKeyValueStore() };
    const options = { directory: "/data/a/log" };
    disk.fileSystem.observer = ({ operation, path }) => {
      if (operation !== "syncDirectory" || path !== failing) return;
      throw new FileSystemError("EIO", operation, path);
    };
    await expect(StoreFixture.open(options, disk)).rejects.toMatchObject({ code: "EIO" });
    const killed = { ...disk, fileSystem: disk.fileSystem.afterKill() };
    const second = await StoreFixture.open(options, killed);
    const group = await second.group(1);
    await second.appendData(group, 3);
    const fileSystem = second.fileSystem.afterPowerCut({ random: new SeededRandom(1), keep: 0 });
    const third = await StoreFixture.open(options, { ...second.disk(), fileSystem });
    expect(third.store.group(group)?.lastIndex).toBe(3);
  },
);

test("the search for a parent ends at a root that is missing, like a drive on Windows", async () => {
  const fileSystem = new MemoryFileSystem();
  const unasked = new Set(["/data", "/"]);
  fileSystem.exists = (path) => {
    expect(unasked.delete(path)).toBe(true);
    return Promise.resolve(false);
  };
  await makeDurableDirectory(fileSystem, "/data");
  expect(unasked.size).toBe(0);
});
