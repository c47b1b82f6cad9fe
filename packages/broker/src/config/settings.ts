import { PARTITIONS_PER_TOPIC_MAX, TOPIC_CONFIG } from "@stratalog/metadata";
import { z } from "zod";
import { archiveSettings } from "./archive-settings.ts";
import { cleanerSettings } from "./cleaner-settings.ts";
import { consoleSettings } from "./console-settings.ts";
import { limitSettings } from "./limit-settings.ts";
import {
  advertisedPort,
  clientAuth,
  minTlsVersion,
  optionalListener,
  peerCertificateSettings,
  port,
} from "./listener-settings.ts";
import { accessSettings } from "./access-settings.ts";
import { parseSeed } from "./seed.ts";
import { parseList, parseScalar, nonEmptyText, whole, wholeOrUnlimited } from "./setting-types.ts";

const KIB = 1024;
const MIB = 1024 * KIB;
const GIB = 1024 * MIB;
const TIB = 1024 * GIB;
const SECOND_MS = 1000;
const DAY_MS = 86_400 * SECOND_MS;
const SAFE_MAX = Number.MAX_SAFE_INTEGER;

/**
 * The broker's defaults for topics take their bounds from the topic settings. A default outside
 * those bounds would make the creation of a topic fail.
 */
const {
  "segment.bytes": segmentBytes,
  "segment.ms": segmentMs,
  "retention.ms": retentionMs,
  "retention.bytes": retentionBytes,
  "max.message.bytes": messageBytes,
} = TOPIC_CONFIG;

const seed = z.string().refine((item) => parseSeed(item) !== undefined);

/**
 * Every setting of a broker under its public name, with type, range, default and meaning. Names end
 * in their unit. Defaults for topics have the names of Kafka's topic settings: `retention.ms`, not
 * `log.retention.ms`.
 *
 * `loadBrokerConfig` reads them. A released name must never change. After editing a setting, run
 * `npm run docs:configuration` to rewrite the reference table.
 */
