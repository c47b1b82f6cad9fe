import { brokerId, QUEUE_SETTING, randomUuid, SeededRandom, type TopicId } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import {
  type ControllerCommand,
  controllerCommandShape,
  handleControllerCommand,
} from "../controller-command.ts";
import { emptyImage, topicByName } from "../image.ts";
import { allQueues, queuesNamed } from "../placed-queue.ts";
import { metadataRecordShape } from "../records.ts";
import { replayMetadata } from "../replay.ts";
import { resultsTopicOf } from "../results-topic.ts";
import { recordsOf } from "../snapshot.ts";
import { queuesRecord } from "./change-queue.ts";

type CreateQueue = Extract<ControllerCommand, { type: "create-queue" }>;

/** One broker and the topic "orders". Commands and records pass through their wire formats. */
function controller() {
  const random = new SeededRandom(1);
  const uuid = () => randomUuid(random) as TopicId;
  const apply = (record: unknown): void => {
    const read = metadataRecordShape.read(JSON.parse(JSON.stringify(record)), "");
    self.image = replayMetadata(self.image, read);
  };
  const self = {
    image: emptyImage(),
    /** "ok", or the refusal. */
    run(command: ControllerCommand): string {
      const read = controllerCommandShape.read(JSON.parse(JSON.stringify(command)), "");
      const verdict = handleControllerCommand(self.image, read, { random });
      if (!verdict.ok) return `${verdict.code}: ${verdict.message}`;
      verdict.records.forEach(apply);
      return "ok";
    },
    queue(name: string, fields: Partial<CreateQueue> = {}): CreateQueue {
      const { topic = "orders" } = fields;
      const newTopic = { topicId: uuid(), name: topic, partitionCount: 2 };
      const rest = { origin: "created", from: "latest", isOrderedByKey: false } as const;
      return {
        type: "create-queue",
        queueId: uuid(),
        name,
        topic,
        newTopic,
        changes: {},
        ...rest,
        ...fields,
      };
    },
    create: (name: string, fields?: Partial<CreateQueue>) => self.run(self.queue(name, fields)),
    configure: (set: Record<string, string>) =>
      self.run({ type: "alter-topic-config", name: "orders", set, reset: [] }),
    orders: () => topicByName(self.image, "orders")!,
  };
  apply({ type: "cluster-formed", clusterId: uuid(), voters: [brokerId(1)] });
  apply({
    type: "broker-registered",
    brokerId: 1,
    directoryId: uuid(),
    incarnation: uuid(),
    brokerEpoch: 1,
    clientListeners: [],
    peerAddress: { host: "b", port: 1 },
    isFenced: false,
  });
  self.run({ type: "create-topic", topicId: uuid(), name: "orders" });
  return self;
}

