import { expect, it } from "vitest";
import { ModelCluster } from "../testing/model-cluster.ts";
import { topicByName } from "./image.ts";

const PROTECTED = { "deletion.protection": "true" };

function bank() {
  const model = new ModelCluster([undefined]);
  model.createTopic("bank", 1);
  const alter = (set: Record<string, string>) =>
    model.run({ type: "alter-topic-config", name: "bank", set, reset: [] });
  return { model, alter, topic: () => topicByName(model.image, "bank") };
}

it("lets a protected topic keep more, and refuses a loss that is prepared in two steps", () => {
  const { alter } = bank();
  alter({ ...PROTECTED, "retention.ms": "1000" });
  alter({ "retention.ms": "2000" });
  alter({ "cleanup.policy": "", "retention.ms": "1" });
  expect(() => alter({ "cleanup.policy": "delete" })).toThrow("deletion protection");
});

it("turns the key index of a protected topic off when its build fails", () => {
  const { model, alter, topic } = bank();
  alter({ ...PROTECTED, "index.keys": "true" });
  const misplaced = { key: "a", partition: 0, offset: 0, rightPartition: 1 };
  model.run({
    type: "report-key-index",
    topicId: topic().topicId,
    build: 1,
    partitions: [],
    misplaced,
  });
  expect(topic()?.config).toEqual(PROTECTED);
});
