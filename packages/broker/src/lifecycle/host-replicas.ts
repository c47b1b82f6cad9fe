import {
  type BrokerId,
  CONTROLLER_GROUP,
  type DirectoryId,
  type GroupNumber,
} from "@stratalog/base";
import type { OpenController } from "@stratalog/controller";
import type { GroupCoordinators, TransactionCoordinators } from "@stratalog/coordinators";
import { forgetState } from "@stratalog/data-directory";
import type { LogStore } from "@stratalog/log-store";
import { restoreWarnings, sharedAddressWarnings } from "@stratalog/metadata";
import { Deadlines, type RackRoutes, type StoragePressure } from "@stratalog/partition";
import {
  type ErasureCheck,
  type BrokerArchive,
  ownStoreOf,
  FullDisks,
  KnownBounds,
  LeaderGossip,
  LeadershipLog,
  type LeadershipMoves,
  type LedGroup,
  LogStartGossip,
  partitionOpener,
  RangeRepairer,
  ReadLeases,
  replicaCleaning,
  ReplicaHealth,
  ReplicaRegistry,
  type UnfinishedErasures,
} from "@stratalog/replicas";
import {
  type Drains,
  type PreferredElections,
  type QueueActivity,
  type QueueLeaders,
  type Repairs,
  type Scrub,
  type StoreReplacements,
  underReplicatedCount,
} from "@stratalog/services";
import { addArchiveMetrics } from "../telemetry/archive-metrics.ts";
import { oncePerScrape } from "../telemetry/broker-metrics.ts";
import { certificateWarnings, expiryWarnings } from "../telemetry/certificate-expiry.ts";
import { ReplicaCensus } from "../telemetry/replica-census.ts";
import { addTopicSizeMetric } from "../telemetry/topic-size-metric.ts";
import { addBrokerGauges } from "./broker-gauges.ts";
import { type JoinedDependencies, localBrokerOf } from "./broker-dependencies.ts";
import { hostArchive } from "./host-archive.ts";
import { hostCoordinators } from "./host-coordinators.ts";
import { hostIndexes } from "./host-indexes.ts";
import { hostQueues } from "./host-queues.ts";
import { moveLeaderships } from "./move-leaderships.ts";
import { openCleaner } from "./open-cleaner.ts";
import { openCopies } from "./open-copies.ts";
import { openRepairs } from "./open-repairs.ts";
import { openScrub } from "./open-scrub.ts";
import { watchErasures } from "./watch-erasures.ts";
import { openStoreReplacements } from "./open-store-replacements.ts";
import { addPartitionGauges } from "./partition-gauges.ts";
import { RetentionGrace } from "./retention-grace.ts";

/** The replicas of this broker and the coordinators that run on them. */
export interface HostedReplicas {
  readonly replicas: ReplicaRegistry;
  readonly coordinator: GroupCoordinators;
  readonly transactions: TransactionCoordinators;
  readonly drains: Drains;
  readonly elections: PreferredElections;
  readonly repairs: Repairs;
  readonly scrub: Scrub;
  readonly erasures: ErasureCheck;
  readonly unfinished: UnfinishedErasures;
  readonly stores: StoreReplacements;
  readonly queueLeaders: QueueLeaders;
  readonly queueActivity: QueueActivity;
  readonly health: ReplicaHealth;
  readonly archive: BrokerArchive;
}

/**
 * Creates everything that hosts replicas, and starts to exchange leaders, log starts and full disks
 * with the other brokers. Replicas open in `replicas.start`.
 */