export const brokerSettings = z.object({
  "node.id": whole(1, 65_535).describe("Id of this broker, unique in its cluster."),
  "data.dir": nonEmptyText().describe("Data directory of this broker. Brokers cannot share one."),
  seeds: z
    .preprocess(parseList, z.array(seed).max(1_000))
    .default([])
    .describe(
      "Brokers to ask for the cluster, as id@host:port of their peer listeners; one that runs is " +
        "enough. Brokers that form a new cluster all have the same list, with themselves in it. " +
        "Empty: a new cluster is this broker alone.",
    ),
  rack: nonEmptyText()
    .optional()
    .describe("Failure domain. Replicas of a partition are placed on different racks if possible."),
  machine: nonEmptyText()
    .optional()
    .describe(
      "Name of the machine, where brokers share one under different hosts, as containers do. " +
        "Replicas of a partition are placed on different machines if possible. Unset: the " +
        "advertised host of the peer listener. Needs feature level 3.",
    ),
  "rejoin.key": nonEmptyText()
    .optional()
    .describe(
      "A decommissioned broker that starts with another key than it had as a member empties its " +
        "data directory and joins again. For a text that a mere restart keeps, such as the UID of " +
        "a pod. Needs feature level 3.",
    ),
  insecure: z
    .preprocess(parseScalar, z.boolean())
    .default(false)
    .describe(
      "Allows listeners beyond loopback without TLS; the broker logs a warning every minute.",
    ),
  "log.level": z
    .enum(["debug", "info", "warn", "error", "silent"])
    .default("info")
    .describe("Least important level that is logged."),

  "listeners.client.host": nonEmptyText()
    .default("127.0.0.1")
    .describe("Address to bind for clients (gRPC)."),
  "listeners.client.port": port()
    .optional()
    .describe("Unset: 9095 + 10 * node.id; 0: any free port."),
  "listeners.client.advertised.host": nonEmptyText()
    .optional()
    .describe("Host that clients connect to; {id} stands for node.id. Unset: the bound host."),
  "listeners.client.advertised.port": advertisedPort().describe(
    "Port that clients connect to. Unset: the bound port.",
  ),
  "listeners.client.tls.cert.file": nonEmptyText()
    .optional()
    .describe("Certificate chain, PEM; enables TLS."),
  "listeners.client.tls.key.file": nonEmptyText()
    .optional()
    .describe("Private key of the certificate, PEM."),
  "listeners.client.tls.ca.file": nonEmptyText()
    .optional()
    .describe("Authorities that sign clients' certificates, PEM."),
  "listeners.client.tls.client.auth": clientAuth(),
  ...optionalListener("external", {
    port: "Second port, for clients that reach the broker by another address. Unset: closed.",
    bind: "Address to bind for the external port.",
    clients: "clients of the external port",
  }),
  ...optionalListener("kafka", {
    port: "Port for Kafka's clients; 9092 is what they expect. Unset: closed.",
    bind: "Address to bind for Kafka's clients.",
    clients: "Kafka's clients",
  }),
  "listeners.kafka.tls.min.version": minTlsVersion(),
  ...optionalListener("kafka.external", {
    port: "Second port for Kafka's clients, which reach the broker by another address. Unset: closed.",
    bind: "Address to bind for the second port for Kafka's clients.",
    clients: "clients of this port",
  }),
  "listeners.kafka.external.tls.min.version": minTlsVersion(),
  "auto.create.topics.enable": z
    .preprocess(parseScalar, z.boolean())
    .default(true)
    .describe("Whether a topic is created when a Kafka client asks for it by name."),
  "listeners.peer.host": nonEmptyText()
    .default("127.0.0.1")
    .describe("Address to bind for other brokers (TCP)."),
  "listeners.peer.port": port()
    .optional()
    .describe("Unset: 9093 + 10 * node.id; 0: any free port."),
  "listeners.peer.advertised.host": nonEmptyText()
    .optional()
    .describe(
      "Host that other brokers connect to; {id} stands for node.id. Unset: the bound host.",
    ),
  "listeners.peer.advertised.port": advertisedPort().describe(
    "Port that other brokers connect to. Unset: the bound port.",
  ),
  "listeners.peer.tls.cert.file": nonEmptyText()
    .optional()
    .describe("Certificate chain, PEM; enables TLS."),
  "listeners.peer.tls.key.file": nonEmptyText()
    .optional()
    .describe("Private key of the certificate, PEM."),
  "listeners.peer.tls.ca.file": nonEmptyText()
    .optional()
    .describe("Authorities that sign the brokers' certificates, PEM."),
  ...peerCertificateSettings,
  "listeners.http.host": nonEmptyText()
    .default("127.0.0.1")
    .describe("Address to bind for the console, /healthz, /readyz and /metrics."),
  "listeners.http.port": port()
    .optional()
    .describe("Unset: 9644 + 10 * node.id; 0: any free port."),
  "listeners.http.tls.cert.file": nonEmptyText()
    .optional()
    .describe("Certificate chain, PEM; enables TLS."),
  "listeners.http.tls.key.file": nonEmptyText()
    .optional()
    .describe("Private key of the certificate, PEM."),
  "listeners.http.tls.ca.file": nonEmptyText()
    .optional()
    .describe("Authorities that sign clients' certificates, PEM."),
  "listeners.http.tls.client.auth": clientAuth(),
  ...consoleSettings,

  "raft.heartbeat.ms": whole(10, 60_000)
    .default(150)
    .describe("Interval of a Raft leader's heartbeats."),
  "raft.election.ms": whole(50, 600_000)
    .default(1500)
    .describe(
      "Time without a heartbeat after which a follower starts an election, the followers of a " +
        "partition one after the other; at least 3 heartbeats.",
    ),

  "wal.file.bytes": whole(MIB, 4 * GIB)
    .default(64 * MIB)
    .describe("Size of one write-ahead log file."),
  "wal.bypass.bytes": whole(0, GIB)
    .default(48 * KIB)
    .describe(
      "Bytes of one partition in one commit from which they are written once, to its segment, " +
        "at the price of a sync of their own. 0: all records pass the write-ahead log.",
    ),
  "wal.checkpoint.interval.ms": whole(100, DAY_MS)
    .default(30 * SECOND_MS)
    .describe("Longest time between checkpoints while there are writes."),
  "tail.cache.bytes": whole(4 * MIB, 64 * GIB)
    .default(64 * MIB)
    .describe(
      "Memory for the newest records of all partitions, including those not yet in a segment.",
    ),
  "segment.flush.bytes": whole(4 * KIB, GIB)
    .default(64 * KIB)
    .describe("Size at which new records of a partition are written to its segment."),
  "segment.flush.ms": whole(1, 60_000)
    .default(1_000)
    .describe(
      "Time before new records are written to their segment. With more than 256 busy partitions " +
        "they take turns, which takes longer.",
    ),
  "index.interval.bytes": whole(256, GIB)
    .default(4096)
    .describe("Bytes of records between two entries of a segment's index."),
  "disk.reserve.bytes": whole(0, TIB)
    .default(256 * MIB)
    .describe(
      "Free bytes of the data directory's disk below which producers are refused. The reserve " +
        "is for votes, truncation, retention and checkpoints. At most half of the disk, and best " +
        "16 times max.message.bytes or more; 0: no reserve.",
    ),

  "num.partitions": whole(1, PARTITIONS_PER_TOPIC_MAX)
    .default(1)
    .describe("Partitions of a new topic, unless its creator sets them."),
  "default.replication.factor": whole(1, 7)
    .optional()
    .describe(
      "Replicas of a new topic, unless its creator sets them. Unset: 1 in a cluster of fewer " +
        "than three brokers, else 3.",
    ),
  "segment.bytes": whole(MIB, segmentBytes.max)
    .default(GIB)
    .describe("Size at which a new segment begins."),
  "segment.ms": whole(segmentMs.min, segmentMs.max)
    .default(7 * DAY_MS)
    .describe("Age at which a new segment begins."),
  "retention.ms": wholeOrUnlimited(1, retentionMs.max)
    .default(-1)
    .describe(
      "Age at which records are deleted, except in a partition's newest segment; -1: no limit.",
    ),
  "retention.bytes": wholeOrUnlimited(1, retentionBytes.max)
    .default(-1)
    .describe("Size of a partition above which its oldest records are deleted; -1: no limit."),
  "max.message.bytes": whole(messageBytes.min, messageBytes.max)
    .default(MIB)
    .describe("Largest record batch."),

  "broker.heartbeat.interval.ms": whole(50, 60_000)
    .default(2 * SECOND_MS)
    .describe("Interval of a broker's heartbeats to the controller."),
  "broker.session.timeout.ms": whole(200, 600_000)
    .default(9 * SECOND_MS)
    .describe("Time without a heartbeat after which the controller fences a broker."),

  "auto.leader.rebalance.enable": z
    .preprocess(parseScalar, z.boolean())
    .default(true)
    .describe(
      "Whether this broker gives leaderships back to the preferred leader of a partition, the " +
        "first of its replicas.",
    ),
  "leader.rebalance.delay.ms": whole(0, DAY_MS)
    .default(30 * SECOND_MS)
    .describe(
      "How long a broker must be up before it gets its leaderships back, longer when it was lost " +
        "repeatedly, and before it gets replicas for balance.",
    ),
  "auto.replica.rebalance.enable": z
    .preprocess(parseScalar, z.boolean())
    .default(true)
    .describe(
      "Whether the controller spreads replicas over machines and racks, and evens out replicas " +
        "and preferred leaders, so that a new broker fills up.",
    ),
  ...cleanerSettings,
  "repair.after.ms": wholeOrUnlimited(SECOND_MS, 365 * DAY_MS)
    .default(900 * SECOND_MS)
    .describe(
      "How long a broker may be away, or a replica behind without gaining, before the " +
        "controller replaces its replicas. Damaged ones are replaced at once. -1: both only on " +
        "command.",
    ),
  "repair.concurrent.moves": whole(1, 64)
    .default(2)
    .describe(
      "Replicas that the controller lets move to one broker, and from one, at a time. Those " +
        "below 1 MiB count an eighth.",
    ),
  "repair.bytes.per.second": whole(KIB, TIB)
    .default(GIB)
    .describe(
      "Upper bound of all copies of replicas into this broker together. Beside producers they take " +
        "a 128th of it or 8 MiB/s, whichever is more, and less while producers suffer. A copy ends " +
        "only if this is above what its partition grows by.",
    ),
  "repair.keep.files.ms": whole(0, 365 * DAY_MS)
    .default(3_600 * SECOND_MS)
    .describe(
      "How long a broker keeps the files of a replica that has moved away or was replaced, " +
        "unless it needs the room.",
    ),

  "groups.topic.num.partitions": whole(1, 256)
    .default(8)
    .describe(
      "Partitions of the internal topics of consumer groups and of transactions; fixed at their creation.",
    ),
  "group.heartbeat.interval.ms": whole(100, 60_000)
    .default(5 * SECOND_MS)
    .describe("Interval of group members' heartbeats."),
  "group.consumer.session.timeout.ms": whole(SECOND_MS, 1_800_000)
    .default(45 * SECOND_MS)
    .describe(
      "Time without a heartbeat after which a Kafka client with group.protocol=consumer is " +
        "removed from its group, unless the group has its own consumer.session.timeout.ms.",
    ),
  "group.consumer.heartbeat.interval.ms": whole(100, 60_000)
    .optional()
    .describe(
      "Interval of those clients' heartbeats, unless the group has its own. Default: " +
        "group.heartbeat.interval.ms, or a third of a session that is no longer than that.",
    ),
  "group.min.session.timeout.ms": whole(1, DAY_MS)
    .default(6 * SECOND_MS)
    .describe("Least session.timeout.ms of Kafka's clients with the classic protocol."),
  "group.max.session.timeout.ms": whole(1, DAY_MS)
    .default(1_800 * SECOND_MS)
    .describe("Largest session.timeout.ms of Kafka's clients with the classic protocol."),
  "group.reconnect.ms": whole(100, 1_800_000)
    .default(10 * SECOND_MS)
    .describe(
      "Time in which a member must return after its connection was closed, before others get " +
        "its partitions. Members with a static name, and all members after a change of the " +
        "coordinator, have their session timeout.",
    ),
  "group.initial.rebalance.delay.ms": whole(0, 300_000)
    .default(3 * SECOND_MS)
    .describe(
      "How long an empty group waits for more members after the first one, when its members " +
        "assign the partitions themselves, as most Kafka clients do.",
    ),
  "offsets.retention.ms": whole(60 * SECOND_MS, SAFE_MAX)
    .default(7 * DAY_MS)
    .describe(
      "Time for which a group and its offsets are kept after its last member or commit, and " +
        "offsets of topics that the group no longer reads.",
    ),

  "transaction.max.timeout.ms": whole(SECOND_MS, 7 * DAY_MS)
    .default(3_600 * SECOND_MS)
    .describe(
      "Longest timeout that a transactional producer may ask for. An open transaction holds up " +
        "the readers of its partitions for that long.",
    ),

  ...archiveSettings,
  ...accessSettings,
  ...limitSettings,
  "shutdown.timeout.ms": whole(100, 600_000)
    .default(10 * SECOND_MS)
    .describe("Longest duration of a graceful stop."),
});

/** Checked values of all settings by name. */
export type SettingValues = z.output<typeof brokerSettings>;

/** Name of a setting. */
export type SettingName = keyof typeof brokerSettings.shape;

/** Names of all settings, in the order of the reference table. */
// `Object.keys` returns text; the keys of the shape are exactly the setting names.
export const SETTING_NAMES = Object.keys(brokerSettings.shape) as readonly SettingName[];

/** Whether a text names a setting. */
export function isSettingName(name: string): name is SettingName {
  return Object.hasOwn(brokerSettings.shape, name);
}
