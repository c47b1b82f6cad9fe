import { describe, expect, it } from "vitest";
import { ModelCluster } from "../../testing/model-cluster.ts";
import { randomUuid, type TopicId } from "@stratalog/base";
import { emptyImage, topicByName } from "../image.ts";
import { keyIndexState } from "../key-index-build.ts";
import { metadataRecordShape } from "../records.ts";
import { replayMetadata } from "../replay.ts";
import { recordsOf } from "../snapshot.ts";

const ON = { "index.keys": "true" };
const misplaced = { key: "order-1", partition: 1, offset: 7, rightPartition: 0 };

/** The topic "orders" with three partitions. */
function orders(config: Record<string, string> = {}) {
  const model = new ModelCluster([undefined]);
  const topicId = randomUuid(model.random) as TopicId;
  model.run({ type: "create-topic", topicId, name: "orders", partitionCount: 3, config });
  const topic = (image = model.image) => topicByName(image, "orders")!;
  return {
    model,
    topic,
    state: () => keyIndexState(topic()),
    alter: (set: Record<string, string>, ...reset: string[]) =>
      model.run({ type: "alter-topic-config", name: "orders", set, reset }),
    report: (build: number, partitions: number[], more = {}) =>
      model.run({ type: "report-key-index", topicId, build, partitions, ...more }),
  };
}

describe("the build of a key index", () => {
  it("is not needed for a new topic, nor begun again by another setting", () => {
    const { state, alter } = orders(ON);
    alter({ "retention.ms": "1000", ...ON });
    expect(state()).toBe("ready");
  });

  it("is ready once every partition has reported, however often", () => {
    const { state, alter, report, topic } = orders();
    expect(state()).toBe("off");
    alter(ON);
    report(1, [0, 2]);
    report(1, [0, 9]);
    expect([state(), topic().keyIndexBuild?.waitingFor]).toEqual(["building", [1]]);
    report(1, [1]);
    report(1, [], { misplaced });
    expect(state()).toBe("ready");
  });

  it("fails for a misplaced key, leaves the other settings, and can be begun again", () => {
    const { state, alter, report, topic } = orders({ "retention.ms": "1000" });
    alter(ON);
    report(1, [0, 2], { misplaced });
    report(1, [1]);
    expect([state(), topic().config]).toEqual(["failed", { "retention.ms": "1000" }]);
    expect(topic().keyIndexBuild?.misplaced).toEqual(misplaced);
    alter(ON);
    expect(topic().keyIndexBuild).toEqual({ number: 2, waitingFor: [0, 1, 2] });
  });

  it("takes no report about an earlier one", () => {
    const { state, alter, report } = orders();
    alter(ON);
    alter({}, "index.keys");
    report(1, [], { misplaced });
    expect(state()).toBe("off");
    alter(ON);
    report(1, [0, 1, 2]);
    report(1, [], { misplaced });
    expect(state()).toBe("building");
  });

  it("is in the controller's snapshot", () => {
    const { model, alter, report, topic } = orders();
    alter(ON);
    report(1, [1]);
    const stored = [...recordsOf(model.image)].map((record) => JSON.stringify(record));
    const read = stored.map((text) => metadataRecordShape.read(JSON.parse(text), ""));
    expect(topic(read.reduce(replayMetadata, emptyImage()))).toEqual(topic());
  });
});
