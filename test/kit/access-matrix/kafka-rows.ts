import type * as protocol from "@stratalog/kafka-protocol";
import { type Api, NO_UUID, type RequestTo } from "@stratalog/kafka-protocol";
import { oneRecord, type Rows, type Subject } from "./row.ts";

type Exports = typeof protocol;
type KafkaRows = {
  readonly [K in keyof Exports as Exports[K] extends Api ? K : never]: Exports[K] extends Api
    ? Rows<RequestTo<Exports[K]>>
    : never;
};

const timeoutMs = 30_000;
const validateOnly = true;
const [ANY, TOPIC, BROKER, GROUP] = [1, 2, 4, 32];

/** Requests for every API, valid in all its versions. An API without a row does not compile. */
export function kafkaRows(subject: Subject): KafkaRows {
  return {
    ...recordRows(subject),
    ...topicRows(subject),
    ...memberRows(subject),
    ...groupRows(subject),
    ...transactionRows(subject),
    ...shareRows(subject),
    ...clusterRows(subject),
    ...accessRows(subject),
  };
}

function recordRows({ name, topicId }: Subject) {
  const topicData = [{ name, partitionData: [{ index: 0, records: oneRecord() }] }];
  const wanted = { partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000, leaderEpoch: 0 };
  const fetched = [{ topic: name, topicId, partitions: [wanted] }];
  const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp: -1, offset: 0 }] }];
  return {
    produceApi: [["write", { acks: -1, timeoutMs, topicData }]],
    initProducerIdApi: [["writeAny", { transactionalId: null, transactionTimeoutMs: 0 }]],
    fetchApi: [["read", { maxWaitMs: 0, minBytes: 1, topics: fetched }]],
    listOffsetsApi: [["seeTopic", { replicaId: -1, isolationLevel: 0, topics }]],
    offsetForLeaderEpochApi: [["seeTopic", { topics: fetched }]],
    deleteRecordsApi: [["manageTopic", { timeoutMs, topics }]],
  } satisfies Partial<KafkaRows>;
}

