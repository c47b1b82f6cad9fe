import {
  type Clock,
  decodeUtf8,
  encodeUtf8,
  type Logger,
  messageOf,
  type Random,
  Semaphore,
  slowestWallMs,
  type Timers,
} from "@stratalog/base";
import { type ObjectStore, StoreFailure } from "@stratalog/object-store";
import { type BlockTasks, blockTasks } from "@stratalog/record-batch";
import { ARCHIVE_LIMITS, type ArchiveLimits } from "../core/archive-settings.ts";
import { BlockCache } from "./block-cache.ts";
import { UnsettledUploads } from "./unsettled-uploads.ts";

const UPLOADS_MAX = 4;
const UPKEEP_MAX = 8;
const CHECKS_MAX = 2;
const PROBE_MS = 15_000;
const FAILED_PROBE_MS = 2_000;

export interface BucketOptions {
  readonly store: ObjectStore;
  readonly clusterId: string;
  readonly cacheBytes: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** The ids of the clusters that this one was restored from, and under which it may delete. */
  readonly takenOverIds: () => readonly string[];
  /** The id of the store, if it has replaced a lost one. */
  readonly storeId?: () => string | undefined;
  /** False while a second cluster with the same id may be using the store. Default: true. */
  readonly isSoleWriter?: () => boolean;
  /** How far back in time a restore can go. Default: 0. */
  readonly backupRetentionMs?: number;
  /** Default: the work is done in the calling thread. */
  readonly blockTasks?: BlockTasks | undefined;
  readonly limits?: Partial<ArchiveLimits> | undefined;
}

/**
 * A broker's object store, with the cache and the concurrency limits that all partitions share. The
 * object `id` identifies the store. Without that check, uploads to a directory that is not mounted
 * would succeed and be lost.
 */
export class Bucket {
  readonly store: ObjectStore;
  readonly clusterId: string;
  readonly cache: BlockCache;
  readonly blockTasks: BlockTasks;
  readonly limits: ArchiveLimits;
  readonly unsettled: UnsettledUploads;
  /** Limits concurrent uploads, because each holds a whole object in memory. */
  readonly uploads = new Semaphore(UPLOADS_MAX);
  /** Limits listings and deletions, which thousands of new leaders may start at once. */
  readonly upkeep = new Semaphore(UPKEEP_MAX);
  /** Uploads read the log one at a time, so that a backlog leaves the event loop to producers. */
  readonly logReads = new Semaphore(1);
  /** Limits concurrent verification steps, because a deep one holds a whole object in memory. */
  readonly checks = new Semaphore(CHECKS_MAX);
  readonly options: BucketOptions;
  /** For metrics. */
  readonly counts = { uploadedBytes: 0, downloadedBytes: 0 };
  /** Why the last probe failed. */
  trouble: string | undefined;
  /** What the last probe found. */
  #verified: { readonly storeId: string | undefined } | undefined;
  #probeAtMs = -Infinity;
  #probe = { startMs: 0, endMs: 0 };

  constructor(options: BucketOptions) {
    this.options = options;
    this.store = options.store;
    this.clusterId = options.clusterId;
    this.blockTasks = options.blockTasks ?? blockTasks;
    this.limits = { ...ARCHIVE_LIMITS, ...options.limits };
    this.cache = new BlockCache(options.cacheBytes, options.clock);
    this.unsettled = new UnsettledUploads(options.clock, this.limits.lateUploadMs);
  }

  /** Whether the store is this cluster's alone. If not, nothing is uploaded or dropped from a disk. */
  get isVerified(): boolean {
    return this.isIdentified && this.options.isSoleWriter?.() !== false;
  }

  /** Whether the last probe found the cluster's id. */
  get isIdentified(): boolean {
    return this.#verified !== undefined && this.#verified.storeId === this.#storeId;
  }

