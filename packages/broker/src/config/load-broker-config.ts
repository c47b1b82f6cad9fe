import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { CodedError, nearestName, SUBCODE } from "@stratalog/base";
import { accessConfigOf, accessProblems } from "./access-config.ts";
import {
  archiveConfigOf,
  archiveProblems,
  archiveWarnings,
  withDeleteDelay,
} from "./archive-config.ts";
import { mayHoldKeys } from "./archive-settings.ts";
import type { BrokerConfig, LimitsConfig } from "./broker-config.ts";
import {
  type ConfigFile,
  type GivenValue,
  valuesOfEnvironment,
  valuesOfFile,
  valuesOfFlags,
  valuesOfImage,
  type Variables,
} from "./config-sources.ts";
import { consoleConfigOf, consoleProblems, consoleWarnings } from "./console-config.ts";
import { type AvailableMemory, fitToMemory } from "./fit-to-memory.ts";
import { dataInImageDirectory } from "./image-directory.ts";
import { kafkaAdvice, kafkaVariableWarnings } from "./kafka-advice.ts";
import { defaultPort, listenerProblems, listenersOf } from "./listener-config.ts";
import { valuesOfLoneBroker } from "./lone-broker.ts";
import { readSetting } from "./read-setting.ts";
import { parseSeed } from "./seed.ts";
import { brokerSettings, isSettingName, SETTING_NAMES, type SettingValues } from "./settings.ts";

/** Sources of configuration. A later source wins: defaults, image, file, environment, flags. */
export interface ConfigSources extends AvailableMemory {
  /** Each is `key=value`, and holds where no other source has the setting. */
  readonly fallbacks?: readonly string[];
  readonly file?: ConfigFile;
  readonly environment?: Variables;
  /** Each is `key=value`. */
  readonly flags?: readonly string[];
  /** Whether a file or folder exists. Default: on this machine. */
  readonly exists?: (path: string) => boolean;
}

/** Room for the rest of a message around its batch. */
const MESSAGE_OVERHEAD_BYTES = 64 * 1024;
const PORT_MAX = 65_535;

/**
 * Merges the sources and checks every value. Errors: INVALID_CONFIG with one line per problem: the
 * setting, its value, its source and the allowed values.
 */
export function loadBrokerConfig(sources: ConfigSources): BrokerConfig {
  const { file, environment = {}, flags = [], fallbacks = [], exists = existsSync } = sources;
  const ofFile = file === undefined ? [] : valuesOfFile(file);
  const ofImage = valuesOfImage(environment);
  const given = [
    ...valuesOfFlags(fallbacks),
    ...ofImage,
    ...ofFile,
    ...valuesOfEnvironment(environment),
    ...valuesOfFlags(flags),
  ];
  if (ofImage.length > 0) given.unshift(...valuesOfLoneBroker(given, hostname()));
  const warnings = [...repeatedKeys(ofFile), ...kafkaVariableWarnings(Object.keys(environment))];
  const problems: string[] = given.flatMap((item) => unknownKey(item) ?? []);
  // Only the winning value of a setting is checked.
  const winners = new Map(given.map((item) => [item.key, item]));
  const imageDirectory = ofImage.find(({ key }) => key === "data.dir");
  const found = dataInImageDirectory(imageDirectory, winners.get("data.dir"));
  if (found !== undefined) winners.set("data.dir", found.used);
  const raw: Record<string, unknown> = {};
  for (const key of SETTING_NAMES) {
    const reading = readSetting(key, winners.get(key), exists);
    if ("problem" in reading) {
      problems.push(reading.problem);
      continue;
    }
    if (reading.value !== undefined) raw[key] = reading.value;
    if (reading.warning !== undefined) warnings.push(reading.warning);
  }
  refuse(problems);
  const isGiven = (key: string): boolean => key in raw;
  const parsed = withDeleteDelay(brokerSettings.parse(raw), isGiven);
  const fit = fitToMemory(parsed, isGiven, sources);
  const { values, buffers } = fit;
  refuse(contradictions(values, isGiven));
  const risks = [...(found ? [found.warning] : []), ...fit.warnings];
  const healthWarnings = risks.map((risk) => `broker ${values["node.id"]}: ${risk}`);
  warnings.push(...healthWarnings, ...consoleWarnings(values), ...archiveWarnings(values));
  // Clients may read these. A secret must be the content of a file, never the value of a setting.
  const explained = SETTING_NAMES.map((name) => ({
    name,
    value: String(values[name] ?? ""),
    origin: winners.get(name)?.origin ?? "",
    source: winners.get(name)?.source ?? ("default" as const),
    meaning: brokerSettings.shape[name].description ?? "",
  }));
  return { ...toBrokerConfig(values, environment), buffers, explained, warnings, healthWarnings };
}

