import { assert, type GroupNumber, present, Semaphore, type Timer } from "@stratalog/base";
import type { SetAsideReplica } from "../core/file-names.ts";
import type { Frame } from "../core/frame.ts";
import type { GroupDescriptor } from "../core/group-descriptor.ts";
import type { GroupChange } from "../core/group-state.ts";
import { CacheSweeper } from "./groups/cache-sweeper.ts";
import { Checkpointer } from "./wal/checkpointer.ts";
import { LogCleaner } from "./compaction/log-cleaner.ts";
import { LogSplitter } from "./compaction/log-splitter.ts";
import { LogCompressor } from "./compression/log-compressor.ts";
import { COPIES_PER_BYTE, DiskReserve, type RecordUrgency } from "./files/disk-reserve.ts";
import { isRefusedAtStop, putWal } from "./wal/checkpoint-store.ts";
import { Leftovers } from "./erasure/leftovers.ts";
import { LogEraser } from "./erasure/log-eraser.ts";
import { FlushScheduler } from "./groups/flush-scheduler.ts";
import type { GroupEntry } from "./groups/group-entry.ts";
import type { GroupLog } from "./groups/group-log.ts";
import { type DropOptions, GroupTable, type RecoveredGroup } from "./groups/group-table.ts";
import { LogCopies } from "./copies/log-copies.ts";
import { LogRepairers } from "./range-repair/log-repairers.ts";
import { type Recovered, Recovery } from "./recovery/recovery.ts";
import { purgeSetAside, keepSetAside } from "./recovery/set-aside.ts";
import type { LogStoreOptions } from "./store-options.ts";
import { type LogStoreStats, statsOf } from "./store-stats.ts";
import { createStoreDependencies, type OpenStoreDependencies } from "./store-dependencies.ts";
import { isDiskFull } from "../ports/file-system.ts";
import { WalBypass } from "./wal/wal-bypass.ts";
import { WalFiles } from "./wal/wal-files.ts";
import { WalWriter } from "./wal/wal-writer.ts";

/**
 * Producers are slowed down when the number of WAL files exceeds this multiple of `walFilesMax`.
 */
const OVERLOAD_FILES_FACTOR = 4;

/**
 * The changes of one group in one `write`. Applied in the order reset, truncateFrom, frames,
 * hardState, membership.
 */
export interface GroupWrite extends GroupChange {
  readonly group: GroupNumber;
  readonly frames: readonly Frame[];
  /** Consumers do not read from a follower, so its large writes skip the page cache. */
  readonly isFollower?: boolean;
}

/**
 * The logs of all groups of one broker: one write-ahead log with group commit, and segments per
 * group. Implements raft-host's `GroupLogStorage` port.
 *
 * Open it once per data directory. It must not be used after `close` or after a call of `onFatal`.
 */
export class LogStore {
  /** Logs that are being filled from other replicas. */
  readonly copies: LogCopies;
  /** Repairs of damaged ranges. */
  readonly repairers: LogRepairers;
  /** What an erasure has to remove or wait for, besides segments. */
  readonly leftovers: Leftovers;
  readonly compressor: LogCompressor;
  readonly splitter: LogSplitter;
  readonly #deps: OpenStoreDependencies;
  readonly #wal: WalWriter;
  readonly #scheduler: FlushScheduler;
  readonly #sweeper: CacheSweeper;
  readonly #reserve: DiskReserve;
  readonly #checkpointer: Checkpointer;
  readonly #groups: ReadonlyMap<number, GroupEntry>;
  readonly #table: GroupTable;
  readonly #purges = new Semaphore(1);
  #recordWrites = 0;
  #bypassedAtCheckpoint = 0;
  #checkpointTimer: Timer | undefined;