describe("a queue", () => {
  it("is created with its topic, at its first record, or neither is", () => {
    const cluster = controller();
    const before = cluster.image;
    expect(cluster.create("mail", { topic: "mail", changes: { attempts: 0 } })).toContain(
      "attempts",
    );
    expect(cluster.create("mail", { topic: "no way" })).toContain("INVALID_TOPIC");
    expect(cluster.image).toBe(before);
    expect(cluster.create("mail", { topic: "mail", changes: { removesDone: true } })).toBe("ok");
    expect(topicByName(cluster.image, "mail")).toMatchObject({
      config: { "remove.done": "true" },
      queues: [{ number: 1, from: "earliest", firstPartitionCount: 2, holdsRecords: true }],
    });
  });

  it("is created and deleted once, however often the commands come", () => {
    const cluster = controller();
    const creation = cluster.queue("mail");
    expect([cluster.run(creation), cluster.run(creation)]).toEqual(["ok", "ok"]);
    expect(cluster.create("mail")).toBe("QUEUE_ALREADY_EXISTS: queue mail exists already");
    const deletion = {
      type: "delete-queue",
      topicId: cluster.orders().topicId,
      number: 1,
    } as const;
    expect([cluster.run(deletion), cluster.create("mail"), cluster.run(deletion)]).toEqual([
      "ok",
      "ok",
      "ok",
    ]);
    expect(cluster.orders().queues).toMatchObject([{ name: "mail", number: 2 }]);
  });

  it("has its name alone, except for those that joins make", () => {
    const cluster = controller();
    cluster.create("mail", { topic: "other" });
    expect(cluster.create("mail")).toContain("exists already, on another topic");
    for (const name of ["mail", "mail", "my group", "idle"]) {
      expect(cluster.create(name, { origin: "joined" })).toBe("ok");
    }
    expect(queuesNamed(cluster.image, "mail")).toHaveLength(2);
    expect(cluster.orders().queues?.[2]).toMatchObject({ backoffMs: 0, holdsRecords: false });
    expect(cluster.create("idle")).toContain("a share group created it by joining");
    const { topicId } = cluster.orders();
    cluster.run({ type: "alter-queue", topicId, number: 3, changes: { holdsRecords: true } });
    expect(cluster.orders().queues?.[2]).toMatchObject({ name: "idle", holdsRecords: true });
  });

  it("has a name of up to 249 characters, and up to 15 others beside it", () => {
    const cluster = controller();
    expect(cluster.create("q".repeat(250))).toMatch(
      /^INVALID_GROUP_ID: queue name .* 250 characters/,
    );
    expect(cluster.create("q".repeat(249))).toBe("ok");
    for (let count = 2; count <= 16; count++) expect(cluster.create(`q${count}`)).toBe("ok");
    expect(cluster.create("more", { origin: "joined" })).toContain(
      "INVALID_REQUEST: topic orders has 16",
    );
  });

  it("takes each setting up to the ends of its range", () => {
    const cluster = controller();
    cluster.create("mail");
    const { topicId } = cluster.orders();
    const alter = (changes: CreateQueue["changes"]) =>
      cluster.run({ type: "alter-queue", topicId, number: 1, changes });
    for (const name of ["lockMs", "attempts", "backoffMs", "backoffMaxMs"] as const) {
      const { min, max } = QUEUE_SETTING[name].range;
      for (const value of [min, max]) expect(alter({ [name]: value })).toBe("ok");
      for (const value of [min - 1, max + 1])
        expect(alter({ [name]: value })).toContain(`INVALID_CONFIG: ${name}`);
    }
    expect(alter({ backoffMs: 2, backoffMaxMs: 1 })).toContain("must not exceed");
  });

  it("and compaction refuse each other", () => {
    const cluster = controller();
    cluster.configure({ "cleanup.policy": "compact,delete" });
    expect(cluster.create("mail")).toContain("INVALID_CONFIG: topic orders is compacted");
    cluster.configure({ "cleanup.policy": "delete" });
    cluster.create("mail");
    expect(cluster.configure({ "cleanup.policy": "compact" })).toContain("has a queue");
    cluster.run({ type: "delete-queue", topicId: cluster.orders().topicId, number: 1 });
    expect(cluster.configure({ "cleanup.policy": "compact" })).toBe("ok");
  });

  it("is in snapshots, as is the number of a deleted one, and goes with its topic", () => {
    const cluster = controller();
    cluster.create("mail", { topic: "mail" });
    cluster.create("gone");
    cluster.run({ type: "delete-queue", topicId: cluster.orders().topicId, number: 1 });
    const records = recordsOf(cluster.image).map((record) => metadataRecordShape.read(record, ""));
    const restored = records.reduce(replayMetadata, emptyImage());
    expect(allQueues(restored)).toEqual(allQueues(cluster.image));
    expect(topicByName(restored, "orders")?.nextQueueNumber).toBe(2);
    cluster.run({ type: "delete-topic", name: "mail" });
    expect(allQueues(cluster.image)).toEqual([]);
  });
});

