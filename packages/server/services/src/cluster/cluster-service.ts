import { managesAccess } from "@stratalog/access";
import {
  type BrokerId,
  type ClusterId,
  type CodedError,
  CONTROLLER_GROUP,
  type Timers,
} from "@stratalog/base";
import {
  awaitsDirectory,
  type BrokerRegistration,
  brokersOf,
  brokerStateOf,
  controllerGroup,
  machineOf,
  type VitalMachine,
  Machines,
  type MetadataImage,
  partitionGroup,
  type PlacedGroup,
  type TopicImage,
  topicByName,
  topicsByName,
  type VitalRack,
  vitalRacks,
} from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import { tokenWarnings } from "../access/token-warnings.ts";
import { ANSWER_SHARE, type Call } from "../call.ts";
import type { AccessHost } from "../ports/access-host.ts";
import type { ClusterMetadata, Leaders } from "../ports/cluster.ts";
import type { ClusterUpgrade, UpgradeCommand, UpgradeView } from "../ports/cluster-upgrade.ts";
import type { Drains } from "../ports/drains.ts";
import type { Health, OwnTroubles } from "../ports/health.ts";
import type { ReplicaLookup } from "../ports/replica-lookup.ts";
import type { ProducerIds } from "../produce/producer-ids.ts";
import { unknownTopic } from "../topics/partition-finder.ts";
import { holdersOf, isInternal } from "../topics/topic-view.ts";
import { Availability } from "./availability.ts";
import type { ConnectedClient, ConnectedClients } from "./connected-clients.ts";
import { ElectionWatch } from "./election-watch.ts";
import { checkFormed } from "./metadata-wait.ts";
import { replicationView, type ReplicationView } from "./replication-view.ts";

/** A requested topic, or the error for its name. */
export type TopicAnswer =
  | { readonly name: string; readonly topic: TopicImage }
  | { readonly name: string; readonly error: CodedError };

/** Routing data for clients. */
export interface RoutingView {
  readonly clusterId: ClusterId | undefined;
  readonly controllerId: BrokerId | undefined;
  /** Sorted by id. */
  readonly brokers: readonly BrokerRegistration[];
  readonly topics: readonly TopicAnswer[];
  /** Increases with each metadata change that reaches this broker. */
  readonly version: number;
}

/** A broker and its share of the load. */
export interface BrokerLoad {
  readonly registration: BrokerRegistration;
  readonly machine: string;
  readonly leaderCount: number;
  readonly replicaCount: number;
  /** Whether the broker is a voter in the controller's Raft group. */
  readonly isControllerVoter: boolean;
  /** End of its drain, during which it hands over leadership; in milliseconds since 1970. */
  readonly drainedUntilMs: number | undefined;
  /** Whether it is being decommissioned. */
  readonly isLeaving: boolean;
  /** Whether it was replaced and has not joined with a new data directory yet. */
  readonly isReplaced: boolean;
  /** Whether its disk has no room for more replicas. */
  readonly isFull: boolean;
}

/** The cluster and its brokers. */
export interface ClusterSummary {
  readonly clusterId: ClusterId | undefined;
  readonly controllerId: BrokerId | undefined;
  readonly brokers: readonly BrokerLoad[];
  /** Decommissioned brokers, sorted. */
  readonly removedBrokerIds: readonly BrokerId[];
  /** Empty in a cluster on one machine. */
  readonly machineRisks: readonly VitalMachine[];
  /** Empty in a cluster in one rack. */
  readonly rackRisks: readonly VitalRack[];
  /** Without internal topics. */
  readonly topicCount: number;
  readonly partitionCount: number;
  /** Whether counts and risks cover only the topics that the caller may describe. */
  readonly hasHiddenTopics: boolean;
}

export interface ClusterServiceOptions {
  readonly access: Access;
  readonly accessHost: Pick<AccessHost, "time">;
  readonly metadata: ClusterMetadata;
  readonly leaders: Leaders;
  readonly health: Health;
  readonly replicas: ReplicaLookup;
  readonly producerIds: ProducerIds;
  readonly clients: ConnectedClients;
  readonly upgrade: ClusterUpgrade;
  readonly drains: Drains;
  readonly timers: Timers;
}

/** Brokers and leaders of the cluster as this broker sees them. Throws CodedErrors. */
export class ClusterService {
  readonly #options: ClusterServiceOptions;
  readonly #elections: ElectionWatch;