  get #storeId(): string | undefined {
    return this.options.storeId?.();
  }

  /** How long the last probe took, or has taken so far. */
  get answerMs(): number {
    const { startMs, endMs } = this.#probe;
    return Math.round(Math.min(endMs, this.options.clock.monotonicMs()) - startMs);
  }

  /** Whether deleted objects may live on as old versions. */
  get mayKeepVersions(): boolean {
    return this.store.url.startsWith("s3:");
  }

  get backupRetentionMs(): number {
    return this.options.backupRetentionMs ?? 0;
  }

  /**
   * The backup retention keeps what a restore to any later time needs. Downtime does not count,
   * because a broker cannot tell it from a clock that was set forward meanwhile.
   */
  get restorableSinceMs(): number {
    const { backupRetentionMs: windowMs, options } = this;
    return windowMs === 0 ? Infinity : slowestWallMs(options.clock, windowMs, "ignored") - windowMs;
  }

  /** The cluster ids under which this cluster may delete. */
  get ownedIds(): readonly string[] {
    return [...this.options.takenOverIds(), this.clusterId];
  }

  mayDeleteUnder(clusterId: string): boolean {
    return this.ownedIds.includes(clusterId);
  }

  /**
   * Writes the object `id`. A cluster does this only once, so that it notices if it is later given
   * another store. After a restore or a recovery the store must contain `formerId`, because the
   * older records are there.
   */
  async claim(formerId?: string): Promise<void> {
    if (formerId !== undefined) await this.#checkId(formerId);
    await this.writeId(this.#storeId);
  }

  /**
   * Rejects unless a listing shows the object. With a wrong endpoint, uploads and downloads can
   * work in another folder, and the cluster would take the store for lost once that is corrected.
   */
  async writeId(storeId: string | undefined): Promise<void> {
    const name = idName(this.clusterId, storeId);
    await this.store.put(name, [encodeUtf8(this.clusterId)]);
    const [listed] = await this.store.list(name, { limit: 1 });
    if (listed?.name === name) return;
    const message = `${this.store.url} does not list the object ${name}, which was just written: check that the endpoint names no bucket`;
    throw new StoreFailure("no-bucket", message);
  }

  /** Rejects with a `StoreFailure` if the store does not answer. */
  async hasId(clusterId: string, storeId: string | undefined): Promise<boolean> {
    const bytes = await this.store.get(idName(clusterId, storeId));
    return bytes !== undefined && decodeUtf8(bytes) === clusterId;
  }

  /** Called once a second after the store has been claimed. */
  maintain(): void {
    const { clock } = this.options;
    this.cache.maintain();
    if (clock.monotonicMs() < this.#probeAtMs) return;
    this.#probeAtMs = Infinity;
    const probe = (this.#probe = { startMs: clock.monotonicMs(), endMs: Infinity });
    // The error can be ignored here, because `verify` keeps it in `trouble`.
    const end = (): void => void (probe.endMs = clock.monotonicMs());
    this.verify().then(end, end);
  }

  /** Writes an object, and resolves once it is known to be in the right store. */
  async put(name: string, parts: readonly Uint8Array[], signal?: AbortSignal): Promise<void> {
    try {
      signal?.throwIfAborted();
      await this.unsettled.during(name, () => this.store.put(name, parts, signal));
    } catch (error) {
      // Probe at once, so that all partitions learn of an outage together.
      if (error instanceof StoreFailure && this.#probeAtMs !== Infinity) this.#probeAtMs = 0;
      throw error;
    }
    for (const { length } of parts) this.counts.uploadedBytes += length;
    await this.verify();
  }

  /** Rejects with a `StoreFailure` unless the store answers, and has this cluster's id. */
  async verify(): Promise<void> {
    const storeId = this.#storeId;
    try {
      await this.#checkId(this.clusterId);
      this.#verified = { storeId };
      this.#note(undefined);
    } catch (error) {
      this.#verified = undefined;
      this.#note(messageOf(error));
      throw error;
    }
  }

  async #checkId(clusterId: string): Promise<void> {
    const storeId = this.#storeId;
    if (await this.hasId(clusterId, storeId)) return;
    const message =
      `${this.store.url} lacks the object ${idName(clusterId, storeId)}, which this cluster wrote: check that ` +
      "every broker has the same bucket, or that the directory is mounted and shared. If the " +
      "store is lost, see `strata archive replace --help`";
    throw new StoreFailure("no-bucket", message);
  }

  #note(trouble: string | undefined): void {
    const { clock, logger } = this.options;
    const { url } = this.store;
    if (trouble !== undefined && this.trouble === undefined) {
      logger.warn(
        { url, reason: trouble },
        "the archive cannot be used; records stay on the disks",
      );
    } else if (trouble === undefined && this.trouble !== undefined) {
      logger.info({ url }, "the archive works again");
    }
    this.trouble = trouble;
    this.#probeAtMs = clock.monotonicMs() + (this.isIdentified ? PROBE_MS : FAILED_PROBE_MS);
  }
}

/** The name of the object that identifies a cluster's store. */
export function idName(clusterId: string, storeId: string | undefined): string {
  return storeId === undefined ? `${clusterId}/id` : `${clusterId}/id-${storeId}`;
}
