import {
  type BrokerId,
  CodedError,
  CONTROLLER_GROUP,
  type Logger,
  type ReplicaEpoch,
  type ReplicaIdentity,
  replicaNumber,
  type Timer,
  type Timers,
} from "@stratalog/base";
import { isContradiction, type LogStore } from "@stratalog/log-store";
import { foundersOf, replicaOn } from "@stratalog/metadata";
import { leaderOfRole, observeRole, type RaftGroup, type RaftHost } from "@stratalog/raft-host";
import type { GroupLeader } from "@stratalog/services";
import type { ControllerNode } from "./controller-node.ts";
import type { FormedCluster } from "./formation/formation.ts";
import type { StoredMetadata } from "./stored-metadata.ts";
import { FOUNDING_EPOCH, nextVoterStep, type VoterStep } from "./voter-step.ts";

const RETRY_MS = 1_000;

/** The controller on this broker. */
export interface OpenController {
  readonly node: ControllerNode;
  /** The Raft group of the replica that runs here now. */
  readonly group: RaftGroup | undefined;
  /** The replica that the metadata places here and that cannot run. Repair must replace it. */
  readonly damagedReplica: ReplicaIdentity | undefined;
  /** The brokers that may vote now. */
  readonly voters: readonly BrokerId[];
}

export interface ControllerGroupOptions {
  readonly brokerId: BrokerId;
  readonly node: ControllerNode;
  readonly cluster: FormedCluster;
  readonly storedMetadata: StoredMetadata;
  readonly logs: LogStore;
  readonly host: RaftHost;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The replica here has learned who leads the controller. */
  readonly onLeader: (leader: GroupLeader) => void;
  /** The controller's only replica is damaged: the broker must stop. */
  readonly onFatal: (error: Error) => void;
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
  readonly #options: ControllerGroupOptions;
  #group: RaftGroup | undefined;
  #damagedReplica: ReplicaIdentity | undefined;
  /** Why the running replica has stopped. */
  #failure: string | undefined;
  /** End of the queue of `#reconcile` calls, which run one at a time. */
  #reconciling: Promise<void> = Promise.resolve();
  #isQueued = false;
  #retryTimer: Timer | undefined;
  #isStopped = false;

  constructor(options: ControllerGroupOptions) {
    this.#options = options;
    this.node = options.node;
  }

