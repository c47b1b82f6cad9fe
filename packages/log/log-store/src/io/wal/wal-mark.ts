import type { Logger, Timer, Timers } from "@stratalog/base";
import { crc32c, readUint32, writeInt32, writeInt64 } from "@stratalog/record-batch";
import { readUint64 } from "../../core/bytes.ts";
import { type FileHandle, type FileSystem, isUnreadable } from "../../ports/file-system.ts";

// Mark file: two slots, 512 bytes apart, written in turn and never synced; big-endian.
//
//   0  4  magic "SMRK"   4  4  CRC-32C of [8, 16)   8  8  every batch up to this one was synced
const MAGIC = 0x534d524b;
const SLOT_BYTES = 16;
const SLOT_DISTANCE = 512;

/** Name of the mark file in the WAL directory. */
export const MARK_FILE = "durable.mark";

/**
 * A mark is written after this long without a new batch. Each batch header confirms the sync of the
 * batch before it, so a mark is needed only when no batch follows. A mark per batch would be half
 * of all disk calls.
 */
const PAUSE_MS = 10;

export interface WalMarkOptions {
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Stores the number of the last synced batch of the write-ahead log (WAL): the mark. Without it,
 * recovery would mistake damage to that batch for an interrupted write. The mark is written within
 * twice `PAUSE_MS` of the last sync, and survives a killed process. After a power cut the mark may
 * be too old, but never too new.
 */
export class WalMark {
  /** The newest valid mark when the file was opened; 0 for none. */
  readonly found: number;
  readonly #handle: FileHandle;
  readonly #timers: Timers;
  readonly #logger: Logger;
  #pause: Timer | undefined;
  #slot = 0;
  /** The last synced batch. */
  #wanted = 0;
  /** The batch in the newest mark. */
  #written = 0;
  #writing: Promise<void> | undefined;

  private constructor(handle: FileHandle, found: number, options: WalMarkOptions) {
    this.found = found;
    this.#handle = handle;
    this.#timers = options.timers;
    this.#logger = options.logger;
  }

  /**
   * Opens or creates the file. An unreadable one is replaced, because it only protects the last
   * batch.
   */
  static async open(
    fileSystem: FileSystem,
    directory: string,
    options: WalMarkOptions,
  ): Promise<WalMark> {
    const path = `${directory}/${MARK_FILE}`;
    const handle = await fileSystem.open(path, "create");
    try {
      return new WalMark(handle, await readMark(handle), options);
    } catch (error) {
      await handle.close();
      if (!isUnreadable(error)) throw error;
      options.logger.warn({ path }, "the disk cannot read the mark of the last synced batch");
      await fileSystem.rename(path, `${path}.damaged`);
      return new WalMark(await fileSystem.open(path, "create"), 0, options);
    }
  }

  /**
   * Records that a batch is synced. The mark is written once no other batch follows for a while.
   */
  write(batch: number): void {
    this.#wanted = Math.max(this.#wanted, batch);
    this.#pause ??= this.#timers.after(PAUSE_MS, () => {
      this.#pause = undefined;
      if (this.#wanted === batch) this.#write();
      else this.write(this.#wanted);
    });
  }

  /** Writes the newest mark and closes the file. */
  async close(): Promise<void> {
    this.#pause?.cancel();
    this.#write();
    await this.#writing;
    await this.#handle.close();
  }

  /** At most one write at a time; it writes the newest mark only. */
  #write(): void {
    this.#writing ??= this.#writeWanted().finally(() => {
      this.#writing = undefined;
    });
  }

  async #writeWanted(): Promise<void> {
    try {
      while (this.#written < this.#wanted) {
        const batch = this.#wanted;
        const slot = new Uint8Array(SLOT_BYTES);
        writeInt32(slot, 0, MAGIC);
        writeInt64(slot, 8, batch);
        writeInt32(slot, 4, crc32c(slot, 8, SLOT_BYTES));
        await this.#handle.write([slot], this.#slot * SLOT_DISTANCE);
        this.#slot = 1 - this.#slot;
        this.#written = batch;
      }
    } catch (error) {
      // A missing mark only weakens the check of the last batch.
      this.#logger.warn({ error }, "the mark of the last synced batch could not be written");
    }
  }
}

async function readMark(handle: FileHandle): Promise<number> {
  const bytes = new Uint8Array(SLOT_DISTANCE + SLOT_BYTES);
  const count = await handle.read(bytes, 0);
  return decodeMark(bytes.subarray(0, count));
}

/** The newest valid mark in the bytes of a mark file; 0 for none. */
export function decodeMark(bytes: Uint8Array): number {
  const count = bytes.length;
  return Math.max(slotValue(bytes, 0, count), slotValue(bytes, SLOT_DISTANCE, count));
}

function slotValue(bytes: Uint8Array, at: number, count: number): number {
  if (at + SLOT_BYTES > count || readUint32(bytes, at) !== MAGIC) return 0;
  if (readUint32(bytes, at + 4) !== crc32c(bytes, at + 8, at + SLOT_BYTES)) return 0;
  return readUint64(bytes, at + 8);
}
