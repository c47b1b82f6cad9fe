import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BASE_LEVEL, SeededRandom } from "@stratalog/base";
import { STORED_METADATA_PREFIX } from "@stratalog/controller";
import { BrokerDirectory } from "@stratalog/data-directory";
import { LevelKeyValueStore } from "@stratalog/level-store";
import { NodeFileSystem } from "@stratalog/log-store";
import { emptyImage, metadataFormat, replayMetadata } from "@stratalog/metadata";
import { StateSnapshotStore } from "@stratalog/state-machine";
import { expect, it, onTestFinished } from "vitest";
import { loadBrokerConfig } from "../config/load-broker-config.ts";
import { checkDirectory } from "./check-directory.ts";

const uuid = (number: number) => `00000000-0000-4000-8000-00000000000${number}`;
const CONFIGS = {
  kept: { "retention.ms": "-1" },
  own: { "retention.bytes": "9" },
  usual: {},
  store: { "index.keys": "true" },
  brief: { "index.keys": "true", "retention.ms": "5" },
  table: { "index.keys": "true", "cleanup.policy": "compact" },
  guarded: {
    "index.keys": "true",
    "deletion.protection": "true",
    "retention.ms": "60000",
    "retention.bytes": "-1",
  },
};
const IMAGE = [
  { type: "cluster-formed", clusterId: uuid(9), voters: [1] },
  ...Object.entries(CONFIGS).map(([name, config], at) => {
    const topic = { topicId: uuid(at), name, kind: "clients", replicationFactor: 1 };
    return { type: "topic-created", ...topic, config, partitions: [] };
  }),
].reduce(replayMetadata, emptyImage());

it("names the topics with a retention in an old directory, while its broker runs", async () => {
  const path = await mkdtemp(join(tmpdir(), "strata-check-"));
  onTestFinished(() => rm(path, { recursive: true }));
  const check = (...flags: readonly string[]) =>
    checkDirectory(
      { readTextFile: () => "" },
      loadBrokerConfig({ flags: ["node.id=1", `data.dir=${path}`, ...flags] }),
    );
  expect(await check()).toEqual([]);
  const directory = await BrokerDirectory.open({
    path,
    brokerId: 1,
    fileSystem: new NodeFileSystem(),
    random: new SeededRandom(1),
    featureLevelMax: BASE_LEVEL,
    openKeyValueStore: (at) => LevelKeyValueStore.open(at),
  });
  onTestFinished(() => directory.close());
  expect((await check()).at(-1)).toContain("cannot be listed");
  const data = metadataFormat.encodeSnapshot(IMAGE);
  const snapshots = new StateSnapshotStore(directory.keyValue, STORED_METADATA_PREFIX);
  await snapshots.save({ index: 4, term: 0, data });
  expect((await check()).at(-1)).toBe("these topics have a retention: brief, guarded, own");
  expect((await check("retention.ms=60000")).at(-3)).toMatch(/: brief, guarded, own, usual$/);
  await directory.raiseFeatureLevel(BASE_LEVEL);
  expect(await check()).toEqual([]);
  expect(await check("retention.ms=60000", "retention.bytes=9")).toEqual([
    expect.stringContaining("retention.ms, and will grow: store. "),
    expect.stringContaining("retention.ms as their own, and still lose old events: guarded. "),
    expect.stringContaining("retention.bytes, and will grow: brief, store. "),
  ]);
  await directory.raiseFeatureLevel(BASE_LEVEL + 1);
  expect(await check("retention.ms=60000")).toEqual([]);
});
