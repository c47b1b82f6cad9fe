import { type ArchiveLimits, Bucket, RetriedTask } from "@stratalog/archive";
import {
  afterPeriod,
  type Clock,
  type Logger,
  type Random,
  type Timer,
  type Timers,
  type TopicId,
} from "@stratalog/base";
import type { FileSystem } from "@stratalog/log-store";
import { type ControllerCommand, storedTopic } from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";
import type { BlockTasks } from "@stratalog/record-batch";
import type { Controller } from "@stratalog/services";
import type { LocalBroker } from "../local-broker.ts";
import { ArchiveDefault } from "./archive-default.ts";
import { ArchiveDeletions } from "./archive-deletions.ts";
import { type BackedUpStates, ClusterBackups } from "./cluster-backups.ts";
import { FinalBackups } from "./final-backups.ts";
import { LifeSigns, type LifeSignsOptions } from "./life-signs.ts";
import { type ProgressSources, serveProgress } from "./progress-calls.ts";
import { ProgressCollector } from "./progress-collector.ts";
import type { ReplicaArchives } from "./replica-archives.ts";

const TICK_MS = 1_000;
const SUBMIT_TIMEOUT_MS = 5_000;
/** Below this share of free space, archived records leave the disk. */
const FREE_SHARE_MIN = 0.2;

/** An object store. One that has a thread also compresses and opens the archive's blocks there. */
export interface ArchiveStore extends ObjectStore {
  readonly blockTasks?: BlockTasks | undefined;
}

/** A broker's object store, with its settings. */
export interface ConfiguredStore {
  readonly store: ArchiveStore;
  readonly isDefault: boolean | undefined;
  readonly cacheBytes: number;
  /** For how long the objects of a deleted topic stay. */
  readonly deleteDelayMs: number;
  readonly backupRetentionMs: number;
  readonly limits?: Partial<ArchiveLimits> | undefined;
}

export interface BrokerArchiveOptions extends BackedUpStates, LifeSignsOptions {
  readonly clusterId: string;
  readonly configured: ConfiguredStore | undefined;
  readonly controller: Pick<Controller, "submit">;
  readonly progress: ProgressSources;
  readonly disk: {
    readonly fileSystem: Pick<FileSystem, "space">;
    readonly directory: string;
    /** Free bytes below which producers are refused. */
    readonly reserveBytes: number;
  };
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * Watches a broker's object store and its disk, and backs up the state that the broker leads. On
 * the controller's leader it also keeps the metadata in step with the settings, claims the store
 * for the cluster, and removes deleted topics from it.
 */
export class BrokerArchive implements ReplicaArchives {
  readonly clusterId: string;
  readonly bucket: Bucket | undefined;
  readonly finalBackups: FinalBackups;
  readonly default: ArchiveDefault;
  readonly #local: LocalBroker;
  readonly #options: BrokerArchiveOptions;
  readonly #metadata: RetriedTask;
  readonly #space: RetriedTask;
  readonly #backups: ClusterBackups | undefined;
  readonly #signs: LifeSigns | undefined;
  readonly #stopping = new AbortController();
  #deletions: ArchiveDeletions | undefined;
  #isDiskShort = false;
  #timer: Timer | undefined;

