import { assert, type Clock, CodedError } from "@stratalog/base";
import { INITIAL_HARD_STATE, type StoredHardState } from "../../core/hard-state.ts";
import { encodeWalBatch, WalBatch } from "../../core/wal-batch.ts";
import type { WalRecordTable } from "../../core/wal-records.ts";
import { copiedBytes, WriteParts } from "../../core/write-parts.ts";
import { isDiskFull } from "../../ports/file-system.ts";
import type { BufferPool } from "../files/buffer-pool.ts";
import type { WalBypass } from "./wal-bypass.ts";
import type { WalFile, WalFiles } from "./wal-files.ts";
import type { WalMark } from "./wal-mark.ts";

/** A batch of this size accepts no more records, which bounds the size of one commit. */
const BATCH_BYTES_MAX = 16 * 1024 * 1024;
/** Merging so few parts of a write costs more than it saves. */
const UNMERGED_PARTS_MAX = 8;

/**
 * Purpose of a batch:
 * - commit: records of groups.
 * - head: the empty first batch of a new WAL.
 * - seal: the empty last batch of a clean stop.
 * - complete-seal: a seal after which recovery needs no earlier batch.
 *
 * The first batch of every file and a complete seal also repeat the hard states of all groups, so
 * that recovery can start there.
 */
type BatchKind = "commit" | "head" | "seal" | "complete-seal";

/** A file with batches that recovery may need. */
interface LiveFile {
  readonly file: WalFile;
  readonly firstBatch: number;
}

/** Figures about the WAL since it was opened. */
export interface WalStats {
  syncs: number;
  bytes: number;
  /** Payloads that went to their segments instead. */
  bypassedBytes: number;
  lastSyncMs: number;
  maxSyncMs: number;
  sumSyncMs: number;
}

/**
 * Group commit: all records that arrive while one batch is written and synced become the next
 * batch, with one vectored write and one sync for all groups. Completions run in the order of the
 * writes.
 *
 * Invariant: batch n + 1 is written only after batch n is synced, so a batch proves that all
 * earlier ones are durable.
 */
export class WalWriter {
  readonly #files: WalFiles;
  readonly #mark: WalMark;
  readonly #bypass: Pick<WalBypass, "divert">;
  readonly #buffers: BufferPool;
  readonly #clock: Clock;
  readonly #onDurable: (batch: number) => void;
  readonly #checkStore: () => void;
  readonly #onFatal: (error: unknown) => void;
  readonly #live: LiveFile[] = [];
  readonly #queue: WalBatch[] = [];
  #currentBatch: WalBatch;
  #writing: WalBatch | undefined;
  /** Table of the last written batch, whose memory the next one reuses. */
  #spareTable: WalRecordTable | undefined;
  #loop: Promise<void> | undefined;
  #position = 0;
  /** Files below this number get no further batch. */
  #firstOpenFile = 0;
  #durableBatch: number;
  /** Recovery starts at this batch, the first one of a file. */
  #replayFrom: number;
  #hasFailed = false;
  /** A stop is in progress: writes do not wait for disk space. */
  #isSettling = false;
  /** A write met a full disk during a stop: the unwritten records are abandoned. */
  #hasGivenUp = false;
  /** Rejects the pending calls of `synced`. */
  readonly #waiting = new Set<(error: CodedError) => void>();
  /** Hard states of all groups after `#durableBatch`. */
  readonly #hardStates: Map<number, StoredHardState>;
  readonly stats: WalStats = {
    syncs: 0,
    bytes: 0,
    bypassedBytes: 0,
    lastSyncMs: 0,
    maxSyncMs: 0,
    sumSyncMs: 0,
  };

  constructor(options: {
    readonly files: WalFiles;
    readonly mark: WalMark;
    readonly bypass: Pick<WalBypass, "divert">;
    readonly buffers: BufferPool;
    readonly clock: Clock;
    /** The first batch; all earlier ones are checkpointed. */
    readonly nextBatch: number;
    readonly hardStates: ReadonlyMap<number, StoredHardState>;
    readonly onDurable: (batch: number) => void;
    /** Throws when another write of the store has failed: nothing may be acknowledged then. */
    readonly checkStore: () => void;
    readonly onFatal: (error: unknown) => void;
  }) {
    this.#files = options.files;
    this.#mark = options.mark;
    this.#bypass = options.bypass;
    this.#buffers = options.buffers;
    this.#clock = options.clock;
    this.#onDurable = options.onDurable;
    this.#checkStore = options.checkStore;
    this.#onFatal = options.onFatal;
    this.#durableBatch = options.nextBatch - 1;
    this.#replayFrom = options.nextBatch;
    this.#currentBatch = new WalBatch(options.nextBatch);
    this.#hardStates = new Map(options.hardStates);
  }

