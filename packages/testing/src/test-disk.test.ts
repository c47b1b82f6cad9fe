import { MemoryKeyValueStore, settle } from "@stratalog/base/testing";
import { MemoryFileSystem } from "@stratalog/log-store/testing";
import { expect, it, vi } from "vitest";
import { DirectoryDisk } from "./test-disk.ts";

it("a cut closes a file and a store that were being opened", async () => {
  const fileSystem = new MemoryFileSystem();
  const file = await fileSystem.open("/file", "create");
  const store = new MemoryKeyValueStore();
  const closes = [vi.spyOn(file, "close"), vi.spyOn(store, "close")];
  fileSystem.open = () => settle().then(() => file);
  const disk = new DirectoryDisk({
    fileSystem,
    openKeyValueStore: () => settle().then(() => store),
  });
  void disk.fileSystem.open("/file", "read");
  void disk.openKeyValueStore("/kv");
  await disk.cutOff();
  for (const close of closes) expect(close).toHaveBeenCalledOnce();
});
