import {
  brokerId,
  type BrokerId,
  type ClusterId,
  CodedError,
  type FeatureLevels,
  type KeyValueStore,
  type Logger,
  type Random,
  randomUuid,
  sleep,
  type Timers,
} from "@stratalog/base";
import { machineAt, type MetadataImage, STORED_LEVEL } from "@stratalog/metadata";
import type { Calls, PeerHello } from "@stratalog/raft-host";
import type { IdentityStore } from "./broker-identity.ts";
import {
  type FormationRecord,
  loadFormationRecord,
  saveFormationRecord,
} from "./formation-record.ts";
import { FORMATION_STATUS, type FormationStatus } from "./formation-status.ts";
import { nextFormationStep } from "./formation-step.ts";
import type { Seed } from "./seed.ts";

const POLL_MS = 200;
const STATUS_TIMEOUT_MS = 1_000;
/** Calls of `#step` after which a silent caller is forgotten. A live one dials every second. */
const CALLER_STEPS = 15;
/** An obstacle that ends within this many steps, such as a search of the store, is not logged. */
const OBSTACLE_STEPS = 5;
/** Interval at which the same reason for waiting is logged. */
const WAITING_LOG_MS = 10_000;

/** What formation depends on. The peer link already runs and connects to the seeds. */
export interface FormationOptions {
  readonly identity: IdentityStore;
  /** The brokers to ask. They form a cluster if none of them has one. Empty: this broker alone. */
  readonly seeds: readonly Seed[];
  /** The machine that this broker is configured with. */
  readonly machine?: string | undefined;
  /** What this build supports. */
  readonly featureLevels: FeatureLevels;
  /** The newest metadata that the directory has seen. */
  readonly metadata: { readonly image: MetadataImage; readonly isCurrent: boolean };
  readonly calls: Calls;
  /** Whether the handshake with a seed fails. */
  readonly isRejected: (seed: BrokerId) => boolean;
  /** Why no new cluster may form. It is asked at each step that would otherwise form one. */
  readonly obstacle?: (() => string | undefined) | undefined;
  readonly store: KeyValueStore;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** This directory is of the wrong cluster: the broker must stop with this error. */
  onMismatch(error: CodedError): void;
}

/** The cluster that this broker belongs to. */
export interface FormedCluster {
  readonly clusterId: ClusterId;
  /** The first voters of the controller. */
  readonly founders: readonly BrokerId[];
  /** Whether this broker is one of them, with this data directory. */
  readonly isFounder: boolean;
  /** The feature level at which the cluster began. */
  readonly featureLevel: number;
}

/** Finds or forms this broker's cluster. A data directory does this once. */
export class Formation {
  readonly #options: FormationOptions;
  readonly #seedIds: readonly BrokerId[];
  readonly #seedTexts: readonly string[];
  /** Seeds whose last hello (handshake) named another cluster. */
  readonly #foreignSeeds = new Set<BrokerId>();
  /**
   * Brokers of a cluster that dial this one and are no seeds, each with the number of `#step` calls
   * until it is forgotten.
   */
  readonly #callers = new Map<BrokerId, number>();
  #record: FormationRecord | undefined;
  #ownObstacle: string | undefined;
  #obstacle: string | undefined;
  #isStopped = false;
  #isMismatchReported = false;
  #lastWaiting = { why: "", countdown: 0 };

