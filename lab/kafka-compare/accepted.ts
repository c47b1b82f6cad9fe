/** A difference that stays, and why. */
interface Accepted {
  readonly api: string;
  /** Part of the question's name; absent: every question. */
  readonly question?: string;
  /** What the path of the field ends with; empty: every field. */
  readonly path: string;
  readonly reason: string;
}

const STREAMS_SETTINGS = [
  "streams.heartbeat.interval.ms",
  "streams.num.standby.replicas",
  "streams.session.timeout.ms",
];
const LATER_SHARE_SETTINGS = ["share.delivery.count.limit", "share.renew.acknowledge.enable"];

/** What differs in transactions. */
const OF_TRANSACTIONS: readonly Accepted[] = [
  ...[
    { api: "Fetch", path: "highWatermark" },
    { api: "Fetch", path: "lastStableOffset" },
    { api: "Fetch", path: "records" },
    { api: "ListOffsets", path: "offset" },
    { api: "DescribeProducers", path: "coordinatorEpoch" },
  ].map((field) => ({ ...field, question: "after a commit", reason: "no marker is stored" })),
  ...["DescribeTransactions", "ListTransactions"].map((api) => ({
    api,
    question: "after a commit",
    path: "",
    reason: "Kafka answers a commit before it has ended, and keeps the time of its start",
  })),
  ...[".__consumer_offsets", ".__groups"].map((path) => ({
    api: "DescribeTransactions",
    path,
    reason: "the topic of groups has another name",
  })),
  ...["another producer id", "an unknown id", "an empty id"].map((question) => ({
    api: "TxnOffsetCommit",
    question,
    path: "errorCode",
    reason: "each request is checked against the open transaction of its id",
  })),
  ...["Metadata", "DescribeLogDirs", "ElectLeaders"].map((api) => ({
    api,
    path: ".__transaction_state",
    reason: "transactions are in no topic that clients read",
  })),
  ...[
    { api: "Produce", question: "its transaction" },
    { api: "Produce", question: "was not added" },
    { api: "TxnOffsetCommit", question: "before its transaction" },
    { api: "TxnOffsetCommit", question: "was not added" },
  ].map((write) => ({
    ...write,
    path: "errorCode",
    reason: "the first protocol gets INVALID_TXN_STATE in all of its versions",
  })),
  ...["an unknown id joins", "an empty id joins"].map((question) => ({
    api: "Produce",
    question,
    path: "",
    reason: "each batch is checked against the transaction of its id",
  })),
  {
    api: "EndTxn",
    question: "a fenced producer raises the epoch",
    path: "errorCode",
    reason: "it is taken for a repeat, and answered by the outcome of its transaction",
  },
  {
    api: "OffsetFetch",
    question: "all stable offsets in a transaction",
    path: "topics.compare-transactional",
    reason: "Kafka leaves out a partition whose first offset is pending",
  },
  {
    api: "AddPartitionsToTxn",
    question: "no partition",
    path: ".compare-transactional",
    reason: "a topic without partitions is left out, as in the other answers",
  },
];

/** What Kafka takes, and would promise something false here. */
const REFUSED_HERE: readonly Accepted[] = [
  ...["14", "1048576", "2147483647"].map((value) => ({
    api: "IncrementalAlterConfigs",
    question: `min.insync.replicas="${value}"`,
    path: "errorCode",
    reason: "a record is acknowledged at a majority of the replicas",
  })),
  ...STREAMS_SETTINGS.map((path) => ({
    api: "DescribeConfigs",
    path,
    reason: "there are no Streams groups",
  })),
  ...LATER_SHARE_SETTINGS.map((path) => ({
    api: "DescribeConfigs",
    path,
    reason: "Kafka has this setting of a group only after 4.1",
  })),
  {
    api: "CreateAcls",
    question: "an empty host",
    path: "errorCode",
    reason: "rights hold for every host",
  },
];