function refuse(problems: readonly string[]): void {
  if (problems.length === 0) return;
  const message =
    problems.length === 1
      ? (problems[0] ?? "")
      : `${problems.length} problems:\n${problems.map((problem) => `  - ${problem}`).join("\n")}`;
  const details = { problems: problems.length, subcode: SUBCODE.brokerSetting };
  throw new CodedError("INVALID_CONFIG", message, { details });
}

function unknownKey(item: GivenValue): string | undefined {
  if (isSettingName(item.key)) return undefined;
  const nearest = nearestName(item.key, SETTING_NAMES);
  const advice =
    kafkaAdvice(item.key) ??
    (nearest === undefined ? "see `strata broker --settings`" : `did you mean "${nearest}"?`);
  return `unknown configuration key "${item.key}" (${item.origin}); ${advice}`;
}

/** YAML refuses a key that stands twice, but not one that is once nested and once dotted. */
function repeatedKeys(ofFile: readonly GivenValue[]): string[] {
  const keys = ofFile.map(({ key }) => key);
  return ofFile
    .filter(({ key }, at) => keys.indexOf(key) < at && keys.lastIndexOf(key) === at)
    .map(({ key, value, written, origin }) => {
      const last = mayHoldKeys(key) ? "" : `: ${String(written ?? value)}`;
      return `${origin} has ${key} more than once; the last value is used${last}`;
    });
}

/** Problems between settings whose values are each valid alone. */
function contradictions(values: SettingValues, isGiven: (key: string) => boolean): string[] {
  const problems = accessProblems(values);
  const nodeId = values["node.id"];
  if (defaultPort("http", nodeId) > PORT_MAX) {
    for (const listener of ["client", "peer", "http"] as const) {
      if (values[`listeners.${listener}.port`] === undefined) {
        problems.push(`node.id ${nodeId} has no default port: set listeners.${listener}.port`);
      }
    }
  }
  if (values["raft.election.ms"] < 3 * values["raft.heartbeat.ms"]) {
    problems.push("raft.election.ms must be at least three times raft.heartbeat.ms");
  }
  if (values["broker.session.timeout.ms"] <= values["broker.heartbeat.interval.ms"]) {
    problems.push("broker.session.timeout.ms must be larger than broker.heartbeat.interval.ms");
  }
  const pollIntervalMs = values["group.consumer.heartbeat.interval.ms"] ?? 0;
  if (values["group.consumer.session.timeout.ms"] <= pollIntervalMs) {
    problems.push(
      "group.consumer.session.timeout.ms must be larger than group.consumer.heartbeat.interval.ms",
    );
  }
  if (values["group.max.session.timeout.ms"] < values["group.min.session.timeout.ms"]) {
    problems.push("group.max.session.timeout.ms must be at least group.min.session.timeout.ms");
  }
  // A client's message holds a batch and its surrounding fields.
  if (values["socket.request.max.bytes"] < values["max.message.bytes"] + MESSAGE_OVERHEAD_BYTES) {
    problems.push(
      `socket.request.max.bytes must be at least max.message.bytes and ${MESSAGE_OVERHEAD_BYTES} more`,
    );
  }
  if (values["connection.max.bytes"] < values["socket.request.max.bytes"]) {
    problems.push("connection.max.bytes must be at least socket.request.max.bytes");
  }
  if (values["connections.max.bytes"] < values["connection.max.bytes"]) {
    problems.push("connections.max.bytes must be at least connection.max.bytes");
  }
  const ids = values.seeds.map((text) => parseSeed(text)?.brokerId);
  if (new Set(ids).size !== ids.length) problems.push("seeds names a broker twice");
  problems.push(
    ...listenerProblems(values),
    ...consoleProblems(values),
    ...archiveProblems(values, isGiven),
  );
  return problems;
}

