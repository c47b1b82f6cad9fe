import {
  CodedError,
  CONTROLLER_GROUP,
  type ReplicaEpoch,
  type ReplicaIdentity,
  replicaNumber,
  type Timer,
} from "@stratalog/base";
import { isContradiction, type LogStore } from "@stratalog/log-store";
import { foundersOf, replicaOn } from "@stratalog/metadata";
import type { RaftGroup } from "@stratalog/raft-host";
import { ControllerNode } from "../controller/controller-node.ts";
import { controllerVoters } from "../controller/controller-voters.ts";
import { FOUNDING_EPOCH, nextVoterStep, type VoterStep } from "../controller/voter-step.ts";
import type { FormedCluster } from "../formation/formation.ts";
import { leaderOfRole, observeRole } from "../replicas/observe-role.ts";
import type { BrokerParts } from "./broker-parts.ts";

const RETRY_MS = 1_000;

/** The controller on this broker. */
export interface OpenController {
  readonly node: ControllerNode;
  /** The Raft group of the replica that runs here now. */
  readonly group: RaftGroup | undefined;
  /** The replica that the metadata places here and that cannot run. Repair must replace it. */
  readonly damagedReplica: ReplicaIdentity | undefined;
}

/**
 * Opens and deletes this broker's replica of the controller, the Raft group that holds the
 * cluster's metadata. The metadata itself says which brokers have such a replica (the voters). A
 * broker without one fetches the metadata from the voters.
 *
 * The metadata is flushed to disk before a log is created or deleted because of it, so a restart at
 * any point comes to the same decision.
 */
export class ControllerGroup implements OpenController {
  readonly node: ControllerNode;
  readonly #parts: BrokerParts;
  readonly #cluster: FormedCluster;
  #group: RaftGroup | undefined;
  #damagedReplica: ReplicaIdentity | undefined;
  /** Why the running replica has stopped. */
  #failure: string | undefined;
  /** End of the queue of `#reconcile` calls, which run one at a time. */
  #reconciling: Promise<void> = Promise.resolve();
  #isQueued = false;
  #retryTimer: Timer | undefined;
  #isStopped = false;

  constructor(parts: BrokerParts, cluster: FormedCluster) {
    this.#parts = parts;
    this.#cluster = cluster;
    this.node = createNode(parts, cluster);
  }