function topicRows({ name, topicId }: Subject) {
  const flags = {
    includeClusterAuthorizedOperations: true,
    includeTopicAuthorizedOperations: true,
  };
  const named = [{ name, topicId: NO_UUID }];
  const created = { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  const grown = { name, count: 2, assignments: null };
  const resources = [
    { resourceType: TOPIC, resourceName: name, configs: [], configurationKeys: null },
  ];
  const all = { configs: [], configurationKeys: null };
  const broker = { ...all, resourceType: BROKER, resourceName: "1" };
  const group = { ...all, resourceType: GROUP, resourceName: name };
  const changes = [
    ["manageTopic", { resources, validateOnly }],
    ["manageGroup", { resources: [group], validateOnly }],
    ["administer", { resources: [broker], validateOnly }],
  ] as const;
  return {
    metadataApi: [
      ["seeTopic", { ...flags, topics: named }],
      ["seeTopic", { ...flags, topics: null }, { lists: true }],
    ],
    createTopicsApi: [
      ["manageTopic", { topics: [created], validateOnly }, { meets: "TOPIC_ALREADY_EXISTS" }],
    ],
    createPartitionsApi: [["manageTopic", { topics: [grown], timeoutMs, validateOnly }]],
    deleteTopicsApi: [
      ["manageTopic", { timeoutMs, topicNames: [name], topics: named }, { deletes: true }],
      ["manageTopic", { timeoutMs, topicNames: [name], topics: [{ topicId }] }, { deletes: true }],
    ],
    describeConfigsApi: [
      ["seeTopic", { resources }],
      ["seeCluster", { resources: [broker] }],
      ["seeGroup", { resources: [group] }],
    ],
    alterConfigsApi: changes,
    incrementalAlterConfigsApi: changes,
  } satisfies Partial<KafkaRows>;
}

/** The coordinator knows no such member, so the group stays empty for the other rows. */
function memberRows({ name }: Subject) {
  const member = { groupId: name, memberId: "stranger", generationId: 1 };
  const protocols = [{ name: "range", metadata: new Uint8Array(0) }];
  const join = {
    ...member,
    sessionTimeoutMs: timeoutMs,
    rebalanceTimeoutMs: timeoutMs,
    protocolType: "consumer",
    protocols,
  };
  const noMember = { meets: "UNKNOWN_MEMBER_ID" };
  return {
    joinGroupApi: [["classicMember", join, noMember]],
    syncGroupApi: [["classicMember", { ...member, assignments: [] }, noMember]],
    heartbeatApi: [["classicMember", member, noMember]],
    leaveGroupApi: [["classicMember", { ...member, members: [member] }, noMember]],
    consumerGroupHeartbeatApi: [
      ["consume", { ...member, memberEpoch: 1, subscribedTopicNames: [name] }, noMember],
    ],
  } satisfies Partial<KafkaRows>;
}

function groupRows({ name }: Subject) {
  const partitions = [{ partitionIndex: 0, committedOffset: 0, committedMetadata: "" }];
  const offsets = { groupId: name, topics: [{ name, partitions, partitionIndexes: [0] }] };
  return {
    findCoordinatorApi: [["seeGroup", { key: name, coordinatorKeys: [name] }]],
    offsetCommitApi: [["consume", { ...offsets, memberId: "" }]],
    offsetFetchApi: [["seeOffsets", { ...offsets, groups: [offsets] }]],
    offsetDeleteApi: [["deleteOffsets", offsets, { deletes: true }]],
    listGroupsApi: [["seeGroup", {}, { lists: true }]],
    describeGroupsApi: [["seeGroup", { groups: [name] }]],
    consumerGroupDescribeApi: [
      ["seeGroup", { groupIds: [name], includeAuthorizedOperations: true }],
    ],
    // The name is that of a consumer group and of a queue.
    deleteGroupsApi: [["manageGroup", { groupsNames: [name] }, { meets: "INVALID_REQUEST" }]],
  } satisfies Partial<KafkaRows>;
}

/** The coordinator knows no such producer, so no transaction is opened. */
function transactionRows({ name }: Subject) {
  const producer = { transactionalId: name, producerId: 2 ** 52, producerEpoch: 0 };
  const added = {
    v3AndBelowTransactionalId: name,
    v3AndBelowProducerId: producer.producerId,
    v3AndBelowProducerEpoch: producer.producerEpoch,
    v3AndBelowTopics: [{ name, partitions: [0] }],
  };
  const partitions = [{ partitionIndex: 0, committedOffset: 0, committedMetadata: "" }];
  const offsets = { ...producer, groupId: name, topics: [{ name, partitions }] };
  const unknown = { meets: "INVALID_PRODUCER_ID_MAPPING" };
  return {
    addPartitionsToTxnApi: [["transactTopic", added, unknown]],
    addOffsetsToTxnApi: [["transactGroup", { ...producer, groupId: name }, unknown]],
    // Only the last version asks the transaction's coordinator to add the group.
    txnOffsetCommitApi: [
      ["transactOffsets", offsets, { ...unknown, firstVersionMeets: "INVALID_TXN_STATE" }],
    ],
    endTxnApi: [["transact", { ...producer, committed: false }, unknown]],
    describeProducersApi: [["read", { topics: [{ name, partitionIndexes: [0] }] }]],
    describeTransactionsApi: [["seeTransaction", { transactionalIds: [name] }]],
    listTransactionsApi: [
      ["seeTransaction", { stateFilters: [], producerIdFilters: [] }, { lists: true }],
    ],
  } satisfies Partial<KafkaRows>;
}

/** No member stays and no job is taken, so the group stays unused for the other rows. */
function shareRows({ name, topicId }: Subject) {
  const member = { groupId: name, memberId: "stranger" };
  const acknowledgementBatches = [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1] }];
  const session = { ...member, shareSessionEpoch: -1 };
  const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
  const limits = { maxWaitMs: 0, minBytes: 1, maxRecords: 0, batchSize: 0 };
  const reset = { topicName: name, partitions: [{ partitionIndex: 0, startOffset: 0 }] };
  const notHeld = { meets: "INVALID_RECORD_STATE" };
  return {
    // A member that leaves names no topics.
    shareGroupHeartbeatApi: [["classicMember", { ...member, memberEpoch: -1 }]],
    shareFetchApi: [
      ["consume", { ...session, ...limits, topics, forgottenTopicsData: [] }, notHeld],
    ],
    shareAcknowledgeApi: [["consume", { ...session, topics }, notHeld]],
    shareGroupDescribeApi: [["seeGroup", { groupIds: [name], includeAuthorizedOperations: true }]],
    describeShareGroupOffsetsApi: [
      [
        "seeOffsets",
        { groups: [{ groupId: name, topics: [{ topicName: name, partitions: [0] }] }] },
      ],
    ],
    alterShareGroupOffsetsApi: [["deleteOffsets", { groupId: name, topics: [reset] }]],
    deleteShareGroupOffsetsApi: [
      ["deleteOffsets", { groupId: name, topics: [{ topicName: name }] }, { deletes: true }],
    ],
  } satisfies Partial<KafkaRows>;
}