  constructor(local: LocalBroker, options: BrokerArchiveOptions) {
    this.#local = local;
    this.#options = options;
    this.clusterId = options.clusterId;
    this.#metadata = new RetriedTask(options);
    this.#space = new RetriedTask(options);
    const takenOverIds = (): readonly string[] =>
      (local.view.image.archive?.earlier ?? [])
        .filter((one) => one.isTakenOver)
        .map((one) => one.clusterId);
    const storeId = () => local.view.image.archive?.storeId;
    const { configured } = options;
    const blockTasks = configured?.store.blockTasks;
    const isSoleWriter = (): boolean => this.#signs?.isSoleWriter === true;
    const ofCluster = { takenOverIds, storeId, isSoleWriter };
    this.bucket = configured && new Bucket({ ...options, ...configured, ...ofCluster, blockTasks });
    this.default = new ArchiveDefault(local, configured);
    serveProgress(local.calls, options.progress);
    const collector = new ProgressCollector(local, options.progress.groupsTopic);
    this.#signs = this.bucket && new LifeSigns(local, this.bucket, options);
    this.#backups = this.bucket && new ClusterBackups(local, this.bucket, options, collector);
    this.finalBackups = new FinalBackups(local, options, this.#backups);
  }

  readonly isDiskShort = (): boolean => this.#isDiskShort;

  readonly firstGenerationOf = (topicId: TopicId): number =>
    storedTopic(this.#local.view.image, topicId)?.firstArchiveGeneration ?? 0;

  /** Aborts when the archive stops. */
  get stopping(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Why this broker cannot use the store, as a sentence. */
  get trouble(): string | undefined {
    const isClaimed = this.#local.view.image.archive?.claimedBy === this.clusterId;
    if (!isClaimed) return this.#metadata.trouble;
    const ofStore = this.bucket?.trouble ?? this.#signs?.trouble;
    return ofStore ?? this.#backups?.trouble ?? this.#deletions?.trouble;
  }

  get warnings(): readonly string[] {
    return this.default.warnings;
  }

  start(): void {
    this.#schedule();
  }

  /** Tells a new cluster of the store at once: its first topic may want it. Never rejects. */
  async announce(): Promise<void> {
    const { change } = this.default;
    if (this.#local.view.image.archive !== undefined || change === undefined) return;
    await this.#metadata.run(() => this.#submit(change));
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#stopping.abort();
    await this.#signs?.stop();
  }

  #schedule(): void {
    this.#timer = afterPeriod(this.#options.timers, TICK_MS, () => {
      this.#schedule();
      this.#tick();
    });
  }

  #tick(): void {
    const { bucket } = this;
    const { archive } = this.#local.view.image;
    const leads = this.#local.controller.group?.role === "leader";
    const change = leads ? this.default.change : undefined;
    if (change !== undefined) this.#metadata.start(() => this.#submit(change));
    if (bucket === undefined || archive === undefined) return;
    this.#space.start(() => this.#measureDisk());
    if (archive.claimedBy === this.clusterId) {
      bucket.maintain();
      this.#signs?.step(this.#backups?.intervalMs ?? Infinity);
    } else if (leads) {
      this.#metadata.start(async () => {
        await bucket.claim(archive.claimedBy);
        await this.#submit({ claimedBy: this.clusterId });
      });
    }
    if (!bucket.isVerified) return;
    if (leads && change === undefined && this.default.hasDueTopics) {
      this.#metadata.start(async () => {
        const backups = await this.default.nextBackups();
        if (backups !== undefined) await this.#submit(backups);
      });
    }
    this.#backups?.step();
    this.#deletions = leads ? (this.#deletions ?? this.#openDeletions(bucket)) : undefined;
    this.#deletions?.step(this.#local.view.image, this.#backups?.oldestMs ?? Infinity);
  }

  #openDeletions(bucket: Bucket): ArchiveDeletions {
    return new ArchiveDeletions({
      bucket,
      delayMs: this.#options.configured?.deleteDelayMs ?? Infinity,
      signal: this.#stopping.signal,
      submit: (change) => this.#submit(change),
    });
  }

  async #submit(change: Omit<Extract<ControllerCommand, { type: "change-archive" }>, "type">) {
    const command = { type: "change-archive", ...change } as const;
    await this.#options.controller.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS });
  }

  async #measureDisk(): Promise<void> {
    const { fileSystem, directory, reserveBytes } = this.#options.disk;
    const { freeBytes, totalBytes } = await fileSystem.space(directory);
    // The reserve is not the log's to use.
    const isShort = freeBytes - reserveBytes < FREE_SHARE_MIN * (totalBytes - reserveBytes);
    if (isShort && !this.#isDiskShort) {
      this.#options.logger.info(
        { freeBytes },
        "the disk is nearly full: archived records are being removed from it",
      );
    }
    this.#isDiskShort = isShort;
  }
}
