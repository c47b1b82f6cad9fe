import * as kafka from "@stratalog/kafka-protocol";
import { ask, type Question } from "../question.ts";
import { TOPICS } from "../side.ts";

const { NO_UUID } = kafka;
const GROUP = "compare-group";
const UNKNOWN_ID = "00000000-0000-4000-8000-0000000000ff";
const timeoutMs = 10_000;
const validateOnly = true;
const stranger = { groupId: GROUP, generationId: 1, memberId: "nobody-1" };
const noOperations = {
  allowAutoTopicCreation: false,
  includeClusterAuthorizedOperations: false,
  includeTopicAuthorizedOperations: false,
};

/** Asks once with an empty text and once with null. */
function texts(question: (text: "" | null, word: string) => Question | Question[]): Question[] {
  return [question("", "an empty"), question(null, "a null")].flat();
}

/** Asks once with an empty list and once with null. */
function lists(question: (list: never[] | null, word: string) => Question): Question[] {
  return [question([], "an empty"), question(null, "a null")];
}

const ofTopics = [
  ...lists((topics, word) =>
    ask(kafka.metadataApi, `${word} list`, () => ({ ...noOperations, topics }), [1, 12]),
  ),
  ask(
    kafka.metadataApi,
    "no topics in the first version",
    () => ({ ...noOperations, topics: [] }),
    [0, 0],
  ),
  ask(kafka.metadataApi, "an empty name", () => ({
    ...noOperations,
    topics: [{ name: "", topicId: NO_UUID }],
  })),
  ...texts((name, word) => [
    ask(
      kafka.metadataApi,
      `${word} name beside ids`,
      (side) => ({
        ...noOperations,
        topics: Object.values(TOPICS).map((topic) => ({ name, topicId: side.topicId(topic) })),
      }),
      [12, 12],
    ),
    ask(
      kafka.metadataApi,
      `${word} name beside an unknown id`,
      () => ({ ...noOperations, topics: [{ name, topicId: UNKNOWN_ID }] }),
      [12, 12],
    ),
    ask(
      kafka.deleteTopicsApi,
      `${word} name`,
      () => ({ topics: [{ name, topicId: NO_UUID }], timeoutMs }),
      [6, 6],
    ),
    ask(
      kafka.deleteTopicsApi,
      `${word} name beside an id`,
      () => ({ topics: [{ name, topicId: UNKNOWN_ID }], timeoutMs }),
      [6, 6],
    ),
    ask(
      kafka.createTopicsApi,
      `${word} value`,
      () => ({
        validateOnly,
        topics: [
          {
            name: "compare-new",
            numPartitions: 1,
            replicationFactor: 1,
            assignments: [],
            configs: [{ name: "flush.ms", value: name }],
          },
        ],
      }),
      [2, 4],
    ),
  ]),
  ask(
    kafka.deleteTopicsApi,
    "a name beside an id",
    () => ({ topics: [{ name: TOPICS.empty, topicId: UNKNOWN_ID }], timeoutMs }),
    [6, 6],
  ),
  ask(kafka.deleteTopicsApi, "no topics", () => ({ topics: [], topicNames: [], timeoutMs })),
  ask(kafka.createTopicsApi, "no topics", () => ({ topics: [], validateOnly })),
  ask(kafka.createPartitionsApi, "no topics", () => ({ topics: [], timeoutMs, validateOnly })),
  ask(kafka.deleteRecordsApi, "no topics", () => ({ topics: [], timeoutMs })),
  ask(kafka.describeConfigsApi, "no resources", () => ({ resources: [] })),
  ask(kafka.alterConfigsApi, "no resources", () => ({ resources: [], validateOnly })),
  ask(kafka.incrementalAlterConfigsApi, "no resources", () => ({ resources: [], validateOnly })),
  ask(kafka.alterPartitionReassignmentsApi, "no topics", () => ({ topics: [] })),
  ...lists((topics, word) =>
    ask(kafka.listPartitionReassignmentsApi, `${word} list`, () => ({ topics })),
  ),
  ...lists((topics, word) => ask(kafka.describeLogDirsApi, `${word} list`, () => ({ topics }))),
  ask(kafka.describeLogDirsApi, "no partitions", () => ({
    topics: [{ topic: TOPICS.empty, partitions: [] }],
  })),
];

const ofRecords = [
  ask(kafka.produceApi, "no topics", () => ({ acks: -1, timeoutMs, topicData: [] })),
  ask(
    kafka.produceApi,
    "null records",
    () => ({
      acks: -1,
      timeoutMs,
      topicData: [{ name: TOPICS.filled, partitionData: [{ index: 0, records: null }] }],
    }),
    [9, 9],
  ),
  ask(kafka.fetchApi, "no topics", () => ({ maxWaitMs: 0, minBytes: 0, topics: [] })),
  ask(kafka.listOffsetsApi, "no topics", () => ({ replicaId: -1, isolationLevel: 0, topics: [] })),
  ask(kafka.offsetForLeaderEpochApi, "no topics", () => ({ topics: [] })),
  ask(kafka.initProducerIdApi, "an empty transactional id", () => ({
    transactionalId: "",
    transactionTimeoutMs: timeoutMs,
  })),
];