describe("the optional settings of a queue", () => {
  const LIMITS = { rate: { max: 10, perMs: 1_000 }, maxRunning: 3, keepDeadMs: 60_000 };
  const REMOVAL = { rate: { max: 0, perMs: 0 }, maxRunning: 0, keepDeadMs: 0 };

  function withQueue() {
    const cluster = controller();
    cluster.create("mail", { isUniqueByKey: false, changes: REMOVAL });
    const { topicId } = cluster.orders();
    const alter = (changes: CreateQueue["changes"]) =>
      cluster.run({ type: "alter-queue", topicId, number: 1, changes });
    return { cluster, alter, stored: () => cluster.orders().queues![0]! };
  }

  it("leave no field in the stored queue while they are off", () => {
    const { alter, stored } = withQueue();
    expect(alter(REMOVAL)).toBe("ok");
    for (const name of ["isUniqueByKey", ...Object.keys(LIMITS)])
      expect(stored()).not.toHaveProperty(name);
  });

  it("outlast other changes and a snapshot, until zero removes them", () => {
    const { cluster, alter, stored } = withQueue();
    const plain = stored();
    alter(LIMITS);
    alter({ attempts: 2 });
    cluster.image = [...recordsOf(cluster.image)].reduce(replayMetadata, emptyImage());
    expect(stored()).toStrictEqual({ ...plain, ...LIMITS, attempts: 2 });
    alter(REMOVAL);
    expect(stored()).toStrictEqual({ ...plain, attempts: 2 });
  });

  it("take each limit up to the ends of its range", () => {
    const { cluster } = withQueue(5);
    const { topicId } = cluster.orders();
    cluster.create("fair", { isFairByKey: true });
    const alter = (changes) => cluster.run({ type: "alter-queue", topicId, number: 2, changes });
    const DAY_MS = 86_400_000;
    for (const [name, min, max, changeTo = (value) => ({ [name]: value })] of [
      ["rate.max", 1, 1_000_000, (jobs) => ({ rate: { max: jobs, perMs: 1 } })],
      ["rate.perMs", 1, DAY_MS, (perMs) => ({ rate: { max: 1, perMs } })],
      ["maxRunning", 0, 1_000_000],
      ["maxRunningPerKey", 0, 1_000_000],
      ["keepDeadMs", 1_000, 3_660 * DAY_MS],
      ["keepResultsMs", 1_000, 3_660 * DAY_MS],
    ] as const) {
      for (const value of [min, max]) expect(alter(changeTo(value))).toBe("ok");
      for (const value of min === 0 ? [max + 1] : [min - 1, max + 1]) {
        expect(alter(changeTo(value))).toContain(`INVALID_CONFIG: ${name}`);
      }
    }
  });
});

describe("the topic of a queue's results", () => {
  it("follows keepResultsMs, and goes with the topic of the jobs", () => {
    const cluster = controller();
    const retentions = () =>
      [...cluster.image.topics.values()]
        .filter(({ name }) => name.startsWith("__"))
        .map(({ config }) => config["retention.ms"]);
    const creation = cluster.queue("m".repeat(249), { changes: { keepResultsMs: 5_000 } });
    expect([cluster.run(creation), cluster.run(creation)]).toEqual(["ok", "ok"]);
    expect(retentions()).toEqual(["5000"]);
    const { topicId } = topicByName(cluster.image, "orders")!;
    for (const keepResultsMs of [9_000, 0, 7_000]) {
      cluster.run({ type: "alter-queue", topicId, number: 1, changes: { keepResultsMs } });
      expect(retentions()).toEqual(keepResultsMs === 0 ? [] : [String(keepResultsMs)]);
    }
    expect(cluster.run({ type: "delete-topic", name: "orders" })).toBe("ok");
    expect(retentions()).toEqual([]);
  });
});

describe("a results topic", () => {
  function withResults() {
    const cluster = controller();
    cluster.create("mail", { changes: { keepResultsMs: 1_000 } });
    return { cluster, ...resultsTopicOf(cluster.image, cluster.orders().queues![0]!)! };
  }

  it("overrides both of a broker's retention defaults", () => {
    expect(withResults().config).toMatchObject({ "retention.ms": "1000", "retention.bytes": "-1" });
  });

  it("can be deleted once its queue is lost, but not read through a new queue", () => {
    const { cluster, name } = withResults();
    expect(cluster.run({ type: "delete-topic", name })).toContain("INVALID_TOPIC");
    cluster.image = replayMetadata(cluster.image, queuesRecord(cluster.orders(), []));
    expect(cluster.create("reader", { topic: name })).toContain("INVALID_TOPIC");
    expect(cluster.run({ type: "delete-topic", name })).toBe("ok");
  });
});
