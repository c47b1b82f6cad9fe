import { brokerId, encodeJson, SeededRandom, type TopicId } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type ControllerCommand, handleControllerCommand } from "./controller-command.ts";
import { emptyImage, type MetadataImage } from "./image.ts";
import type { MetadataRecord } from "./records.ts";
import { replayMetadata } from "./replay.ts";
import { brokersOf, targetReplicas } from "./replica-set.ts";
import { metadataFormat, recordsOf } from "./snapshot.ts";
import { metricsTwinOf, partitionTotal, replicaTotals } from "./topic-totals.ts";

const { decodeSnapshot, encodeSnapshot, recordFromJson, recordToJson } = metadataFormat;

/**
 * For any history of commands, replaying the records and loading the snapshot both result in the
 * image that the handlers saw.
 */

const CLUSTER = "00000000-0000-4000-8000-0000000000c1" as never;

function uuid(number: number): string {
  return `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`;
}

const name = fc.constantFrom("a", "b", "c", "bad/name");
const id = fc.integer({ min: 1, max: 4 }).map(brokerId);

const command: fc.Arbitrary<ControllerCommand> = fc.oneof(
  fc.constant({ type: "form-cluster" as const, clusterId: CLUSTER, voters: [] }),
  fc.record({ brokerId: id, life: fc.nat(2), rack: fc.constantFrom("x", "y") }).map((broker) => ({
    type: "register-broker" as const,
    clusterId: CLUSTER,
    brokerId: broker.brokerId,
    directoryId: uuid(broker.brokerId) as never,
    incarnation: uuid(broker.brokerId * 10 + broker.life),
    rack: broker.rack,
    clientListeners: [{ name: "client", host: "h", port: 1 }],
    peerAddress: { host: "h", port: 2 },
    featureLevels: { min: 1, max: 9 },
  })),
  fc.record({
    type: fc.constantFrom("fence-broker" as const, "unfence-broker" as const),
    brokerId: id,
    brokerEpoch: fc.integer({ min: 1, max: 8 }),
  }),
  fc
    .record({ name, topic: fc.nat(1000), partitionCount: fc.integer({ min: 0, max: 4 }) })
    .map(({ name: topicName, topic, partitionCount }) => ({
      type: "create-topic" as const,
      topicId: uuid(5_000 + topic) as TopicId,
      name: topicName,
      partitionCount,
    })),
  fc.record({ type: fc.constant("delete-topic" as const), name, isFinal: fc.boolean() }),
  fc.record({ type: fc.constant("undelete-topic" as const), name, newName: name }),
  fc.record({
    type: fc.constant("add-partitions" as const),
    name,
    partitionCount: fc.integer({ min: 1, max: 8 }),
  }),
  fc.record({ name, retention: fc.integer({ min: -1, max: 5 }) }).map((change) => ({
    type: "alter-topic-config" as const,
    name: change.name,
    set: { "retention.ms": String(change.retention) },
    reset: ["segment.bytes"],
  })),
  fc.record({ type: fc.constant("allocate-producer-ids" as const), brokerId: id }),
  fc.record({ level: fc.integer({ min: 1, max: 4 }) }).map(({ level }) => ({
    type: "raise-feature-level" as const,
    level,
    ready: [1, 2, 3, 4].flatMap((broker) => [0, 1, 2].map((life) => uuid(broker * 10 + life))),
  })),
);

/** Two unfenced brokers: without them most commands are refused. */
const prologue: readonly ControllerCommand[] = [
  { type: "form-cluster", clusterId: CLUSTER, voters: [brokerId(1)] },
  ...[1, 2].flatMap((number): readonly ControllerCommand[] => [
    {
      type: "register-broker",
      clusterId: CLUSTER,
      brokerId: brokerId(number),
      directoryId: uuid(number) as never,
      incarnation: uuid(number * 10),
      clientListeners: [],
      peerAddress: { host: "h", port: 2 },
    },
    { type: "unfence-broker", brokerId: brokerId(number), brokerEpoch: number },
  ]),
];

function plain(image: MetadataImage): unknown {
  return JSON.parse(JSON.stringify(recordsOf(image)));
}

