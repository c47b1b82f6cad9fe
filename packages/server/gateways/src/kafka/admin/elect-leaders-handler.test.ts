import { brokerId } from "@stratalog/base";
import { electLeadersApi, KAFKA_ERRORS, type RequestTo } from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";
import { startSecuredKafkaPort } from "../../testing/secured-kafka-port.ts";

const { NONE, ELECTION_NOT_NEEDED, UNKNOWN_TOPIC_OR_PARTITION } = KAFKA_ERRORS;
const orders = (...partitions: number[]) => [{ topic: "orders", partitions }];

/** Partition 0 of "orders" is led by its second replica, and partition 1 by its first. */
async function withLeaderAway() {
  const port = await startKafkaPort();
  const { cluster } = port;
  const [away, home] = topicByName(cluster.image, "orders")!.partitions;
  cluster.lead(away!.group, away!.replicas[1]!.brokerId);
  cluster.lead(home!.group, home!.replicas[0]!.brokerId);
  const client = await port.connect();
  const preferred = away!.replicas[0]!.brokerId;
  return {
    port,
    preferred,
    isHome: () => cluster.leaderOf(away!.group)?.leader === preferred,
    elect: async (request: RequestTo<typeof electLeadersApi>) => {
      const { replicaElectionResults } = await client.call(electLeadersApi, 2, request);
      return replicaElectionResults.flatMap(({ partitionResult }) => {
        return partitionResult.map(({ errorCode }) => errorCode);
      });
    },
    [Symbol.asyncDispose]: () => port[Symbol.asyncDispose](),
  };
}

it("the answer comes when the preferred leader leads, with a result for each partition", async () => {
  await using away = await withLeaderAway();
  const errors = await away.elect({ topicPartitions: orders(0, 1, 9) });
  expect(errors).toEqual([NONE, ELECTION_NOT_NEEDED, UNKNOWN_TOPIC_OR_PARTITION]);
  expect(away.isHome()).toBe(true);
});

it("an empty list elects nothing, and null lists what was elected", async () => {
  await using away = await withLeaderAway();
  expect(await away.elect({ topicPartitions: [] })).toEqual([]);
  expect(away.isHome()).toBe(false);
  expect(await away.elect({ topicPartitions: null })).toEqual([NONE]);
});

it("a preferred leader that is away is not available", async () => {
  await using away = await withLeaderAway();
  const broker = brokerId(away.preferred);
  away.port.cluster.apply({ type: "broker-fenced", brokerId: broker, brokerEpoch: broker });
  const errors = await away.elect({ topicPartitions: orders(0) });
  expect(errors).toEqual([KAFKA_ERRORS.PREFERRED_LEADER_NOT_AVAILABLE]);
});

it("an unclean election changes nothing", async () => {
  await using away = await withLeaderAway();
  away.port.cluster.elects = "by-hand";
  await away.port.cluster.submit({ type: "add-partitions", name: "orders", partitionCount: 3 });
  const errors = await away.elect({ electionType: 1, topicPartitions: orders(0, 2) });
  expect(errors).toEqual([ELECTION_NOT_NEEDED, KAFKA_ERRORS.ELIGIBLE_LEADERS_NOT_AVAILABLE]);
  expect(away.isHome()).toBe(false);
});

it("who does not manage the cluster is denied, and learns no names", async () => {
  await using port = await startSecuredKafkaPort();
  const client = await port.connectAs("billing", "describe cluster");
  expect(await client.call(electLeadersApi, 2, { topicPartitions: null })).toMatchObject({
    errorCode: KAFKA_ERRORS.CLUSTER_AUTHORIZATION_FAILED,
    replicaElectionResults: [],
  });
});
