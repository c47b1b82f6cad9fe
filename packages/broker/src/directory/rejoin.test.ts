import { brokerId, type DirectoryId, encodeUtf8, SeededRandom } from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { BrokerDirectory } from "@stratalog/data-directory";
import { MemoryFileSystem } from "@stratalog/log-store/testing";
import { BASE_LEVEL, type BrokerState, emptyImage, type MetadataImage } from "@stratalog/metadata";
import { expect, it, vi } from "vitest";
import { DirectoryGivenUp, emptyIfGivenUp, giveUpForRejoin, rememberRejoinKey } from "./rejoin.ts";

const IMAGE: MetadataImage = { ...emptyImage(), featureLevel: BASE_LEVEL };

async function member() {
  const fileSystem = new MemoryFileSystem();
  const store = new MemoryKeyValueStore();
  const directory = await BrokerDirectory.open({
    path: "/data",
    brokerId: 4,
    fileSystem,
    random: new SeededRandom(1),
    featureLevelMax: IMAGE.featureLevel,
    openKeyValueStore: () => Promise.resolve(store),
  });
  for (const name of ["wal", "groups", "lost+found"])
    await fileSystem.makeDirectory(`/data/${name}`);
  await store.write([{ type: "put", key: "other", value: encodeUtf8("x") }], { sync: true });
  const removed = (change: Partial<BrokerState> = {}): MetadataImage => {
    const state: BrokerState = {
      brokerId: brokerId(4),
      status: "removed",
      mayReturn: true,
      firstEpoch: 9,
      retiredDirectories: [directory.identity.directoryId as DirectoryId],
      isFull: false,
      ...change,
    };
    return { ...IMAGE, brokerStates: new Map([[state.brokerId, state]]) };
  };
  return { fileSystem, store, directory, removed };
}

it("keeps a directory unless it was removed and had another key", async () => {
  const { fileSystem, store, directory, removed } = await member();
  await giveUpForRejoin(directory, removed(), "without an earlier key");
  await rememberRejoinKey(store, "old");
  await giveUpForRejoin(directory, removed(), "old");
  await giveUpForRejoin(directory, IMAGE, "new");
  await giveUpForRejoin(directory, removed({ retiredDirectories: [] }), "new");
  await giveUpForRejoin(directory, removed({ status: "in", mayReturn: false }), "new");
  await emptyIfGivenUp(fileSystem, "/data", store);
  expect(await fileSystem.list("/data")).toEqual(["groups", "lost+found", "meta.json", "wal"]);
});

it("resumes an emptying that failed, and spares what is not the broker's", async () => {
  const { fileSystem, store, directory, removed } = await member();
  await rememberRejoinKey(store, "old");
  await expect(giveUpForRejoin(directory, removed(), "new")).rejects.toThrow(DirectoryGivenUp);
  vi.spyOn(store, "write").mockRejectedValueOnce(new Error("no disk"));
  await expect(emptyIfGivenUp(fileSystem, "/data", store)).rejects.toThrow("no disk");
  await emptyIfGivenUp(fileSystem, "/data", store);
  expect(await fileSystem.list("/data")).toEqual(["lost+found"]);
  expect(await store.get("other")).toBeUndefined();
});
