import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BASE_LEVEL, randomUuid, SeededRandom } from "@stratalog/base";
import { STORED_METADATA_PREFIX } from "@stratalog/controller";
import { BrokerDirectory } from "@stratalog/data-directory";
import { LevelKeyValueStore } from "@stratalog/level-store";
import { NodeFileSystem } from "@stratalog/log-store";
import { StoreFixture } from "@stratalog/log-store/testing";
import { emptyImage, metadataFormat, replayMetadata } from "@stratalog/metadata";
import { ModelCluster } from "@stratalog/metadata/testing";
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

/** A directory that stays open, as that of a running broker does. */
async function openDirectory() {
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
  const snapshots = new StateSnapshotStore(directory.keyValue, STORED_METADATA_PREFIX);
  let index = 0;
  const store = (image) =>
    snapshots.save({ index: ++index, term: 0, data: metadataFormat.encodeSnapshot(image) });
  return { directory, check, store };
}

const MIGRATES = expect.stringContaining("the cluster then migrates");

it("names the topics whose retention the migration changes, while the broker runs", async () => {
  const { directory, check, store } = await openDirectory();
  expect((await check()).at(-1)).toContain("cannot be listed");
  await store(IMAGE);
  expect((await check()).at(-1)).toBe("these topics have a retention: brief, guarded, own");
  expect((await check("retention.ms=60000")).at(-3)).toMatch(/: brief, guarded, own, usual$/);
  await directory.raiseFeatureLevel(10);
  await store({ ...IMAGE, featureLevel: 10 });
  expect(await check()).toEqual([MIGRATES]);
  expect(await check("retention.ms=60000", "retention.bytes=9")).toEqual([
    MIGRATES,
    expect.stringContaining("retention.ms, and will grow: store. "),
    expect.stringContaining("retention.ms as their own, and still lose old events: guarded. "),
    expect.stringContaining("retention.bytes, and will grow: brief, store. "),
  ]);
  await directory.raiseFeatureLevel(BASE_LEVEL);
  await store({ ...IMAGE, featureLevel: BASE_LEVEL });
  expect(await check("retention.ms=60000")).toEqual([]);
});

it("names the event stores that have lost records, also in a restored directory", async () => {
  const { directory, check, store } = await openDirectory();
  const model = new ModelCluster([undefined]);
  const configs = { cut: CONFIGS.store, whole: CONFIGS.store, brief: CONFIGS.brief, usual: {} };
  for (const [name, config] of Object.entries(configs)) {
    const topicId = randomUuid(model.random);
    model.run({ type: "create-topic", topicId, name, partitionCount: 2, config });
  }
  const logs = await StoreFixture.open();
  for (const { name, partitions } of model.image.topics.values()) {
    const group = await logs.group(partitions[1].group);
    await logs.appendData(group, 2);
    if (name !== "whole") logs.store.group(group).setLogStart(1);
  }
  await logs.store.close();
  for await (const [key, value] of logs.keyValue.entries({ from: "", to: "~" })) {
    await directory.keyValue.write([{ type: "put", key, value }], { sync: false });
  }
  await store({ ...model.image, featureLevel: 10 });
  const expected = [
    MIGRATES,
    expect.stringMatching(/^topic cut .*`strata stream accept-loss cut`/),
  ];
  for (const mark of [10, BASE_LEVEL]) {
    await directory.raiseFeatureLevel(mark);
    expect(await check()).toEqual(expected);
  }
  await store(model.image);
  expect(await check()).toEqual([]);
});
