import { expect, it } from "vitest";
import { ModelCluster } from "../testing/model-cluster.ts";
import { handleControllerCommand } from "./controller-command.ts";
import { hasLostEvents } from "./event-store.ts";
import { topicByName } from "./image.ts";
import { replayMetadata } from "./replay.ts";

const INDEXED = { "index.keys": "true" };

it.each([
  [{}, true],
  [{ "retention.ms": "-1", "retention.bytes": "9223372036854775807" }, true],
  [{ "retention.ms": "1000", "cleanup.policy": "" }, true],
  [{ "remove.done": "true", "local.retention.ms": "1000" }, true],
  [{ "accepted.start.offsets": "11:7,1:6" }, true],
  [{ "accepted.start.offsets": "0:2, 1:7" }, false],
  [{ "retention.ms": "1000" }, false],
  [{ "retention.bytes": "1000" }, false],
  [{ "cleanup.policy": "compact" }, false],
  [{ "index.keys": "false" }, false],
])("with %j, a start at 1:7 is a loss of events: %s", (settings, isLoss) => {
  expect(hasLostEvents({ ...INDEXED, ...settings }, { partition: 1, startOffset: 7 })).toBe(isLoss);
});

function alter(config: Record<string, string>, change: object) {
  const model = new ModelCluster([undefined]);
  model.createTopic("bank", 1);
  const { topicId } = topicByName(model.image, "bank");
  const image = replayMetadata(model.image, { type: "topic-config-changed", topicId, config });
  const command = { type: "alter-topic-config", name: "bank", reset: [], ...change };
  return handleControllerCommand(image, command, {});
}

it("lets a topic be changed that an earlier release gave a key index and remove.done", () => {
  const set = { "segment.ms": "60000", "remove.done": "true" };
  expect(alter({ ...INDEXED, "remove.done": "true" }, { set })).toMatchObject({ ok: true });
  expect(alter(INDEXED, { set })).toMatchObject({ code: "INVALID_CONFIG" });
});

it("pins no retention for an event store, even if the broker that asks knows no index", () => {
  const change = { set: { "deletion.protection": "true" }, pinned: { "retention.ms": "1000" } };
  expect(alter(INDEXED, change)).toMatchObject({ response: { config: { "retention.ms": "-1" } } });
});
