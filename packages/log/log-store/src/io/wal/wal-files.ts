import type { Logger, Timers } from "@stratalog/base";
import { parseWalFileName, walFileName } from "../../core/file-names.ts";
import { type FileHandle, type FileSystem, isDiskFull } from "../../ports/file-system.ts";
import type { DiskReserve } from "../files/disk-reserve.ts";
import { removeIfThere } from "../files/remove-if-there.ts";

const ZERO_BLOCK_BYTES = 1024 * 1024;
const FULL_DISK_RETRY_MS = 1000;
/** Size of the first file after a start, which limits the time spent filling it with zeros. */
const FIRST_FILE_BYTES_MAX = 4 * 1024 * 1024;
/** On a nearly full disk a file is smaller, but has at least this size. */
const SMALLEST_FILE_BYTES = 256 * 1024;
/** A new file takes at most the free space divided by this: votes and checkpoints need the rest. */
const FREE_DIVISOR = 2;

/**
 * The next file is filled this many times faster than the current one is used up. So it is ready in
 * time, and its writes are spread over many commits.
 */
const FILL_PACE = 2;

/** A file that grew to this many times the configured size is not reused. */
const GROWN_FACTOR = 2;

/** Ends the name of a file that recovery could not trust. Only an operator deletes it. */
export const QUARANTINE_SUFFIX = ".damaged";

/** A WAL file that is open for writing. */
export interface WalFile {
  readonly fileNumber: number;
  readonly path: string;
  /** Its writes are synced. */
  readonly handle: FileHandle;
  /** Allocated bytes, zeros or old content: writing there changes no metadata. */
  readonly capacityBytes: number;
}

/**
 * The files of the WAL directory. Prepares the next file in the background, from zeros or by
 * recycling an old file under a new file number. Syncing a preallocated file costs half as much as
 * syncing one that grows.
 */
export class WalFiles {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #fileBytes: number;
  readonly #sparesMax: number;
  readonly #reserve: Pick<DiskReserve, "hasRoom" | "claim">;
  readonly #timers: Timers;
  readonly #logger: Logger;
  #nextFileNumber: number;
  #next: Promise<WalFile> | undefined;
  readonly #spares: string[] = [];
  /** Files below this number are removed instead of reused. */
  #firstReusable = 0;
  #isNextAwaited = false;
  /** Filling the next file with zeros pauses at this fraction of its size. */
  #filledShareMax = 1;
  #resumeFilling = (): void => {};
  #isClosed = false;
  /**
   * Callbacks of writes that wait for disk space: the next file, and a batch larger than its file.
   */
  readonly #waiting = new Set<() => void>();

  constructor(options: {
    readonly fileSystem: FileSystem;
    readonly directory: string;
    readonly fileBytes: number;
    /**
     * Number of old files to keep for reuse. A reused file need not be filled with zeros, so this
     * should be as many as one checkpoint frees.
     */
    readonly sparesMax: number;
    readonly reserve: Pick<DiskReserve, "hasRoom" | "claim">;
    readonly timers: Timers;
    readonly logger: Logger;
    readonly nextFileNumber: number;
  }) {
    this.#fileSystem = options.fileSystem;
    this.#directory = options.directory;
    this.#fileBytes = options.fileBytes;
    this.#sparesMax = options.sparesMax;
    this.#reserve = options.reserve;
    this.#timers = options.timers;
    this.#logger = options.logger;
    this.#nextFileNumber = options.nextFileNumber;
  }

  /** Numbers of the existing files, ascending. */
  static async listFileNumbers(
    fileSystem: FileSystem,
    directory: string,
  ): Promise<readonly number[]> {
    const names = await fileSystem.list(directory);
    const fileNumbers = names
      .map(parseWalFileName)
      .filter((fileNumber) => fileNumber !== undefined);
    return fileNumbers.toSorted((a, b) => a - b);
  }

  pathOf(fileNumber: number): string {
    return `${this.#directory}/${walFileName(fileNumber)}`;
  }

  /**
   * Returns the next file: the prepared one, or a new small one that takes little time to create.
   */
  async take(): Promise<WalFile> {
    this.#mayFill(1);
    const next = this.#next ?? this.#prepare(Math.min(this.#fileBytes, FIRST_FILE_BYTES_MAX));
    this.#next = undefined;
    return next;
  }

