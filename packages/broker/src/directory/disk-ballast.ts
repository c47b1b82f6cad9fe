import {
  afterPeriod,
  CodedError,
  type Logger,
  type Random,
  type Timer,
  type Timers,
} from "@stratalog/base";
import { type FileSystem, FileSystemError, isDiskFull } from "@stratalog/log-store";

/** Name of the file in the data directory. */
export const BALLAST_FILE = "ballast";

const MIB = 1024 * 1024;
const BALLAST_BYTES_MAX = 32 * MIB;
/** The ballast is the reserve divided by this. */
const RESERVE_PART = 8;
/** The margin, which must stay free after every write, is the ballast divided by this. */
const MARGIN_PART = 8;
const CHECK_INTERVAL_MS = 1000;
/** Brokers that stop within seconds are mostly tests, which need no ballast. */
const FIRST_CHECK_MS = 5000;
const BLOCK_BYTES = MIB;
/** Enough to distinguish random bytes from zeros. */
const SAMPLE_BYTES = 64;

export interface DiskBallastOptions {
  readonly fileSystem: FileSystem;
  /** The data directory. */
  readonly directory: string;
  /** The setting `disk.reserve.bytes`; 0 disables the ballast as well. */
  readonly reserveBytes: number;
  /** Awaited before the file is deleted: a log store that knows of the full disk takes no records. */
  readonly onFull: () => Promise<void>;
  readonly random: Random;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * A file of random bytes that is deleted when the disk is completely full.
 * The reserve only limits this broker's own producers. If another program fills the disk,
 * checkpoints have no room, and retention cannot delete segments without a checkpoint. Deleting the
 * ballast gives them that room. The file is created again once there is space.
 */
export class DiskBallast {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #path: string;
  readonly #reserveBytes: number;
  readonly #sizeBytes: number;
  readonly #onFull: () => Promise<void>;
  readonly #random: Random;
  readonly #timers: Timers;
  readonly #logger: Logger;
  #exists = false;
  #isStopped = false;
  #timer: Timer | undefined;
  #checking: Promise<void> = Promise.resolve();
  /** Serializes the checks for room. */
  #reservations: Promise<unknown> = Promise.resolve();
  /** Bytes that `reserve` has granted and that are not written yet. */
  #promisedBytes = 0;
  /** One function per waiting call of `reserve`, which ends its wait early. */
  readonly #wakes = new Set<() => void>();

  constructor(options: DiskBallastOptions) {
    this.#fileSystem = options.fileSystem;
    this.#directory = options.directory;
    this.#path = `${options.directory}/${BALLAST_FILE}`;
    this.#reserveBytes = options.reserveBytes;
    this.#sizeBytes = Math.min(BALLAST_BYTES_MAX, Math.floor(options.reserveBytes / RESERVE_PART));
    this.#onFull = options.onFull;
    this.#random = options.random;
    this.#timers = options.timers;
    this.#logger = options.logger;
  }