  /**
   * Opens the replica on a voter, and reconciles again after each change of the metadata. Rejects
   * with STORAGE_DAMAGED when the only replica of the controller is damaged.
   */
  async start(): Promise<void> {
    const { storedMetadata } = this.#options;
    storedMetadata.follow(this.node.view);
    storedMetadata.onChange(() => this.#wake());
    const first = this.#reconcile();
    this.#reconciling = first.catch(() => {});
    await first;
  }

  /** Opens and deletes no replica from now on. Precedes the stop of the Raft host. */
  stopChanges(): void {
    this.#isStopped = true;
    this.#retryTimer?.cancel();
  }

  /** Stops the node, once a change that is under way has ended. Follows `stopChanges`. */
  stop(): Promise<void> {
    return this.#reconciling.then(() => this.node.stop());
  }

  get group(): RaftGroup | undefined {
    return this.#group;
  }

  get voters(): readonly BrokerId[] {
    return this.node.voters;
  }

  get damagedReplica(): ReplicaIdentity | undefined {
    return this.#damagedReplica;
  }

  /**
   * Closes the replica for good, after the log store or the Raft host has reported its failure.
   * That is fatal if no other broker votes.
   */
  handleFailure(reason: string): void {
    if (this.#group === undefined || this.#failure !== undefined) return;
    this.#failure = reason;
    this.#options.host.failGroup(CONTROLLER_GROUP, reason);
    this.#wake();
  }

  /** The controller's first voters. Until metadata is stored, `FormedCluster` supplies them. */
  get #founders(): readonly ReplicaIdentity[] {
    const founders = foundersOf(this.#options.storedMetadata.image.controller);
    if (founders.length > 0) return founders;
    return this.#options.cluster.founders.map((brokerId) => ({
      brokerId,
      replicaEpoch: FOUNDING_EPOCH,
    }));
  }

  /** The controller's log in any state, also when it was too damaged to open. */
  get #storedLog(): ReturnType<LogStore["groups"]>[number] | undefined {
    return this.#options.logs.groups().find(({ group }) => group === CONTROLLER_GROUP);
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
    const { timers, logger, onFatal } = this.#options;
    if (this.#isStopped) return;
    if (error.code === "STORAGE_DAMAGED") {
      onFatal(error);
      return;
    }
    const message = "the controller's replica could not be opened or removed; retrying";
    logger.error({ error }, message);
    this.#retryTimer?.cancel();
    this.#retryTimer = timers.after(RETRY_MS, () => this.#wake());
  }

  #nextStep(): VoterStep {
    const { brokerId: self, storedMetadata, logs } = this.#options;
    const { image, isCurrent } = storedMetadata;
    // The first lookup is cheap but finds only an open log. The second scans all logs on disk.
    const log = logs.group(CONTROLLER_GROUP) ?? this.#storedLog;
    const logEpoch = log?.descriptor.replicaEpoch as ReplicaEpoch | undefined;
    return nextVoterStep({
      self,
      image,
      isCurrent,
      isFounder: this.#options.cluster.isFounder,
      logEpoch,
    });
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
        await this.#options.storedMetadata.flush();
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
    const { logs, host, onLeader } = this.#options;
    const { replicaEpoch } = self;
    const group = CONTROLLER_GROUP;
    const log = await logs.createGroup({ group, kind: "controller", replicaEpoch });
    const replica = await this.node.openReplica(log);
    if (this.#isStopped) return;
    const isPreferred =
      (this.#options.storedMetadata.image.controller.replicas[0] ?? this.#founders[0])?.brokerId ===
      self.brokerId;
    this.#damagedReplica = undefined;
    this.#group = host.addGroup({
      group,
      // Raft starts from the first voters and learns later members from the log. With today's
      // voters here, new replicas with empty logs could elect each other.
      replicas: this.#founders.map(replicaNumber),
      self: replicaNumber(self),
      appliedIndex: replica.appliedIndex,
      listener: observeRole(replica.listener, (role) => {
        const leader = leaderOfRole(role);
        if (leader !== undefined) onLeader(leader);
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
    await this.#options.host.removeGroup(CONTROLLER_GROUP);
    await this.node.closeReplica();
  }

  async #delete(): Promise<void> {
    const { brokerId, storedMetadata, logs, logger } = this.#options;
    await this.#close();
    await storedMetadata.flush();
    await this.node.deleteState();
    // `setAside` renames the files, and repair deletes them later.
    await logs.dropGroup(CONTROLLER_GROUP, { setAside: true });
    this.#failure = undefined;
    if (replicaOn(storedMetadata.image.controller, brokerId) !== undefined) return;
    logger.info({}, "this broker no longer votes on the controller");
  }

  /**
   * Leaves a replica closed for good. The broker then fetches the metadata from the other voters.
   * Throws STORAGE_DAMAGED when there are none.
   */
  async #giveUp(replica: ReplicaIdentity, reason: string): Promise<void> {
    const { host, logger } = this.#options;
    if (this.#damagedReplica?.replicaEpoch === replica.replicaEpoch) return;
    if (this.voters.every((voter) => voter === replica.brokerId)) {
      throw new CodedError(
        "STORAGE_DAMAGED",
        `the controller's only log is damaged (${reason}): restore the data directory, or see ` +
          "`strata cluster recover --help`",
      );
    }
    await this.#close();
    if (isContradiction(reason)) this.node.startOver();
    this.#damagedReplica = replica;
    host.refuseGroup(CONTROLLER_GROUP, replicaNumber(replica));
    logger.error(
      { group: CONTROLLER_GROUP, reason },
      "the controller's replica is damaged and stays closed; this broker follows the other voters",
    );
  }
}