function toBrokerConfig(
  values: SettingValues,
  environment: Variables,
): Omit<BrokerConfig, "buffers" | "explained" | "warnings" | "healthWarnings"> {
  return {
    nodeId: values["node.id"],
    dataDir: values["data.dir"],
    seeds: values.seeds.flatMap((text) => parseSeed(text) ?? []),
    rack: values.rack,
    machine: values.machine,
    rejoinKey: values["rejoin.key"],
    insecure: values.insecure,
    logLevel: values["log.level"],
    listeners: listenersOf(values),
    webConsole: consoleConfigOf(values),
    raft: { heartbeatMs: values["raft.heartbeat.ms"], electionMs: values["raft.election.ms"] },
    storage: {
      walFileBytes: values["wal.file.bytes"],
      walBypassBytes: values["wal.bypass.bytes"],
      checkpointIntervalMs: values["wal.checkpoint.interval.ms"],
      tailCacheBytes: values["tail.cache.bytes"],
      flushBytes: values["segment.flush.bytes"],
      flushMs: values["segment.flush.ms"],
      indexIntervalBytes: values["index.interval.bytes"],
      diskReserveBytes: values["disk.reserve.bytes"],
    },
    topicDefaults: {
      partitions: values["num.partitions"],
      replicationFactor: values["default.replication.factor"] ?? "auto",
      segmentBytes: values["segment.bytes"],
      segmentMs: values["segment.ms"],
      retentionMs: values["retention.ms"],
      retentionBytes: values["retention.bytes"],
      maxMessageBytes: values["max.message.bytes"],
    },
    liveness: {
      heartbeatIntervalMs: values["broker.heartbeat.interval.ms"],
      sessionTimeoutMs: values["broker.session.timeout.ms"],
    },
    leaderRebalance: {
      isEnabled: values["auto.leader.rebalance.enable"],
      delayMs: values["leader.rebalance.delay.ms"],
    },
    scrub: {
      isEnabled: values["scrub.enable"],
      intervalMs: values["scrub.interval.ms"],
      bytesPerSecond: values["scrub.io.max.bytes.per.second"],
    },
    cleaner: {
      backoffMs: values["log.cleaner.backoff.ms"],
      keyBytes: values["log.cleaner.dedupe.buffer.size"],
      bytesPerSecond: values["log.cleaner.io.max.bytes.per.second"],
      busyShare: values["log.cleaner.busy.percent"] / 100,
    },
    repair: {
      afterMs: values["repair.after.ms"],
      movesMax: values["repair.concurrent.moves"],
      bytesPerSecond: values["repair.bytes.per.second"],
      keepFilesMs: values["repair.keep.files.ms"],
      isBalancing: values["auto.replica.rebalance.enable"],
    },
    archive: archiveConfigOf(values, environment),
    groups: groupsOf(values),
    transactionTimeoutMsMax: values["transaction.max.timeout.ms"],
    access: accessConfigOf(values),
    limits: limitsOf(values),
    autoCreateTopics: values["auto.create.topics.enable"],
    redirectsKafkajs: values["kafkajs.follower.reads.enable"],
  };
}

function groupsOf(values: SettingValues): BrokerConfig["groups"] {
  return {
    partitions: values["groups.topic.num.partitions"],
    heartbeatIntervalMs: values["group.heartbeat.interval.ms"],
    pollTiming: {
      sessionTimeoutMs: values["group.consumer.session.timeout.ms"],
      heartbeatIntervalMs:
        values["group.consumer.heartbeat.interval.ms"] ?? values["group.heartbeat.interval.ms"],
    },
    classicSessionMs: {
      min: values["group.min.session.timeout.ms"],
      max: values["group.max.session.timeout.ms"],
    },
    reconnectMs: values["group.reconnect.ms"],
    initialRebalanceDelayMs: values["group.initial.rebalance.delay.ms"],
    offsetsRetentionMs: values["offsets.retention.ms"],
  };
}

function limitsOf(values: SettingValues): LimitsConfig {
  return {
    connections: values["max.connections"],
    connectionsPerAddress: values["max.connections.per.ip"],
    handshakeMs: values["connection.handshake.timeout.ms"],
    idleMs: values["connections.max.idle.ms"],
    ageMs: values["connection.max.age.ms"],
    keepaliveMs: values["connection.keepalive.interval.ms"],
    keepaliveTimeoutMs: values["connection.keepalive.timeout.ms"],
    streamsPerConnection: values["connection.max.streams"],
    headerBytes: values["connection.max.header.bytes"],
    requestBytes: values["socket.request.max.bytes"],
    connectionBytes: values["connection.max.bytes"],
    allConnectionsBytes: values["connections.max.bytes"],
    stalledMs: values["connection.stalled.timeout.ms"],
    produceInflightBytes: values["produce.inflight.max.bytes"],
    requestTimeoutMs: values["request.timeout.ms"],
    metadataTopics: values["metadata.max.topics"],
    peerHandshakes: values["peer.max.handshakes"],
    peerHandshakeMs: values["peer.handshake.timeout.ms"],
    peerMessageBytes: values["peer.message.max.bytes"],
    httpConnections: values["http.max.connections"],
    shutdownTimeoutMs: values["shutdown.timeout.ms"],
  };
}
