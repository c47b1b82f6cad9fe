// Empty lists and names in the requests for records. The answers are those of Apache Kafka 4.1.
import { postponeTimers } from "@stratalog/base/testing";
import {
  deleteRecordsApi,
  fetchApi,
  initProducerIdApi,
  KAFKA_ERRORS,
  listOffsetsApi,
  NO_UUID,
  offsetForLeaderEpochApi,
  produceApi,
} from "@stratalog/kafka-protocol";
import { testBatch } from "@stratalog/partition/testing";
import { beforeEach, expect, it } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";
import type { WireClient } from "../../testing/wire-client.ts";

const { NONE, UNKNOWN_TOPIC_OR_PARTITION } = KAFKA_ERRORS;

type Topics = readonly (readonly { readonly errorCode: number }[])[];

/** Asks each API about partitions of one topic. An answer has the error codes of each topic. */
async function askAll(client: WireClient, name: string, indexes: readonly number[]) {
  const each = <Fields>(fields: Fields) =>
    indexes.map((index) => ({ index, partition: index, partitionIndex: index, ...fields }));
  const named = <Fields>(fields: Fields) => [
    { name, topic: name, topicId: NO_UUID, partitions: each(fields) },
  ];
  const codes = (topics: Topics) => topics.map((topic) => topic.map(({ errorCode }) => errorCode));
  const codesOf = (topics: readonly { readonly partitions: Topics[number] }[]) =>
    codes(topics.map(({ partitions }) => partitions));
  const topicData = [{ name, partitionData: each({ records: testBatch() }) }];
  const produced = await client.call(produceApi, 9, { acks: -1, timeoutMs: 5_000, topicData });
  const topics = named({ fetchOffset: 0, partitionMaxBytes: 1_000 });
  const fetched = await client.call(fetchApi, 12, { maxWaitMs: 60_000, minBytes: 1, topics });
  const listed = await client.call(listOffsetsApi, 7, {
    replicaId: -1,
    isolationLevel: 0,
    topics: named({ timestamp: -1 }),
  });
  const deleted = await client.call(deleteRecordsApi, 2, {
    timeoutMs: 5_000,
    topics: named({ offset: 0 }),
  });
  const ends = await client.call(offsetForLeaderEpochApi, 4, { topics: named({ leaderEpoch: 1 }) });
  return [
    codes(produced.responses.map(({ partitionResponses }) => partitionResponses)),
    ...[fetched.responses, listed.topics, deleted.topics, ends.topics].map(codesOf),
  ];
}

beforeEach(() => postponeTimers(30_000));

it.each(["", "a b"])("the topic %j is unknown, not invalid", async (name) => {
  await using port = await startKafkaPort();
  const unknown = [[UNKNOWN_TOPIC_OR_PARTITION]];
  const answers = await askAll(await port.connect(), name, [0]);
  expect(answers).toEqual([unknown, unknown, unknown, unknown, unknown]);
});

it("a topic without partitions is left out of every answer but that about epochs", async () => {
  await using port = await startKafkaPort();
  expect(await askAll(await port.connect(), "orders", [])).toEqual([[], [], [], [], [[]]]);
});

it("an empty transactional id is none to Produce, and invalid to InitProducerId", async () => {
  await using port = await startKafkaPort();
  const client = await port.connect();
  const topicData = [{ name: "orders", partitionData: [{ index: 0, records: testBatch() }] }];
  const request = { transactionalId: "", transactionTimeoutMs: 1_000, timeoutMs: 5_000 };
  const { responses } = await client.call(produceApi, 9, { ...request, acks: -1, topicData });
  expect(responses[0]?.partitionResponses[0]?.errorCode).toBe(NONE);
  const { errorCode } = await client.call(initProducerIdApi, 4, request);
  expect(errorCode).toBe(KAFKA_ERRORS.INVALID_REQUEST);
});
