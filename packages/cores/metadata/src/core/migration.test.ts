import { brokerId, randomUuid, SeededRandom } from "@stratalog/base";
import { expect, it } from "vitest";
import { ModelCluster } from "../testing/model-cluster.ts";
import { type ControllerCommand, handleControllerCommand } from "./controller-command.ts";
import { BASE_LEVEL, BUILD_FEATURE_LEVELS, refuseBuild } from "./feature-level.ts";
import { emptyImage, type MetadataImage } from "./image.ts";
import { explainRefusal, migratedMsOf, migrationRecord, refusePeer } from "./migration.ts";
import { replayMetadata } from "./replay.ts";
import { isResultsTopic } from "./results-topic.ts";
import { metadataFormat } from "./snapshot.ts";

const ID = "00000000-0000-4000-8000-0000000000c1" as never;
const MIGRATE = { type: "migrate", level: BASE_LEVEL, nowMs: 5_000 } as const;

function run(image: MetadataImage, command: ControllerCommand): MetadataImage {
  const result = handleControllerCommand(image, command, { random: new SeededRandom(1) });
  if (!result.ok) throw new Error(result.message);
  return result.records.reduce(replayMetadata, image);
}

/** A cluster with one topic of one replica, whose record does not say whether it grows. */
function formedAt(featureLevel: number): MetadataImage {
  const form = {
    type: "form-cluster",
    clusterId: ID,
    voters: [brokerId(1)],
    featureLevel,
  } as const;
  return replayMetadata(run(emptyImage(), form), {
    type: "topic-created",
    topicId: ID,
    name: "orders",
    kind: "clients",
    replicationFactor: 1,
    config: {},
    partitions: [],
  });
}

it.each([
  { level: 1, grows: true, formedAtLevel: undefined },
  { level: 2, grows: undefined, formedAtLevel: undefined },
  { level: 5, grows: undefined, formedAtLevel: undefined },
  { level: 6, grows: undefined, formedAtLevel: 6 },
  { level: 10, grows: undefined, formedAtLevel: 10 },
])("a cluster of level $level migrates in one step", ({ level, grows, formedAtLevel }) => {
  const image = run(formedAt(level), MIGRATE);
  expect(image.featureLevel).toBe(BASE_LEVEL);
  expect(image.topics.get(ID)?.growsWithCluster).toBe(grows);
  expect(image.formedAtLevel).toBe(formedAtLevel);
});

it("the time of the migration is stored once, and survives a snapshot", () => {
  const image = run(run(formedAt(9), MIGRATE), { ...MIGRATE, nowMs: 9_000 });
  const loaded = metadataFormat.decodeSnapshot(metadataFormat.encodeSnapshot(image));
  expect(loaded.ok && migratedMsOf(loaded.value)).toBe(5_000);
  expect(migratedMsOf(run(formedAt(BASE_LEVEL), MIGRATE))).toBeUndefined();
});

it("a migration from level 10 starts no pause of retention, and changes no earlier one", () => {
  expect(migratedMsOf(run(formedAt(10), MIGRATE))).toBeUndefined();
  const migratedBefore = replayMetadata(formedAt(10), migrationRecord(1_000));
  expect(migratedMsOf(run(migratedBefore, MIGRATE))).toBe(1_000);
});

it("results get the erasure of their jobs, even while no broker is registered", () => {
  const model = new ModelCluster([undefined]);
  const erasing = { "index.keys": "true", "erasure.ms": "600000", "deletion.protection": "true" };
  for (const [name, config] of Object.entries({ letters: erasing, plain: {} })) {
    model.run({ type: "create-topic", topicId: randomUuid(model.random), name, config });
    const fixed = { origin: "created", from: "latest", isOrderedByKey: false };
    const names = { queueId: randomUuid(model.random), name, topic: name };
    model.run({ type: "create-queue", ...names, ...fixed, changes: { keepResultsMs: 60_000 } });
  }
  const results = [...model.image.topics.values()].filter(({ name }) => isResultsTopic(name));
  const erased = results.filter(({ config }) => config["erasure.ms"] === "300000");
  expect([results.length, erased.length]).toEqual([2, 1]);
  const [{ topicId, config }] = erased;
  const { "erasure.ms": _erasureMs, ...unerased } = config;
  const older = replayMetadata(
    { ...model.image, featureLevel: 10, brokers: new Map() },
    { type: "topic-config-changed", topicId, config: unerased },
  );
  expect([...run(older, MIGRATE).topics.values()]).toEqual([...model.image.topics.values()]);
});

it("only peers that support the base level are admitted, with or without metadata", () => {
  const refusal = (min: number, max: number, image: MetadataImage) =>
    refusePeer({ brokerId: brokerId(2), build: { min, max } }, BUILD_FEATURE_LEVELS, image);
  for (const image of [emptyImage(), formedAt(9), formedAt(10)]) {
    expect(refusal(1, 10, image)).toMatch(/broker 2 .* stop all brokers .* run 0.11.0 on all/);
    expect([refusal(10, 11, image), refusal(11, 12, image)]).toEqual([undefined, undefined]);
  }
  expect(refusal(1, 10, formedAt(11))).toContain("the cluster has migrated");
  expect(refusal(10, 11, formedAt(11))).toBeUndefined();
  expect(refusal(10, 11, formedAt(12))).toContain("start release 0.12.0");
});

it("only a refusal from below the base level gets other advice", () => {
  // The words of 0.11.0.
  const given =
    "the cluster is at feature level 10, and broker 3 runs a release that needs 11: start release " +
    "0.11.0 on all brokers first";
  expect(explainRefusal(given, formedAt(10))).toMatch(/level 10.*`strata cluster upgrade finish`/);
  expect(explainRefusal(given, formedAt(11))).toContain("start the new release on every broker");
  const other = refuseBuild(brokerId(3), { min: 12, max: 13 }, 11) ?? "";
  expect(explainRefusal(other, formedAt(11))).toBe(other);
});
