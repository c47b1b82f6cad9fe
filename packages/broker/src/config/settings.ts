import { PARTITIONS_PER_TOPIC_MAX, TOPIC_CONFIG } from "@stratalog/metadata";
import { z } from "zod";
import { archiveSettings } from "./archive-settings.ts";
import { scrubSettings } from "./scrub-settings.ts";
import { cleanerSettings } from "./cleaner-settings.ts";
import { consoleSettings } from "./console-settings.ts";
import { coordinatorSettings } from "./coordinator-settings.ts";
import { limitSettings } from "./limit-settings.ts";
import {
  advertisedPort,
  clientAuth,
  minTlsVersion,
  optionalListener,
  peerCertificateSettings,
  port,
  relay,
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

/**
 * The broker's defaults for topics take their limits from the topic settings. A default outside
 * those limits would make the creation of a topic fail.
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
 * `npm run docs` to rewrite the reference.
 */
export const brokerSettings = z.object({
  "node.id": whole(1, 65_535).describe("The broker's id. It must be unique in the cluster."),
  "data.dir": nonEmptyText().describe(
    "The directory where the broker stores its data. Each broker needs its own.",
  ),
  seeds: z
    .preprocess(parseList, z.array(seed).max(1_000).meta({ title: "a list of id@host:port" }))
    .default([])
    .describe(
      "The brokers to contact to find the cluster, as id@host:port of their peer listeners. " +
        "To join a cluster, one running seed is enough. To form a new cluster, give every " +
        "broker the same list, including itself. If the list is empty, the broker forms a " +
        "cluster alone.",
    ),
  rack: nonEmptyText()
    .optional()
    .describe(
      "The broker's rack or availability zone. Replicas of a partition are placed on " +
        "different racks where possible.",
    ),
  machine: nonEmptyText()
    .optional()
    .describe(
      "The physical machine. Set it when brokers with different host names share a machine, " +
        "as containers do. Replicas of a partition are placed on different machines where " +
        "possible. Defaults to the peer listener's advertised host.",
    ),
  "rejoin.key": nonEmptyText()
    .optional()
    .describe(
      "Lets a decommissioned broker rejoin. If it starts with a different key than it had " +
        "as a member, it empties its data directory and joins again. Use a value that " +
        "survives an ordinary restart, such as a pod's UID.",
    ),
  insecure: z
    .preprocess(parseScalar, z.boolean())
    .default(false)
    .describe(
      "Lets other machines reach listeners that have no TLS, a cluster without access control, " +
        "and a peer port on which a client could pose as a broker. The broker warns of " +
        "listeners without TLS every minute.",
    ),
  "log.level": z
    .enum(["debug", "info", "warn", "error", "silent"])
    .default("info")
    .describe("The lowest severity that the broker logs."),

  "listeners.client.host": nonEmptyText()
    .default("127.0.0.1")
    .describe("The address on which to listen for clients (gRPC)."),
  "listeners.client.port": port()
    .optional()
    .describe("The port for clients. Defaults to 9095 + 10 * node.id. 0 picks a free port."),
  "listeners.client.advertised.host": nonEmptyText()
    .optional()
    .describe(
      "The host that clients are told to connect to. {id} is replaced by node.id. Defaults " +
        "to the listener's host.",
    ),
  "listeners.client.advertised.port": advertisedPort().describe(
    "The port that clients are told to connect to. Defaults to the listener's port.",
  ),
  "listeners.client.tls.cert.file": nonEmptyText()
    .optional()
    .describe("The certificate chain, as a PEM file. Setting it enables TLS."),
  "listeners.client.tls.key.file": nonEmptyText()
    .optional()
    .describe("The certificate's private key, as a PEM file."),
  "listeners.client.tls.ca.file": nonEmptyText()
    .optional()
    .describe("The CA certificates that verify client certificates, as a PEM file."),
  "listeners.client.tls.client.auth": clientAuth(),
  "listeners.client.tls.min.version": minTlsVersion("TLSv1.3"),
  "listeners.client.relay": relay(),
  ...optionalListener("external", {
    port:
      "A second client port, for clients that reach the broker at a different address. It " +
      "is closed unless you set it.",
    bind: "The address on which the external port listens.",
    clients: "clients of the external port",
  }),
  "listeners.external.tls.min.version": minTlsVersion("TLSv1.3"),
  "listeners.external.relay": relay(),
  ...optionalListener("kafka", {
    port: "The port for Kafka clients, which usually expect 9092. It is closed unless you set it.",
    bind: "The address on which to listen for Kafka clients.",
    clients: "Kafka clients",
  }),
  "listeners.kafka.tls.min.version": minTlsVersion("TLSv1.2"),
  ...optionalListener("kafka.external", {
    port:
      "A second port for Kafka clients that reach the broker at a different address. It is " +
      "closed unless you set it.",
    bind: "The address on which the second Kafka port listens.",
    clients: "clients of this port",
  }),
  "listeners.kafka.external.tls.min.version": minTlsVersion("TLSv1.2"),
  "auto.create.topics.enable": z
    .preprocess(parseScalar, z.boolean())
    .default(true)
    .describe("Whether to create a missing topic when a Kafka client asks for it by name."),
  "kafkajs.follower.reads.enable": z
    .preprocess(parseScalar, z.boolean())
    .default(false)
    .describe(
      "Whether kafkajs consumers with a `rackId` read from the follower in that rack. They can " +
        "then stall for their `metadataMaxAge` when that broker stops or returns.",
    ),
  "listeners.peer.host": nonEmptyText()
    .default("127.0.0.1")
    .describe("The address on which to listen for other brokers (TCP)."),
  "listeners.peer.port": port()
    .optional()
    .describe("The port for other brokers. Defaults to 9093 + 10 * node.id. 0 picks a free port."),
  "listeners.peer.advertised.host": nonEmptyText()
    .optional()
    .describe(
      "The host that other brokers are told to connect to. {id} is replaced by node.id. " +
        "Defaults to the listener's host.",
    ),
  "listeners.peer.advertised.port": advertisedPort().describe(
    "The port that other brokers are told to connect to. Defaults to the listener's port.",
  ),
  "listeners.peer.tls.cert.file": nonEmptyText()
    .optional()
    .describe("The certificate chain, as a PEM file. Setting it enables TLS."),
  "listeners.peer.tls.key.file": nonEmptyText()
    .optional()
    .describe("The certificate's private key, as a PEM file."),
  "listeners.peer.tls.ca.file": nonEmptyText()
    .optional()
    .describe("The CA certificates that verify other brokers' certificates, as a PEM file."),
  ...peerCertificateSettings,
  "listeners.http.host": nonEmptyText()
    .default("127.0.0.1")
    .describe("The address on which to serve the console, /healthz, /readyz and /metrics."),
  "listeners.http.port": port()
    .optional()
    .describe("The HTTP port. Defaults to 9644 + 10 * node.id. 0 picks a free port."),
  "listeners.http.tls.cert.file": nonEmptyText()
    .optional()
    .describe("The certificate chain, as a PEM file. Setting it enables TLS."),
  "listeners.http.tls.key.file": nonEmptyText()
    .optional()
    .describe("The certificate's private key, as a PEM file."),
  "listeners.http.tls.ca.file": nonEmptyText()
    .optional()
    .describe("The CA certificates that verify client certificates, as a PEM file."),
  "listeners.http.tls.client.auth": clientAuth(),
  "listeners.http.tls.min.version": minTlsVersion("TLSv1.3"),
  ...consoleSettings,

  "raft.heartbeat.ms": whole(10, 60_000)
    .default(150)
    .describe("How often a Raft leader sends heartbeats."),
  "raft.election.ms": whole(50, 600_000)
    .default(1500)
    .describe(
      "How long a follower waits without a heartbeat before it starts an election. The " +
        "followers of a partition start one after another. It must be at least 3 heartbeat " +
        "intervals.",
    ),

  "wal.file.bytes": whole(MIB, 4 * GIB)
    .default(64 * MIB)
    .describe("The size of each write-ahead log file."),
  "wal.bypass.bytes": whole(0, GIB)
    .default(48 * KIB)
    .describe(
      "When one commit has at least this many bytes for a partition, they skip the " +
        "write-ahead log and go straight to the segment. They are then written only once, but " +
        "need their own fsync. 0 sends all records through the write-ahead log.",
    ),
  "wal.checkpoint.interval.ms": whole(100, DAY_MS)
    .default(30 * SECOND_MS)
    .describe("The maximum time between checkpoints while there are writes."),
  "tail.cache.bytes": whole(4 * MIB, 64 * GIB)
    .default(64 * MIB)
    .describe(
      "The memory for caching the newest records of all partitions, including records not " +
        "yet written to a segment.",
    ),
  "segment.flush.bytes": whole(4 * KIB, GIB)
    .default(64 * KIB)
    .describe("A partition's new records are written to its segment once they reach this size."),
  "segment.flush.ms": whole(1, 60_000)
    .default(1_000)
    .describe(
      "How long new records wait before they are written to their segment. With more than " +
        "256 busy partitions, the partitions take turns and the wait is longer.",
    ),
  "index.interval.bytes": whole(256, GIB)
    .default(4096)
    .describe("The number of record bytes between two entries of a segment's index."),
  "disk.reserve.bytes": whole(0, TIB)
    .default(256 * MIB)
    .describe(
      "The broker refuses writes from producers when its disk has less free space than " +
        "this. The reserve keeps elections, truncation, retention and checkpoints working. It " +
        "should be at least 16 times max.message.bytes, and 0 disables it. A broker refuses to " +
        "start if the reserve is more than half of its disk.",
    ),

  "num.partitions": whole(1, PARTITIONS_PER_TOPIC_MAX)
    .default(1)
    .describe("The default number of partitions for a new topic."),
  "default.replication.factor": whole(1, 7)
    .optional()
    .describe(
      "The default number of replicas for a new topic. Defaults to 3, or to 1 in a cluster " +
        "with fewer than three brokers.",
    ),
  "segment.bytes": whole(MIB, segmentBytes.max)
    .default(GIB)
    .describe("The largest size of a segment file."),
  "segment.ms": whole(segmentMs.min, segmentMs.max)
    .default(7 * DAY_MS)
    .describe(
      "The age at which a segment file is closed. With seven days or more, a segment below 1 MiB " +
        "stays open until retention, compaction or a deletion needs it closed.",
    ),
  "retention.ms": wholeOrUnlimited(1, retentionMs.max)
    .default(-1)
    .describe(
      "Records older than this are deleted, except in topics with a key index. -1 means no limit.",
    ),
  "retention.bytes": wholeOrUnlimited(1, retentionBytes.max)
    .default(-1)
    .describe(
      "When a partition grows beyond this size, its oldest records are deleted, except in " +
        "topics with a key index. -1 means no limit.",
    ),
  "max.message.bytes": whole(messageBytes.min, messageBytes.max)
    .default(MIB)
    .describe("The maximum size of a record batch."),

  "broker.heartbeat.interval.ms": whole(50, 60_000)
    .default(2 * SECOND_MS)
    .describe("How often a broker sends heartbeats to the controller."),
  "broker.session.timeout.ms": whole(200, 600_000)
    .default(9 * SECOND_MS)
    .describe(
      "How long the controller waits without a heartbeat before it fences a broker, " +
        "treating it as down.",
    ),

  "auto.leader.rebalance.enable": z
    .preprocess(parseScalar, z.boolean())
    .default(true)
    .describe(
      "Whether this broker hands leadership back to each partition's preferred leader, " +
        "which is the first of its replicas.",
    ),
  "leader.rebalance.delay.ms": whole(0, DAY_MS)
    .default(30 * SECOND_MS)
    .describe(
      "How long a broker must be up before leadership returns to it, and before rebalancing " +
        "gives it replicas. Leadership returns later to a broker that has failed repeatedly.",
    ),
  "auto.replica.rebalance.enable": z
    .preprocess(parseScalar, z.boolean())
    .default(true)
    .describe(
      "Whether the controller automatically spreads replicas across machines and racks, " +
        "relieves disks that are filling up, and balances replicas and preferred leaders. " +
        "This is how a new broker gets its share.",
    ),
  ...cleanerSettings,
  ...scrubSettings,
  "repair.after.ms": wholeOrUnlimited(SECOND_MS, 365 * DAY_MS)
    .default(900 * SECOND_MS)
    .describe(
      "How long a broker may be down, or a replica may lag without catching up, before the " +
        "controller replaces the affected replicas. Damaged replicas are replaced " +
        "immediately. With -1, replicas are replaced only when you ask for it.",
    ),
  "repair.concurrent.moves": whole(1, 64)
    .default(2)
    .describe(
      "How many replicas may move to one broker, and from one broker, at the same time. A " +
        "replica smaller than 1 MiB counts as one eighth.",
    ),
  "repair.bytes.per.second": whole(KIB, TIB)
    .default(GIB)
    .describe(
      "The maximum total rate at which replicas are copied to this broker. While producers " +
        "are writing, copies use 1/128 of this rate or 8 MiB/s, whichever is higher, and less " +
        "if they slow the producers down. A copy can finish only if this rate is higher than " +
        "its partition's write rate.",
    ),
  "repair.keep.files.ms": whole(0, 365 * DAY_MS)
    .default(3_600 * SECOND_MS)
    .describe(
      "How long a broker keeps the files of a replica that was moved or replaced. It " +
        "deletes them sooner if it needs the space, or after a quarter of a topic's erasure.ms.",
    ),

  ...coordinatorSettings,
  ...archiveSettings,
  ...accessSettings,
  ...limitSettings,
  "shutdown.timeout.ms": whole(100, 600_000)
    .default(10 * SECOND_MS)
    .describe("The maximum time for a graceful shutdown."),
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
