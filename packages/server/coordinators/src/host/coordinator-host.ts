import { type BrokerId, replicaIdentity, sleep, withTimeout } from "@stratalog/base";
import type { TopicImage } from "@stratalog/metadata";
import type { GroupListener, RaftGroup } from "@stratalog/raft-host";
import { ReplicatedStateMachine, type StateLog } from "@stratalog/state-machine";
import type { TransactionStatus } from "@stratalog/transactions";
import { coordinatedElsewhere, errorAbout } from "./coordinator-errors.ts";
import type {
  CoordinatorContext,
  CoordinatorKind,
  CoordinatorReplica,
} from "./coordinator-kind.ts";
import { CoordinatorTopic } from "./coordinator-topic.ts";
import { snapshotPrefix } from "./stored-coordinator.ts";

/** One partition of a coordinator's topic, with the log of its replica on this broker. */
export interface CoordinatorPlace {
  readonly topic: Pick<TopicImage, "name" | "partitions">;
  readonly partition: { readonly partition: number; readonly group: number };
  readonly log: StateLog;
}

/** An open replica. Its Raft group is created with `listener`, and then passed to `attach`. */
export interface HostedCoordinator {
  readonly listener: GroupListener;
  /** The group delivers committed frames after this index. */
  readonly appliedIndex: number;
  attach(group: RaftGroup): void;
  admitTransaction?(producerId: number, opened: TransactionStatus): void;
  endTransaction?(producerId: number, decided?: TransactionStatus): Promise<void>;
  /** Saves a snapshot, unless the replica's files are about to be deleted. */
  close(reason: "stop" | "deleted"): Promise<void>;
}

const LEADER_POLL_MS = 25;

/**
 * Runs one kind of coordinator on this broker. Each key belongs to one partition of the kind's
 * internal topic, whose leader is the key's coordinator.
 */
export class CoordinatorHost<Settings, Replica extends CoordinatorReplica = CoordinatorReplica> {
  /** The broker's context, with a logger that names the kind. */
  readonly context: CoordinatorContext;
  readonly settings: Settings;
  readonly #kind: CoordinatorKind<Settings, Replica>;
  readonly #topic: CoordinatorTopic;
  readonly #replicas = new Map<number, Replica>();

  constructor(
    kind: CoordinatorKind<Settings, Replica>,
    context: CoordinatorContext,
    settings: Settings,
  ) {
    const { topic: name, noun } = kind;
    this.context = { ...context, logger: context.logger.child({ part: noun.many }) };
    this.settings = settings;
    this.#kind = kind;
    const partitionCount = kind.partitionCount(settings);
    const wanted = { name, title: `the ${noun.many}' topic`, partitionCount };
    this.#topic = new CoordinatorTopic(wanted, context);
  }

