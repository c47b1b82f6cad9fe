import type {
  BrokerId,
  Clock,
  FeatureLevels,
  KeyValueStore,
  Logger,
  Random,
  Timers,
} from "@stratalog/base";
import { type ClusterView, MetadataView } from "@stratalog/metadata";
import type { Calls, GroupListener, Replication } from "@stratalog/raft-host";
import type { Controller } from "@stratalog/services";
import {
  ReplicatedStateMachine,
  type StateLog,
  StateSnapshotStore,
} from "@stratalog/state-machine";
import { BrokerRegistrar, type RegistrationFields } from "./broker-registration.ts";
import { BrokerSessions, type BrokerSessionsOptions, serveHeartbeats } from "./broker-sessions.ts";
import { RetryingControllerClient } from "./controller-client.ts";
import { serveController } from "./controller-server.ts";
import { FeatureLevelGate, type FeatureLevelMark } from "./feature-level-gate.ts";
import { logPurges } from "./log-purges.ts";
import { MetadataFeed } from "./metadata-feed.ts";
import { MetadataFollower } from "./metadata-follower.ts";
import { type ControllerReplica, leadingMetadataMachine } from "./metadata-machine.ts";

/** Keys of the snapshot of the controller's replica. */
export const CONTROLLER_PREFIX = "controller";

/** What the controller on one broker depends on. */
export interface ControllerNodeOptions {
  readonly brokerId: BrokerId;
  /** What this broker writes when it is the first controller. */
  readonly formation: BrokerSessionsOptions["formation"];
  /** What this broker writes when it is the controller of a cluster with older data. */
  readonly migration: BrokerSessionsOptions["migration"];
  /** The brokers that may vote now; never empty. */
  readonly voters: () => readonly BrokerId[];
  /** The other brokers that are connected. */
  readonly peers: () => readonly BrokerId[];
  readonly store: KeyValueStore;
  readonly calls: Calls;
  readonly clock: Clock;
  /** Dates the creation and the deletion of topics. Default: the wall clock of `clock`. */
  readonly topicTimeMs?: () => number;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Feature levels that this build supports. */
  readonly featureLevels: FeatureLevels;
  /** Durable record of the highest feature level in this broker's files. */
  readonly levelMark: FeatureLevelMark;
  readonly liveness: { readonly heartbeatIntervalMs: number; readonly sessionTimeoutMs: number };
  /** The replicated state can no longer be trusted: the broker must stop. */
  onFatal(error: Error): void;
}

/**
 * The controller replica as its Raft group uses it: first the group's listener, then attached to
 * the group.
 */
export interface HostedController {
  readonly listener: GroupListener;
  /** The group delivers committed frames after this index. */
  readonly appliedIndex: number;
  attach(group: Replication): void;
}

/**
 * The controller on one broker. A voter has a replica of the metadata's state machine; any other
 * broker fetches the metadata from the voters (`MetadataFollower`). The view and the client stay
 * the same when a broker changes from one to the other.
 */
export class ControllerNode {
  readonly view: ClusterView;
  readonly client: Controller;
  readonly #options: ControllerNodeOptions;
  readonly #view = new MetadataView();
  readonly #feed: MetadataFeed;
  readonly #follower: MetadataFollower;
  readonly #registrar: BrokerRegistrar;
  #machine: ControllerReplica | undefined;
  #sessions: BrokerSessions | undefined;

