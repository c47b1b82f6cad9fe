import type { AccessState } from "@stratalog/access";
import { CodedError } from "@stratalog/base";
import { emptyImage, type MetadataImage } from "@stratalog/metadata";
import type {
  ClusterMetadata,
  ClusterUpgrade,
  Controller,
  DeletionBackups,
  Drains,
  Erasures,
  PartitionContents,
  PreferredElections,
  GroupCoordinator,
  Health,
  MemberSession,
  CommitRequest,
  QueueActivity,
  QueueLeaders,
  Repairs,
  ReplicaLookup,
  ReplicaPlace,
  NamedPartitions,
  PendingRule,
  Scrub,
  StoreReplacements,
  TransactionCoordinator,
} from "@stratalog/services";

/** The services that exist once the broker has entered its cluster. */
export interface ClusterServices {
  readonly metadata: Omit<ClusterMetadata, "isCurrent">;
  readonly controller: Controller;
  readonly coordinator: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
  readonly replicas: ReplicaLookup;
  readonly upgrade: ClusterUpgrade;
  readonly drains: Drains;
  readonly elections: PreferredElections;
  readonly repairs: Repairs;
  readonly scrub: Scrub;
  readonly erasures: Erasures;
  readonly unfinished: Pick<DeletionBackups, "debtOf">;
  readonly stores: StoreReplacements;
  readonly archive: { readonly finalBackups: Pick<DeletionBackups, "backUp"> };
  readonly contents: PartitionContents;
  readonly queueLeaders: QueueLeaders;
  readonly queueActivity: QueueActivity;
  readonly health: Health;
}

/** What holds for clients until the broker has caught up with the controller. */
export interface StartRestriction {
  /** Whether the gate answers as if `open` had not been called. */
  readonly isClosed: boolean;
  /** Replaces the access state of the metadata, which may be older. */
  readonly access: AccessState;
}

/**
 * Stands in for the cluster's services, because the client ports listen before those exist. Until
 * `open` is called, lookups find nothing and requests fail with CLUSTER_NOT_FORMED or
 * COORDINATOR_NOT_AVAILABLE, which clients retry. Afterwards everything passes through.
 */
export class ClusterGate {
  #services: ClusterServices | undefined;
  #isCurrent = false;
  #restriction: StartRestriction | undefined;
  #obstacle: () => string | undefined = () => undefined;
  /** Set once mode `open` counts as `enforce`. Users of a state cache by its identity. */
  #enforced: WeakMap<AccessState, AccessState> | undefined;
  readonly #callbacks = new Set<() => void>();

  readonly metadata: ClusterMetadata;
  readonly controller: Controller;
  readonly coordinator: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
  readonly replicas: ReplicaLookup;
  readonly upgrade: ClusterUpgrade;
  readonly drains: Drains;
  readonly elections: PreferredElections;
  readonly repairs: Repairs;
  readonly scrub: Scrub;
  readonly erasures: Erasures;
  readonly stores: StoreReplacements;
  readonly backups: DeletionBackups;
  readonly contents: PartitionContents;
  readonly queueLeaders: QueueLeaders;
  readonly queueActivity: QueueActivity;
  readonly health: Health;

