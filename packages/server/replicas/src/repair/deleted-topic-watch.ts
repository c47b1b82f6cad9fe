import {
  afterPeriod,
  type Clock,
  type GroupNumber,
  type Logger,
  slowestWallMs,
  type Timer,
  type Timers,
} from "@stratalog/base";
import {
  chooseToFree,
  type ClusterView,
  DELETED_TOPIC_LIMITS,
  type DeletedTopicImage,
  erasureMsOf,
  purgeCommand,
  type PurgeReason,
  restorableTopics,
  withResults,
} from "@stratalog/metadata";
import type { Controller } from "@stratalog/services";
import type { UnfinishedErasures } from "../erasure/unfinished-erasures.ts";

const INTERVAL_MS = 1_000;
const SUBMIT_TIMEOUT_MS = 3_000;
/** How often the controller asks which erasures of deleted topics are unfinished. */
const REVISION_MS = 10_000;
/** Deleted topics leave this share of a broker's space free, so that fast writers find room. */
const FREE_SHARE = 0.1;
/** A topic that would free less than this share of the missing space is not worth losing for it. */
const HELPFUL_SHARE = 0.01;
/** For this long after a purge, the free space may not show it yet. */
const FREEING_MS = 3_000;

/** This broker's disk. */
interface DiskSpace {
  readonly freeBytes: number;
  /** Producers are refused below this free space. */
  readonly reserveBytes: number;
  /** What all logs of this broker take. */
  readonly logBytes: number;
}

interface DeletedTopicWatchOptions {
  readonly view: ClusterView;
  readonly client: Controller;
  readonly isController: () => boolean;
  /** What this broker's replica of a group takes on the disk; 0 without one. */
  readonly storedBytes: (group: GroupNumber) => number;
  readonly measureDisk: () => Promise<DiskSpace>;
  readonly unfinished: Pick<UnfinishedErasures, "debtOf" | "needsPurge">;
  /** The clock that dates deletions. */
  readonly wallClock: Clock;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Purges the deleted topics that are in this broker's way, because its disk needs the room or an
 * erasure cannot wait. On the controller it also purges those whose day has passed, and notes
 * which erasures a purge would leave in the archive.
 */
export class DeletedTopicWatch {
  readonly #options: DeletedTopicWatchOptions;
  /** When this process first saw each deletion, on the monotonic side of `wallClock`. */
  readonly #seenMs = new WeakMap<DeletedTopicImage["deletion"], number>();
  #timer: Timer | undefined;
  #isPurging = false;
  #freedAtMs = -Infinity;
  #revisedAtMs = -Infinity;

  constructor(options: DeletedTopicWatchOptions) {
    this.#options = options;
    this.#schedule();
  }