  constructor(options: ControllerNodeOptions) {
    const { brokerId: self, voters, peers, calls, timers, clock, logger, liveness } = options;
    this.#options = options;
    const view = this.#view;
    this.view = view;
    const gate = new FeatureLevelGate({
      self,
      view,
      build: options.featureLevels,
      mark: options.levelMark,
      onFatal: (error) => options.onFatal(error),
    });
    const shared = { self, voters, calls, clock, timers, logger };
    const feed = new MetadataFeed({ gate, timers, calls });
    this.#feed = feed;
    const isNeeded = (): boolean => !this.#isFedByRaft;
    this.#follower = new MetadataFollower({ ...shared, feed, peers, isNeeded });
    const replica = (): ControllerReplica | undefined => this.#machine;
    serveController(calls, replica);
    serveHeartbeats(calls, () => this.#sessions);
    this.client = new RetryingControllerClient({ ...shared, replica });
    this.#registrar = new BrokerRegistrar({ ...shared, ...liveness, client: this.client, view });
  }

  /**
   * Opens this broker's replica from its snapshot. The caller must then add the Raft group and call
   * `attach` without an `await` between them. Rejects with STORAGE_DAMAGED.
   */
  async openReplica(log: StateLog): Promise<HostedController> {
    const { store, clock, timers, random, logger, formation, migration, liveness } = this.#options;
    const shared = { clock, timers, logger };
    const machine = await ReplicatedStateMachine.open({
      ...shared,
      definition: leadingMetadataMachine({ ...this.#options, clock, random }),
      store,
      keyPrefix: CONTROLLER_PREFIX,
      random,
      dropLogPrefix: (index) => log.dropPrefix(index),
      onFatal: (error) => this.#options.onFatal(error),
    });
    log.attachState?.(() => machine.coverLog());
    const { state, appliedIndex } = machine;
    void this.#feed.add({ state, index: appliedIndex, afterIndex: 0, records: undefined });
    machine.onChange((change) => void this.#feed.add(change));
    machine.onChange(({ records = [] }) => {
      if (machine.isLeader) logPurges(logger, records);
    });
    const attach = (group: Replication): void => {
      machine.attach(group);
      this.#machine = machine;
      const commands = { formation, migration };
      this.#sessions = new BrokerSessions({
        ...shared,
        ...liveness,
        ...commands,
        replica: machine,
      });
    };
    return { listener: machine, appliedIndex, attach };
  }

  /** Closes the replica after its Raft group has stopped. Resolves once it writes no more. */
  async closeReplica(): Promise<void> {
    const machine = this.#machine;
    this.#sessions?.stop();
    this.#sessions = undefined;
    this.#machine = undefined;
    await machine?.saveSnapshot();
    machine?.close();
  }

  /**
   * Fetches the whole metadata, after the closed replica turned out to be of another history. The
   * changes of the other voters do not fit what it has applied.
   */
  startOver(): void {
    this.#feed.startOver();
    this.#view.startOver();
  }

  /** Deletes the snapshot of a closed replica, durably before it resolves. */
  deleteState(): Promise<void> {
    return new StateSnapshotStore(this.#options.store, CONTROLLER_PREFIX).clear();
  }

  /** The brokers that may vote on the controller now. */
  get voters(): readonly BrokerId[] {
    return this.#options.voters();
  }

  /**
   * Whether Raft brings this broker the metadata, so that it need not be fetched. A follower cannot
   * rely on Raft while the voters change (`controller.wanted` is set): its replica may not have
   * been added to the group yet, or may have been removed already.
   */
  get #isFedByRaft(): boolean {
    const machine = this.#machine;
    if (machine === undefined) return false;
    const { image, index } = this.#feed.newest;
    const isMember = machine.role.leader !== undefined && image.controller.wanted === undefined;
    return machine.isLeader || (isMember && machine.appliedIndex >= index);
  }

  /** When the controller last confirmed this broker's access state, by the monotonic clock. */
  get accessConfirmedMs(): number | undefined {
    return this.#registrar.accessConfirmedMs;
  }

  /** Whether this broker is the controller now. */
  get isController(): boolean {
    return this.#machine?.isLeader === true;
  }

  /** Starts to fetch the metadata whenever Raft does not bring it. */
  start(): void {
    this.#follower.start();
  }

  /**
   * Registers this broker once its ports are bound, and keeps its session. Resolves when the
   * cluster and this broker's own view have the registration. Rejects with INVALID_CONFIG or
   * CLUSTER_ID_MISMATCH.
   */
  register(fields: RegistrationFields): Promise<void> {
    return this.#registrar.register(fields);
  }

  /** First step of a graceful stop. */
  announceStop(): Promise<void> {
    return this.#registrar.announceStop();
  }

  /** Ends all loops and refuses further commands. A voter saves its snapshot. */
  stop(): Promise<void> {
    this.#registrar.stop();
    this.#follower.stop();
    return this.closeReplica();
  }
}