  constructor(options: ClusterServiceOptions) {
    this.#options = options;
    this.#elections = new ElectionWatch(options);
  }

  /** The brokers and the named topics. "all" leaves out the cluster's internal topics. */
  routing(
    names: readonly string[] | "all" | "all-and-internal",
    { principal }: Pick<Call, "principal">,
  ): RoutingView {
    const { metadata } = this.#options;
    checkFormed(metadata);
    return {
      ...this.#identity(),
      brokers: this.#brokers(),
      topics:
        typeof names === "string"
          ? this.#visibleTopics(names === "all-and-internal", principal)
          : names.map((name) => this.#topicNamed(name, principal)),
      version: metadata.appliedIndex,
    };
  }

  describe({ principal }: Pick<Call, "principal">): ClusterSummary {
    const { access, metadata, leaders, drains } = this.#options;
    checkFormed(metadata);
    access.demand(principal, "findBrokers");
    const { image } = metadata;
    const voters = brokersOf(image.controller.replicas);
    const leaderCounts = new Map<BrokerId, number>();
    const replicaCounts = new Map<BrokerId, number>();
    // Every user may ask, so the counts cover only what the caller may see.
    const seesAll =
      access.allows(principal, "describeCluster") || access.allows(principal, "describeTopic", "*");
    const topics = [...image.topics.values()].filter(
      ({ name }) => seesAll || access.allows(principal, "describeTopic", name),
    );
    const clientTopics = topics.filter((topic) => !isInternal(topic));
    for (const topic of topics) {
      for (const partition of topic.partitions) {
        const leader = leaders.currentLeaderOf(partition.group)?.leader;
        if (leader !== undefined) increment(leaderCounts, leader);
        for (const brokerId of holdersOf(partition)) increment(replicaCounts, brokerId);
      }
    }
    return {
      ...this.#identity(),
      brokers: this.#brokers().map((registration) => ({
        registration,
        machine: machineOf(registration),
        leaderCount: leaderCounts.get(registration.brokerId) ?? 0,
        replicaCount: replicaCounts.get(registration.brokerId) ?? 0,
        isControllerVoter: voters.includes(registration.brokerId),
        drainedUntilMs: drains.untilMs(registration.brokerId),
        isLeaving: brokerStateOf(image, registration.brokerId).status === "leaving",
        isReplaced: awaitsDirectory(image, registration.brokerId),
        isFull: brokerStateOf(image, registration.brokerId).isFull,
      })),
      removedBrokerIds: [...image.brokerStates.values()]
        .filter(({ status }) => status === "removed")
        .map(({ brokerId }) => brokerId)
        .toSorted((a, b) => a - b),
      machineRisks: new Machines(image).risks(groupsOf(image, topics)),
      rackRisks: vitalRacks(image, groupsOf(image, topics)),
      topicCount: clientTopics.length,
      partitionCount: clientTopics.reduce((sum, topic) => sum + topic.partitions.length, 0),
      // The flag follows from the permissions alone, so it does not tell whether other topics exist.
      hasHiddenTopics: !seesAll,
    };
  }

  /** Which brokers serve and which replicas are in sync. It names nothing, so it needs no right. */
  availability(): Availability {
    return new Availability(this.#options);
  }

  /** Waits for an election after the one that `mark` stands for, and resolves with the new mark. */
  async awaitElection(mark: number, maxWaitMs: number, call: Call): Promise<number> {
    this.#options.access.demand(call.principal, "findBrokers");
    const timeoutMs = Math.min(maxWaitMs, call.timeoutMs * ANSWER_SHARE);
    return await this.#elections.after(mark, { timeoutMs, signal: call.signal });
  }

  /** Waits briefly for the first elections in these topics, where enough replicas are online. */
  async awaitFirstLeaders(
    names: readonly string[],
    { principal }: Pick<Call, "principal">,
  ): Promise<void> {
    const { access, metadata, leaders } = this.#options;
    const unled = names.flatMap((name) => {
      // The permission comes first, or the time of the answer could show that a topic exists.
      if (!access.allows(principal, "describeTopic", name)) return [];
      const partitions = topicByName(metadata.image, name)?.partitions ?? [];
      return partitions.filter(({ group }) => leaders.leaderOf(group) === undefined);
    });
    if (unled.length === 0) return;
    const availability = this.availability();
    await this.#elections.first(
      unled.filter((partition) => availability.expectedLeaderOf(partition) !== undefined),
    );
  }

  /** Progress of the followers of all partitions that this broker leads, and its own troubles. */
  replication({
    principal,
  }: Pick<Call, "principal">): ReplicationView &
    OwnTroubles & { readonly storeTrouble: string | undefined } {
    this.#options.access.demand(principal, "describeCluster");
    checkFormed(this.#options.metadata);
    const { health } = this.#options;
    const storeTrouble = health.ownStore()?.trouble;
    const troubles = health.ownTroubles();
    const warnings = [...troubles.warnings, ...this.#tokenWarnings(principal)];
    return { ...replicationView(this.#options), ...troubles, warnings, storeTrouble };
  }

  /** The cluster's feature level, and what prevents raising it. */
  async describeUpgrade({ principal }: Pick<Call, "principal">): Promise<UpgradeView> {
    this.#options.access.demand(principal, "describeCluster");
    return await this.#options.upgrade.describe();
  }

  /**
   * Raises the feature level, holds it where it is, or ends a hold. `without` lists fenced brokers
   * whose old release must not prevent the raise.
   */
  async changeUpgrade(
    action: UpgradeCommand,
    { principal, timeoutMs }: Pick<Call, "principal" | "timeoutMs">,
    without: readonly number[] = [],
  ): Promise<UpgradeView> {
    this.#options.access.demand(principal, "manageCluster", `upgrade ${action}`);
    return await this.#options.upgrade.change(action, { timeoutMs, without });
  }

  /** Clients of a topic that are connected to this broker and name their software. */
  clientsOf(topic: string, { principal }: Pick<Call, "principal">): readonly ConnectedClient[] {
    this.#options.access.demand(principal, "describeTopic", topic);
    return this.#options.clients.usersOf(topic);
  }

  /** A producer id that was never assigned before. */
  async nextProducerId({
    principal,
    timeoutMs,
  }: Pick<Call, "principal" | "timeoutMs">): Promise<number> {
    this.#options.access.demand(principal, "initProducer");
    return await this.#options.producerIds.next({ timeoutMs });
  }

  /** Only those who may list the users learn whose tokens expire. */
  #tokenWarnings(principal: Principal): readonly string[] {
    const { metadata, accessHost } = this.#options;
    const state = metadata.image.access;
    const wallMs = accessHost.time.clock.wallMs();
    return tokenWarnings(state, wallMs, { namesUsers: managesAccess(state, principal) });
  }

  #visibleTopics(includeInternal: boolean, principal: Principal): readonly TopicAnswer[] {
    const { access, metadata } = this.#options;
    return topicsByName(metadata.image)
      .filter((topic) => includeInternal || !isInternal(topic))
      .filter(({ name }) => access.allows(principal, "describeTopic", name))
      .map((topic) => ({ name: topic.name, topic }));
  }

  #topicNamed(name: string, principal: Principal): TopicAnswer {
    const { access, metadata } = this.#options;
    const refusal = access.refusal(principal, "describeTopic", name);
    const topic = refusal === undefined ? topicByName(metadata.image, name) : undefined;
    if (topic !== undefined) return { name, topic };
    const error = refusal ?? unknownTopic(metadata, name);
    // This broker's metadata is not current yet. The whole call fails, so that the client asks
    // another broker.
    if (error.code === "CONTROLLER_NOT_AVAILABLE") throw error;
    return { name, error };
  }

  #identity(): Pick<RoutingView, "clusterId" | "controllerId"> {
    const { metadata, leaders, health } = this.#options;
    // A report stays current for some seconds after its controller is gone or has lost its majority.
    const reported = leaders.currentLeaderOf(CONTROLLER_GROUP)?.leader;
    const isInOffice =
      reported !== undefined && health.isConnected(reported) && health.mayHaveController();
    return { clusterId: metadata.image.clusterId, controllerId: isInOffice ? reported : undefined };
  }

  #brokers(): readonly BrokerRegistration[] {
    const { brokers } = this.#options.metadata.image;
    return [...brokers.values()].toSorted((a, b) => a.brokerId - b.brokerId);
  }
}

function increment(counts: Map<BrokerId, number>, key: BrokerId): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

function* groupsOf(image: MetadataImage, topics: readonly TopicImage[]): Iterable<PlacedGroup> {
  yield controllerGroup(image);
  for (const topic of topics) {
    for (const partition of topic.partitions) yield partitionGroup(topic, partition);
  }
}
