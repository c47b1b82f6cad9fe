import { randomUuid, type TopicId } from "@stratalog/base";
import { expect, it } from "vitest";
import { ModelCluster } from "../../testing/model-cluster.ts";
import { topicByName } from "../image.ts";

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