  /**
   * Opens the replica on a voter, and reconciles again after each change of the metadata. Rejects
   * with STORAGE_DAMAGED when the only replica of the controller is damaged.
   */
  async start(): Promise<void> {
    const { storedMetadata, stops } = this.#parts;
    stops.add("controller changes", () => {
      this.#isStopped = true;
      this.#retryTimer?.cancel();
    });
    stops.add("controller", () => this.#reconciling.then(() => this.node.stop()));
    storedMetadata.follow(this.node.view);
    storedMetadata.onChange(() => this.#wake());
    const first = this.#reconcile();
    this.#reconciling = first.catch(() => {});
    await first;
  }

  get group(): RaftGroup | undefined {
    return this.#group;
  }

  get damagedReplica(): ReplicaIdentity | undefined {
    return this.#damagedReplica;
  }

  /**
   * Closes the replica for good. `broker.ts` calls this when the log store or the Raft host reports
   * that the controller's group has failed here. The failure is fatal if no other broker votes.
   */
  handleFailure(reason: string): void {
    if (this.#group === undefined || this.#failure !== undefined) return;
    this.#failure = reason;
    this.#parts.peers.raftHost.failGroup(CONTROLLER_GROUP, reason);
    this.#wake();
  }

  /** The controller's first voters. Until metadata is stored, `FormedCluster` supplies them. */
  get #founders(): readonly ReplicaIdentity[] {
    const founders = foundersOf(this.#parts.storedMetadata.image.controller);
    if (founders.length > 0) return founders;
    return this.#cluster.founders.map((brokerId) => ({ brokerId, replicaEpoch: FOUNDING_EPOCH }));
  }

  /** The controller's log in any state, also when it was too damaged to open. */
  get #storedLog(): ReturnType<LogStore["groups"]>[number] | undefined {
    return this.#parts.storage.logs.groups().find(({ group }) => group === CONTROLLER_GROUP);
  }

  /** Queues a `#reconcile`, unless one is waiting already. */
  #wake(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#reconciling = this.#reconciling.then(() => {
      this.#isQueued = false;
      return this.#reconcile().catch((error: unknown) => this.#retry(CodedError.from(error)));
    });
  }

  #retry(error: CodedError): void {
    const { environment } = this.#parts;
    if (this.#isStopped) return;
    if (error.code === "STORAGE_DAMAGED") {
      environment.onFatal("the controller's replica stopped", error);
      return;
    }
    const message = "the controller's replica could not be opened or removed; retrying";
    environment.logger.error({ error }, message);
    this.#retryTimer?.cancel();
    this.#retryTimer = environment.steadyTime.timers.after(RETRY_MS, () => this.#wake());
  }

  #nextStep(): VoterStep {
    const { brokerId: self, storedMetadata, storage } = this.#parts;
    const { image, isCurrent } = storedMetadata;
    // The first lookup is cheap but finds only an open log. The second scans all logs on disk.
    const log = storage.logs.group(CONTROLLER_GROUP) ?? this.#storedLog;
    const logEpoch = log?.descriptor.replicaEpoch as ReplicaEpoch | undefined;
    return nextVoterStep({ self, image, isCurrent, isFounder: this.#cluster.isFounder, logEpoch });
  }

  async #reconcile(): Promise<void> {
    if (this.#isStopped) return;
    const step = this.#nextStep();
    switch (step.type) {
      // No replica belongs here. "follow" means fetching the metadata, not being a Raft follower.
      case "follow":
        this.#damagedReplica = undefined;
        return this.#close();
      case "missing":
        return this.#giveUp(step.replica, "its log is not in this data directory");
      case "delete":
        await this.#delete();
        return this.#reconcile();
      case "join":
        await this.#parts.storedMetadata.flush();
        // A crash may have left the state of an earlier replica.
        await this.node.deleteState();
        return this.#open(step.replica);
      case "run":
        return this.#run(step.replica);
    }
  }

  async #run(replica: ReplicaIdentity): Promise<void> {
    if (this.#failure !== undefined) return this.#giveUp(replica, this.#failure);
    if (this.#group !== undefined) return;
    const log = this.#storedLog;
    if (log?.state === "damaged") return this.#giveUp(replica, log.reason ?? "unknown");
    return this.#open(replica);
  }

  async #open(self: ReplicaIdentity): Promise<void> {
    const { storage, peers, leaders } = this.#parts;
    const { replicaEpoch } = self;
    const group = CONTROLLER_GROUP;
    const log = await storage.logs.createGroup({ group, kind: "controller", replicaEpoch });
    const replica = await this.node.openReplica(log);
    if (this.#isStopped) return;
    const isPreferred =
      (this.#parts.storedMetadata.image.controller.replicas[0] ?? this.#founders[0])?.brokerId ===
      self.brokerId;
    this.#damagedReplica = undefined;
    this.#group = peers.raftHost.addGroup({
      group,
      // Raft starts from the first voters and learns later members from the log. With today's
      // voters here, new replicas with empty logs could elect each other.
      replicas: this.#founders.map(replicaNumber),
      self: replicaNumber(self),
      appliedIndex: replica.appliedIndex,
      listener: observeRole(replica.listener, (role) => {
        const leader = leaderOfRole(role);
        if (leader !== undefined) leaders.learn(group, leader);
      }),
      priority: isPreferred ? "preferred" : "normal",
      // Only in a new cluster: later the preferred leader may be behind the others.
      campaignAtOnce: isPreferred && replicaEpoch === FOUNDING_EPOCH && log.lastIndex === 0,
    });
    replica.attach(this.#group);
  }

  async #close(): Promise<void> {
    if (this.#group === undefined) return;
    this.#group = undefined;
    await this.#parts.peers.raftHost.removeGroup(CONTROLLER_GROUP);
    await this.node.closeReplica();
  }

  async #delete(): Promise<void> {
    const { brokerId, storedMetadata, storage, environment } = this.#parts;
    await this.#close();
    await storedMetadata.flush();
    await this.node.deleteState();
    // `setAside` renames the files, and `OldFiles` deletes them later.
    await storage.logs.dropGroup(CONTROLLER_GROUP, { setAside: true });
    this.#failure = undefined;
    if (replicaOn(storedMetadata.image.controller, brokerId) !== undefined) return;
    environment.logger.info({}, "this broker no longer votes on the controller");
  }

  /**
   * Leaves a replica closed for good. The broker then fetches the metadata from the other voters.
   * Throws STORAGE_DAMAGED when there are none.
   */
  async #giveUp(replica: ReplicaIdentity, reason: string): Promise<void> {
    const { peers, environment } = this.#parts;
    if (this.#damagedReplica?.replicaEpoch === replica.replicaEpoch) return;
    if (this.node.voters.every((voter) => voter === replica.brokerId)) {
      throw new CodedError(
        "STORAGE_DAMAGED",
        `the controller's only log is damaged (${reason}): restore the data directory, or see ` +
          "`strata cluster recover --help`",
      );
    }
    await this.#close();
    if (isContradiction(reason)) this.node.startOver();
    this.#damagedReplica = replica;
    peers.raftHost.refuseGroup(CONTROLLER_GROUP, replicaNumber(replica));
    environment.logger.error(
      { group: CONTROLLER_GROUP, reason },
      "the controller's replica is damaged and stays closed; this broker follows the other voters",
    );
  }
}

function createNode(parts: BrokerParts, cluster: FormedCluster): ControllerNode {
  const { brokerId, environment, config, storage, storedMetadata, peers } = parts;
  const { clusterId, founders, featureLevel } = cluster;
  const administrator = parts.access.adminFile;
  return new ControllerNode({
    brokerId,
    formation: {
      clusterId,
      voters: founders,
      featureLevel,
      ...(administrator && { administrator }),
    },
    voters: () => controllerVoters(storedMetadata.image, founders),
    peers: () => [...peers.hub.peersUp().keys()],
    store: storage.directory.keyValue,
    calls: peers.hub.calls,
    ...environment.steadyTime,
    random: environment.random,
    logger: environment.logger.child({ part: "controller" }),
    liveness: config.liveness,
    featureLevels: environment.featureLevels,
    // The directory records the highest feature level in use, so that an older release refuses it.
    levelMark: storage.directory,
    onFatal: (error) => environment.onFatal("the controller's state cannot be trusted", error),
  });
}
