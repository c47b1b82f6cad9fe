import {
  alterClientQuotasApi,
  alterPartitionReassignmentsApi,
  alterUserScramCredentialsApi,
  apiVersionsApi,
  createPartitionsApi,
  createTopicsApi,
  deleteRecordsApi,
  deleteTopicsApi,
  describeClientQuotasApi,
  describeClusterApi,
  describeLogDirsApi,
  describeUserScramCredentialsApi,
  electLeadersApi,
  listPartitionReassignmentsApi,
  metadataApi,
  NO_UUID,
  type RequestTo,
} from "@stratalog/kafka-protocol";
import { ask, type Question } from "../question.ts";
import { TOPICS } from "../side.ts";

function metadataOf(...names: readonly string[]) {
  return () => ({
    topics: names.map((name) => ({ name, topicId: NO_UUID })),
    allowAutoTopicCreation: false,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: false,
  });
}

type NewTopic = RequestTo<typeof createTopicsApi>["topics"][number];

function creationOf(...topics: readonly Partial<NewTopic>[]) {
  return (_side: unknown, version: number): RequestTo<typeof createTopicsApi> => ({
    validateOnly: true,
    topics: topics.map((topic) => ({
      name: `compare-new-${version}`,
      numPartitions: 3,
      replicationFactor: 1,
      assignments: [],
      configs: [],
      ...topic,
    })),
  });
}

function placed(...assignments: readonly (readonly [partition: number, ...brokers: number[]])[]) {
  return creationOf({
    numPartitions: -1,
    replicationFactor: -1,
    assignments: assignments.map(([partitionIndex, ...brokerIds]) => ({
      partitionIndex,
      brokerIds,
    })),
  });
}

function growthOf(...assignments: readonly (readonly number[])[]) {
  const placement = assignments.map((brokerIds) => ({ brokerIds }));
  const topics = [{ name: TOPICS.filled, count: 3, assignments: placement }];
  return () => ({ topics, timeoutMs: 10_000, validateOnly: true });
}

function electionOf(electionType: number, topic: string, ...partitions: readonly number[]) {
  return () => ({ electionType, topicPartitions: [{ topic, partitions }] });
}

function moveOf(replicas: readonly number[] | null, name: string = TOPICS.filled) {
  return () => ({ topics: [{ name, partitions: [{ partitionIndex: 0, replicas }] }] });
}

