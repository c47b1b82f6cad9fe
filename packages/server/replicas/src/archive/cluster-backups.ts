import {
  type BackupSource,
  BackupWriter,
  type Bucket,
  type ClockBackup,
  nextClockBackup,
} from "@stratalog/archive";
import { archiveNumbers, isArchived, type MetadataImage, recordsOf } from "@stratalog/metadata";
import type { BackupLag } from "@stratalog/partition";
import type { LocalBroker } from "../local-broker.ts";
import type { ProgressCollector } from "./progress-collector.ts";
import { ProgressRecorder } from "./progress-recorder.ts";

/** Leaves half a minute for the upload. */
const METADATA_PAUSE_MS_MAX = 30_000;
/** A restore repeats the work since a backup of progress, so those are taken often. */
const PROGRESS_BACKUPS_PER_INTERVAL = 10;
export const LATEST_STATE = "the latest settings and offsets of groups";

export interface BackedUpStates {
  /** The committed offsets that this broker coordinates, by partition of the groups' topic. */
  ledOffsets(): ReadonlyMap<number, BackupSource>;
  /** Undefined if the broker's clock keeps no history. */
  knownClocks(): ClockBackup | undefined;
}

/** Backs up what this broker leads of the metadata, the offsets, the progress and the clocks. */
export class ClusterBackups {
  readonly #local: Pick<LocalBroker, "view" | "controller">;
  readonly #bucket: Bucket;
  readonly #states: BackedUpStates;
  readonly #collector: ProgressCollector;
  #progress: ProgressRecorder | undefined;
  #metadata: BackupWriter<MetadataImage> | undefined;
  #clocks: BackupWriter<ClockBackup> | undefined;
  #groups = new Map<number, BackupWriter<unknown>>();
  #storeId: string | undefined;
  #interval: { readonly topics: MetadataImage["topics"]; readonly ms: number } | undefined;

  constructor(
    local: Pick<LocalBroker, "view" | "controller">,
    bucket: Bucket,
    states: BackedUpStates,
    collector: ProgressCollector,
  ) {
    this.#local = local;
    this.#bucket = bucket;
    this.#states = states;
    this.#collector = collector;
  }

  get trouble(): string | undefined {
    const metadata = this.#metadata?.task.trouble;
    if (metadata !== undefined) return `the backup of the metadata fails: ${metadata}`;
    const [groups] = [...this.#groups.values()].flatMap(({ task }) => task.trouble ?? []);
    if (groups !== undefined) return `the backup of the groups' offsets fails: ${groups}`;
    const clocks = this.#clocks?.task.trouble;
    if (clocks !== undefined) return `the backup of the brokers' clocks fails: ${clocks}`;
    const progress = this.#progress?.trouble;
    return progress && `the backup of the progress of groups and queues fails: ${progress}`;
  }

  /** The time of the oldest backup of the metadata; Infinity unless this broker has listed them. */
  get oldestMs(): number {
    return this.#metadata?.oldestMs ?? Infinity;
  }

  /** For every second, while the store is verified. */
  step(): void {
    this.#followStore();
    this.#stepMetadata(Math.min(METADATA_PAUSE_MS_MAX, this.intervalMs));
    this.#stepClocks();
    this.#stepProgress();
    const before = this.#groups;
    this.#groups = new Map();
    for (const [partition, source] of this.#states.ledOffsets()) {
      let writer = before.get(partition);
      if (writer?.term !== source.term) {
        writer = new BackupWriter(this.#bucket, `groups-${partition}`, source.term);
      }
      this.#groups.set(partition, writer);
      writer.step(source, this.intervalMs);
    }
  }

  /** Backs up the metadata and a round of progress now. Undefined unless this is the controller. */
  uploadNow(round?: number): BackupLag | undefined {
    const obstacle = this.#bucket.trouble ?? this.trouble;
    const lag = { lacks: LATEST_STATE, ...(obstacle && { obstacle }) };
    if (!this.#bucket.isVerified) return { target: Number.MAX_SAFE_INTEGER, ...lag };
    this.#followStore();
    this.#stepMetadata(0);
    this.#stepProgress();
    if (this.#progress === undefined) return undefined;
    const { target, isSaved } = this.#progress.uploadNow(round);
    const isComplete = isSaved && this.#metadata?.saved === this.#local.view.image;
    return isComplete ? { target } : { target, ...lag };
  }

  /** A new store has none of the backups that the writers remember. */
  #followStore(): void {
    const storeId = this.#local.view.image.archive?.storeId;
    if (storeId === this.#storeId) return;
    this.#storeId = storeId;
    this.#metadata = undefined;
    this.#progress = undefined;
    this.#clocks = undefined;
    this.#groups.clear();
  }

  #stepClocks(): void {
    const { group } = this.#local.controller;
    if (group?.isLeaderReady !== true) {
      this.#clocks = undefined;
      return;
    }
    const known = this.#states.knownClocks();
    if (known === undefined) return;
    const { term } = group;
    if (this.#clocks?.term !== term) this.#clocks = new BackupWriter(this.#bucket, "clocks", term);
    const source: BackupSource<ClockBackup> = {
      term,
      state: nextClockBackup(this.#clocks.saved, known),
      confirm: () => group.confirmLeadership(),
      contentOf: (backup) => backup,
    };
    // Timestamps of a slow clock can reach the store at any moment, so this series has no pause.
    this.#clocks.step(source, 0);
  }

  #stepProgress(): void {
    const { group } = this.#local.controller;
    if (group?.isLeaderReady !== true) {
      this.#progress = undefined;
      return;
    }
    if (this.#progress?.term !== group.term) {
      this.#progress = new ProgressRecorder(group, this.#collector, this.#bucket);
    }
    this.#progress.step(this.intervalMs / PROGRESS_BACKUPS_PER_INTERVAL);
  }

  #stepMetadata(pauseMs: number): void {
    const { view, controller } = this.#local;
    const { group } = controller;
    if (group?.isLeaderReady !== true) {
      this.#metadata = undefined;
      return;
    }
    const { term } = group;
    if (this.#metadata?.term !== term) {
      this.#metadata = new BackupWriter(this.#bucket, "metadata", term);
    }
    const source: BackupSource<MetadataImage> = {
      term,
      get state() {
        return view.image;
      },
      confirm: () => group.confirmLeadership(),
      contentOf: (image) => ({ records: recordsOf(image) }),
    };
    const { saved } = this.#metadata;
    // The objects of a partition that no backup knows restore nothing.
    const isUrgent = (["nextGroup", "topicIds", "access"] as const).some(
      (of) => saved?.[of] !== view.image[of],
    );
    // Another restore learns from the backup that this cluster needs the objects of an earlier one.
    const hasTakenOver = isTestRestore(saved) && !isTestRestore(view.image);
    this.#metadata.step(source, isUrgent || hasTakenOver ? 0 : pauseMs);
  }

  /** The shortest upload interval of any topic, and at most the default. */
  get intervalMs(): number {
    const { topics } = this.#local.view.image;
    if (this.#interval?.topics === topics) return this.#interval.ms;
    let ms = archiveNumbers({}).uploadIntervalMs;
    for (const { config } of topics.values()) {
      if (isArchived(config)) ms = Math.min(ms, archiveNumbers(config).uploadIntervalMs);
    }
    this.#interval = { topics, ms };
    return ms;
  }
}

function isTestRestore(image: MetadataImage | undefined): boolean {
  return image?.archive?.earlier.some(({ isTakenOver }) => !isTakenOver) === true;
}
