import {
  DELETED_TOPIC_LIMITS,
  type DeletedTopicImage,
  type TopicConfigOverrides,
  type TopicImage,
} from "@stratalog/metadata";
import {
  type AddPartitionsRequest,
  type AlterTopicConfigRequest,
  type BrokerDescription,
  type ConfigEntry,
  checkCount,
  type CreateTopicRequest,
  type DeleteTopicRequest,
  type Input,
  type LedPartition,
  invalidRequest,
  numberFromWire,
  offsetFromWire,
  toWireError,
  type Contract,
  type TopicDescription as WireTopic,
  type TopicSummary,
} from "@stratalog/protocol";
import {
  type BrokerLoad,
  type Call,
  isInternal,
  type LedPartitionView,
  TOPIC_SETTINGS_MAX,
  type TopicCreation,
  type TopicDetails,
} from "@stratalog/services";
import { archiveMethods, archiveToWire } from "./archive-methods.ts";
import { drainMethods } from "./drain-methods.ts";
import { historyToWire } from "./history-to-wire.ts";
import { brokerToWire, keyIndexToWire, partitionToWire } from "./metadata-methods.ts";
import { localized, type MethodEnvironment, type ServiceMethods, unary } from "./method.ts";
import { leaderOfOnlyPartition } from "./partition-answers.ts";
import { repairMethods } from "./repair-methods.ts";
import { erasureMethods } from "./erasure-methods.ts";
import { scrubMethods } from "./scrub-methods.ts";
import { upgradeMethods } from "./upgrade-methods.ts";

const DELETIONS = { name: "deletions", min: 1, max: 1_000 };
const MOVED_KEYS =
  "from now on most keys go to another partition than before, so the records of one key are no " +
  "longer in one partition, nor in one order";
const ELECTION_WAIT_MS = { name: "max_wait_ms", absent: 0, min: 0, max: 30_000 };
const PAGE_TOPICS = { name: "page_size", absent: 1_000, min: 1, max: 1_000 };

/** The methods of stratalog.v1.AdminService. */
export function adminMethods(
  environment: MethodEnvironment,
): ServiceMethods<Contract["AdminService"]> {
  const { services } = environment;
  const { topics, cluster, brokerId: answeringBrokerId } = services;
  return {
    createTopic: unary(async (request, call) => ({
      topic: topicToWire(await topics.create(creationFromWire(request), call)),
    })),
    ...topicChanges(environment),
    ...deletedTopicMethods(environment),
    describeTopic: unary(({ name }, call) => ({ topic: topicToWire(topics.describe(name, call)) })),
    listTopics: unary(({ includeInternal, prefix, pageSize, pageToken }, call) => {
      const limit = numberFromWire(pageSize, PAGE_TOPICS);
      const page = topics.list({ includeInternal, prefix, after: pageToken, limit }, call);
      const nextPageToken = page.hasMore ? (page.topics.at(-1)?.name ?? "") : "";
      return { topics: page.topics.map(summaryToWire), nextPageToken };
    }),
    describeTopicSizes: unary((request, call) => ({
      answeringBrokerId,
      ...services.broker.topicSizes(request, call),
    })),
    deleteRecords: { ...recordDeletion(environment), leaderIn: leaderOfOnlyPartition },
    describeCluster: clusterDescription(environment),
    describeBroker: unary((request, call) => services.broker.describe(request, call)),
    describeReplication: unary((_request, call) => {
      const { partitions, isDiskFull: diskFull, ...troubles } = cluster.replication(call);
      return {
        answeringBrokerId,
        diskFull,
        ...troubles,
        partitions: partitions.map(progressToWire),
      };
    }),
    ...upgradeMethods(cluster),
    ...archiveMethods(environment),
    ...drainMethods(services.drains),
    ...scrubMethods(services),
    ...erasureMethods(services),
    ...repairMethods(services.repairs),
    listTopicClients: unary(({ topic }, call) => ({
      clients: cluster.clientsOf(topic, call).map(({ clientId, address, software }) => ({
        clientId,
        address,
        softwareName: software?.name,
        softwareVersion: software?.version,
      })),
    })),
    initProducerId: unary(async (_request, call) => ({
      producerId: await cluster.nextProducerId(call),
      producerEpoch: 0,
    })),
  };
}

type TopicChange = "deleteTopic" | "addPartitions" | "alterTopicConfig" | "validateTopicChange";

