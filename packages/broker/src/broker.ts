import {
  type BrokerId,
  brokerId,
  type ClusterId,
  CodedError,
  CONTROLLER_GROUP,
  type GroupNumber,
  messageOf,
  sleep,
} from "@stratalog/base";
import { groupStates, serveGroupStates } from "@stratalog/coordinators";
import {
  type ControllerGroup,
  type ControllerNode,
  Formation,
  type FormedCluster,
  StoredMetadata,
} from "@stratalog/controller";
import { countStart } from "@stratalog/data-directory";
import { HttpAuthenticator } from "@stratalog/gateways";
import {
  BackupSearch,
  LeaderTable,
  partitionContents,
  type ReplicaRegistry,
} from "@stratalog/replicas";
import { BrokerAccess } from "./access/broker-access.ts";
import { readAdministrator } from "./access/read-administrator.ts";
import { StartCheck } from "./access/start-check.ts";
import { WatchedClock } from "./clock/watched-clock.ts";
import type { BrokerConfig } from "./config/broker-config.ts";
import { DirectoryGivenUp, giveUpForRejoin, rememberRejoinKey } from "./directory/rejoin.ts";
import type { Environment } from "./environment.ts";
import { BrokerConsole } from "./http/broker-console.ts";
import { type BrokerDependencies, localBrokerOf } from "./lifecycle/broker-dependencies.ts";
import { BrokerStatus } from "./lifecycle/broker-status.ts";
import { ClientPorts, type OpenClientPorts } from "./lifecycle/client-port.ts";
import { ClusterGate } from "./lifecycle/cluster-gate.ts";
import { warnOfExposure } from "./lifecycle/exposure-warning.ts";
import { type HostedReplicas, hostReplicas } from "./lifecycle/host-replicas.ts";
import { keepClock } from "./lifecycle/keep-clock.ts";
import { createController, openUpgrade } from "./lifecycle/open-controller.ts";
import { openHttpPort } from "./lifecycle/open-http-port.ts";
import { openStorage, type Storage } from "./lifecycle/open-storage.ts";
import { watchOwnDirectory } from "./lifecycle/own-directory.ts";
import { Peers } from "./lifecycle/peers.ts";
import { probeSchedules, type ScheduleProbe } from "./lifecycle/probe-schedules.ts";
import { registrationOf } from "./lifecycle/registration.ts";
import { GRACE_NOTICE, RetentionGrace, topicsWithRetention } from "./lifecycle/retention-grace.ts";
import { STOP_ORDER, type StopStep } from "./lifecycle/stop-order.ts";
import { StopSequence } from "./lifecycle/stop-sequence.ts";
import { watchCertificates } from "./lifecycle/watch-certificates.ts";
import { BrokerMetrics } from "./telemetry/broker-metrics.ts";

/** A running broker. */
export interface Broker {
  readonly brokerId: BrokerId;
  /** The ports that it listens on. */
  readonly ports: OpenClientPorts & { readonly peer: number; readonly http: number };
  /**
   * Resolves once the broker is part of a formed cluster and serves clients. It may wait for other
   * brokers without limit.
   */
  readonly ready: Promise<void>;
  /** Resolves when the cluster has removed this broker, which then stops by itself. */
  readonly decommissioned: Promise<void>;
  /**
   * Hands leaderships over, closes the ports and seals the logs. Later calls return the same
   * promise.
   */
  stop(): Promise<void>;
  /** Reports on the schedules of its replicas, so that a virtual clock can wait for them. */
  probeSchedules(): Promise<readonly ScheduleProbe[]>;
}

/**
 * Starts a broker: locks its directory, recovers its logs and opens its ports. Forming or finding
 * the cluster, registration and opening replicas go on in the background until `ready`.
 * Rejects with DIRECTORY_IN_USE, DIRECTORY_UNUSABLE, STORAGE_DAMAGED, UNSUPPORTED_VERSION when a
 * later release wrote to the directory, ADDRESS_IN_USE, or INVALID_CONFIG when the disk is too
 * small for its reserve or the broker would be open to other machines. Everything
 * is released before it rejects. Later fatal errors go to the environment's `onFatal`.
 */
