import { randomUuid, type TopicId } from "@stratalog/base";
import { LEVEL } from "@stratalog/metadata";
import { ModelCluster } from "@stratalog/metadata/testing";
import { expect, it } from "vitest";
import type { ClusterMetadata } from "../ports/cluster.ts";
import { withConditions } from "./with-conditions.ts";

const COMMAND = {
  type: "alter-topic-config",
  name: "orders",
  set: { "retention.ms": "5000" },
  reset: [],
} as const;
const UNSET = { expected: { "retention.ms": "" } };
const OTHER = { expected: { "retention.ms": "1000" } };

function clusterAt(featureLevel: number) {
  const model = new ModelCluster([undefined]);
  const topicId = randomUuid(model.random) as TopicId;
  model.run({ type: "create-topic", topicId, name: "orders", partitionCount: 1, config: {} });
  const metadata = { image: { ...model.image, featureLevel } } as ClusterMetadata;
  return { model, options: { metadata, random: model.random } };
}

it("leaves the conditions to the controller, which accepts a repeated command", () => {
  const { model, options } = clusterAt(LEVEL.topicConditions);
  const outdated = withConditions(options, COMMAND, OTHER);
  expect(() => model.run(outdated)).toThrow("has changed in the meantime");
  model.run(withConditions(options, COMMAND, UNSET));
  expect(() => model.run(withConditions(options, COMMAND, UNSET))).not.toThrow();
});

it("checks them itself during an upgrade, and sends the command in its earlier form", () => {
  const { options } = clusterAt(LEVEL.topicConditions - 1);
  expect(withConditions(options, COMMAND, UNSET)).toEqual(COMMAND);
  expect(() => withConditions(options, COMMAND, OTHER)).toThrow("has changed in the meantime");
  expect(() => withConditions(options, COMMAND, { topicId: "earlier" })).toThrow("another id");
});