  /** Opens a replica from its snapshot. Rejects with STORAGE_DAMAGED or UNSUPPORTED_VERSION. */
  async open(place: CoordinatorPlace): Promise<HostedCoordinator> {
    const { partition, group } = place.partition;
    const { context, settings } = this;
    const { store, clock, timers, random, logger } = context;
    const untrusted = `the state of ${this.#kind.noun.many} cannot be trusted`;
    const replica = await this.#kind.open({
      partition,
      partitionCount: place.topic.partitions.length,
      group,
      context,
      settings,
      openMachine: (definition) =>
        ReplicatedStateMachine.open({
          definition,
          store,
          keyPrefix: snapshotPrefix(group),
          clock,
          timers,
          random,
          logger,
          dropLogPrefix: (index) => place.log.dropPrefix(index),
          onFatal: (error) => context.onFatal(untrusted, error),
        }),
    });
    this.#replicas.set(partition, replica);
    const { machine } = replica;
    place.log.attachState?.(() => machine.coverLog());
    return {
      listener: machine,
      appliedIndex: machine.appliedIndex,
      attach: (raft) => machine.attach(raft),
      admitTransaction: (producerId, opened) => replica.admitTransaction?.(producerId, opened),
      ...(replica.endTransaction && { endTransaction: replica.endTransaction.bind(replica) }),
      close: async (reason) => {
        if (this.#replicas.get(partition) === replica) this.#replicas.delete(partition);
        replica.stop();
        if (reason === "stop") await machine.saveSnapshot();
        machine.close();
      },
    };
  }

  /** The kind's topic as this broker knows it; undefined before its first use. */
  get topic(): TopicImage | undefined {
    return this.#topic.image;
  }

  /** Creates the topic unless it exists. Rejects with COORDINATOR_NOT_AVAILABLE. */
  ensureTopic(timeoutMs: number): Promise<TopicImage> {
    return this.#topic.ensure(timeoutMs);
  }

  /** The replica of a partition that runs here, in whatever role. */
  replicaOf(partition: number): Replica | undefined {
    return this.#replicas.get(partition);
  }

  /** The replicas that lead here, by partition. */
  leading(): ReadonlyMap<number, Replica> {
    return new Map([...this.#replicas].filter(([, replica]) => isLeading(replica)));
  }

  /** The broker that coordinates a key, as far as this one knows. */
  leaderOf(key: string): BrokerId | undefined {
    const topic = this.#topic.image;
    if (topic === undefined) return undefined;
    const { leaders, brokerId } = this.context;
    const number = this.#kind.partitionOf(key, topic.partitions.length);
    const replica = this.#replicas.get(number);
    if (replica !== undefined) return isLeading(replica) ? brokerId : leaderKnownTo(replica);
    const partition = topic.partitions[number];
    return partition === undefined ? undefined : leaders.leaderOf(partition.group)?.leader;
  }

  /**
   * Waits until a key has a coordinator, and creates the topic on first use. Rejects with
   * COORDINATOR_NOT_AVAILABLE.
   */
  async awaitLeader(key: string, timeoutMs: number): Promise<BrokerId> {
    const { clock, timers } = this.context;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    await this.#topic.ensure(timeoutMs);
    for (;;) {
      const leader = this.leaderOf(key);
      if (leader !== undefined) return leader;
      if (clock.monotonicMs() >= deadlineMs)
        throw coordinatedElsewhere(this.#subject(key), undefined);
      await sleep(timers, LEADER_POLL_MS);
    }
  }

  /** The local replica that coordinates a key. Throws NOT_COORDINATOR or COORDINATOR_NOT_AVAILABLE. */
  find(key: string): Replica {
    const topic = this.#topic.image;
    const replica =
      topic && this.#replicas.get(this.#kind.partitionOf(key, topic.partitions.length));
    if (replica !== undefined && isLeading(replica)) return replica;
    throw coordinatedElsewhere(this.#subject(key), this.leaderOf(key));
  }

  /**
   * `find` and `call` in one. The first call in a cluster creates the topic and waits for its leader,
   * because a client need not have looked for the coordinator. Later calls reach `query`
   * synchronously, and so keep their order.
   */
  async ask<T>(key: string, query: (replica: Replica) => Promise<T>): Promise<T> {
    if (this.#topic.image === undefined) await this.awaitLeader(key, this.context.requestTimeoutMs);
    const replica = this.find(key);
    return await this.call(key, replica, query(replica));
  }

  /**
   * Waits for a replica's answer about a key, or about its whole partition. Rejects with
   * REQUEST_TIMED_OUT, and like `find` when the replica no longer leads.
   */
  async call<T>(
    about: string | { readonly partition: number },
    replica: Replica,
    answer: Promise<T>,
  ): Promise<T> {
    const { timers, requestTimeoutMs: timeoutMs } = this.context;
    const isKey = typeof about === "string";
    const what = `the coordinator of ${isKey ? about : `partition ${about.partition}`}`;
    try {
      return await withTimeout(timers, answer, { timeoutMs, what });
    } catch (error) {
      throw errorAbout(this.#subject(isKey ? about : "*"), error, leaderKnownTo(replica));
    }
  }

  #subject(key: string): string {
    return `${this.#kind.noun.one} ${key}`;
  }
}

/** The broker that leads a replica's partition, as far as the replica knows. */
export function leaderKnownTo({ machine }: CoordinatorReplica): BrokerId | undefined {
  const { leader } = machine.role;
  return leader === undefined ? undefined : replicaIdentity(leader).brokerId;
}

function isLeading({ machine }: CoordinatorReplica): boolean {
  return machine.role.role === "leader";
}
