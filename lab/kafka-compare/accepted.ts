/** A difference that stays, and why. */
interface Accepted {
  readonly api: string;
  /** Part of the question's name; absent: every question. */
  readonly question?: string;
  /** What the path of the field ends with. */
  readonly path: string;
  readonly reason: string;
}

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
  {
    api: "OffsetCommit",
    question: "an empty group name",
    path: "errorCode",
    reason: "every group has a name",
  },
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
      reason: "records are accepted with any timestamp",
    },
    {
      api,
      path: "min.insync.replicas.configSource",
      reason: "Kafka 4.1 writes this default to its metadata when a cluster is new",
    },
  ]),
  {
    api: "DescribeAcls",
    path: "errorCode",
    reason: "rights can be listed in every mode, and the compared Kafka has no authorizer",
  },
  {
    api: "DescribeLogDirs",
    path: "partitionSize",
    reason: "the size counts Raft's own entries, and records before their segment is written",
  },
];

/** Why a difference is meant; undefined when it is not. */
export function reasonFor(api: string, question: string, path: string): string | undefined {
  return ACCEPTED.find((one) => {
    return one.api === api && question.includes(one.question ?? "") && path.endsWith(one.path);
  })?.reason;
}
