import {
  alterClientQuotasApi,
  alterUserScramCredentialsApi,
  apiVersionsApi,
  createPartitionsApi,
  createTopicsApi,
  deleteRecordsApi,
  deleteTopicsApi,
  describeAclsApi,
  describeClientQuotasApi,
  describeClusterApi,
  describeConfigsApi,
  describeLogDirsApi,
  describeUserScramCredentialsApi,
  incrementalAlterConfigsApi,
  listPartitionReassignmentsApi,
  metadataApi,
  NO_UUID,
  type RequestTo,
} from "@stratalog/kafka-protocol";
import { ask, type Question } from "../question.ts";
import { TOPICS } from "../side.ts";

const TOPIC = 2;
const BROKER = 4;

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

function settingsOf(resourceType: number, resourceName: string, names: readonly string[] | null) {
  return () => ({ resources: [{ resourceType, resourceName, configurationKeys: names }] });
}

function changeOf(name: string, value: string | null, configOperation: number) {
  return () => ({
    validateOnly: true,
    resources: [
      {
        resourceType: TOPIC,
        resourceName: TOPICS.filled,
        configs: [{ name, value, configOperation }],
      },
    ],
  });
}

/** Requests of tools and consoles about topics, settings and brokers. */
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
  ask(describeConfigsApi, "a topic", settingsOf(TOPIC, TOPICS.filled, null)),
  ask(describeConfigsApi, "one setting", settingsOf(TOPIC, TOPICS.filled, ["retention.ms"])),
  ask(describeConfigsApi, "an unknown setting", settingsOf(TOPIC, TOPICS.filled, ["no.such"])),
  ask(describeConfigsApi, "an unknown topic", settingsOf(TOPIC, "compare-nothing", null)),
  ask(describeConfigsApi, "an unknown broker", settingsOf(BROKER, "999", null)),
  ask(describeConfigsApi, "an unknown type", settingsOf(99, "a", null)),
  ask(incrementalAlterConfigsApi, "a setting", changeOf("retention.ms", "86400000", 0)),
  ask(incrementalAlterConfigsApi, "a reset", changeOf("retention.ms", null, 1)),
  ask(incrementalAlterConfigsApi, "a wrong value", changeOf("retention.ms", "x", 0)),
  ask(incrementalAlterConfigsApi, "an unknown setting", changeOf("no.such", "1", 0)),
  ask(incrementalAlterConfigsApi, "an addition to a number", changeOf("retention.ms", "1", 2)),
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
  ask(describeAclsApi, "all", () => ({
    resourceTypeFilter: 1,
    resourceNameFilter: null,
    patternTypeFilter: 1,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  })),
];

function recordsBelow(name: string, partitionIndex: number, offset: number) {
  return { topics: [{ name, partitions: [{ partitionIndex, offset }] }], timeoutMs: 10_000 };
}