export async function hostReplicas(deps: JoinedDependencies): Promise<HostedReplicas> {
  const { brokerId, environment, config, storage, peers, leaders, stops, controller } = deps;
  const { clock, timers, logger } = environment;
  const { view } = controller.node;
  const deadlines = openDeadlines(deps);
  const census = oncePerScrape(() => new ReplicaCensus(replicas.running()));
  const { hosts, groups, transactions, link } = hostCoordinators(deps, () => replicas, census);
  // A broker with a full disk is sent the partitions' log starts, so that it can delete records.
  const fullDisks = watchFullDisks(deps, (broker) => logStarts.sendTo(broker));
  const cleaning = openCleaner(deps, () => ({ archive, replicas }));
  const { cleaner, eraser, erasures, unfinished } = cleaning;
  const queues = hostQueues(deps, census);
  const archive = hostArchive(deps, groups, (): ReplicaRegistry => replicas);
  const grace = new RetentionGrace(view, clock);
  const clients = (environment.wrapPartitions?.(partitionOpener) ?? partitionOpener)({
    clock,
    deadlines,
    keyValue: storage.directory.keyValue,
    logger: logger.child({ part: "partitions" }),
    onFatal: (error) => environment.onFatal("a partition has broken an invariant", error),
    defaults: config.topicDefaults,
    pressure: (all) => (fullDisks.leaveNoMajority(all) ? "full" : pressureOf(storage.logs)),
    recentMigrationMs: () => grace.recentMigrationMs(),
    queues: queues.options,
    askCoordinator: (group) => (producerId, joiner) => link.ask(group, producerId, joiner),
    indexes: hostIndexes(deps),
    archives: archive,
    racks: leaseReads(deps, () => replicas),
    cleaning: (group) => replicaCleaning({ cleaner, eraser, logs: storage.logs, brokerId }, group),
  });
  const replicas: ReplicaRegistry = new ReplicaRegistry({
    broker: brokerId,
    // The cast is safe: the id was generated with the directory and is read from its meta file.
    directoryId: storage.directory.identity.directoryId as DirectoryId,
    incarnation: peers.incarnation,
    metadata: view,
    logs: storage.logs,
    host: peers.raftHost,
    openers: { clients, coordinator: (place) => hosts.open(place) },
    copier: openCopies(deps, (group) => replicas.runningReplica(group)),
    forgetState: (replica) => forgetState(storage.directory, replica),
    leaders,
    isUp: (broker) => peers.isUp(broker),
    onLedGroupsChange: (gained) => announceLeaders(gained),
    clock,
    timers,
    logger: logger.child({ part: "replicas" }),
  });
  const logStarts = gossipLogStarts(deps, replicas);
  const announceLeaders = await publishLeaders(deps, replicas);
  addGauges(deps, { replicas, coordinator: groups }, census);
  addArchiveMetrics(deps.metrics, archive, () => census().archives);
  stops.add("replicas", () => replicas.stop());
  const { drains, elections, moves } = moveLeaderships(deps, { replicas, fullDisks });
  const repairs = openRepairs(deps, replicas, (id) => drains.maintenanceLeftMs(id), unfinished);
  const stores = openStoreReplacements(deps, archive, replicas, moves);
  const damage = await healDamage(deps, replicas, moves);
  const { scrub } = damage;
  logSharedAddresses(deps);
  const health = watchHealth(deps, replicas, { ...cleaning, archive, grace, damage });
  const queuePorts = { queueLeaders: queues.serve(replicas), queueActivity: queues.activity };
  const upkeep = { drains, elections, repairs, stores, health, archive, scrub, erasures };
  return { replicas, coordinator: groups, transactions, unfinished, ...queuePorts, ...upkeep };
}

interface HealthSources extends ReturnType<typeof openCleaner> {
  readonly archive: BrokerArchive;
  readonly grace: RetentionGrace;
  readonly damage: Awaited<ReturnType<typeof healDamage>>;
}