  constructor() {
    const empty = emptyImage();
    const services = (): ClusterServices | undefined =>
      this.#restriction?.isClosed === true ? undefined : this.#services;
    const obstacle = (): string | undefined => this.#obstacle();
    const accessIn = (image: MetadataImage): AccessState =>
      this.#applied(this.#restriction?.access ?? image.access);
    const formed = (): ClusterServices => {
      const current = services();
      if (current === undefined) throw notFormed(obstacle());
      return current;
    };
    const isCurrent = (): boolean => this.#isCurrent;
    const callbacks = this.#callbacks;
    this.metadata = {
      get image() {
        const image = services()?.metadata.image ?? empty;
        const access = accessIn(image);
        return access === image.access ? image : { ...image, access };
      },
      get appliedIndex() {
        return services()?.metadata.appliedIndex ?? 0;
      },
      get isCurrent() {
        return isCurrent();
      },
      get obstacle() {
        return obstacle();
      },
      onChange: (callback) => {
        callbacks.add(callback);
        return () => {
          callbacks.delete(callback);
        };
      },
    };
    this.controller = {
      submit: async (command, call) => formed().controller.submit(command, call),
    };
    this.replicas = replicasGate(() => services()?.replicas);
    this.upgrade = {
      describe: async () => formed().upgrade.describe(),
      change: async (...change) => formed().upgrade.change(...change),
    };
    this.drains = {
      describe: () => formed().drains.describe(),
      change: (durationMs) => formed().drains.change(durationMs),
      untilMs: (broker) => services()?.drains.untilMs(broker),
    };
    this.elections = { giveBack: async (...request) => formed().elections.giveBack(...request) };
    this.repairs = { request: async (...request) => formed().repairs.request(...request) };
    this.scrub = scrubGate(() => formed().scrub);
    this.erasures = { waitsFor: async (...mark) => formed().erasures.waitsFor(...mark) };
    this.backups = {
      backUp: async (...call) => formed().archive.finalBackups.backUp(...call),
      debtOf: async (...call) => formed().unfinished.debtOf(...call),
    };
    this.contents = {
      hasRecords: async (...query) => formed().contents.hasRecords(...query),
      startOffsets: async (...query) => formed().contents.startOffsets(...query),
      sizeBytes: async (...query) => formed().contents.sizeBytes(...query),
    };
    this.stores = storesGate(() => formed().stores);
    this.queueActivity = { read: (...query) => formed().queueActivity.read(...query) };
    this.queueLeaders = { queuesAt: (...place) => formed().queueLeaders.queuesAt(...place) };
    this.health = healthGate(() => services()?.health);
    this.coordinator = new CoordinatorGate(() => services()?.coordinator);
    this.transactions = transactionsGate(() => services()?.transactions);
  }

  /** Passes requests on from now. Called once, when the cluster has formed. */
  open(services: ClusterServices): void {
    this.#services = services;
    services.metadata.onChange(() => this.#notify());
    this.#notify();
  }

  /** Sets the source of the reason why no cluster forms, for the message of the refusals. */
  watchObstacle(obstacle: () => string | undefined): void {
    this.#obstacle = obstacle;
  }

  /** Sets what holds until `markCurrent`. */
  restrict(restriction: StartRestriction): void {
    this.#restriction = restriction;
    this.#notify();
  }

  /** Shows mode `open` as `enforce` from now on, to every port and to the console. */
  neverOpen(): void {
    this.#enforced = new WeakMap();
  }

  /** Marks the metadata as current: it has everything committed before this broker started. */
  markCurrent(): void {
    this.#isCurrent = true;
    this.#restriction = undefined;
    this.#notify();
  }

  #applied(access: AccessState): AccessState {
    if (this.#enforced === undefined || access.mode !== "open") return access;
    return this.#enforced.getOrInsertComputed(access, () => ({ ...access, mode: "enforce" }));
  }

  #notify(): void {
    for (const callback of this.#callbacks) callback();
  }
}

/** Has no replicas until the broker has entered its cluster. */
function replicasGate(current: () => ReplicaLookup | undefined): ReplicaLookup {
  return {
    lookup: (topic, partition): ReplicaPlace =>
      current()?.lookup(topic, partition) ?? { kind: "unknown" },
    ledPartitions: () => current()?.ledPartitions() ?? [],
    sizesOf: (group) => current()?.sizesOf(group),
    get damagedCount() {
      return current()?.damagedCount ?? 0;
    },
  };
}

/** Knows of no trouble and no connection until the broker has entered its cluster. */
function healthGate(current: () => Health | undefined): Health {
  const none = {
    isDiskFull: false,
    failingCompactionCount: 0,
    underReplicatedInternal: [],
    warnings: [],
    dangers: [],
  };
  return {
    laggingBrokers: (group) => current()?.laggingBrokers(group) ?? [],
    damagedBrokers: (group) => current()?.damagedBrokers(group) ?? [],
    isConnected: (broker) => current()?.isConnected(broker) ?? false,
    mayHaveController: () => current()?.mayHaveController() ?? false,
    ownTroubles: () => current()?.ownTroubles() ?? none,
    ownStore: () => current()?.ownStore(),
  };
}

function notFormed(obstacle: string | undefined): CodedError {
  const message = "the cluster has not formed yet: for that all brokers of `seeds` must run";
  return new CodedError("CLUSTER_NOT_FORMED", obstacle ?? message);
}

function noCoordinator(of = "groups"): CodedError {
  const message = `this broker does not coordinate ${of} yet; try again`;
  return new CodedError("COORDINATOR_NOT_AVAILABLE", message);
}

function transactionsGate(
  current: () => TransactionCoordinator | undefined,
): TransactionCoordinator {
  const open = (): TransactionCoordinator => {
    const coordinator = current();
    if (coordinator === undefined) throw noCoordinator("transactions");
    return coordinator;
  };
  return {
    findCoordinator: async (...request) => open().findCoordinator(...request),
    leadingSinceMs: (transactionalId) => open().leadingSinceMs(transactionalId),
    init: async (request) => open().init(request),
    add: async (request) => open().add(request),
    end: async (request) => open().end(request),
    abort: async (transactionalId, openedAtMs) => open().abort(transactionalId, openedAtMs),
    forget: async (request) => open().forget(request),
    describe: async (transactionalId) => open().describe(transactionalId),
    list: async () => open().list(),
  };
}

/** The group coordinator's gate. */
class CoordinatorGate implements GroupCoordinator {
  readonly #current: () => GroupCoordinator | undefined;