function checkInvariants(image: MetadataImage): void {
  const groups = new Set<number>();
  for (const topic of image.topics.values()) {
    expect(image.topicIds.get(topic.name)).toBe(topic.topicId);
    expect(metricsTwinOf(image, topic.name)).toBe(topic.name);
    topic.partitions.forEach((partition, index) => {
      expect(partition.partition).toBe(index);
      expect(groups.has(partition.group)).toBe(false);
      groups.add(partition.group);
      expect(partition.group).toBeLessThan(image.nextGroup);
      for (const replica of partition.replicas) {
        expect(replica.replicaEpoch).toBeLessThan(image.nextEpoch);
      }
    });
  }

  expect(image.topicIds.size).toBe(image.topics.size);
  expect(partitionTotal(image.topics)).toBe(groups.size);
  const partitions = [...image.topics.values()].flatMap((topic) => topic.partitions);
  for (const id of image.brokers.keys()) {
    const places = partitions.map((each) => brokersOf(targetReplicas(each)).indexOf(id));
    expect(replicaTotals(image, id)).toEqual({
      replicaCount: places.filter((place) => place >= 0).length,
      leaderCount: places.filter((place) => place === 0).length,
    });
  }
}

describe("any history of commands", () => {
  it("replays to the live image, from the log's bytes and from a snapshot", async () => {
    let topicsSeen = 0;
    await fc.assert(
      fc.property(
        fc.array(command, { minLength: 20, maxLength: 60 }),
        fc.nat(),
        (commands, seed) => {
          const random = new SeededRandom(seed);
          let live = emptyImage();
          const log: MetadataRecord[] = [];
          for (const one of [...prologue, ...commands]) {
            const result = handleControllerCommand(live, one, { random });
            if (!result.ok) continue;
            live = result.records.reduce(replayMetadata, live);
            log.push(...result.records);
            checkInvariants(live);
          }
          const bytes = log.map((record) => JSON.stringify(recordToJson(record)));
          const read = bytes.map((text) => recordFromJson(JSON.parse(text)));
          expect(plain(read.reduce(replayMetadata, emptyImage()))).toEqual(plain(live));
          const loaded = decodeSnapshot(encodeSnapshot(live));
          expect(loaded.ok && plain(loaded.value)).toEqual(plain(live));
          expect(loaded.ok && loaded.value.topics.size).toBe(live.topics.size);
          topicsSeen += log.filter((record) => record.type === "topic-created").length;
        },
      ),
    );
    expect(topicsSeen).toBeGreaterThan(50);
  });

  it("is refused when a record has another version or misses a field", () => {
    const record = recordToJson({ type: "producer-ids-allocated", nextProducerId: 5 });
    expect(() => recordFromJson({ ...Object(record), version: 2 })).toThrow("version");
    expect(() => recordFromJson({ version: 1, type: "producer-ids-allocated" })).toThrow(
      "nextProducerId",
    );
    expect(decodeSnapshot(new Uint8Array([123])).ok).toBe(false);
  });

  it("of a later release is neither reported as damaged nor read without its new fields", () => {
    const record = { version: 1, type: "producer-ids-allocated", nextProducerId: 5 };
    const broker = {
      version: 1,
      type: "broker-registered",
      brokerId: 1,
      directoryId: uuid(1),
      incarnation: uuid(2),
      brokerEpoch: 1,
      clientListeners: [{ name: "client", host: "h", port: 1 }],
      peerAddress: { host: "h", port: 2 },
      isFenced: false,
    };
    expect(recordFromJson(record)).toBeDefined();
    expect(recordFromJson(broker)).toBeDefined();
    const isLater = expect.objectContaining({ isLater: true });
    expect(() => recordFromJson({ ...record, version: 2 })).toThrow(isLater);
    for (const later of [
      { ...record, type: "producers-counted" },
      { ...record, count: 1 },
      { ...broker, peerAddress: { host: "h", port: 2, zone: "a" } },
      { ...broker, clientListeners: [{ name: "client", host: "h", port: 1, zone: "a" }] },
    ]) {
      expect(() => recordFromJson(later)).toThrow(isLater);
      const snapshot = encodeJson({ version: 1, records: [later] });
      expect(decodeSnapshot(snapshot)).toMatchObject({ isLater: true });
    }
    expect(decodeSnapshot(encodeJson({ version: 2, records: [] }))).toMatchObject({
      isLater: true,
    });
  });
});