/** Starts to report the condition of the replicas, with this broker's dangers and warnings. */
function watchHealth(
  deps: JoinedDependencies,
  replicas: ReplicaRegistry,
  { cleaner, eraser, stalls, archive, grace, damage }: HealthSources,
): ReplicaHealth {
  const { brokerId, config, storage, controller, stops } = deps;
  const ofErasures = watchErasures(deps, eraser, replicas);
  const health = new ReplicaHealth(localBrokerOf(deps), replicas, cleaner, {
    ownStore: () => ownStoreOf(archive, config.archive),
    dangers: () => [
      ...damage.ofRanges(),
      ...storage.keptFiles.warnings,
      ...ofErasures(),
      ...expiredCertificates(deps),
    ],
    warnings: () => [
      ...deps.peers.waits,
      ...replicas.warnings,
      ...damage.ofScrub(),
      ...archive.warnings,
      ...stalls.warnings(controller.node.view.image, brokerId),
      ...configWarnings(deps),
      ...grace.warnings(replicas),
    ],
  });
  health.start();
  stops.add("replica reports", () => health.stop());
  return health;
}

/**
 * Announces this broker's leaderships to the other brokers, and logs their changes. Returns the
 * function to call when they change.
 */
async function publishLeaders(
  deps: JoinedDependencies,
  replicas: ReplicaRegistry,
): Promise<(gained: LedGroup | undefined) => void> {
  const { brokerId, environment, peers, leaders, stops, controller } = deps;
  const { timers } = environment.steadyTime;
  const leaderships = new LeadershipLog({
    leaders,
    ledGroups: () => replicas.ledGroups(),
    isHosted: (group) => replicas.isHosted(group),
    timers,
    logger: environment.logger.child({ part: "leaders" }),
  });
  stops.add("leadership log", () => leaderships.stop());
  const gossip = new LeaderGossip({
    broker: brokerId,
    channel: peers.hub.gossip,
    table: leaders,
    ledGroups: () => [...replicas.ledGroups(), ...ledControllerGroup(controller)],
    timers,
  });
  await gossip.start();
  stops.add("leader gossip", () => gossip.stop());
  return (gained) => {
    if (gained !== undefined) gossip.announceSoon(gained);
    leaderships.changed();
  };
}

/** Adds the metrics of replicas, groups and peers. */
function addGauges(
  deps: JoinedDependencies,
  { replicas, coordinator }: Pick<HostedReplicas, "replicas" | "coordinator">,
  census: () => ReplicaCensus,
): void {
  const { brokerId, config, storage, peers, leaders, metrics, controller } = deps;
  const { raftHost } = peers;
  addBrokerGauges(metrics, { logs: storage.logs, raftHost, replicas, leaders, census });
  addPartitionGauges(metrics, {
    replicas,
    leaders,
    census,
    timers: deps.environment.timers,
    view: controller.node.view,
    bounds: new KnownBounds(localBrokerOf(deps), replicas),
    groups: () => coordinator.ledGroups(),
  });
  addTopicSizeMetric(metrics, { view: controller.node.view, replicas });
  metrics.addGauge({
    name: "disk_free_bytes",
    help: "Free bytes of the file system that the data directory is on.",
    read: () => storage.freeSpace.bytes,
  });
  metrics.addGauge({
    name: "disk_reserve_bytes",
    help: "Free bytes below which producers are refused: disk.reserve.bytes.",
    read: () => config.storage.diskReserveBytes,
  });
  metrics.addGauge({
    name: "kept_replicas",
    help: "Replicas whose files are kept because they may have the only copy of acknowledged writes.",
    read: () => storage.keptFiles.count,
  });
  metrics.addGauge({
    name: "peers_connected",
    help: "Other brokers that this broker is connected to.",
    read: () => peers.hub.peersUp().size,
  });
  metrics.addGauge({
    name: "feature_level",
    help: "Feature level of the cluster; rises a day after every broker supports the next one.",
    read: () => controller.node.view.image.featureLevel,
  });
  const replication = { brokerId, metadata: controller.node.view, replicas };
  metrics.addGauge({
    name: "under_replicated_partitions",
    help: "Partitions that this broker leads and that have a replica which is not in sync.",
    read: () => underReplicatedCount(replication),
  });
}

function configWarnings(deps: JoinedDependencies): readonly string[] {
  const { image } = deps.controller.node.view;
  const ofImage = [...sharedAddressWarnings(image), ...restoreWarnings(image)];
  return [...deps.config.healthWarnings, ...ofImage, ...tlsWarnings(deps)];
}