  /**
   * Called when the directory exists and before anything in it is opened for writing. Rejects with
   * INVALID_CONFIG when the reserve is more than half of the disk.
   */
  async open(): Promise<void> {
    if (this.#sizeBytes === 0) return;
    const { totalBytes, freeBytes } = await this.#fileSystem.space(this.#directory);
    if (this.#reserveBytes > totalBytes / 2) {
      throw new CodedError(
        "INVALID_CONFIG",
        `disk.reserve.bytes is ${this.#reserveBytes}, more than half of the ${totalBytes} bytes of ` +
          `the disk that ${this.#directory} is on: set it to at most ${Math.floor(totalBytes / 2)}`,
      );
    }
    this.#exists = await this.#isWhole();
    if (this.#exists && freeBytes < this.#marginBytes) await this.#release();
    if (this.#isStopped) return;
    this.#timer = this.#timers.after(FIRST_CHECK_MS, () => this.#checkAndRepeat());
  }

  /**
   * Resolves when this many bytes can be written with a margin. Deletes the ballast if that helps,
   * and waits otherwise. A smaller request may overtake a waiting one: it may be the checkpoint
   * that frees space. The caller calls the returned function once the bytes are written; until then
   * the room is reserved. Rejects with CLOSED after `stop`.
   */
  async reserve(bytes: number): Promise<() => void> {
    if (this.#sizeBytes === 0) return () => {};
    for (let isFirst = true; ; isFirst = false) {
      const checking = this.#reservations.then(() => this.#makeRoom(bytes));
      // The next caller waits for this check to end, not for its result.
      this.#reservations = checking.catch(() => {});
      const { isEnough, freeBytes } = await checking;
      if (isEnough) {
        return () => {
          this.#promisedBytes -= bytes;
        };
      }
      if (this.#isStopped) {
        throw new CodedError("CLOSED", "the broker stops while its disk is full");
      }
      if (isFirst && this.#wakes.size === 0) {
        const fields = { freeBytes, bytes };
        this.#logger.error(fields, "the disk is full: checkpoints wait for space");
      }
      await this.#wait();
    }
  }

  async #makeRoom(bytes: number): Promise<{ isEnough: boolean; freeBytes: number }> {
    for (;;) {
      const { freeBytes } = await this.#fileSystem.space(this.#directory);
      const isEnough = freeBytes >= this.#promisedBytes + bytes + this.#marginBytes;
      if (isEnough) this.#promisedBytes += bytes;
      if (isEnough || !this.#exists) return { isEnough, freeBytes };
      await this.#release();
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    for (const wake of this.#wakes) wake();
    await this.#checking;
  }

  get #marginBytes(): number {
    return Math.floor(this.#sizeBytes / MARGIN_PART);
  }

  #wait(): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#wakes.delete(wake);
        resolve();
      };
      this.#wakes.add(wake);
      this.#timers.after(CHECK_INTERVAL_MS, wake);
    });
  }

  #checkAndRepeat(): void {
    this.#checking = this.#check().catch((error: unknown) => {
      this.#logger.warn({ error }, "the ballast file could not be checked");
    });
    void this.#checking.then(() => {
      if (this.#isStopped) return;
      this.#timer = afterPeriod(this.#timers, CHECK_INTERVAL_MS, () => this.#checkAndRepeat());
    });
  }

  async #check(): Promise<void> {
    const { freeBytes } = await this.#fileSystem.space(this.#directory);
    if (this.#exists) {
      if (freeBytes < this.#marginBytes) await this.#release();
    } else if (freeBytes > this.#reserveBytes + 2 * this.#sizeBytes) {
      await this.#make();
    }
  }

  async #release(): Promise<void> {
    await this.#onFull();
    this.#exists = false;
    try {
      await this.#fileSystem.remove(this.#path);
    } catch (error) {
      if (!(error instanceof FileSystemError && error.code === "ENOENT")) throw error;
    }
    this.#logger.warn({ bytes: this.#sizeBytes }, "the disk is full: the ballast file was deleted");
  }

  /** Whether a complete ballast file exists. Deletes an incomplete one. */
  async #isWhole(): Promise<boolean> {
    if (!(await this.#fileSystem.exists(this.#path))) return false;
    const file = await this.#fileSystem.open(this.#path, "read");
    const sizeBytes = await file.sizeBytes();
    const sample = new Uint8Array(SAMPLE_BYTES);
    await file.read(sample, 0);
    await file.close();
    // Earlier versions wrote zeros.
    if (sizeBytes === this.#sizeBytes && sample.some((byte) => byte !== 0)) return true;
    await this.#fileSystem.remove(this.#path);
    return false;
  }

  /**
   * Writes blocks that differ, so that a file system with compression or deduplication uses the
   * full size: each block is a window on the same random bytes, one byte further on. The file is
   * not synced: if it is too short after a crash, it is created again.
   */
  async #make(): Promise<void> {
    const file = await this.#fileSystem.open(this.#path, "create");
    try {
      const blockCount = Math.ceil(this.#sizeBytes / BLOCK_BYTES);
      const bytes = this.#random.bytes(Math.min(BLOCK_BYTES, this.#sizeBytes) + blockCount);
      for (let index = 0; index < blockCount; index++) {
        if (this.#isStopped) return;
        const position = index * BLOCK_BYTES;
        const length = Math.min(BLOCK_BYTES, this.#sizeBytes - position);
        await file.write([bytes.subarray(index, index + length)], position);
      }
      this.#exists = true;
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      await this.#release();
    } finally {
      await file.close();
    }
  }
}