  /** The batch that receives new records. */
  get currentBatch(): WalBatch {
    if (this.#currentBatch.sizeBytes >= BATCH_BYTES_MAX) this.#closeCurrentBatch();
    return this.#currentBatch;
  }

  get durableBatch(): number {
    return this.#durableBatch;
  }

  get replayFrom(): number {
    return this.#replayFrom;
  }

  /** Bytes that wait to be written. */
  get queuedBytes(): number {
    let bytes = this.#writing?.sizeBytes ?? 0;
    if (!this.#currentBatch.isEmpty) bytes += this.#currentBatch.sizeBytes;
    for (const batch of this.#queue) bytes += batch.sizeBytes;
    return bytes;
  }

  /** Number of the batch that is being written and synced. */
  get batchUnderWay(): number | undefined {
    return this.#writing?.batch;
  }

  /** Files that recovery would read. */
  get liveFileCount(): number {
    return this.#live.length;
  }

  hardStateOf(group: number): StoredHardState {
    return this.#hardStates.get(group) ?? INITIAL_HARD_STATE;
  }

  /** Registers a group that was created or recovered, so that later files repeat its hard state. */
  addGroup(group: number, hardState: StoredHardState): void {
    this.#hardStates.set(group, hardState);
  }

  /** Runs `task` once all records so far are synced, after all earlier tasks. */
  commit(task: () => void): void {
    this.#currentBatch.completions.push(task);
    // The microtask lets the rest of the current synchronous code join the batch.
    if (!this.#hasFailed) this.#loop ??= Promise.resolve().then(() => this.#run());
  }

  /** Runs `task` once the batch that is being synced is durable; at once when there is none. */
  afterBatchUnderWay(task: () => void): void {
    if (this.#writing === undefined) task();
    else this.#writing.completions.push(task);
  }

  /**
   * Resolves when all records so far are synced. Rejects with CLOSED when a stop abandons them on a
   * full disk.
   */
  synced(): Promise<void> {
    if (this.#hasGivenUp) return Promise.reject(givenUp());
    return new Promise((resolve, reject) => {
      this.#waiting.add(reject);
      this.commit(() => {
        this.#waiting.delete(reject);
        resolve();
      });
    });
  }

  /**
   * Moves on to a file that has no byte of the records so far, and returns its number. The next
   * checkpoint removes the earlier ones. Each file is prepared first, so that no commit waits.
   */
  async leaveFiles(): Promise<number> {
    await this.synced();
    const firstNew = await this.#files.stopReuse();
    const currentNumber = (): number => this.#live.at(-1)?.file.fileNumber ?? 0;
    // The prepared file may be a reused one, so that is left too.
    while (currentNumber() < firstNew) {
      await this.#files.nextIsReady();
      this.#firstOpenFile = Math.min(firstNew, currentNumber() + 1);
      await this.synced();
    }
    return firstNew;
  }

  /**
   * Call this before a stop: writes no longer wait for disk space. Resolves with true once all
   * records so far are synced, or with false when the disk is full. After false, the remaining
   * records are never written or reported as durable.
   */
  async drain(): Promise<boolean> {
    this.#isSettling = true;
    this.#files.stopWaiting();
    if (!this.#hasGivenUp) await this.synced().catch(() => {});
    return !this.#hasGivenUp;
  }

  /**
   * Writes an empty batch, after all queued ones. Use "complete-seal" only when every group is
   * checkpointed.
   */
  async writeNow(kind: BatchKind): Promise<void> {
    await this.#loop;
    this.#closeCurrentBatch();
    const batch = this.#queue.shift();
    assert(batch !== undefined && batch.isEmpty, () => `no batch for the ${kind}`);
    await this.#write(batch, kind);
  }

  #closeCurrentBatch(): void {
    this.#queue.push(this.#currentBatch);
    this.#currentBatch = new WalBatch(this.#currentBatch.batch + 1, this.#spareTable);
    this.#spareTable = undefined;
  }

  async #run(): Promise<void> {
    try {
      while (this.#queue.length > 0 || this.#currentBatch.completions.length > 0) {
        if (this.#queue.length === 0) this.#closeCurrentBatch();
        const batch = this.#queue.shift();
        assert(batch !== undefined, "a batch is queued");
        this.#writing = batch;
        await this.#write(batch, "commit");
        this.#checkStore();
        this.#writing = undefined;
        assert(batch.batch <= this.#durableBatch, "a WAL batch is acknowledged before its sync");
        for (const complete of batch.completions) complete();
      }
      // No later batch proves that the last one was synced, so the mark file records it.
      this.#mark.write(this.#durableBatch);
    } catch (error) {
      this.#hasFailed = true;
      if (this.#isSettling && isDiskFull(error)) this.#giveUp();
      else this.#onFatal(error);
    } finally {
      this.#loop = undefined;
    }
  }

  #giveUp(): void {
    this.#hasGivenUp = true;
    for (const reject of this.#waiting) reject(givenUp());
    this.#waiting.clear();
  }

  async #write(batch: WalBatch, kind: BatchKind): Promise<void> {
    // A stop may abandon a batch on a full disk, and still write its seal.
    assert(
      batch.batch === this.#durableBatch + 1 || this.#isSettling,
      "a WAL batch is written before the previous one is synced",
    );
    const startMs = this.#clock.monotonicMs();
    const { payloadBytes } = batch;
    const diverting = this.#bypass.divert(batch);
    if (diverting !== undefined) await diverting;
    this.#checkStore();
    this.stats.bypassedBytes += payloadBytes - batch.payloadBytes;
    const current = this.#live.at(-1);
    const fits =
      current !== undefined &&
      current.file.fileNumber >= this.#firstOpenFile &&
      this.#position + batch.sizeBytes <= current.file.capacityBytes;
    const file = fits ? current.file : await this.#openNextFile(batch);
    const { parts, sizeBytes } = encodeWalBatch(batch, {
      fileNumber: file.fileNumber,
      syncedThrough: this.#durableBatch,
      replayFrom: kind === "complete-seal" ? batch.batch : this.#replayFrom,
      head: fits && kind !== "complete-seal" ? undefined : this.#hardStates,
      isSeal: kind === "seal" || kind === "complete-seal",
    });
    if (parts.length <= UNMERGED_PARTS_MAX) await this.#writeParts(file, parts);
    else await this.#writeMerged(file, parts);
    this.#count(this.#clock.monotonicMs() - startMs, sizeBytes);
    this.#position += sizeBytes;
    this.#files.used(this.#position / file.capacityBytes);
    this.#durableBatch = batch.batch;
    batch.table.clear();
    this.#spareTable = batch.table;
    for (const { group, hardState } of batch.hardStates) {
      if (hardState === undefined) this.#hardStates.delete(group);
      else this.#hardStates.set(group, hardState);
    }
    this.#onDurable(batch.batch);
  }

  #writeMerged(file: WalFile, parts: readonly Uint8Array[]): Promise<void> {
    const memoryBytes = parts.reduce((sum, part) => sum + copiedBytes(part.length), 0);
    return this.#buffers.lend(memoryBytes, (memory) => {
      const merged = new WriteParts(memory);
      for (const part of parts) merged.add(part);
      return this.#writeParts(file, merged.finish());
    });
  }

  /**
   * Durable when it resolves, because WAL files are opened for synced writes. They skip the page
   * cache, since only a recovery reads them. A batch that is larger than its file makes the file
   * grow. On a full disk the write is retried until there is space, so that votes are not lost.
   */
  async #writeParts(file: WalFile, parts: readonly Uint8Array[]): Promise<void> {
    for (;;) {
      try {
        await file.handle.appendUncached(parts, this.#position);
        return;
      } catch (error) {
        if (!isDiskFull(error) || !(await this.#files.waitForSpace())) throw error;
      }
    }
  }

  async #openNextFile(first: WalBatch): Promise<WalFile> {
    const file = await this.#files.take();
    this.#live.push({ file, firstBatch: first.batch });
    this.#position = 0;
    this.#files.prepareNext();
    return file;
  }

  #count(syncMs: number, bytes: number): void {
    this.stats.syncs++;
    this.stats.bytes += bytes;
    this.stats.lastSyncMs = syncMs;
    this.stats.maxSyncMs = Math.max(this.stats.maxSyncMs, syncMs);
    this.stats.sumSyncMs += syncMs;
  }

  /**
   * The batch at which recovery must start when it needs `neededBatch` and all later ones. It is
   * the first batch of a file.
   */
  replayFromFor(neededBatch: number): number {
    let result = this.#replayFrom;
    for (const { firstBatch } of this.#live) {
      // Recovery cannot start at a batch that is still being written.
      if (firstBatch <= neededBatch && firstBatch <= this.#durableBatch) {
        result = Math.max(result, firstBatch);
      }
    }
    return result;
  }

  /**
   * Retires the files that recovery no longer needs. Call this after a durable checkpoint that
   * makes all batches below `replayFrom` unnecessary.
   */
  async advanceReplayFrom(replayFrom: number): Promise<void> {
    assert(replayFrom <= this.#durableBatch, "recovery would start at an unsynced WAL batch");
    this.#replayFrom = Math.max(this.#replayFrom, replayFrom);
    for (let next = this.#live[1]; next !== undefined; next = this.#live[1]) {
      const oldest = this.#live[0];
      if (oldest === undefined || next.firstBatch > this.#replayFrom) return;
      this.#live.shift();
      const { path, handle } = oldest.file;
      const sizeBytes = await handle.sizeBytes();
      await handle.close();
      await this.#files.retire(path, sizeBytes);
    }
  }

  /** Waits for the batch in progress and closes the files. */
  async close(): Promise<void> {
    await this.#loop;
    for (const { file } of this.#live) await file.handle.close();
    await this.#files.close();
    await this.#mark.close();
  }
}

function givenUp(): CodedError {
  return new CodedError("CLOSED", "the log store closes while its disk is full");
}
