import { present, randomUuid, type TopicId } from "@stratalog/base";
import { expect, it } from "vitest";
import { ModelCluster } from "../../testing/model-cluster.ts";
import { BASE_LEVEL, SETTING_HISTORY_LEVEL } from "../feature-level.ts";
import { topicByName } from "../image.ts";
import { hasFormerQueues } from "../placed-queue.ts";
import { metadataFormat } from "../snapshot.ts";

/** A cluster with a topic and a queue, which are both called "mail". */
function open(featureLevel: number, config: Record<string, string> = {}) {
  const model = new ModelCluster([undefined], { featureLevel });
  const name = "mail";
  const topicId = randomUuid(model.random) as TopicId;
  model.run({ type: "create-topic", topicId, name, config });
  const fixed = { origin: "created", from: "earliest", isOrderedByKey: false } as const;
  const queueId = randomUuid(model.random);
  model.run({ type: "create-queue", queueId, name, topic: name, ...fixed, changes: {} });
  const topic = () => present(topicByName(model.image, name), name);
  return {
    model,
    topicId,
    topic,
    histories: () => [topic().settingHistory, topic().queues?.[0]?.settingHistory],
    alter: (set: Record<string, string>) =>
      model.run({ type: "alter-topic-config", name, set, reset: [] }),
    alterQueue: (changes: object) =>
      model.run({ type: "alter-queue", topicId, number: 1, changes }),
  };
}

const earlier = (name: string, ...values: string[]) => ({ name, values, hasMore: false });

it("each earlier value is stored once, and survives a snapshot", () => {
  const mail = open(SETTING_HISTORY_LEVEL, { "retention.ms": "7000" });
  for (const ms of ["3000", "7000", "3000", "3000"]) mail.alter({ "retention.ms": ms });
  mail.alterQueue({ attempts: 10, keepDeadMs: 1_000, lockMs: 2_000, removesDone: true });
  expect(mail.histories()).toEqual([
    {
      start: "creation",
      settings: [earlier("retention.ms", "7000", "3000"), earlier("remove.done", "")],
    },
    { start: "creation", settings: [earlier("attempts", "5"), earlier("keepDeadMs", "")] },
  ]);
  const loaded = metadataFormat.decodeSnapshot(metadataFormat.encodeSnapshot(mail.model.image));
  expect(loaded.ok && topicByName(loaded.value, "mail")).toEqual(mail.topic());
});

it("a history stops growing, and then says that it lacks values", () => {
  const mail = open(SETTING_HISTORY_LEVEL);
  for (let attempts = 10; attempts < 100; attempts++) mail.alterQueue({ attempts });
  const [attempts] = mail.histories()[1]!.settings;
  expect([attempts!.values.length, attempts!.hasMore]).toEqual([16, true]);
});

it("nothing is stored until the level rises, and the history then admits its late start", () => {
  const mail = open(BASE_LEVEL);
  mail.alter({ "retention.ms": "7000" });
  mail.alterQueue({ attempts: 3 });
  expect(mail.histories()).toEqual([undefined, undefined]);
  const ready = [...mail.model.image.brokers.values()].map(({ incarnation }) => incarnation);
  mail.model.run({ type: "raise-feature-level", level: SETTING_HISTORY_LEVEL, ready });
  mail.alter({ "retention.ms": "3000" });
  mail.alterQueue({ attempts: 10 });
  expect(mail.histories()).toEqual([
    { start: "later", settings: [earlier("retention.ms", "7000")] },
    { start: "later", settings: [earlier("attempts", "3")] },
  ]);
});

it.each([
  ["restore 1234", "restore"],
  ["kafka 1234", "later"],
])("a topic that is filled by %j does not claim to know every change", (source, start) => {
  const mail = open(SETTING_HISTORY_LEVEL, { "import.source": source });
  expect(mail.histories()).toMatchObject([{ start }, { start }]);
});

it("a topic has former queues after a deletion or a restore", () => {
  const mail = open(BASE_LEVEL);
  expect(hasFormerQueues(mail.topic())).toBe(false);
  expect(hasFormerQueues(open(BASE_LEVEL, { "restored.from": mail.topicId }).topic())).toBe(true);
  mail.model.run({ type: "delete-queue", topicId: mail.topicId, number: 1 });
  expect(hasFormerQueues(mail.topic())).toBe(true);
});