  constructor(current: () => GroupCoordinator | undefined) {
    this.#current = current;
  }

  findCoordinator(groupId: string, options: { readonly timeoutMs: number }) {
    return this.#use((coordinator) => coordinator.findCoordinator(groupId, options));
  }

  get kafkaGroups() {
    const current = this.#current();
    if (current === undefined) throw noCoordinator();
    return current.kafkaGroups;
  }

  openSession(send: Parameters<GroupCoordinator["openSession"]>[0]): MemberSession {
    const current = this.#current();
    if (current !== undefined) return current.openSession(send);
    return {
      handle: () => send({ type: "moved", error: noCoordinator() }),
      close: () => {},
    };
  }

  commitOffsets(commit: CommitRequest) {
    return this.#use((coordinator) => coordinator.commitOffsets(commit));
  }

  fetchOffsets(
    groupId: string,
    partitions: readonly NamedPartitions[] | "all",
    onPending?: PendingRule,
  ) {
    return this.#use((coordinator) => coordinator.fetchOffsets(groupId, partitions, onPending));
  }

  listGroups() {
    return this.#use((coordinator) => coordinator.listGroups());
  }

  describeGroup(groupId: string) {
    return this.#use((coordinator) => coordinator.describeGroup(groupId));
  }

  deleteGroup(...args: Parameters<GroupCoordinator["deleteGroup"]>) {
    return this.#use((coordinator) => coordinator.deleteGroup(...args));
  }

  #use<T>(call: (coordinator: GroupCoordinator) => Promise<T>): Promise<T> {
    const current = this.#current();
    return current === undefined ? Promise.reject(noCoordinator()) : call(current);
  }
}

function scrubGate(scrub: () => Scrub): Scrub {
  return { describe: () => scrub().describe(), startPass: () => scrub().startPass() };
}

function storesGate(stores: () => StoreReplacements): StoreReplacements {
  return {
    replaceStore: async (change) => stores().replaceStore(change),
    checkTakeOver: async (...check) => stores().checkTakeOver(...check),
  };
}