const ofGroups = [
  ask(kafka.findCoordinatorApi, "no keys", () => ({ coordinatorKeys: [] }), [4, 4]),
  ask(kafka.findCoordinatorApi, "an empty group name", () => ({ key: "", coordinatorKeys: [""] })),
  ask(kafka.offsetCommitApi, "no topics", () => ({ groupId: GROUP, memberId: "", topics: [] })),
  ...lists((topics, word) =>
    ask(
      kafka.offsetFetchApi,
      `${word} list`,
      () => ({ groupId: GROUP, topics, groups: [{ groupId: GROUP, topics }] }),
      [2, 9],
    ),
  ),
  ...texts((text, word) => [
    ask(kafka.offsetCommitApi, `${word} note and instance`, () => ({
      groupId: "compare-notes",
      memberId: "",
      groupInstanceId: text,
      topics: [
        {
          name: TOPICS.filled,
          partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: text }],
        },
      ],
    })),
    ask(
      kafka.offsetFetchApi,
      `${word} member`,
      () => ({ groups: [{ groupId: "compare-notes", memberId: text, topics: null }] }),
      [9, 9],
    ),
    ask(
      kafka.joinGroupApi,
      `${word} instance`,
      () => ({
        ...stranger,
        groupInstanceId: text,
        reason: text,
        sessionTimeoutMs: timeoutMs,
        rebalanceTimeoutMs: timeoutMs,
        protocolType: "consumer",
        protocols: [{ name: "range", metadata: Buffer.from("any") }],
      }),
      [5, 9],
    ),
    ask(kafka.heartbeatApi, `${word} instance`, () => ({ ...stranger, groupInstanceId: text })),
    ask(kafka.syncGroupApi, `${word} instance and protocol`, () => ({
      ...stranger,
      groupInstanceId: text,
      protocolType: text,
      protocolName: text,
      assignments: [],
    })),
    ask(
      kafka.leaveGroupApi,
      `${word} instance`,
      () => ({ groupId: GROUP, members: [{ memberId: "", groupInstanceId: text, reason: text }] }),
      [3, 5],
    ),
  ]),
  ask(kafka.leaveGroupApi, "no members", () => ({ groupId: GROUP, members: [] }), [3, 5]),
  ...Object.entries({
    "an empty instance": { instanceId: "" },
    "an empty rack": { rackId: "" },
    "an empty assignor": { serverAssignor: "" },
    "an empty list of topics": { subscribedTopicNames: [] },
    "a null list of topics": { subscribedTopicNames: null },
    "an empty expression alone": { subscribedTopicNames: null, subscribedTopicRegex: "" },
    "null partitions": { topicPartitions: null },
  }).map(([name, fields], at) =>
    ask(
      kafka.consumerGroupHeartbeatApi,
      `a join with ${name}`,
      () => ({
        groupId: `compare-join-${at}`,
        memberId: "compare-member-0000000",
        memberEpoch: 0,
        rebalanceTimeoutMs: timeoutMs,
        subscribedTopicNames: ["compare-nothing"],
        topicPartitions: [],
        ...fields,
      }),
      [1, 1],
    ),
  ),
  ask(kafka.describeGroupsApi, "no groups", () => ({ groups: [] })),
  ask(kafka.consumerGroupDescribeApi, "no groups", () => ({
    groupIds: [],
    includeAuthorizedOperations: false,
  })),
  ask(kafka.deleteGroupsApi, "no groups", () => ({ groupsNames: [] })),
  ask(kafka.offsetDeleteApi, "no topics", () => ({ groupId: GROUP, topics: [] })),
];

function quotaOf(entity: readonly { entityType: string; entityName: string | null }[]) {
  const ops = [{ key: "producer_byte_rate", value: 1_000, remove: false }];
  return () => ({ validateOnly, entries: [{ entity, ops }] });
}

const ofUsers = [
  ...lists((users, word) =>
    ask(kafka.describeUserScramCredentialsApi, `${word} list`, () => ({ users })),
  ),
  ask(kafka.describeUserScramCredentialsApi, "an empty name", () => ({ users: [{ name: "" }] })),
  ask(kafka.alterUserScramCredentialsApi, "no users", () => ({ deletions: [], upsertions: [] })),
  ask(kafka.alterUserScramCredentialsApi, "an empty name", () => ({
    deletions: [{ name: "", mechanism: 1 }],
    upsertions: [],
  })),
  ask(kafka.alterClientQuotasApi, "no entries", () => ({ entries: [], validateOnly })),
  ask(kafka.alterClientQuotasApi, "no entity", quotaOf([])),
  ask(kafka.describeClientQuotasApi, "no components, strictly", () => ({
    components: [],
    strict: true,
  })),
  ...texts((text, word) => [
    ask(
      kafka.alterClientQuotasApi,
      `${word} name`,
      quotaOf([{ entityType: "user", entityName: text }]),
    ),
    ...[0, 1, 2].map((matchType) =>
      ask(kafka.describeClientQuotasApi, `${word} name in a match of type ${matchType}`, () => ({
        components: [{ entityType: "user", matchType, match: text }],
        strict: false,
      })),
    ),
  ]),
];

/** Lists and names that are empty or null. Those of settings and ACLs are beside their others. */
export const emptyAndNullQuestions: readonly Question[] = [
  ...ofTopics,
  ...ofRecords,
  ...ofGroups,
  ...ofUsers,
];