/** Requests of tools and consoles about topics, replicas and brokers. */
export const administrationQuestions: readonly Question[] = [
  ask(
    apiVersionsApi,
    "a name that is not allowed",
    () => ({
      clientSoftwareName: "a b",
      clientSoftwareVersion: "1",
    }),
    [3, 4],
  ),
  ask(metadataApi, "topics", metadataOf(TOPICS.filled, TOPICS.empty), [1, 12]),
  ask(metadataApi, "no topics", metadataOf(), [1, 12]),
  ask(metadataApi, "an unknown topic", metadataOf("compare-nothing")),
  ask(metadataApi, "a name that is not allowed", metadataOf("a b")),
  ask(
    metadataApi,
    "an unknown id",
    () => ({
      ...metadataOf()(),
      topics: [{ name: null, topicId: "00000000-0000-4000-8000-0000000000ff" }],
    }),
    [12, 12],
  ),
  ask(createTopicsApi, "a topic", creationOf({})),
  ask(
    createTopicsApi,
    "the broker's defaults",
    creationOf({ numPartitions: -1, replicationFactor: -1 }),
    [4, 7],
  ),
  ask(createTopicsApi, "a topic that exists", creationOf({ name: TOPICS.filled })),
  ask(createTopicsApi, "a name that is not allowed", creationOf({ name: "a b" })),
  ask(createTopicsApi, "an empty name", creationOf({ name: "" })),
  ask(createTopicsApi, "one name twice", creationOf({}, {})),
  ask(createTopicsApi, "no partitions", creationOf({ numPartitions: 0 })),
  ask(createTopicsApi, "too many replicas", creationOf({ replicationFactor: 9 })),
  ask(createTopicsApi, "no replicas", creationOf({ replicationFactor: 0 })),
  ask(
    createTopicsApi,
    "an unknown setting",
    creationOf({ configs: [{ name: "no.such", value: "1" }] }),
  ),
  ask(
    createTopicsApi,
    "a wrong value",
    creationOf({ configs: [{ name: "retention.ms", value: "x" }] }),
  ),
  ask(createPartitionsApi, "fewer partitions", () => ({
    topics: [{ name: TOPICS.filled, count: 1, assignments: null }],
    timeoutMs: 10_000,
    validateOnly: true,
  })),
  ask(createPartitionsApi, "as many partitions", () => ({
    topics: [{ name: TOPICS.filled, count: 2, assignments: null }],
    timeoutMs: 10_000,
    validateOnly: true,
  })),
  ask(createPartitionsApi, "more partitions", () => ({
    topics: [{ name: TOPICS.filled, count: 5, assignments: null }],
    timeoutMs: 10_000,
    validateOnly: true,
  })),
  ask(createPartitionsApi, "an unknown topic", () => ({
    topics: [{ name: "compare-nothing", count: 5, assignments: null }],
    timeoutMs: 10_000,
    validateOnly: true,
  })),
  ask(deleteTopicsApi, "an unknown topic", () => ({
    topics: [{ name: "compare-nothing", topicId: NO_UUID }],
    topicNames: ["compare-nothing"],
    timeoutMs: 10_000,
  })),
  ask(deleteRecordsApi, "up to an offset", () => recordsBelow(TOPICS.filled, 0, 1)),
  ask(deleteRecordsApi, "beyond the end", () => recordsBelow(TOPICS.filled, 0, 1_000_000)),
  ask(deleteRecordsApi, "of an unknown topic", () => recordsBelow("compare-nothing", 0, 1)),
  ask(createTopicsApi, "placed replicas", placed([0, 1], [1, 1])),
  ask(createTopicsApi, "placed replicas out of order", placed([1, 1], [0, 1])),
  ask(createTopicsApi, "placed replicas with a gap", placed([0, 1], [2, 1])),
  ask(createTopicsApi, "a partition placed twice", placed([0, 1], [0, 1])),
  ask(createTopicsApi, "replicas placed on one broker", placed([0, 1, 1])),
  ask(createTopicsApi, "replicas placed on an unknown broker", placed([0, 9])),
  ask(createTopicsApi, "a partition placed nowhere", placed([0])),
  ask(
    createTopicsApi,
    "placed replicas beside a count",
    creationOf({ assignments: [{ partitionIndex: 0, brokerIds: [1] }] }),
  ),
  ask(createPartitionsApi, "placed replicas", growthOf([1])),
  ask(createPartitionsApi, "too many placed partitions", growthOf([1], [1])),
  ask(createPartitionsApi, "no placed partitions", growthOf()),
  ask(createPartitionsApi, "a partition placed nowhere", growthOf([])),
  ask(createPartitionsApi, "replicas placed on an unknown broker", growthOf([9])),
  ask(alterPartitionReassignmentsApi, "to where it is", moveOf([1])),
  ask(alterPartitionReassignmentsApi, "to an unknown broker", moveOf([9])),
  ask(alterPartitionReassignmentsApi, "to one broker twice", moveOf([1, 1])),
  ask(alterPartitionReassignmentsApi, "to no brokers", moveOf([])),
  ask(alterPartitionReassignmentsApi, "a cancel without a move", moveOf(null)),
  ask(alterPartitionReassignmentsApi, "an unknown topic", moveOf([1], "compare-nothing")),
  ask(electLeadersApi, "preferred leaders that lead", electionOf(0, TOPICS.filled, 0, 1)),
  ask(electLeadersApi, "any leader where there is one", electionOf(1, TOPICS.filled, 0), [1, 2]),
  ask(electLeadersApi, "an unknown type", electionOf(7, TOPICS.filled, 0), [1, 2]),
  ask(electLeadersApi, "an unknown partition", electionOf(0, TOPICS.filled, 9)),
  ask(electLeadersApi, "an unknown topic", electionOf(0, "compare-nothing", 0)),
  ask(electLeadersApi, "no partitions", electionOf(0, TOPICS.filled)),
  ask(electLeadersApi, "no topics", () => ({ topicPartitions: [] })),
  ask(electLeadersApi, "all topics", () => ({ topicPartitions: null })),
  ask(describeClusterApi, "the operations", () => ({ includeClusterAuthorizedOperations: true })),
  ask(describeClusterApi, "the cluster", () => ({ includeClusterAuthorizedOperations: false })),
  ask(describeLogDirsApi, "a topic", () => ({
    topics: [{ topic: TOPICS.empty, partitions: [0, 1] }],
  })),
  ask(describeLogDirsApi, "an unknown topic", () => ({
    topics: [{ topic: "compare-nothing", partitions: [0] }],
  })),
  ask(listPartitionReassignmentsApi, "all", () => ({})),
  ask(describeUserScramCredentialsApi, "an unknown user", () => ({ users: [{ name: "nothing" }] })),
  ask(alterUserScramCredentialsApi, "an unknown user", () => ({
    deletions: [{ name: "nothing", mechanism: 1 }],
    upsertions: [],
  })),
  ask(alterUserScramCredentialsApi, "too few iterations", () => ({
    deletions: [],
    upsertions: [
      {
        name: "adm",
        mechanism: 1,
        iterations: 1,
        salt: Buffer.alloc(8),
        saltedPassword: Buffer.alloc(32),
      },
    ],
  })),
  ask(describeClientQuotasApi, "all", () => ({ components: [], strict: false })),
  ...[1_000, 0.5, -1].map((value) =>
    ask(alterClientQuotasApi, `a rate of ${value}`, () => ({
      validateOnly: true,
      entries: [
        {
          entity: [{ entityType: "user", entityName: "adm" }],
          ops: [{ key: "producer_byte_rate", value, remove: false }],
        },
      ],
    })),
  ),
];

function recordsBelow(name: string, partitionIndex: number, offset: number) {
  return { topics: [{ name, partitions: [{ partitionIndex, offset }] }], timeoutMs: 10_000 };
}
