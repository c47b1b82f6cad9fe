import { randomUuid, type TopicId } from "@stratalog/base";
import { expect, it } from "vitest";
import { ModelCluster } from "../../testing/model-cluster.ts";
import { topicByName } from "../image.ts";
import { replayMetadata } from "../replay.ts";

const INDEX = { "index.keys": "true" };
const ERASURE = { "erasure.ms": "60000" };

function bank(config: Record<string, string>) {
  const model = new ModelCluster([undefined]);
  const topicId = randomUuid(model.random) as TopicId;
  model.run({ type: "create-topic", topicId, name: "bank", partitionCount: 1, config });
  return {
    alter: (set: Record<string, string>) => {
      model.run({ type: "alter-topic-config", name: "bank", set, reset: [] });
      return topicByName(model.image, "bank")?.config["erasure.ms"];
    },
    createQueue: (keepResultsMs: number) => {
      const fixed = { origin: "created", from: "latest", isOrderedByKey: false } as const;
      const names = { queueId: randomUuid(model.random), name: "mail", topic: "bank" };
      model.run({ type: "create-queue", ...names, ...fixed, changes: { keepResultsMs } });
    },
    alterQueue: (keepResultsMs: number) =>
      model.run({ type: "alter-queue", topicId, number: 1, changes: { keepResultsMs } }),
    /** Stores settings as a release without the rule did. */
    store: (stored: Record<string, string>) => {
      const record = { type: "topic-config-changed", topicId, config: stored } as const;
      model.image = replayMetadata(model.image, record);
    },
    finishBuild: () => model.run({ type: "report-key-index", topicId, build: 1, partitions: [0] }),
  };
}

it("turns erasure on only once the key index is built, because a build can fail", () => {
  const { alter, finishBuild } = bank({});
  expect(() => alter({ ...INDEX, ...ERASURE })).toThrow("index that is ready");
  alter(INDEX);
  expect(() => alter(ERASURE)).toThrow("index that is ready");
  finishBuild();
  expect(alter(ERASURE)).toBe("60000");
});

it("gives an import its index and erasure only at its creation", () => {
  const importing = { "import.source": "old" };
  const all = { ...importing, ...INDEX, ...ERASURE };
  expect(bank(all).alter({ "segment.ms": "5000" })).toBe("60000");
  expect(() => bank(importing).alter(INDEX)).toThrow("an import does not check");
});

const HOUR_MS = 3_600_000;
const TOO_SHORT = "below the keepResultsMs";
const retention = (hours: number) => ({ "retention.ms": String(hours * HOUR_MS) });

it("refuses each way to a retention that would take results early", () => {
  const erasing = bank({ ...INDEX, ...ERASURE, ...retention(2) });
  expect(() => erasing.createQueue(3 * HOUR_MS)).toThrow(TOO_SHORT);
  erasing.createQueue(2 * HOUR_MS);
  expect(() => erasing.alterQueue(3 * HOUR_MS)).toThrow(TOO_SHORT);
  expect(() => erasing.alter(retention(1))).toThrow(TOO_SHORT);
  erasing.alter({ "retention.ms": "-1" });
  erasing.alterQueue(300 * HOUR_MS);

  const plain = bank({ ...INDEX, ...retention(2) });
  plain.createQueue(3 * HOUR_MS);
  expect(() => plain.alter(ERASURE)).toThrow(TOO_SHORT);
  plain.alter({ ...ERASURE, ...retention(3) });
});

it("lets a topic that has too short a retention keep its settings, or improve them", () => {
  const { alter, alterQueue, createQueue, store } = bank(INDEX);
  createQueue(9 * HOUR_MS);
  store({ ...INDEX, ...ERASURE, ...retention(2) });
  expect(() => createQueue(9 * HOUR_MS)).toThrow("exists already");
  alterQueue(9 * HOUR_MS);
  alter({ ...ERASURE, ...retention(2), "segment.ms": "5000" });
  alter(retention(3));
  alterQueue(8 * HOUR_MS);
  expect(() => alter(retention(2))).toThrow(TOO_SHORT);
});