  /**
   * Starts preparing the next file, so that `take` need not wait. It is filled as `used` reports
   * progress.
   */
  prepareNext(): void {
    if (this.#next !== undefined) return;
    this.#mayFill(0);
    const preparing = this.#prepare(this.#fileBytes);
    // `take` returns the rejected promise; until then it must not count as unhandled.
    preparing.catch(() => {});
    this.#next = preparing;
  }

  /** Fills the next file without pauses, and resolves when `take` would not have to wait. */
  async nextIsReady(): Promise<void> {
    this.#isNextAwaited = true;
    this.#resumeFilling();
    try {
      await this.#next;
    } finally {
      this.#isNextAwaited = false;
    }
  }

  /**
   * Removes the spares, and keeps the files that exist now from becoming spares. Returns the number
   * of the first file that has none of their bytes.
   */
  async stopReuse(): Promise<number> {
    const firstReusable = this.#nextFileNumber;
    this.#firstReusable = firstReusable;
    for (const path of this.#spares.splice(0)) await removeIfThere(this.#fileSystem, path);
    return firstReusable;
  }

  /** Reports how much of the current file is used, from 0 to 1. */
  used(share: number): void {
    this.#mayFill(share * FILL_PACE);
  }

  #mayFill(share: number): void {
    this.#filledShareMax = share;
    this.#resumeFilling();
  }

  /**
   * Takes a file that recovery no longer needs, and keeps it as a spare or removes it. A file that
   * grew for a large batch is removed, because many of them would make the WAL exceed its
   * configured size.
   */
  async retire(path: string, sizeBytes: number): Promise<void> {
    const isReusable =
      path >= this.pathOf(this.#firstReusable) &&
      sizeBytes >= this.#fileBytes &&
      sizeBytes < this.#fileBytes * GROWN_FACTOR &&
      this.#spares.length < this.#sparesMax;
    if (isReusable) this.#spares.push(path);
    else await removeIfThere(this.#fileSystem, path);
  }

  /** Retires a file from an earlier run, whose size is read first. */
  async retireUnknown(path: string): Promise<void> {
    const handle = await this.#fileSystem.open(path, "read");
    const sizeBytes = await handle.sizeBytes();
    await handle.close();
    await this.retire(path, sizeBytes);
  }

  /** Renames a file that recovery could not trust, for later analysis. */
  async quarantine(path: string): Promise<void> {
    await this.#fileSystem.rename(path, `${path}${QUARANTINE_SUFFIX}`);
  }

  /** From now on no write waits for disk space: it fails at once on a full disk. */
  stopWaiting(): void {
    this.#isClosed = true;
    this.#resumeFilling();
    for (const wake of this.#waiting) wake();
  }

  async close(): Promise<void> {
    this.stopWaiting();
    const next = await this.#next?.catch(() => undefined);
    await next?.handle.close();
  }

  async #prepare(sizeBytes: number): Promise<WalFile> {
    const fileNumber = this.#nextFileNumber++;
    const path = this.pathOf(fileNumber);
    for (;;) {
      try {
        return await this.#make(fileNumber, path, await this.#affordable(sizeBytes));
      } catch (error) {
        if (!isDiskFull(error)) throw error;
        await removeIfThere(this.#fileSystem, path);
        this.#logger.warn({ path }, "no space for the next WAL file");
        if (!(await this.waitForSpace())) throw error;
      }
    }
  }

  async #affordable(sizeBytes: number): Promise<number> {
    const { freeBytes } = await this.#fileSystem.space(this.#directory);
    const smallestBytes = Math.min(sizeBytes, SMALLEST_FILE_BYTES);
    if (!this.#reserve.hasRoom("awaited", 0)) return smallestBytes;
    return Math.max(smallestBytes, Math.min(sizeBytes, Math.floor(freeBytes / FREE_DIVISOR)));
  }

  /**
   * Waits before the next attempt of a write that failed on a full disk. False once writes must not
   * wait any more.
   */
  async waitForSpace(): Promise<boolean> {
    if (this.#isClosed) return false;
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = this.#timers.after(FULL_DISK_RETRY_MS, wake);
      this.#waiting.add(wake);
    });
    return true;
  }

  async #make(fileNumber: number, path: string, sizeBytes: number): Promise<WalFile> {
    const spare = this.#spares.shift();
    let handle: FileHandle;
    if (spare === undefined) {
      handle = await this.#fileSystem.open(path, "exclusive", "synced");
      try {
        await this.#fillWithZeros(handle, sizeBytes);
      } catch (error) {
        await handle.close();
        throw error;
      }
    } else {
      await this.#fileSystem.rename(spare, path);
      handle = await this.#fileSystem.open(path, "write", "synced");
    }
    // The name must be durable before a batch in the file can be.
    await this.#fileSystem.syncDirectory(this.#directory);
    return { fileNumber, path, handle, capacityBytes: await handle.sizeBytes() };
  }

  /**
   * Each block is synced by itself, so a commit waits for one block at most. The filling stops
   * after `close`, and where records would be refused; a file that is too small is not reused.
   */
  async #fillWithZeros(handle: FileHandle, sizeBytes: number): Promise<void> {
    const zeros = new Uint8Array(Math.min(ZERO_BLOCK_BYTES, sizeBytes));
    for (let position = 0; position < sizeBytes; position += zeros.length) {
      while (
        position > this.#filledShareMax * sizeBytes &&
        !this.#isClosed &&
        !this.#isNextAwaited
      ) {
        await new Promise<void>((resolve) => (this.#resumeFilling = resolve));
      }
      const part = zeros.subarray(0, Math.min(zeros.length, sizeBytes - position));
      if (position > 0 && (this.#isClosed || !this.#reserve.hasRoom("new", part.length))) return;
      this.#reserve.claim(part.length);
      await handle.appendUncached([part], position);
    }
  }
}
