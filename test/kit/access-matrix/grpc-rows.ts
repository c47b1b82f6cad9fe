import { randomUUID } from "node:crypto";
import type { Contract, Input } from "@stratalog/protocol";
import { oneRecord, type Rows, type Subject } from "./row.ts";

/** A stream takes a list of messages. */
type RequestOf<Method> = Method extends { kind: infer Kind; request: infer Request }
  ? Input<Kind extends "unary" ? Request : Request[]>
  : never;

type GrpcRows = {
  readonly [S in keyof Contract]: {
    readonly [M in keyof Contract[S]]: Rows<RequestOf<Contract[S][M]>>;
  };
};

/** Requests for every method. A method without a row does not compile. */
export function grpcRows(subject: Subject): GrpcRows {
  const { name: topic } = subject;
  const subscribe = { partitions: [{ subscription: 1, topic }] };
  return {
    ProduceService: {
      produce: [
        ["write", { topic, records: [{}] }],
        // The row is also sent as JSON, and both encoders take bytes in base64.
        ["write", { topic, keyedRecords: [{ key: "AQ==" as never }] }],
      ],
      importBatches: [["manageTopic", { topic }, { meets: "INVALID_REQUEST" }]],
      produceStream: [["write", [{ appends: [{ correlation: 1, topic, batch: oneRecord() }] }]]],
    },
    FetchService: {
      consume: [["read", [{ open: {} }, { credit: { bytes: 100_000 } }, { subscribe }]]],
      fetch: [["read", { topic }]],
      listOffsets: [["seeTopic", { queries: [{ topic, latest: {} }] }]],
    },
    MetadataService: {
      getMetadata: [
        ["seeTopic", { topics: [topic] }],
        ["seeTopic", { allTopics: true }, { lists: true }],
      ],
    },
    AdminService: adminRows(subject),
    GroupService: groupRows(subject),
    TransactionService: transactionRows(subject),
    QueueService: queueRows(subject),
    StreamService: {
      read: [["read", { topic }, { meets: "INVALID_REQUEST" }]],
      list: [["read", { topic }, { meets: "INVALID_REQUEST" }]],
      append: [
        ["write", { topic, events: [{}] }],
        [
          "readAndWrite",
          { topic, events: [{}], expected: { none: true } },
          { meets: "INVALID_REQUEST" },
        ],
      ],
      appendMany: [
        ["write", { topic, streams: [{ events: [{}] }] }, { meets: "INVALID_REQUEST" }],
        [
          "readAndWrite",
          {
            topic,
            streams: [{ events: [{}] }, { key: Uint8Array.of(1), expected: { none: true } }],
          },
          { meets: "INVALID_REQUEST" },
        ],
      ],
    },
    AccessService: accessRows(subject),
  };
}

function adminRows({ name, topicId }: Subject): GrpcRows["AdminService"] {
  const topic = name;
  const noBroker = { meets: "UNKNOWN_BROKER" };
  return {
    createTopic: [["manageTopic", { name, validateOnly: true }, { meets: "TOPIC_ALREADY_EXISTS" }]],
    deleteTopic: [["manageTopic", { name, topicId }, { deletes: true }]],
    undeleteTopic: [
      ["manageTopic", { name, topicId: "none" }, { meets: "UNKNOWN_TOPIC_OR_PARTITION" }],
    ],
    listDeletedTopics: [["anyUser", { prefix: "none" }]],
    describeTopic: [["seeTopic", { name }]],
    listTopics: [["seeTopic", {}, { lists: true }]],
    describeTopicSizes: [["seeTopic", {}, { lists: true }]],
    listTopicClients: [["seeTopic", { topic }]],
    addPartitions: [["manageTopic", { name, partitionCount: 1 }, { meets: "INVALID_PARTITIONS" }]],
    alterTopicConfig: [["manageTopic", { name, reset: ["retention.ms"] }]],
    validateTopicChange: [["manageTopic", { deleteTopic: { name } }]],
    alterReplicationFactor: [["manageTopic", { name, replicationFactor: 1, validateOnly: true }]],
    deleteRecords: [["manageTopic", { deletions: [{ topic, offset: 0 }] }]],
    describeErasure: [["seeTopic", { topic, offsets: [0] }, { meets: "INVALID_REQUEST" }]],
    initProducerId: [["writeAny", {}]],
    describeCluster: [["anyUser", {}]],
    describeReplication: [["seeCluster", {}]],
    describeBroker: [["seeCluster", { includeSettings: true }]],
    describeUpgrade: [["seeCluster", {}]],
    describeDrain: [["seeCluster", { brokerId: 1 }]],
    describeRepairs: [["seeCluster", {}]],
    describeScrub: [["seeCluster", {}]],
    describeArchive: [["seeCluster", {}]],
    verifyArchive: [["manageTopic", { topic }, { meets: "INVALID_REQUEST" }]],
    changeUpgrade: [["administer", { action: "UPGRADE_ACTION_RESUME" }]],
    changeDrain: [["administer", { brokerId: 1 }]],
    repairNow: [["administer", {}]],
    startScrub: [["administer", {}]],
    rebalance: [["administer", { validateOnly: true }]],
    movePartition: [["administer", { topic, brokerIds: [1], validateOnly: true }]],
    cancelMove: [["administer", { topic }]],
    decommissionBrokers: [["administer", { brokerIds: [9] }, noBroker]],
    takeOverArchive: [["administer", {}]],
    replaceArchive: [["administer", { validateOnly: true }, { meets: "INVALID_REQUEST" }]],
    replaceBroker: [["administer", { brokerId: 9 }, noBroker]],
  };
}

