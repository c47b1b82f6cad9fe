import { whole, wholeOrUnlimited } from "./setting-types.ts";

const SECOND_MS = 1000;
const DAY_MS = 86_400 * SECOND_MS;
const SAFE_MAX = Number.MAX_SAFE_INTEGER;

/** Settings of the coordinators of consumer groups and transactions. */
export const coordinatorSettings = {
  "groups.topic.num.partitions": whole(1, 256)
    .default(8)
    .describe(
      "The number of partitions in the internal topics for consumer groups and " +
        "transactions. It has no effect once those topics exist.",
    ),
  "group.heartbeat.interval.ms": whole(100, 60_000)
    .default(5 * SECOND_MS)
    .describe("How often the members of a consumer group send heartbeats."),
  "group.consumer.session.timeout.ms": whole(SECOND_MS, 1_800_000)
    .default(45 * SECOND_MS)
    .describe(
      "How long a Kafka client with group.protocol=consumer may go without a heartbeat " +
        "before it is removed from its group. A group can override this with " +
        "consumer.session.timeout.ms.",
    ),
  "group.consumer.heartbeat.interval.ms": whole(100, 60_000)
    .optional()
    .describe(
      "How often Kafka clients with group.protocol=consumer send heartbeats, unless their " +
        "group overrides it. Defaults to group.heartbeat.interval.ms, or to a third of the " +
        "session timeout if that timeout is no longer than the interval.",
    ),
  "group.min.session.timeout.ms": whole(1, DAY_MS)
    .default(6 * SECOND_MS)
    .describe(
      "The lowest session.timeout.ms that a Kafka client may use with the classic group " +
        "protocol.",
    ),
  "group.max.session.timeout.ms": whole(1, DAY_MS)
    .default(1_800 * SECOND_MS)
    .describe(
      "The highest session.timeout.ms that a Kafka client may use with the classic group " +
        "protocol.",
    ),
  "group.reconnect.ms": whole(100, 1_800_000)
    .default(10 * SECOND_MS)
    .describe(
      "How long a group member has to reconnect after its connection closes, before its " +
        "partitions go to other members. Static members get their session timeout instead, " +
        "and so do all members after the coordinator changes.",
    ),
  "group.initial.rebalance.delay.ms": whole(0, 300_000)
    .default(3 * SECOND_MS)
    .describe(
      "How long an empty group waits for more members after the first one joins. It applies " +
        "when the members assign partitions themselves, as most Kafka clients do.",
    ),
  "offsets.retention.ms": wholeOrUnlimited(60 * SECOND_MS, SAFE_MAX)
    .default(-1)
    .describe(
      "How long a group and its committed offsets are kept after its last member leaves or " +
        "its last commit. It also applies to the offsets of topics that the group no longer " +
        "reads. With -1, offsets stay until their topic or group is deleted, unless a " +
        "coordinator has more than 10,000 unused groups or 100,000 offsets of such groups. " +
        "A group without offsets then stays for a week.",
    ),

  "transaction.max.timeout.ms": whole(SECOND_MS, 7 * DAY_MS)
    .default(3_600 * SECOND_MS)
    .describe(
      "The maximum timeout that a transactional producer may request. An open transaction " +
        "can block the readers of its partitions for this long.",
    ),
};