/** What Kafka refuses, and has one harmless meaning. */
const TAKEN_HERE: readonly Accepted[] = [
  ...[
    "message.downconversion.enable=",
    "message.format.version=",
    "message.timestamp.difference.max.ms=",
  ].map((question) => ({
    api: "IncrementalAlterConfigs",
    question,
    path: "errorCode",
    reason: "Kafka 4 has dropped this setting, which topics of Kafka 3 bring along",
  })),
  {
    api: "IncrementalAlterConfigs",
    question: 'segment.bytes="14"',
    path: "errorCode",
    reason: "Kafka 3 takes segments below 1 MiB",
  },
  ...["AlterConfigs", "IncrementalAlterConfigs"].map((api) => ({
    api,
    question: "a group's short session",
    path: "errorCode",
    reason:
      "Kafka's brokers allow 45 to 60 s unless they are set otherwise; here it is 1 s to 30 minutes",
  })),
  ...["AlterConfigs", "CreateTopics"].map((api) => {
    return {
      api,
      question: "a null value",
      path: "errorCode",
      reason: "null asks for the default",
    };
  }),
  {
    api: "DeleteTopics",
    question: "an empty name beside an id",
    path: "",
    reason: "the id decides, as it does in Metadata",
  },
  ...["an empty instance", "an empty rack", "null partitions"].map((question) => {
    return {
      api: "ConsumerGroupHeartbeat",
      question,
      path: "",
      reason: "the member can join all the same",
    };
  }),
  ...["type 1", "type 2"].map((type) => ({
    api: "DescribeClientQuotas",
    question: `an empty name in a match of ${type}`,
    path: "",
    reason: "these matches use no name",
  })),
];

/** The differences between Apache Kafka and Stratalog that are meant. */
export const ACCEPTED: readonly Accepted[] = [
  {
    api: "Produce",
    question: "an unknown codec",
    path: "errorCode",
    reason: "Kafka fails with an unexpected exception",
  },
  {
    api: "Produce",
    path: "logStartOffset",
    reason: "it is sent with an offset, not with an error",
  },
  {
    api: "Produce",
    question: "the same sequence again",
    path: "logAppendTimeMs",
    reason: "Kafka sends the timestamp of the client's own record",
  },
  {
    api: "Fetch",
    path: "abortedTransactions",
    reason: "beside an error Kafka sends null or an empty list, which say the same",
  },
  ...["OffsetCommit", "FindCoordinator"].map((api) => {
    return { api, question: "an empty group name", path: "", reason: "every group has a name" };
  }),
  {
    api: "ConsumerGroupHeartbeat",
    question: "an unknown member",
    path: "errorCode",
    reason: "an empty group has no type, so the member can join it",
  },
  {
    api: "CreateTopics",
    path: "topicId",
    reason: "a topic that is only checked gets no id",
  },
  ...["CreateTopics", "DescribeConfigs"].flatMap((api) => [
    { api, path: "retention.ms.value", reason: "records are kept unless a retention is set" },
    { api, path: "max.message.bytes.value", reason: "the limit is 1 MiB with the batch's header" },
    {
      api,
      path: "message.timestamp.after.max.ms.value",
      reason: "records have any timestamp unless a bound is set",
    },
    {
      api,
      path: "min.insync.replicas.configSource",
      reason: "Kafka 4.1 writes this default to its metadata when a cluster is new",
    },
  ]),
  {
    api: "DescribeLogDirs",
    path: "partitionSize",
    reason: "the size counts Raft's own entries, and records before their segment is written",
  },
  ...["Metadata", "DescribeLogDirs", "ElectLeaders"].map((api) => {
    return {
      api,
      path: ".__consumer_offsets",
      reason: "offsets are in no topic that clients read",
    };
  }),
  ...REFUSED_HERE,
  ...TAKEN_HERE,
  ...OF_TRANSACTIONS,
  { api: "Produce", question: "null records", path: "", reason: "Kafka never answers" },
  {
    api: "IncrementalAlterConfigs",
    question: "a wrong throttle",
    path: "errorCode",
    reason: "a wrong value is INVALID_CONFIG for a broker too, where Kafka says INVALID_REQUEST",
  },
  {
    api: "SyncGroup",
    question: "a null instance and protocol",
    path: "errorCode",
    reason: "both refuse; Kafka misses the protocol before it looks for the member",
  },
  {
    api: "DescribeConfigs",
    question: "a broker's throttles",
    path: "readOnly",
    reason: "Kafka calls these settings read-only, and changes them",
  },
];

/** Why a difference is meant; undefined when it is not. */
export function reasonFor(api: string, question: string, path: string): string | undefined {
  return ACCEPTED.find((one) => {
    return one.api === api && question.includes(one.question ?? "") && path.endsWith(one.path);
  })?.reason;
}