function tlsWarnings({ brokerId, environment }: JoinedDependencies): readonly string[] {
  const wallMs = environment.steadyTime.clock.wallMs();
  return certificateWarnings(environment.certificateFiles(), brokerId, wallMs);
}

function expiredCertificates({ brokerId, environment }: JoinedDependencies): readonly string[] {
  const wallMs = environment.steadyTime.clock.wallMs();
  return expiryWarnings(environment.certificateFiles(), brokerId, wallMs)
    .filter(({ hasExpired }) => hasExpired)
    .map(({ text }) => text);
}

/**
 * Logs each address that brokers come to share. Such a broker is not refused, because the
 * listener may be one that no client uses.
 */
function logSharedAddresses({ controller, environment, stops }: JoinedDependencies): void {
  const { view } = controller.node;
  let warnings: readonly string[] = [];
  const stop = view.onChange((image, previous) => {
    if (image.brokers === previous.brokers) return;
    const logged = warnings;
    warnings = sharedAddressWarnings(image);
    for (const each of warnings) if (!logged.includes(each)) environment.logger.warn({}, each);
  });
  stops.add("address watch", stop);
}

/** Finds and repairs damaged ranges of this broker's logs, and lends intact ones to the others. */
async function healDamage(
  deps: JoinedDependencies,
  replicas: ReplicaRegistry,
  moves: LeadershipMoves,
): Promise<
  Pick<HostedReplicas, "scrub"> & Record<"ofRanges" | "ofScrub", () => readonly string[]>
> {
  const { clock, logger } = deps.environment;
  const rangeRepairer = new RangeRepairer(localBrokerOf(deps), {
    replicas,
    handTo: (group, brokers) => moves.handTo(group, brokers),
    wallMs: () => clock.wallMs(),
    logger: logger.child({ part: "repair" }),
  });
  rangeRepairer.start();
  deps.stops.add("mender", () => rangeRepairer.stop());
  const { scrub, warnings } = await openScrub(deps, replicas, rangeRepairer);
  return { scrub, ofRanges: () => rangeRepairer.warnings, ofScrub: warnings };
}

/** Lets followers serve the readers in their racks. Returns the routes of each partition. */
function leaseReads(
  deps: JoinedDependencies,
  replicas: () => ReplicaRegistry,
): (group: GroupNumber) => RackRoutes {
  const leases = new ReadLeases(localBrokerOf(deps), (group) => replicas().runningReplica(group));
  leases.start();
  deps.stops.add("read leases", () => leases.stop());
  return (group) => leases.routesOf(group);
}

/** Tracks which brokers have a full disk, and reports this broker's disk to the others. */
function watchFullDisks(deps: JoinedDependencies, onFull: (broker: BrokerId) => void): FullDisks {
  const { environment, storage, peers, stops } = deps;
  const fullDisks = new FullDisks({
    channel: peers.hub.gossip,
    ...environment.steadyTime,
    isOwnFull: () => storage.logs.stats().isDiskFull,
    onFull,
  });
  fullDisks.start();
  stops.add("full disks", () => fullDisks.stop());
  return fullDisks;
}

function pressureOf(logs: LogStore): StoragePressure {
  if (!logs.isOverloaded) return "none";
  return logs.stats().isDiskFull ? "full" : "busy";
}

function ledControllerGroup({ group }: OpenController): readonly LedGroup[] {
  if (group === undefined || group.role !== "leader") return [];
  return [{ group: CONTROLLER_GROUP, term: group.term }];
}

function openDeadlines({ environment: { steadyTime }, stops }: JoinedDependencies): Deadlines {
  const deadlines = new Deadlines(steadyTime.clock, steadyTime.timers);
  stops.add("deadlines", () => deadlines.close());
  return deadlines;
}

function gossipLogStarts({ peers }: JoinedDependencies, replicas: ReplicaRegistry): LogStartGossip {
  const logStarts = new LogStartGossip({ channel: peers.hub.gossip, replicas });
  logStarts.start();
  return logStarts;
}
