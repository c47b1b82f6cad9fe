import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { Admin } from "../api/admin.ts";
import { manualCluster } from "../testing/manual-cluster.ts";

/** A broker's answer for a topic with two partitions of two replicas each. */
function answerOf(answeringBrokerId: number, sizes: Record<number, number>, topicId = "id") {
  const replicas = Object.entries(sizes).map(([partition, sizeBytes]) => ({
    partition: Number(partition),
    sizeBytes,
    storedBytes: sizeBytes / 5,
    compressionBacklogBytes: answeringBrokerId,
  }));
  const topics = [{ name: "orders", topicId, clusterReplicaCount: 4, replicas }];
  return { answeringBrokerId, topics, hasHiddenTopics: false };
}

/** The sizes in a cluster whose brokers give these answers, broker 1 first. */
function sizesOf(...answers: readonly object[]) {
  const brokers = answers.map((_, at) => ({ brokerId: at + 1, host: "log", port: at + 1 }));
  const answer = async (address: string, method: string) => {
    if (method !== "describeTopicSizes") return { brokers, machineRisks: [], rackRisks: [] };
    const given = answers[Number(address.split(":")[1]) - 1];
    if (given instanceof Error) throw given;
    return given;
  };
  const cluster = manualCluster(new ManualTime(), { brokers: ["seed:9"], answer });
  return new Admin(cluster).describeTopicSizes();
}

const DOWN = new CodedError("BROKER_NOT_AVAILABLE", "refused");

it("takes each partition's largest replica for one copy, and adds up all replicas", async () => {
  const answers = [answerOf(1, { 0: 100, 1: 5 }), answerOf(2, { 0: 90, 1: 20 }), answerOf(3, {})];
  expect(await sizesOf(...answers)).toEqual({
    topics: [
      {
        name: "orders",
        topicId: "id",
        sizeBytes: 120,
        replicatedSizeBytes: 215,
        storedBytes: 43,
        compressionBacklogBytes: 6,
        brokers: [
          { brokerId: 1, sizeBytes: 105, storedBytes: 21, compressionBacklogBytes: 2 },
          { brokerId: 2, sizeBytes: 110, storedBytes: 22, compressionBacklogBytes: 4 },
        ],
        isComplete: true,
      },
    ],
    silentBrokers: [],
  });
});

it.each([
  ["is down", DOWN, "refused"],
  ["has the address of another", answerOf(1, { 0: 1, 1: 2 }), "another broker answers"],
])("says that the sizes are incomplete if a broker %s", async (_, second, reason) => {
  expect(await sizesOf(answerOf(1, { 0: 1, 1: 2 }), second)).toMatchObject({
    topics: [{ replicatedSizeBytes: 3, isComplete: false }],
    silentBrokers: [{ brokerId: 2, reason: expect.stringContaining(reason) }],
  });
});

it("keeps a topic complete if the silent broker has none of its replicas", async () => {
  const { topics } = await sizesOf(answerOf(1, { 0: 1, 1: 2 }), answerOf(2, { 0: 1, 1: 2 }), DOWN);
  expect(topics).toMatchObject([{ isComplete: true }]);
});

it("does not add a deleted topic to a new one of the same name", async () => {
  const { topics } = await sizesOf(answerOf(1, { 0: 1, 1: 2 }), answerOf(2, { 0: 9, 1: 9 }, "old"));
  expect(topics.find(({ topicId }) => topicId === "id")).toMatchObject({
    sizeBytes: 3,
    isComplete: false,
  });
});

it("rejects if no broker reports sizes", async () => {
  await expect(sizesOf(DOWN, DOWN)).rejects.toMatchObject({ code: "BROKER_NOT_AVAILABLE" });
});