  /** What deleted topics take on this broker's disk, and give up when the room is needed. */
  get heldBytes(): number {
    const topics = restorableTopics(this.#options.view.image);
    return topics.reduce((sum, topic) => sum + this.#bytesOf(topic), 0);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #schedule(): void {
    const { view, timers, logger } = this.#options;
    this.#timer = afterPeriod(timers, INTERVAL_MS, () => {
      this.#schedule();
      if (view.image.deletedTopics.size === 0) return;
      void this.#revise();
      if (this.#isPurging) return;
      this.#isPurging = true;
      void this.#round()
        .catch((error: unknown) => logger.debug({ error }, "deleted topics could not be purged"))
        .finally(() => (this.#isPurging = false));
    });
  }

  async #round(): Promise<void> {
    const { view, clock, isController } = this.#options;
    const topics = restorableTopics(view.image);
    // Every broker checks, so that a new controller knows for how long it has seen each deletion.
    const expired = topics.filter((topic) => this.#isExpired(topic));
    if (isController()) await this.#purge(expired, "expired");
    await this.#purge(await this.#stuck(topics), "erasure");
    if (clock.monotonicMs() - this.#freedAtMs < FREEING_MS) return;
    const crowding = this.#crowding(topics, await this.#options.measureDisk());
    await this.#purge(crowding, "disk");
    if (crowding.length > 0) this.#freedAtMs = clock.monotonicMs();
  }

  async #stuck(topics: readonly DeletedTopicImage[]): Promise<readonly DeletedTopicImage[]> {
    const stuck = new Set<DeletedTopicImage>();
    for (const topic of topics.filter(({ config }) => erasureMsOf(config) !== undefined)) {
      for (const group of this.#groupsOf(topic)) {
        // A replica whose marks cannot be read must not hold up the purges of other topics.
        const check = this.#options.unfinished.needsPurge(group, topic.deletion.deletedMs);
        if (await check.catch(() => false)) stuck.add(topic);
      }
    }
    return [...stuck];
  }

  /** Runs beside the purges, which must not wait for a broker that does not answer. */
  async #revise(): Promise<void> {
    const { view, client, clock, isController, unfinished, logger } = this.#options;
    if (!isController() || clock.monotonicMs() - this.#revisedAtMs < REVISION_MS) return;
    this.#revisedAtMs = Infinity;
    const limit = { timeoutMs: SUBMIT_TIMEOUT_MS };
    try {
      for (const topic of restorableTopics(view.image)) {
        const { topicId, deletion } = topic;
        const { dueMs, isSure } = await unfinished.debtOf(topic, limit.timeoutMs);
        if (!isSure || dueMs === deletion.erasureDueMs) continue;
        const { deletedMs } = deletion;
        const due = dueMs !== undefined && { erasureDueMs: dueMs };
        await client.submit({ type: "revise-deletion", topicId, deletedMs, ...due }, limit);
      }
    } catch (error) {
      logger.debug({ error }, "the erasures of deleted topics could not be noted");
    }
    this.#revisedAtMs = clock.monotonicMs();
  }

  async #purge(topics: readonly DeletedTopicImage[], reason: PurgeReason): Promise<void> {
    if (topics.length === 0) return;
    const { client } = this.#options;
    await client.submit(purgeCommand(topics, reason), { timeoutMs: SUBMIT_TIMEOUT_MS });
  }

  #isExpired({ deletion }: DeletedTopicImage): boolean {
    const { wallClock } = this.#options;
    const { keptMs } = DELETED_TOPIC_LIMITS;
    const nowMs = wallClock.monotonicMs();
    const seenMs = this.#seenMs.getOrInsert(deletion, nowMs);
    // The monotonic clock ends the day if a wall clock has dated the deletion far ahead.
    if (nowMs - seenMs >= keptMs) return true;
    if (wallClock.wallMs() - deletion.deletedMs < keptMs) return false;
    // Downtime does not count, because a broker cannot tell it from a clock that was set forward.
    const downtime = wallClock.isSetOnPurpose === true ? "counted" : "ignored";
    const wallMs = slowestWallMs(wallClock, keptMs, downtime, deletion.deletedMs);
    return wallMs - deletion.deletedMs >= keptMs;
  }

  /** The topics that must go so that the disk has twice its reserve free, and a margin. */
  #crowding(topics: readonly DeletedTopicImage[], disk: DiskSpace): readonly DeletedTopicImage[] {
    const { freeBytes, reserveBytes, logBytes } = disk;
    const missingBytes = 2 * reserveBytes + FREE_SHARE * (freeBytes + logBytes) - freeBytes;
    if (missingBytes <= 0) return [];
    const bytesOf = (topic: DeletedTopicImage): number => this.#bytesOf(topic);
    const chosen = chooseToFree(topics, missingBytes, bytesOf);
    const freedBytes = chosen.reduce((sum, topic) => sum + bytesOf(topic), 0);
    // Even the smallest topics go if that ends the shortage, or the refusal of producers.
    const endsRefusals = freeBytes < reserveBytes && freeBytes + freedBytes >= reserveBytes;
    if (freedBytes >= missingBytes || endsRefusals) return chosen;
    return chosen.filter((topic) => bytesOf(topic) >= HELPFUL_SHARE * missingBytes);
  }

  #bytesOf(topic: DeletedTopicImage): number {
    return this.#groupsOf(topic).reduce((sum, group) => sum + this.#options.storedBytes(group), 0);
  }

  #groupsOf(topic: DeletedTopicImage): readonly GroupNumber[] {
    const topics = withResults(this.#options.view.image, topic);
    return topics.flatMap(({ partitions }) => partitions.map(({ group }) => group));
  }
}
