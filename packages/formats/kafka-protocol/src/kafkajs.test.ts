// A second opinion on the tables: kafkajs writes requests that we read, and reads our answers.
import { createRequire } from "node:module";
import { describe, expect, it } from "vitest";
import type { Api, ResponseTo } from "./api.ts";
import * as apis from "./apis/index.ts";
import { KAFKA_ERRORS } from "./error-codes.ts";
import { readRequestHeader } from "./headers.ts";
import { NO_UUID } from "./schema/kinds.ts";
import { MessageReader } from "./schema/message-reader.ts";
import { MessageWriter } from "./schema/message-writer.ts";

interface Protocol {
  readonly request: object;
  readonly response: { readonly decode: (body: Buffer) => Promise<object> };
}

interface Requests {
  readonly versions: readonly string[];
  readonly protocol: (version: { version: number }) => (options: object) => Protocol;
}

const load = createRequire(import.meta.url);
const encodeRequest = load("kafkajs/src/protocol/request") as (
  request: object,
) => Promise<{ readonly buffer: Buffer }>;

function theirs(name: string): Requests {
  return load(`kafkajs/src/protocol/requests/${name}`) as Requests;
}

/** Versions of an API that kafkajs speaks and we serve. */
function commonVersions(api: Api, name: string): readonly number[] {
  return theirs(name)
    .versions.map(Number)
    .filter((version) => api.serves(version));
}

const MEMBER = { groupId: "billing", memberId: "m-1" };
const TOPIC = { topic: "orders" };

/** What kafkajs is asked to write, and what we read in every common version. */
const REQUESTS: readonly (readonly [name: string, Api, options: object, read: object])[] = [
  ["apiVersions", apis.apiVersionsApi, {}, {}],
  ["metadata", apis.metadataApi, { topics: ["orders"] }, { topics: [{ name: "orders" }] }],
  [
    "produce",
    apis.produceApi,
    {
      acks: -1,
      timeout: 500,
      topicData: [{ ...TOPIC, partitions: [{ partition: 2, messages: [{ value: "a" }] }] }],
    },
    {
      acks: -1,
      timeoutMs: 500,
      topicData: [{ name: "orders", partitionData: [{ index: 2 }] }],
    },
  ],
  [
    "fetch",
    apis.fetchApi,
    {
      maxWaitTime: 100,
      minBytes: 1,
      maxBytes: 1_000,
      topics: [{ ...TOPIC, partitions: [{ partition: 2, fetchOffset: 5, maxBytes: 900 }] }],
    },
    {
      replicaId: -1,
      maxWaitMs: 100,
      maxBytes: 1_000,
      isolationLevel: 1,
      topics: [
        {
          ...TOPIC,
          partitions: [
            { partition: 2, fetchOffset: 5, partitionMaxBytes: 900, logStartOffset: -1 },
          ],
        },
      ],
      rackId: "",
    },
  ],
  [
    "listOffsets",
    apis.listOffsetsApi,
    { topics: [{ ...TOPIC, partitions: [{ partition: 2, timestamp: -1 }] }] },
    { topics: [{ name: "orders", partitions: [{ partitionIndex: 2, timestamp: -1 }] }] },
  ],
  [
    "findCoordinator",
    apis.findCoordinatorApi,
    { groupId: "billing", coordinatorType: 0 },
    { key: "billing", keyType: 0 },
  ],
  [
    "joinGroup",
    apis.joinGroupApi,
    {
      ...MEMBER,
      sessionTimeout: 1_000,
      rebalanceTimeout: 2_000,
      protocolType: "consumer",
      groupProtocols: [{ name: "range", metadata: Buffer.from("ab") }],
    },
    {
      ...MEMBER,
      sessionTimeoutMs: 1_000,
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: Buffer.from("ab") }],
    },
  ],
  [
    "syncGroup",
    apis.syncGroupApi,
    {
      ...MEMBER,
      generationId: 3,
      groupAssignment: [{ memberId: "m-1", memberAssignment: Buffer.from("cd") }],
    },
    {
      ...MEMBER,
      generationId: 3,
      assignments: [{ memberId: "m-1", assignment: Buffer.from("cd") }],
    },
  ],
  [
    "heartbeat",
    apis.heartbeatApi,
    { ...MEMBER, groupGenerationId: 3, groupInstanceId: null },
    { ...MEMBER, generationId: 3, groupInstanceId: null },
  ],
  [
    "offsetCommit",
    apis.offsetCommitApi,
    {
      ...MEMBER,
      groupGenerationId: 3,
      topics: [{ ...TOPIC, partitions: [{ partition: 2, offset: 5 }] }],
    },
    {
      ...MEMBER,
      generationIdOrMemberEpoch: 3,
      topics: [
        {
          name: "orders",
          partitions: [{ partitionIndex: 2, committedOffset: 5, committedMetadata: null }],
        },
      ],
    },
  ],
  [
    "offsetFetch",
    apis.offsetFetchApi,
    { groupId: "billing", topics: [{ ...TOPIC, partitions: [{ partition: 2 }] }] },
    { groupId: "billing", topics: [{ name: "orders", partitionIndexes: [2] }] },
  ],
  ["describeGroups", apis.describeGroupsApi, { groupIds: ["billing"] }, { groups: ["billing"] }],
  ["listGroups", apis.listGroupsApi, {}, {}],
  ["deleteGroups", apis.deleteGroupsApi, ["billing"], { groupsNames: ["billing"] }],
  [
    "createTopics",
    apis.createTopicsApi,
    { timeout: 500, topics: [{ ...TOPIC, numPartitions: 3, replicationFactor: 2 }] },
    {
      timeoutMs: 500,
      topics: [{ name: "orders", numPartitions: 3, replicationFactor: 2, configs: [] }],
    },
  ],
  [
    "deleteTopics",
    apis.deleteTopicsApi,
    { topics: ["orders"], timeout: 500 },
    { topicNames: ["orders"], timeoutMs: 500 },
  ],
  [
    "createPartitions",
    apis.createPartitionsApi,
    { topicPartitions: [{ ...TOPIC, count: 6 }], timeout: 500 },
    { topics: [{ name: "orders", count: 6, assignments: null }], timeoutMs: 500 },
  ],
  [
    "describeConfigs",
    apis.describeConfigsApi,
    { resources: [{ type: 2, name: "orders" }] },
    { resources: [{ resourceType: 2, resourceName: "orders" }] },
  ],
  [
    "listPartitionReassignments",
    apis.listPartitionReassignmentsApi,
    { topics: [{ ...TOPIC, partitions: [2] }], timeout: 500 },
    { topics: [{ name: "orders", partitionIndexes: [2] }], timeoutMs: 500 },
  ],
];