/** The changes of an existing topic, and their dry run. */
function topicChanges({
  services: { topics },
}: MethodEnvironment): Pick<ServiceMethods<Contract["AdminService"]>, TopicChange> {
  const remove = async (request: DeleteTopicRequest, call: Call, isDryRun = false) => {
    const { name, topicId, now: isFinal } = request;
    const deletion = { name, ...(topicId !== "" && { topicId }), isFinal, isDryRun };
    const { restorableUntilMs } = await topics.delete(deletion, call);
    return { restorableUntilMs };
  };
  const grow = async (request: AddPartitionsRequest, call: Call, isDryRun = false) => {
    const { name, partitionCount, topicId } = request;
    const guard = topicId !== "" && { conditions: { topicId } };
    const grown = await topics.addPartitions({ name, partitionCount, isDryRun, ...guard }, call);
    const growth = `from ${grown.previousPartitionCount} to ${partitionCount} partitions`;
    const warning = `${name} ${isDryRun ? "would grow" : "grew"} ${growth}: ${MOVED_KEYS}`;
    return { topic: topicToWire(grown.topic), warning };
  };
  const alter = async (request: AlterTopicConfigRequest, call: Call, isDryRun = false) => {
    const { name, set, reset } = request;
    checkCount(reset, { name: "reset", min: 0, max: TOPIC_SETTINGS_MAX });
    const change = { name, set: settingsFromWire(set), reset, isDryRun, ...conditionsOf(request) };
    return { topic: topicToWire(await topics.alterConfig(change, call)) };
  };
  return {
    deleteTopic: unary(remove),
    addPartitions: unary(grow),
    alterTopicConfig: unary(alter),
    validateTopicChange: unary(async ({ deleteTopic, addPartitions, alterTopicConfig }, call) => {
      if (deleteTopic) return await remove(deleteTopic, call, true);
      if (addPartitions) return await grow(addPartitions, call, true);
      if (alterTopicConfig) return await alter(alterTopicConfig, call, true);
      throw invalidRequest("name the change to validate");
    }),
  };
}

function deletedTopicMethods({
  services: { topics },
}: MethodEnvironment): Pick<
  ServiceMethods<Contract["AdminService"]>,
  "listDeletedTopics" | "undeleteTopic"
> {
  return {
    listDeletedTopics: unary(({ prefix, pageToken }, call) => {
      // The token is the name and the time of the last deletion on the previous page.
      const [lastName = "", lastMs] = pageToken.split("/");
      const rest = topics
        .listDeleted(prefix, call)
        .filter(({ name, deletion }) =>
          name === lastName ? deletion.deletedMs < Number(lastMs) : name > lastName,
        );
      const page = rest.slice(0, PAGE_TOPICS.max);
      const last = page.length < rest.length ? page.at(-1) : undefined;
      const nextPageToken = last === undefined ? "" : `${last.name}/${last.deletion.deletedMs}`;
      return { topics: page.map(deletedToWire), nextPageToken };
    }),
    undeleteTopic: unary(async ({ name, topicId, newName, validateOnly: isDryRun }, call) => {
      const choice = { ...(topicId !== "" && { topicId }), ...(newName !== "" && { newName }) };
      const { topic, renamedQueues } = await topics.undelete({ name, ...choice, isDryRun }, call);
      return { topic: topicToWire(topic), renamedQueues };
    }),
  };
}

function deletedToWire({ name, topicId, partitions, deletion }: DeletedTopicImage) {
  const { deletedMs: deletedAtMs, sizeBytes } = deletion;
  const restorableUntilMs = deletedAtMs + DELETED_TOPIC_LIMITS.keptMs;
  const partitionCount = partitions.length;
  return { name, topicId, partitionCount, deletedAtMs, restorableUntilMs, sizeBytes };
}

function clusterDescription({
  services,
  listener,
}: MethodEnvironment): ServiceMethods<Contract["AdminService"]>["describeCluster"] {
  const { cluster, brokerId: answeringBrokerId } = services;
  return unary(async (request, call) => {
    const waitMs = numberFromWire(request.maxWaitMs, ELECTION_WAIT_MS);
    const electionMark =
      waitMs === 0 ? 0 : await cluster.awaitElection(request.electionMark, waitMs, call);
    const { brokers, ...description } = cluster.describe(call);
    return {
      ...description,
      brokers: brokers.map((broker) => loadToWire(broker, listener)),
      answeringBrokerId,
      electionMark,
    };
  });
}