export async function startBroker(environment: Environment, config: BrokerConfig): Promise<Broker> {
  const broker = new RunningBroker(environment, config);
  try {
    await broker.start();
  } catch (error) {
    await broker.release();
    if (!(error instanceof DirectoryGivenUp)) throw error;
    environment.logger.warn(
      {},
      "rejoin.key has changed: emptying the data directory to join again",
    );
    return startBroker(environment, config);
  }
  return broker;
}

/** Share of the stop timeout for open calls to end. */
const CALL_GRACE_SHARE = 0.2;
const ADMISSION_POLL_MS = 10;
/** How long a broker whose registration is refused waits for the metadata that says why. */
const REFUSAL_WAIT_MS = 2_000;

/**
 * One broker from start to stop, and the map of its components: `start`, `#enterCluster` and
 * `#register` create them in this order, each from the ones before it. Each adds its own step to
 * `STOP_ORDER`. All state of a broker belongs to this object; there is none at module level.
 */
class RunningBroker implements Broker {
  readonly brokerId: BrokerId;
  readonly #environment: Environment;
  readonly #config: BrokerConfig;
  readonly #status = new BrokerStatus();
  readonly #metrics = new BrokerMetrics();
  readonly #leaders: LeaderTable;
  readonly #httpAuthenticator = new HttpAuthenticator();
  readonly #webConsole: BrokerConsole;
  readonly #gate = new ClusterGate();
  readonly #ready: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #decommissioned: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #stops: StopSequence<StopStep>;
  #ports: Broker["ports"] = { client: 0, peer: 0, http: 0 };
  #formation: Formation | undefined;
  #clientPorts: ClientPorts | undefined;
  #controller: ControllerGroup | undefined;
  #replicas: ReplicaRegistry | undefined;
  /** Resolves when `#enterCluster` has ended, also by a failure. */
  #entered: Promise<unknown> = Promise.resolve();
  /** Resolves when `#register` has ended too, or either of them has failed. */
  #joined: Promise<void> = Promise.resolve();
  #stopping: Promise<void> | undefined;