  private constructor(
    deps: OpenStoreDependencies,
    { wal, reserve }: { readonly wal: WalWriter; readonly reserve: DiskReserve },
    recovered: Recovered,
    groups: Map<number, GroupEntry>,
  ) {
    this.#deps = deps;
    this.#wal = wal;
    this.#groups = groups;
    const { settings, budget } = deps;
    this.#scheduler = new FlushScheduler({
      ...settings,
      budget,
      durableBatch: () => wal.durableBatch,
      onFatal: deps.fail,
    });
    this.#sweeper = new CacheSweeper(deps, groups);
    this.#reserve = reserve;
    const checkpointer = new Checkpointer({ ...settings, wal, groups });
    this.#checkpointer = checkpointer;
    const { damaged } = recovered;
    this.#table = new GroupTable({ deps, wal, checkpointer, groups, damaged });
    const partial = recovered.copies.map(({ descriptor }) => descriptor);
    this.copies = new LogCopies({ store: deps, table: this.#table, wal, partial });
    this.repairers = new LogRepairers(deps, groups);
    this.leftovers = new Leftovers(deps, wal);
    this.splitter = new LogSplitter(deps, groups);
    this.compressor = new LogCompressor(deps, groups, reserve);
  }

  /**
   * Opens a data directory: recovers every group in it, then begins a new WAL. Rejects with
   * STORAGE_DAMAGED when the directory as a whole cannot be trusted. `groups` lists single damaged
   * groups.
   */
  static async open(options: LogStoreOptions): Promise<LogStore> {
    const deps = createStoreDependencies(options);
    const { settings } = deps;
    const recovered = await new Recovery(deps, deps.point).run();
    const { fileSystem, clock, timers, logger } = settings;
    const reserve: DiskReserve = new DiskReserve({
      ...settings,
      unwrittenBytes: () => wal.queuedBytes + deps.budget.pinnedBytes,
      compressionBytes: (space) => store.compressor.keptBytes(space),
      onLow: () => deps.onLowDisk(),
    });
    const files = new WalFiles({
      fileSystem,
      directory: `${settings.directory}/wal`,
      fileBytes: settings.walFileBytes,
      sparesMax: settings.walFilesMax,
      reserve,
      timers,
      logger,
      nextFileNumber: recovered.nextFileNumber,
    });
    const groups = new Map(recovered.entries.map((entry) => [entry.descriptor.group, entry]));
    const wal = new WalWriter({
      ...recovered,
      files,
      bypass: new WalBypass(settings, groups),
      buffers: deps.resources.buffers,
      clock,
      checkStore: () => assert(!deps.isBroken, "the log store has failed"),
      onDurable: (batch) => deps.onDurable(batch),
      onFatal: deps.fail,
    });
    // The old WAL files may go only once the new WAL's first batch and its checkpoint are durable.
    await wal.writeNow("head");
    const { durableBatch } = wal;
    const checkpoint = putWal({ replayFrom: durableBatch, syncedThrough: durableBatch });
    await settings.keyValue.write([checkpoint], { sync: true });
    for (const fileNumber of recovered.oldFileNumbers) {
      const path = files.pathOf(fileNumber);
      if (recovered.mustKeepOldFiles) await files.quarantine(path);
      else await files.retireUnknown(path);
    }
    deps.point.follow(wal);
    const store: LogStore = new LogStore(deps, { wal, reserve }, recovered, groups);
    deps.onDurable = () => store.#onDurable();
    deps.onDamaged = () => store.#checkpointSoon();
    deps.onLowDisk = () => store.#freeSpace();
    deps.flushSoon = (entry) => store.#scheduler.changed(entry);
    deps.checkpoint = () => store.#checkpointNext();
    deps.resources.pieceBuilder.isDiskFull = () => store.#isDiskFull;
    deps.budget.trim();
    store.#setCheckpointTimer();
    await reserve.start();
    return store;
  }

  /**
   * Every group in the directory, including damaged ones and those whose removal failed on a full
   * disk.
   */
  groups(): readonly RecoveredGroup[] {
    return this.#table.list();
  }

  /** Every batch of the WAL up to this one is synced. The numbers go on across restarts. */
  get syncedBatch(): number {
    return this.#wal.durableBatch;
  }

  /** The log of a group; undefined when the group does not exist or is being dropped. */
  group(group: GroupNumber): GroupLog | undefined {
    const entry = this.#groups.get(group);
    return entry === undefined || entry.isDropped ? undefined : entry.log;
  }

  /** The log of a group that must exist. */
  view(group: GroupNumber): GroupLog {
    const log = this.group(group);
    assert(log !== undefined, () => `no log of group ${group}`);
    return log;
  }

  /** Creates what compacts the log of a group that must exist. A log may have one at a time. */
  openCleaner(group: GroupNumber): LogCleaner {
    return new LogCleaner(this.#entryOf(group), this.#deps, () => this.#isDiskFull);
  }

  /** Creates what carries out the erasure marks in the log of a group that must exist. */
  openEraser(group: GroupNumber): LogEraser {
    return new LogEraser(this.#entryOf(group), this.#deps, this.openCleaner(group));
  }

  #entryOf(group: GroupNumber): GroupEntry {
    return present(this.#groups.get(group), `the log of group ${group}`);
  }

  /**
   * Stores the changes of many groups. They are visible in the groups' logs when this returns.
   * `onDurable` is called once all of them are synced, after the callbacks of earlier calls.
   */
  write(writes: readonly GroupWrite[], onDurable: () => void): void {
    assert(!this.#deps.isClosed, "write to a closed log store");
    const batch = this.#wal.currentBatch;
    const bytesBefore = batch.sizeBytes;
    for (const change of writes) {
      const entry = this.#groups.get(change.group);
      assert(entry !== undefined && !entry.isDropped, () => `no group ${change.group} to write to`);
      entry.state.apply(change, batch);
      if (change.frames.at(-1)?.kind === "data") {
        this.#recordWrites++;
        entry.writer.caching = change.isFollower === true ? "uncached" : "cached";
      }
      const changesLog =
        change.frames.length > 0 || change.reset !== undefined || change.truncateFrom !== undefined;
      if (changesLog || change.membership !== undefined) {
        entry.writer.changed(batch.batch);
        this.#scheduler.changed(entry);
      }
    }
    this.#wal.commit(onDurable);
    this.#reserve.claim(COPIES_PER_BYTE * (batch.sizeBytes - bytesBefore));
  }

  /**
   * Whether producers should be slowed down: the unflushed frames or the WAL's queue exceed
   * `tailCacheBytes`, checkpoints lag behind, or the disk is full or about to be. Replication and
   * votes continue.
   */
  get isOverloaded(): boolean {
    const { budget, settings } = this.#deps;
    return (
      budget.isOverloaded ||
      this.#isDiskFull ||
      this.#reserve.isClaimed ||
      this.#wal.queuedBytes > budget.limitBytes ||
      this.#wal.liveFileCount > settings.walFilesMax * OVERLOAD_FILES_FACTOR
    );
  }

  get #isDiskFull(): boolean {
    return this.#scheduler.isDiskFull || this.#reserve.isReached;
  }

  /**
   * Whether there is room for records after `comingBytes`, which `write` has not got yet. With half
   * of the reserve used, or a full disk, the remaining space is for votes, for work that frees
   * space, and for the records that such work waits for.
   */
  takesRecords(urgency: RecordUrgency = "new", comingBytes = 0): boolean {
    if (this.#scheduler.isDiskFull) return false;
    return this.#reserve.hasRoom(urgency, COPIES_PER_BYTE * comingBytes);
  }

  /** Reads the free space now, so that a disk that another program has filled refuses records. */
  checkFreeSpace(): Promise<void> {
    return this.#reserve.refresh();
  }

  /**
   * Creates a group's log, durable when the promise resolves. Returns the existing log of the same
   * replica. A partial copy of the group is discarded.
   */
  createGroup(descriptor: GroupDescriptor): Promise<GroupLog> {
    if (!this.copies.has(descriptor.group)) return this.#table.create(descriptor);
    return this.copies.discard(descriptor).then(() => this.#table.create(descriptor));
  }

  /**
   * Removes a group, damaged or not, and its files; does nothing when there is none. Durable when
   * the promise resolves. The group may then be created again, under another replica epoch.
   */
  dropGroup(group: GroupNumber, options?: DropOptions): Promise<void> {
    this.leftovers.noteDrop(group);
    return this.#table.drop(group, options);
  }

  /**
   * Deletes the files that `dropGroup` kept with `setAside`, for the replicas that `shouldGo`
   * chooses. Returns those replicas.
   */
  purgeSetAside(
    shouldGo: (replica: SetAsideReplica) => boolean,
  ): Promise<readonly SetAsideReplica[]> {
    return this.#purges.run(() => purgeSetAside(this.#deps.settings, shouldGo));
  }

  /** Keeps the chosen replicas that were set aside until an operator deletes them. */
  keepSetAside(isChosen: (replica: SetAsideReplica) => boolean): Promise<void> {
    return this.#purges.run(() => keepSetAside(this.#deps.settings, isChosen));
  }

  /** Makes a checkpoint now, so that a restart has little to replay. */
  async checkpoint(): Promise<void> {
    await this.#checkpointer.run();
  }

  stats(): LogStoreStats {
    return {
      ...statsOf(this.#deps, this.#wal),
      recordWrites: this.#recordWrites,
      isOverloaded: this.isOverloaded,
      isDiskFull: this.#isDiskFull,
    };
  }

  /**
   * Call this before a stop: from now on no write waits for disk space. Resolves once every write
   * is durable or has failed on a full disk. The `onDurable` of a failed write is never called.
   */
  async drain(): Promise<void> {
    if (!this.#deps.hasFailed) await this.#wal.drain();
  }

  /**
   * Syncs and flushes everything, makes a checkpoint and seals the WAL, so that a start has nothing
   * to replay. Writes that a full disk refused were never acknowledged and are lost, as after a
   * kill.
   */
  async close(): Promise<void> {
    if (this.#deps.isClosed) return;
    this.#deps.isClosed = true;
    this.#checkpointTimer?.cancel();
    this.#sweeper.stop();
    this.#reserve.stop();
    const building = this.#deps.resources.pieceBuilder.stop();
    if (this.#deps.hasFailed) {
      // Nothing can be made durable any more. Everything acknowledged is in the WAL.
      this.#scheduler.stop();
      return;
    }
    try {
      if (await this.#wal.drain()) await this.#seal();
    } catch (error) {
      if (!isDiskFull(error) && !isRefusedAtStop(error)) throw error;
    } finally {
      this.#scheduler.stop();
      await this.#checkpointer.exclusive(() => Promise.resolve());
      for (const { writer } of this.#groups.values()) await writer.drained();
      await building;
      await this.#wal.close();
      await this.#deps.resources.handles.closeAll();
    }
  }

  /**
   * Ends the WAL with a seal, the batch that marks a clean stop. The checkpointer runs twice,
   * because the first call may only join a checkpoint that began before the last writes.
   */
  async #seal(): Promise<void> {
    this.#checkpointer.checkpointSoon();
    await this.#table.dropped();
    this.#scheduler.stop();
    await this.#checkpointer.run();
    await this.#checkpointer.run();
    for (const { writer, isDropped } of this.#groups.values()) if (!isDropped) await writer.trim();
    const isClean = [...this.#groups.values()].every(({ writer }) => !writer.needsCheckpoint);
    await this.#wal.writeNow(isClean ? "complete-seal" : "seal");
  }

  #onDurable(): void {
    this.#scheduler.pump();
    const { bypassedBytes } = this.#wal.stats;
    const { walFilesMax, walFileBytes } = this.#deps.settings;
    // Recovery reads the bypassed bytes too, so they have the same limit as those in the WAL.
    const hasBypassedMuch = bypassedBytes - this.#bypassedAtCheckpoint > walFilesMax * walFileBytes;
    if (hasBypassedMuch || this.#wal.liveFileCount > walFilesMax) this.#checkpointSoon();
  }

  /** The files of dropped segments go with the next checkpoint, which producers may be waiting for. */
  #freeSpace(): void {
    if (this.#deps.isClosed || this.#deps.hasFailed) return;
    if (this.#checkpointer.findRemovable()) this.#checkpointSoon();
    this.compressor.onUrgent();
  }

  async #checkpointNext(): Promise<void> {
    // After a failed sync a checkpoint would vouch for bytes that may be lost.
    if (this.#deps.hasFailed) return;
    await this.#checkpointer.runNext().catch((error: unknown) => {
      this.#deps.fail(error);
      throw error;
    });
  }

  #checkpointSoon(): void {
    this.#bypassedAtCheckpoint = this.#wal.stats.bypassedBytes;
    if (!this.#deps.isClosed) this.#checkpointer.run().catch(this.#deps.fail);
  }

  #setCheckpointTimer(): void {
    const { timers, checkpointIntervalMs } = this.#deps.settings;
    this.#checkpointTimer = timers.after(checkpointIntervalMs, () => {
      if (this.#deps.isClosed || this.#deps.hasFailed) return;
      const needsOne = [...this.#groups.values()].some((entry) => entry.writer.needsCheckpoint);
      if (needsOne || this.#checkpointer.findRemovable()) this.#checkpointSoon();
      this.#setCheckpointTimer();
    });
  }
}