/** Names each field, because spreads are several times slower and this runs for every partition. */
function progressToWire(view: LedPartitionView): Input<LedPartition> {
  return {
    topic: view.topic,
    partition: view.partition,
    leaderEpoch: view.leaderEpoch,
    commitIndex: view.commitIndex,
    lastIndex: view.lastIndex,
    logStartOffset: view.logStartOffset,
    highWatermark: view.highWatermark,
    sizeBytes: view.sizeBytes,
    storedBytes: view.storedBytes,
    compressionBacklogBytes: view.compressionBacklogBytes,
    compacted: view.compaction !== undefined,
    archive: archiveToWire(view),
    followers: view.followers.map(({ brokerId, lagBatches, isInSync }) => ({
      brokerId,
      lagBatches,
      inSync: isInSync,
    })),
  };
}

function loadToWire(
  { registration, isControllerVoter, drainedUntilMs, ...load }: BrokerLoad,
  listener: string,
): Input<BrokerDescription> {
  return {
    ...brokerToWire(registration, listener),
    machine: load.machine,
    leaderCount: load.leaderCount,
    replicaCount: load.replicaCount,
    leaving: load.isLeaving,
    replaced: load.isReplaced,
    full: load.isFull,
    listeners: [...registration.clientListeners, { name: "peer", ...registration.peerAddress }],
    brokerEpoch: registration.brokerEpoch,
    controllerVoter: isControllerVoter,
    ...(drainedUntilMs !== undefined && { drainedUntilMs }),
  };
}

/** Deletes records of partitions that this broker leads. */
function recordDeletion(
  environment: MethodEnvironment,
): ServiceMethods<Contract["AdminService"]>["deleteRecords"] {
  return unary(async ({ deletions }, call) => {
    checkCount(deletions, DELETIONS);
    const ranges = deletions.map(({ topic, partition, offset, latest }) => {
      const before = latest === undefined ? offsetFromWire(offset ?? -1, "offset") : "end";
      return { topic, partition, before } as const;
    });
    const answers = await environment.services.offsets.deleteRecords(ranges, call);
    return {
      answers: answers.map((answer, index) => {
        const { topic = "", partition = 0 } = deletions[index] ?? {};
        if (answer.ok) return { topic, partition, offset: answer.result };
        const error = toWireError(localized(environment, answer.error));
        return { topic, partition, offset: -1, error };
      }),
    };
  });
}

function creationFromWire(request: CreateTopicRequest): TopicCreation {
  return {
    name: request.name,
    // 0 means the default.
    partitionCount: request.partitionCount || undefined,
    replicationFactor: request.replicationFactor || undefined,
    config: settingsFromWire(request.config),
    isDryRun: request.validateOnly,
  };
}

function conditionsOf({ topicId, expectedConfig }: AlterTopicConfigRequest) {
  if (topicId === "" && expectedConfig.length === 0) return undefined;
  const expected = settingsFromWire(expectedConfig);
  return { conditions: { ...(topicId !== "" && { topicId }), expected } };
}

function settingsFromWire(entries: readonly ConfigEntry[]): TopicConfigOverrides {
  checkCount(entries, { name: "config", min: 0, max: TOPIC_SETTINGS_MAX });
  const config = new Map<string, string>();
  for (const { name, value } of entries) {
    if (config.has(name)) throw invalidRequest(`configuration ${name} is given twice`);
    config.set(name, value);
  }
  // `fromEntries` defines properties instead of assigning them, which is safe for a setting named
  // __proto__.
  return Object.fromEntries(config);
}

function summaryToWire(topic: TopicImage): Input<TopicSummary> {
  return {
    name: topic.name,
    topicId: topic.topicId,
    internal: isInternal(topic),
    partitionCount: topic.partitions.length,
    replicationFactor: topic.replicationFactor,
  };
}

function topicToWire(topic: TopicDetails): Input<WireTopic> {
  return {
    name: topic.name,
    topicId: topic.topicId,
    internal: topic.isInternal,
    replicationFactor: topic.replicationFactor,
    partitions: topic.partitions.map((view) => ({ ...partitionToWire(view), move: view.move })),
    config: topic.config.map(({ name, value, source }) => ({
      name,
      value,
      source: source === "topic" ? "CONFIG_SOURCE_TOPIC" : "CONFIG_SOURCE_DEFAULT",
    })),
    keyIndex: keyIndexToWire(topic.keyIndex),
    misplacedKey: topic.misplacedKey,
    uncompressedReason: topic.uncompressedReason,
    growsWithCluster: topic.growsWithCluster,
    settingHistory: historyToWire(topic.settingHistory),
  };
}