/** What we answer, and what kafkajs reads in every common version. */
const ANSWERS: readonly (readonly [name: string, Api, answer: object, read: object])[] = [
  [
    "metadata",
    apis.metadataApi,
    answerOf(apis.metadataApi, {
      brokers: [{ nodeId: 1, host: "localhost", port: 9_092 }],
      controllerId: 1,
      topics: [
        {
          errorCode: 0,
          name: "orders",
          topicId: NO_UUID,
          partitions: [
            {
              errorCode: 0,
              partitionIndex: 2,
              leaderId: 1,
              replicaNodes: [1, 3],
              isrNodes: [1],
              offlineReplicas: [3],
            },
          ],
        },
      ],
    }),
    {
      brokers: [{ nodeId: 1, host: "localhost", port: 9_092 }],
      topicMetadata: [
        {
          topic: "orders",
          partitionMetadata: [{ partitionId: 2, leader: 1, replicas: [1, 3], isr: [1] }],
        },
      ],
    },
  ],
  [
    "joinGroup",
    apis.joinGroupApi,
    answerOf(apis.joinGroupApi, {
      errorCode: 0,
      generationId: 3,
      protocolName: "range",
      leader: "m-1",
      memberId: "m-1",
      members: [{ memberId: "m-1", metadata: Buffer.from("ab") }],
    }),
    {
      generationId: 3,
      groupProtocol: "range",
      leaderId: "m-1",
      members: [{ memberId: "m-1", memberMetadata: Buffer.from("ab") }],
    },
  ],
  [
    "offsetFetch",
    apis.offsetFetchApi,
    answerOf(apis.offsetFetchApi, {
      topics: [
        {
          name: "orders",
          partitions: [{ partitionIndex: 2, committedOffset: 5, metadata: null, errorCode: 0 }],
        },
      ],
    }),
    {
      responses: [
        {
          topic: "orders",
          partitions: [{ partition: 2, offset: "5", metadata: null, errorCode: 0 }],
        },
      ],
    },
  ],
  [
    "fetch",
    apis.fetchApi,
    answerOf(apis.fetchApi, {
      errorCode: 0,
      responses: [
        {
          topic: "orders",
          topicId: NO_UUID,
          partitions: [
            {
              partitionIndex: 2,
              errorCode: 0,
              highWatermark: 5_000_000_000,
              abortedTransactions: [],
              records: [],
            },
          ],
        },
      ],
    }),
    {
      responses: [
        {
          topicName: "orders",
          partitions: [{ partition: 2, highWatermark: "5000000000", messages: [] }],
        },
      ],
    },
  ],
];

/** An answer whose fields the API's table allows. */
function answerOf<A extends Api>(_api: A, answer: ResponseTo<A>): object {
  return answer;
}

describe("kafkajs", () => {
  it.each(REQUESTS)("writes requests that we read: %s", async (name, api, options, expected) => {
    const versions = commonVersions(api, name);
    expect(versions).not.toEqual([]);
    for (const version of versions) {
      const { request } = theirs(name).protocol({ version })(options);
      const { buffer } = await encodeRequest({ correlationId: 7, clientId: "c", request });
      expect(buffer.readInt32BE()).toBe(buffer.length - 4);
      const reader = new MessageReader(buffer.subarray(4));
      expect(readRequestHeader(reader, () => api)).toEqual({
        apiKey: api.key,
        apiVersion: version,
        correlationId: 7,
        clientId: "c",
      });
      expect(api.readRequest(reader, version)).toMatchObject(expected);
      expect(reader.remaining).toBe(0);
    }
  });

  it("has the same numbers for errors", () => {
    const { errorCodes } = load("kafkajs/src/protocol/error") as {
      readonly errorCodes: readonly { readonly type: string; readonly code: number }[];
    };
    const common = errorCodes.filter(({ type }) => Object.hasOwn(KAFKA_ERRORS, type));
    expect(common.length).toBeGreaterThan(40);
    const numbers = Object.fromEntries(common.map(({ type, code }) => [type, code]));
    expect(KAFKA_ERRORS).toMatchObject(numbers);
  });

  it.each(ANSWERS)("reads our answers: %s", async (name, api, answer, expected) => {
    for (const version of commonVersions(api, name)) {
      const writer = new MessageWriter();
      api.writeResponse(writer, version, answer as ResponseTo<Api>);
      const { response } = theirs(name).protocol({ version })({ topics: [] });
      expect(await response.decode(Buffer.concat(writer.finish()))).toMatchObject(expected);
    }
  });
});
