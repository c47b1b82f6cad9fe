import { CodedError, present, type Semaphore } from "@stratalog/base";
import type { BlockOwner } from "../../core/compression/block-format.ts";
import type { CompressedSizes } from "../../core/compression/block-search.ts";
import { type FileHandle, FileSystemError, isUnreadable } from "../../ports/file-system.ts";
import {
  type FoundTable,
  type ReadStored,
  readBlockTable,
  readPlainBytes,
} from "../compression/read-blocks.ts";

const PAGE_BYTES = 4096;
/** A disk may take seconds for each bad sector, and one with so many is not worth the wait. */
const BAD_PAGES_MAX = 256;

/** Waits until so many bytes may be read or written. A rejection ends the work. */
export type Admit = (sizeBytes: number) => Promise<void>;

/** How a salvage gets at the disk. */
export interface SalvageAccess {
  readonly handles: {
    read<T>(path: string, work: (file: Pick<FileHandle, "readUncached">) => Promise<T>): Promise<T>;
  };
  readonly copyReadSemaphore?: Semaphore;
  /** How many unreadable pages the file may have before it is given up. */
  readonly badPagesMax?: number;
}

/** What a salvage needs to know of a compressed file. */
export type SalvagedBlocks = CompressedSizes & { readonly owner: BlockOwner };

/**
 * Reads what the disk still has of a segment, past the page cache. Unreadable pages, damaged blocks
 * of a compressed file, and bytes that are missing at the end, read as zeros.
 */
export class SalvageReader {
  /** Whether any zeros stand for lost bytes, or the table of a compressed file is damaged. */
  hasLostBytes = false;
  readonly path: string;
  readonly #access: SalvageAccess;
  readonly #compressed: SalvagedBlocks | undefined;
  readonly #admit: Admit;
  readonly #badPages = new Set<number>();
  #table: FoundTable | undefined;
  #memory = new Uint8Array(0);

  constructor(
    access: SalvageAccess,
    file: { readonly path: string; readonly compressed: SalvagedBlocks | undefined },
    admit: Admit = () => Promise.resolve(),
  ) {
    this.path = file.path;
    this.#access = access;
    this.#compressed = file.compressed;
    this.#admit = admit;
  }

  /**
   * Fills `block` with plain bytes from after the header. Rejects with STORAGE_DAMAGED when the file
   * is missing or mostly unreadable.
   */
  async read(block: Uint8Array, position: number): Promise<Uint8Array> {
    if (this.#compressed === undefined) return this.#readInto(block, position);
    const { table } = await this.table();
    const lostPosition = await readPlainBytes(this.readStored, table, block, position);
    this.hasLostBytes ||= lostPosition !== undefined;
    return block;
  }

  /** The table of a compressed file. Fails as `read` does. */
  async table(): Promise<FoundTable> {
    const compressed = present(this.#compressed, "a compressed file");
    this.#table ??= await readBlockTable(this.readStored, compressed.owner, compressed);
    this.hasLostBytes ||= this.#table.state !== "intact";
    return this.#table;
  }

  /** Reads the file as it is stored, and fails as `read` does. */
  readonly readStored: ReadStored = async (position, sizeBytes) => {
    if (this.#memory.length < sizeBytes) this.#memory = new Uint8Array(2 * sizeBytes);
    const block = this.#memory.subarray(0, sizeBytes);
    return sizeBytes === 0 ? block : this.#readInto(block, position);
  };

  async #readInto(block: Uint8Array, position: number): Promise<Uint8Array> {
    await this.#admit(block.length);
    if (await this.#fill(block, position)) return block;
    for (let at = 0; at < block.length;) {
      const number = Math.floor((position + at) / PAGE_BYTES);
      const page = block.subarray(at, (number + 1) * PAGE_BYTES - position);
      if (this.#badPages.has(number) || !(await this.#fill(page, position + at))) {
        page.fill(0);
        this.hasLostBytes = true;
        this.#badPages.add(number);
        const { badPagesMax = BAD_PAGES_MAX } = this.#access;
        if (this.#badPages.size > badPagesMax) throw this.#lost("the disk cannot read it");
      }
      at += page.length;
    }
    return block;
  }

  /** False when the disk cannot read the bytes. */
  async #fill(block: Uint8Array, position: number): Promise<boolean> {
    const { handles, copyReadSemaphore } = this.#access;
    const read = () => handles.read(this.path, (handle) => handle.readUncached(block, position));
    try {
      const count = await (copyReadSemaphore?.run(read) ?? read());
      block.fill(0, count);
      this.hasLostBytes ||= count < block.length;
      return true;
    } catch (error) {
      if (isUnreadable(error)) return false;
      const isMissing = error instanceof FileSystemError && error.code === "ENOENT";
      throw isMissing ? this.#lost("the file is missing") : error;
    }
  }

  #lost(reason: string): CodedError {
    const message = `${this.path}: ${reason}; the replica has to be replaced`;
    return new CodedError("STORAGE_DAMAGED", message);
  }
}