function groupRows({ name }: Subject): GrpcRows["GroupService"] {
  const [groupId, topic] = [name, name];
  const join = { groupId, memberId: randomUUID(), topics: [topic] };
  return {
    groupSession: [["consume", [{ join }]]],
    findCoordinator: [["seeGroup", { groupId }]],
    commitOffsets: [["consume", { groupId, offsets: [{ topic }] }]],
    fetchOffsets: [
      ["seeOffsets", { groupId, partitions: [{ topic, partitions: [0] }] }],
      ["seeOffsets", { groupId }, { lists: true }],
    ],
    listGroups: [["seeGroup", {}, { lists: true }]],
    describeGroup: [["seeGroup", { groupId }]],
    deleteOffsets: [["deleteOffsets", { groupId, topic, validateOnly: true }]],
    deleteGroup: [["manageGroup", { groupId }, { deletes: true }]],
  };
}

/** The writer has another producer id than the subject, so that nothing is opened. */
function transactionRows({ name }: Subject): GrpcRows["TransactionService"] {
  const id = { transactionalId: name };
  const writer = { ...id, producerId: 2 ** 52 };
  const unknown = { meets: "TRANSACTION_NOT_FOUND" };
  const commit = { groupId: name, offsets: [{ topic: name }] };
  return {
    findTransactionCoordinator: [["seeTransaction", id]],
    initTransactions: [["transact", id]],
    addToTransaction: [
      ["transactTopic", { writer, partitions: [{ topic: name, partitions: [0] }] }, unknown],
      ["transactGroup", { writer, groupIds: [name] }, unknown],
    ],
    commitTransactionOffsets: [
      ["transactOffsets", { writer, commit }, { meets: "INVALID_TRANSACTION_STATE" }],
    ],
    endTransaction: [["transact", { writer, outcome: "TRANSACTION_OUTCOME_ABORTED" }, unknown]],
    closeTransactions: [["transact", { writer }]],
    listTransactions: [["seeTransaction", { includeIdle: true }, { lists: true }]],
    describeTransaction: [["seeTransaction", id]],
    abortTransaction: [["transact", id]],
  };
}

/** No job is taken, so that the queue stays unused for the other rows. */
function queueRows({ name }: Subject): GrpcRows["QueueService"] {
  const queue = { queue: name, topic: name };
  const settlements = [{ token: 1, action: "JOB_ACTION_DONE" }] as const;
  return {
    take: [["consume", { ...queue, lockMs: 1 }, { meets: "INVALID_REQUEST" }]],
    settle: [["consume", { ...queue, settlements }]],
    renew: [["consume", { ...queue, tokens: [1] }]],
    work: [["consume", [{ open: queue }]]],
    createQueue: [["deleteOffsets", queue, { meets: "QUEUE_ALREADY_EXISTS" }]],
    alterQueue: [["deleteOffsets", { ...queue, settings: { attempts: 5 } }]],
    deleteQueue: [["deleteOffsets", queue, { deletes: true }]],
    validateQueueChange: [["deleteOffsets", { deleteQueue: queue }]],
    listQueues: [["seeOffsets", {}, { lists: true }]],
    describeQueue: [["seeOffsets", queue]],
    getQueueActivity: [["seeOffsets", { ...queue, stepMs: 5_000 }]],
    getJobResult: [["consume", queue, { meets: "INVALID_REQUEST" }]],
    listJobResults: [["consume", queue, { meets: "INVALID_REQUEST" }]],
    peekJobs: [["consume", { ...queue, withoutRecords: true }]],
    reviveJobs: [["consume", { ...queue, dryRun: true }]],
    purgeJobs: [["deleteOffsets", { ...queue, dryRun: true }]],
    getJob: [["seeOffsets", { ...queue, withoutRecord: true, job: { offset: 1_000_000 } }]],
    waitJobs: [["seeOffsets", { ...queue, ranges: [{ offset: 1_000_000 }] }]],
    cancelJobs: [["consume", { ...queue, job: { offset: 1_000_000 }, abort: true }]],
    cancelJob: [["consume", { ...queue, job: { offset: 1_000_000 } }]],
    setSchedule: [["write", { ...queue, name, cron: "never" }, { meets: "INVALID_REQUEST" }]],
    listSchedules: [["seeSchedules", { ...queue, withoutJobs: true }]],
    deleteSchedule: [["write", { ...queue, name }]],
  };
}

function accessRows({ name }: Subject): GrpcRows["AccessService"] {
  return {
    beginLogIn: [
      ["public", { mechanism: "SCRAM-SHA-256", clientFirst: `n,,n=${name},r=0123456789abcdef` }],
    ],
    finishLogIn: [["public", { exchangeId: "none" }, { meets: "NO_SUCH_LOG_IN" }]],
    describeAccess: [["anyUser", {}]],
    describeAccessActivity: [["administer", {}]],
    initAccess: [["administer", { name }, { meets: "INVALID_REQUEST" }]],
    setAccessMode: [["administer", { mode: "enforce" }]],
    listUsers: [["administer", {}]],
    describeUser: [
      ["administer", { name }],
      ["anyUser", {}],
    ],
    changeUser: [["administer", { name, enabled: true }]],
    deleteUser: [["administer", { name }, { deletes: true }]],
    createToken: [["administer", { user: name }]],
    revokeToken: [["administer", { id: "0123456789abcdef" }, { meets: "TOKEN_NOT_FOUND" }]],
    validateAccessChange: [["administer", { changeDefaultQuota: { quota: {} } }]],
    changeDefaultQuota: [["administer", { quota: {} }]],
  };
}
