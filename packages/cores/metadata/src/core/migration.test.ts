import { brokerId, SeededRandom } from "@stratalog/base";
import { expect, it } from "vitest";
import { type ControllerCommand, handleControllerCommand } from "./controller-command.ts";
import { BASE_LEVEL, BUILD_FEATURE_LEVELS, refuseBuild } from "./feature-level.ts";
import { emptyImage, type MetadataImage } from "./image.ts";
import { explainRefusal, migratedMsOf, refusePeer } from "./migration.ts";
import { replayMetadata } from "./replay.ts";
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

it("only peers that support the base level are admitted, with or without metadata", () => {
  const refusal = (min: number, max: number, image: MetadataImage) =>
    refusePeer({ brokerId: brokerId(2), build: { min, max } }, BUILD_FEATURE_LEVELS, image);
  for (const image of [emptyImage(), formedAt(9)]) {
    expect(refusal(1, 9, image)).toMatch(/broker 2 .* stop all brokers .* 0.10.0 first/);
    expect([refusal(1, 10, image), refusal(10, 11, image)]).toEqual([undefined, undefined]);
  }
  expect(refusal(1, 9, formedAt(10))).toContain("start the new release on it");
  expect(refusal(1, 10, formedAt(10))).toBeUndefined();
  expect(refusal(1, 10, formedAt(11))).toContain("start release 0.11.0");
});

it("only the refusal by 0.10.0 below the base level gets other advice", () => {
  const given =
    "the cluster is at feature level 9, and broker 3 runs a release that needs 10: start release " +
    "0.10.0 on all brokers first";
  expect(explainRefusal(given)).toMatch(/level 9.* `strata cluster upgrade finish`/);
  const other = refuseBuild(brokerId(3), { min: 12, max: 13 }, 11) ?? "";
  expect(explainRefusal(other)).toBe(other);
});