  constructor(environment: Environment, config: BrokerConfig) {
    this.brokerId = brokerId(config.nodeId);
    this.#config = config;
    this.#leaders = new LeaderTable(environment.steadyTime.clock);
    this.#webConsole = new BrokerConsole(environment, config, this.#httpAuthenticator);
    this.#stops = new StopSequence(STOP_ORDER, environment.logger);
    const { clock } = environment;
    this.#environment = {
      ...environment,
      clock: clock.slowestWallMs === undefined ? new WatchedClock(clock) : clock,
      onFatal: (reason, error) => {
        this.#status.fail(reason);
        environment.onFatal(reason, error);
      },
    };
    // Callers that do not await `ready` learn of the failure from `onFatal`.
    this.#ready.promise.catch(() => {});
  }

  get ports(): Broker["ports"] {
    return this.#ports;
  }

  get ready(): Promise<void> {
    return this.#ready.promise;
  }

  get decommissioned(): Promise<void> {
    return this.#decommissioned.promise;
  }

  async probeSchedules(): Promise<readonly ScheduleProbe[]> {
    return this.#replicas === undefined ? [] : await probeSchedules(this.#replicas);
  }

  /** Opens storage and ports, then joins the cluster in the background. */
  async start(): Promise<void> {
    const { logger, steadyTime } = this.#environment;
    const { listeners, dataDir } = this.#config;
    const adminFile = await readAdministrator(this.#environment, this.#config);
    const startCheck = new StartCheck(this.#environment, this.#config, adminFile);
    const storage = await openStorage(this.#environment, this.#config, this.#stops, {
      startCheck,
      onDamaged: (...failure) => this.#handleGroupFailure(...failure),
    });
    const storedMetadata = await this.#openStoredMetadata(storage);
    const early = {
      environment: this.#environment,
      config: this.#config,
      metrics: this.#metrics,
      stops: this.#stops,
    };
    this.#status.watchMembership(() => storage.directory.identity.clusterId !== undefined);
    const http = await openHttpPort(early, this.#status, this.#webConsole, this.#httpAuthenticator);
    this.#stops.add("exposure warning", warnOfExposure({ listeners, ...steadyTime, logger }));
    const peers = this.#createPeers(storage);
    const own = { environment: this.#environment, config: this.#config, stops: this.#stops };
    await keepClock({ ...own, storage, peers });
    const access = new BrokerAccess(
      { ...own, startCheck, storage, storedMetadata, peers },
      this.#gate,
    );
    const formation = this.#createFormation(storage, peers, storedMetadata);
    this.#formation = formation;
    this.#status.watchRefusals(() =>
      formation.obstacle === undefined ? peers.refusals() : [formation.obstacle],
    );
    this.#gate.watchObstacle(() => formation.obstacle);
    const peer = await this.#startPeers(storage, peers, storedMetadata);
    // Until the cluster has formed, `#gate` answers the clients.
    const clientPorts = await this.#openClientPorts(peers, access, http);
    this.#ports = { ...clientPorts, peer, http };
    watchCertificates(early);
    logger.info({ ...this.#ports, dataDir }, "the broker is up");
    this.#join(formation, {
      ...early,
      brokerId: this.brokerId,
      storage,
      storedMetadata,
      peers,
      access,
      leaders: this.#leaders,
    });
  }

  #join(formation: Formation, deps: BrokerDependencies): void {
    const entering = this.#enterCluster(formation, deps);
    this.#entered = entering.catch(() => {});
    this.#joined = entering
      .then((register) => register())
      .then(
        () => this.#ready.resolve(),
        (error: unknown) => {
          this.#ready.reject(error);
          if (this.#stopping !== undefined) return;
          const reason = messageOf(error);
          this.#environment.onFatal(`the broker cannot join its cluster: ${reason}`, error);
        },
      );
  }

  /**
   * Waits until the cluster has formed and migrated, then opens this broker's replicas. Resolves with the last
   * step, the registration.
   */
  async #enterCluster(
    formation: Formation,
    deps: BrokerDependencies,
  ): Promise<() => Promise<void>> {
    const { storage, peers, stops } = deps;
    this.#status.enter("forming");
    const cluster = await formation.form();
    this.#refuseAfterStop();
    peers.introduce(storage.directory.identity);
    const controller = createController(deps, cluster);
    this.#controller = controller;
    await controller.start();
    const { node } = controller;
    node.start();
    await this.#awaitBaseLevel(deps.storedMetadata, cluster);
    const upgrade = await openUpgrade(deps, node);
    const hosted = await hostReplicas({ ...deps, controller });
    const { replicas } = hosted;
    this.#replicas = replicas;
    await replicas.start();
    const { view: metadata, client } = node;
    const contents = partitionContents(localBrokerOf({ ...deps, controller }));
    serveGroupStates(peers.hub.calls, hosted.coordinator);
    this.#gate.open({ metadata, controller: client, upgrade, contents, ...hosted });
    this.#status.watch(() => hosted.health.unreadyReasons());
    this.#status.watchCatchUp(() => hosted.health.catchUpReasons());
    deps.access.awaitCatchUp(node);
    stops.add("announcement", () => node.announceStop());
    return () => this.#register({ ...deps, ...hosted }, node, cluster.clusterId);
  }

  /**
   * Waits for metadata at the lowest level of this build, which everything but the controller
   * assumes. The directory's mark does not show that: a recovery sets it before the migration.
   */
  async #awaitBaseLevel(metadata: StoredMetadata, cluster: FormedCluster): Promise<void> {
    const { featureLevels, clock, steadyTime, logger } = this.#environment;
    const isBelow = (): boolean => metadata.image.featureLevel < featureLevels.min;
    if (!isBelow()) return;
    const hasOlderMetadata = metadata.image.clusterId !== undefined;
    this.#status.enter(cluster.featureLevel < featureLevels.min ? "migrating" : "registering");
    while (isBelow()) {
      await sleep(steadyTime.timers, ADMISSION_POLL_MS);
      this.#refuseAfterStop();
    }
    const migratedMs = new RetentionGrace(metadata, clock).recentMigrationMs();
    const message = "the cluster has migrated from an earlier release";
    if (migratedMs === undefined) {
      if (hasOlderMetadata) logger.warn({ featureLevel: featureLevels.min }, message);
      return;
    }
    logger.warn(
      {
        featureLevel: featureLevels.min,
        migratedAt: new Date(migratedMs).toISOString(),
        topicsWithRetention: topicsWithRetention(metadata.image, this.#config.topicDefaults),
      },
      `${message}: ${GRACE_NOTICE}`,
    );
  }

  /** Registers with the controller, and waits as long as there is none. */
  async #register(
    deps: BrokerDependencies & HostedReplicas,
    node: ControllerNode,
    clusterId: ClusterId,
  ): Promise<void> {
    this.#status.enter("registering");
    // Peers recognise an outdated copy of a data directory by its low count of starts. A refused
    // start must not raise the count, so wait until a peer admits this broker or it is the
    // controller itself.
    while (!node.isController && !deps.peers.isAdmitted) {
      this.#refuseAfterStop();
      await sleep(this.#environment.steadyTime.timers, ADMISSION_POLL_MS);
    }
    this.#refuseAfterStop();
    await countStart(deps.storage.directory.keyValue);
    this.#refuseAfterStop();
    try {
      await node.register(registrationOf(deps, clusterId, this.#ports));
    } catch (error) {
      if (CodedError.from(error).code === "INVALID_CONFIG") await this.#awaitRemoval();
      throw error;
    }
    const { rejoinKey } = this.#config;
    if (rejoinKey !== undefined) {
      await rememberRejoinKey(deps.storage.directory.keyValue, rejoinKey);
    }
    await deps.archive.announce();
    await deps.access.admitClients(node);
    await this.#clientPorts?.listening();
    this.#refuseAfterStop();
    this.#status.enter("running");
    this.#environment.logger.info({ clusterId }, "ready");
  }

  /** The metadata may show that this broker was decommissioned, which stops it without a failure. */
  async #awaitRemoval(): Promise<void> {
    for (let waitedMs = 0; waitedMs < REFUSAL_WAIT_MS; waitedMs += ADMISSION_POLL_MS) {
      if (this.#stopping !== undefined) return;
      await sleep(this.#environment.steadyTime.timers, ADMISSION_POLL_MS);
    }
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  /** Releases everything that was opened, without a grace period. */
  release(): Promise<void> {
    return this.#stops.run();
  }

  async #stop(): Promise<void> {
    this.#status.enter("stopping");
    // Load balancers must stop sending clients here now: handing over takes a while.
    this.#clientPorts?.setServing(false);
    this.#environment.logger.info({}, "stopping");
    this.#formation?.stop();
    // Replicas that are being opened finish opening first, in bounded time, so that a stop step
    // exists for each.
    await this.#entered;
    await this.#stops.run();
    await this.#joined;
    this.#environment.logger.info({}, "stopped");
  }

  /**
   * Rejects if the stored metadata says that this directory was replaced or its broker removed.
   * Ends the broker if later metadata says so.
   */
  async #openStoredMetadata({ directory }: Storage): Promise<StoredMetadata> {
    const { keyValue: store, incarnation, identity } = directory;
    const { timers } = this.#environment.steadyTime;
    const stored = await StoredMetadata.open({ self: this.brokerId, incarnation, store, timers });
    this.#stops.add("stored metadata", () => stored.stop());
    const { rejoinKey } = this.#config;
    if (rejoinKey !== undefined) await giveUpForRejoin(directory, stored.image, rejoinKey);
    watchOwnDirectory(stored, identity, this.#environment, () => this.#leave());
    return stored;
  }

  #leave(): void {
    if (this.#stopping !== undefined) return;
    const message = "this broker was decommissioned and stops; its data directory can be deleted";
    this.#environment.logger.warn({}, message);
    // The steps log their failures, and callers of `stop` get the same promise.
    this.stop().catch(() => {});
    this.#decommissioned.resolve();
  }

  #createPeers(storage: Storage): Peers {
    const { logs, runs, witnessRecord, directory } = storage;
    return new Peers({
      environment: this.#environment,
      config: this.#config,
      incarnation: directory.incarnation,
      logs,
      runs,
      witnessRecord,
      store: directory.keyValue,
      checkHello: (hello) => this.#formation?.checkHello(hello),
      onGroupFailed: (group, { reason, isDamaged }) => {
        // The mark makes the replica count as damaged after a restart as well.
        if (isDamaged) logs.group(group)?.markDamaged(reason);
        this.#handleGroupFailure(group, reason);
      },
    });
  }

  async #startPeers(
    { directory }: Storage,
    peers: Peers,
    metadata: StoredMetadata,
  ): Promise<number> {
    this.#stops.add("peers", () => peers.stop());
    this.#stops.add("witnesses", () => peers.witnessKeeper.beginStop());
    this.#stops.add("witness record", async () => {
      const stopped = peers.witnessKeeper.stop();
      // A write may never end after a storage failure.
      if (this.#status.fatalReason() === undefined) await stopped;
    });
    const port = await peers.start(directory.identity, metadata.image);
    metadata.onChange((image) => peers.follow(image));
    peers.raftHost.start();
    this.#stops.add("raft host", async () => {
      const stopped = peers.raftHost.stop();
      // `stop` waits for pending writes, which never end after a storage failure.
      if (this.#status.fatalReason() === undefined) await stopped;
    });
    return port;
  }

  #createFormation(storage: Storage, peers: Peers, metadata: StoredMetadata): Formation {
    const { steadyTime, random, logger, featureLevels } = this.#environment;
    const { ignoredClusters = "all" } = this.#config.archive ?? {};
    const search =
      storage.objects !== undefined && ignoredClusters !== "all"
        ? new BackupSearch({ store: storage.objects, ignoredClusters, clock: steadyTime.clock })
        : undefined;
    return new Formation({
      identity: storage.directory,
      seeds: this.#config.seeds,
      machine: this.#config.machine,
      featureLevels,
      metadata,
      calls: peers.hub.calls,
      isRejected: (seed) => peers.hub.isRejected(seed),
      obstacle: () => search?.obstacle(),
      store: storage.directory.keyValue,
      timers: steadyTime.timers,
      random,
      logger: logger.child({ part: "formation" }),
      onMismatch: (error) => this.#environment.onFatal(error.message, error),
    });
  }

  async #openClientPorts(
    peers: Peers,
    access: BrokerAccess,
    httpPort: number,
  ): Promise<OpenClientPorts> {
    const listener = new ClientPorts({
      environment: this.#environment,
      config: this.#config,
      cluster: this.#gate,
      access,
      leaders: this.#leaders,
      metrics: this.#metrics,
      groupStates: groupStates(peers.hub.calls),
      httpPort,
      relayTunnels: peers.relayTunnels,
    });
    this.#clientPorts = listener;
    this.#webConsole.open(listener.services, peers);
    this.#httpAuthenticator.open(listener.services);
    const graceMs = this.#config.limits.shutdownTimeoutMs * CALL_GRACE_SHARE;
    // Added before the start: the second port may fail to bind after the first was bound.
    this.#stops.add("client port", () => listener.stop(graceMs));
    const ports = await listener.start();
    this.#ready.promise.then(
      () => listener.setServing(true),
      // The broker never became ready, so the port never served.
      () => {},
    );
    return ports;
  }

  /** Handles a replica that must not continue. The other replicas of its group take over. */
  #handleGroupFailure(group: GroupNumber, reason: string): void {
    if (group === CONTROLLER_GROUP) {
      this.#controller?.handleFailure(reason);
      return;
    }
    this.#replicas?.handleFailure(group, reason).catch((error: unknown) => {
      this.#environment.logger.error({ err: error, group }, "a failed replica could not be closed");
    });
  }

  #refuseAfterStop(): void {
    if (this.#stopping === undefined) return;
    throw new CodedError("CLOSED", "the broker stopped before it was part of its cluster");
  }
}