  constructor(options: FormationOptions) {
    this.#options = options;
    const { seeds, identity, calls } = options;
    const own = brokerId(identity.identity.brokerId);
    this.#seedIds = seeds.length === 0 ? [own] : seeds.map((seed) => brokerId(seed.brokerId));
    this.#seedTexts = seeds.map((seed) => `${seed.brokerId}@${seed.host}:${seed.port}`).toSorted();
    FORMATION_STATUS.serve(calls, () => this.#status());
  }

  /**
   * Resolves once this broker durably belongs to a formed cluster. It may wait for other seeds
   * without limit. Rejects with DIRECTORY_UNUSABLE, CLUSTER_ID_MISMATCH, STORAGE_DAMAGED or CLOSED.
   */
  async form(): Promise<FormedCluster> {
    const { store, identity } = this.#options;
    const stored = await loadFormationRecord(store);
    const { clusterId } = identity.identity;
    if (stored !== undefined) {
      // Completes an `#adopt` that crashed between its writes. Rejects if the ids differ.
      await identity.adoptCluster(stored.clusterId);
      return this.#formed(stored);
    }
    if (clusterId !== undefined) {
      const message = `the directory belongs to cluster ${clusterId}, but the record of it is gone`;
      throw new CodedError("STORAGE_DAMAGED", message);
    }
    while (!this.#isStopped) {
      const record = await this.#step();
      if (record !== undefined) return this.#adopt(record);
      await sleep(this.#options.timers, POLL_MS);
    }
    throw new CodedError("CLOSED", "the broker stops before its cluster has formed");
  }

  /** Why the lowest seed forms no cluster although all seeds answer. */
  get obstacle(): string | undefined {
    return this.#obstacle;
  }

  /** Ends a waiting `form`. */
  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Reason why a peer is not of this cluster; undefined when it may connect. Called for every
   * hello.
   */
  checkHello(hello: PeerHello): string | undefined {
    const own = this.#options.identity.identity.clusterId;
    const isCaller = hello.clusterId !== undefined && !this.#seedIds.includes(hello.brokerId);
    if (own === undefined && isCaller) this.#callers.set(hello.brokerId, CALLER_STEPS);
    if (own === undefined || hello.clusterId === undefined || hello.clusterId === own) {
      this.#foreignSeeds.delete(hello.brokerId);
      return undefined;
    }
    const text = `broker ${hello.brokerId} belongs to cluster ${hello.clusterId}, this one to ${own}`;
    // Until the record is loaded, the cluster from before a recovery would count as a foreign one.
    if (this.#record === undefined) return text;
    if (hello.clusterId === this.#record.formerClusterId) {
      return `${text}, which was recovered without it: start it with an empty data directory`;
    }
    if (this.#seedIds.includes(hello.brokerId)) this.#foreignSeeds.add(hello.brokerId);
    if (this.#isOutnumbered()) this.#reportMismatch(`${text}: check seeds and data.dir`);
    else if (this.#isSecondCluster(hello)) this.#reportSecondCluster(text);
    return text;
  }

  /**
   * Whether most brokers that this one knows are seeds of another cluster. Always false once this
   * broker has registered with its own cluster (`isCurrent`).
   */
  #isOutnumbered(): boolean {
    const { image, isCurrent } = this.#options.metadata;
    const known = new Set([...this.#seedIds, ...image.brokers.keys()]);
    return !isCurrent && this.#foreignSeeds.size * 2 > known.size;
  }

  /**
   * Whether this broker has formed a second cluster by mistake: it is alone, and the hello comes
   * from a cluster with other voters. This happens when a broker without seeds loses its directory
   * after others have joined it.
   */
  #isSecondCluster({ registeredStarts = [] }: PeerHello): boolean {
    const { image, isCurrent } = this.#options.metadata;
    const isOther = (id: BrokerId): boolean => id !== this.#options.identity.identity.brokerId;
    const isAlone = ![...this.#seedIds, ...image.brokers.keys()].some(isOther);
    const hasOtherVoters = registeredStarts.some((start) => isOther(start.brokerId));
    return isCurrent && isAlone && hasOtherVoters;
  }

  /**
   * Stops the broker, or only logs if it has non-internal topics: the other cluster may be looking
   * at the wrong address.
   */
  #reportSecondCluster(text: string): void {
    const { identity, metadata, logger } = this.#options;
    const { brokerId: id } = identity.identity;
    const message =
      `${text}, which it formed alone; if broker ${id} has lost its data directory, empty the ` +
      `new one, name the other brokers in seeds, and run \`strata cluster replace ${id}\``;
    const hasTopics = [...metadata.image.topics.values()].some(({ kind }) => kind === "clients");
    if (!hasTopics) this.#reportMismatch(message);
    else if (!this.#isMismatchReported) logger.error({}, message);
    this.#isMismatchReported = true;
  }

  #reportMismatch(message: string): void {
    if (this.#isMismatchReported) return;
    this.#isMismatchReported = true;
    this.#options.onMismatch(new CodedError("CLUSTER_ID_MISMATCH", message));
  }

  async #step(): Promise<FormationRecord | undefined> {
    for (const [caller, stepCount] of this.#callers) {
      if (stepCount === 0) this.#callers.delete(caller);
      else this.#callers.set(caller, stepCount - 1);
    }
    const others = await this.#askOthers();
    const step = nextFormationStep(this.#status(), this.#seedIds, others, [
      ...this.#callers.keys(),
    ]);
    this.#ownObstacle = step.type === "propose" ? this.#options.obstacle?.() : undefined;
    const ofLowest = others.get(brokerId(Math.min(...this.#seedIds)))?.obstacle;
    this.#obstacle = step.type === "wait" ? ofLowest : this.#ownObstacle;
    if (this.#obstacle !== undefined) {
      this.#logWaiting(this.#obstacle, "warn");
      return undefined;
    }
    switch (step.type) {
      case "adopt":
        return step.record;
      case "propose": {
        // `#adopt` stores the id on this broker's disk before any other broker receives it.
        const clusterId = randomUuid(this.#options.random) as ClusterId;
        const { voters, featureLevel } = step;
        return { clusterId, voters, featureLevel };
      }
      case "refuse":
        throw new CodedError("DIRECTORY_UNUSABLE", step.why);
      case "wait":
        // "Does not answer" would mislead when a handshake fails, and the peer link logs that.
        if (!this.#seedIds.some(this.#options.isRejected)) this.#logWaiting(step.why);
        return undefined;
    }
  }

  /** Status of the other seeds and of the callers, without those that do not answer. */
  async #askOthers(): Promise<ReadonlyMap<BrokerId, FormationStatus>> {
    const { calls, identity, logger } = this.#options;
    const statuses = new Map<BrokerId, FormationStatus>();
    const others = [...this.#seedIds, ...this.#callers.keys()].filter(
      (id) => id !== identity.identity.brokerId,
    );
    const ask = async (seed: BrokerId): Promise<void> => {
      try {
        const options = { timeoutMs: STATUS_TIMEOUT_MS };
        const status = await FORMATION_STATUS.ask(calls, seed, undefined, options);
        if (status.brokerId === seed) statuses.set(seed, status);
      } catch (error) {
        logger.debug({ seed, error }, "a seed does not answer");
      }
    };
    await Promise.all(others.map(ask));
    return statuses;
  }

  async #adopt(record: FormationRecord): Promise<FormedCluster> {
    const { store, identity, logger } = this.#options;
    await saveFormationRecord(store, record);
    await identity.adoptCluster(record.clusterId);
    logger.info({ clusterId: record.clusterId }, "joined the cluster");
    return this.#formed(record);
  }

  #formed(record: FormationRecord): FormedCluster {
    this.#record = record;
    const founders = record.voters.map((voter) => voter.brokerId);
    const { directoryId } = this.#options.identity.identity;
    const isFounder = record.voters.some((voter) => voter.directoryId === directoryId);
    const { clusterId, featureLevel = STORED_LEVEL.first } = record;
    return { clusterId, founders, isFounder, featureLevel };
  }

  #status(): FormationStatus {
    const { featureLevels, seeds } = this.#options;
    const { identity } = this.#options.identity;
    const ownSeed = seeds.find((seed) => seed.brokerId === identity.brokerId);
    const machine = this.#options.machine ?? (ownSeed && machineAt(ownSeed.host));
    const formed = this.#record;
    const clusterLevel = this.#options.metadata.image.featureLevel;
    return {
      brokerId: brokerId(identity.brokerId),
      directoryId: identity.directoryId,
      seeds: this.#seedTexts,
      ...(machine !== undefined && { machine }),
      featureLevels,
      ...(clusterLevel > STORED_LEVEL.first && { clusterLevel }),
      ...(this.#ownObstacle !== undefined && { obstacle: this.#ownObstacle }),
      ...(formed === undefined ? {} : { formed }),
    };
  }

  #logWaiting(why: string, level: "info" | "warn" = "info"): void {
    const last = this.#lastWaiting;
    if (why !== last.why) {
      // Only a reason that persists until the next step is logged: the first step runs before any
      // connection exists.
      this.#lastWaiting = { why, countdown: level === "info" ? 1 : OBSTACLE_STEPS };
      return;
    }
    last.countdown -= 1;
    if (last.countdown > 0) return;
    last.countdown = WAITING_LOG_MS / POLL_MS;
    this.#options.logger[level]({ why }, "waiting for the cluster to form");
  }
}