function clusterRows({ name }: Subject) {
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas: [1] }] }];
  return {
    apiVersionsApi: [["public", { clientSoftwareName: "matrix", clientSoftwareVersion: "1" }]],
    saslHandshakeApi: [["public", { mechanism: "SCRAM-SHA-256" }]],
    saslAuthenticateApi: [
      ["public", { authBytes: new Uint8Array(0) }, { meets: "ILLEGAL_SASL_STATE" }],
    ],
    describeClusterApi: [["anyUser", { includeClusterAuthorizedOperations: true }]],
    describeLogDirsApi: [["seeCluster", { topics: null }]],
    alterReplicaLogDirsApi: [
      [
        "seeCluster",
        { dirs: [{ path: "/other", topics: [{ name, partitions: [0] }] }] },
        { meets: "LOG_DIR_NOT_FOUND" },
      ],
    ],
    listConfigResourcesApi: [["seeCluster", { resourceTypes: [BROKER] }]],
    listPartitionReassignmentsApi: [["seeCluster", {}]],
    electLeadersApi: [
      [
        "administer",
        { topicPartitions: [{ topic: name, partitions: [0] }] },
        { meets: "ELECTION_NOT_NEEDED" },
      ],
    ],
    alterPartitionReassignmentsApi: [["administer", { topics }]],
  } satisfies Partial<KafkaRows>;
}

function accessRows({ name }: Subject) {
  const principal = `User:${name}`;
  const mayRead = { operation: 3, permissionType: 3 };
  const acl = { ...mayRead, resourceType: TOPIC, resourceName: name, principal, host: "*" };
  const filter = {
    ...mayRead,
    resourceTypeFilter: ANY,
    resourceNameFilter: null,
    principalFilter: principal,
    hostFilter: null,
  };
  const keys = { salt: new Uint8Array(16), saltedPassword: new Uint8Array(32) };
  const upsertions = [{ name, mechanism: 1, iterations: 4_096, ...keys }];
  const entries = [{ entity: [{ entityType: "user", entityName: name }], ops: [] }];
  return {
    createAclsApi: [["administer", { creations: [acl] }]],
    describeAclsApi: [["administer", filter]],
    deleteAclsApi: [["administer", { filters: [filter] }]],
    alterUserScramCredentialsApi: [["administer", { deletions: [], upsertions }]],
    describeUserScramCredentialsApi: [["administer", { users: [{ name }] }]],
    describeClientQuotasApi: [["administer", { components: [], strict: false }]],
    alterClientQuotasApi: [["administer", { entries, validateOnly }]],
  } satisfies Partial<KafkaRows>;
}
