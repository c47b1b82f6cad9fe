import { randomUuid, type TopicId } from "@stratalog/base";
import { expect, it } from "vitest";
import { ModelCluster } from "../../testing/model-cluster.ts";
import { LEVEL } from "../feature-level.ts";
import { topicByName } from "../image.ts";

const INDEX = { "index.keys": "true" };
const ERASURE = { "erasure.ms": "60000" };

function bank(featureLevel: number, config: Record<string, string>) {
  const model = new ModelCluster([undefined], { featureLevel });
  const topicId = randomUuid(model.random) as TopicId;
  model.run({ type: "create-topic", topicId, name: "bank", partitionCount: 1, config });
  return {
    alter: (set: Record<string, string>) => {
      model.run({ type: "alter-topic-config", name: "bank", set, reset: [] });
      return topicByName(model.image, "bank")?.config["erasure.ms"];
    },
    finishBuild: () => model.run({ type: "report-key-index", topicId, build: 1, partitions: [0] }),
  };
}

it("stores no erasure.ms below its feature level, whatever the value", () => {
  const { alter } = bank(LEVEL.erasure - 1, INDEX);
  expect(() => alter(ERASURE)).toThrow("feature level 6");
  expect(() => alter({ "erasure.ms": "-1" })).toThrow("feature level 6");
});

it("turns erasure on only once the key index is built, because a build can fail", () => {
  const { alter, finishBuild } = bank(LEVEL.erasure, {});
  expect(() => alter({ ...INDEX, ...ERASURE })).toThrow("index that is ready");
  alter(INDEX);
  expect(() => alter(ERASURE)).toThrow("index that is ready");
  finishBuild();
  expect(alter(ERASURE)).toBe("60000");
});

it("gives an import its index and erasure only at its creation, and from its feature level on", () => {
  const importing = { "import.source": "old" };
  const all = { ...importing, ...INDEX, ...ERASURE };
  expect(bank(LEVEL.topicRestore, all).alter({ "segment.ms": "5000" })).toBe("60000");
  expect(() => bank(LEVEL.topicRestore - 1, all)).toThrow("an import does not check");
  expect(() => bank(LEVEL.topicRestore, importing).alter(INDEX)).toThrow(
    "an import does not check",
  );
});
