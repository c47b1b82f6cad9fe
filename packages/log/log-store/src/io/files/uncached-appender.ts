import { alignUp } from "../../core/bytes.ts";
import { type FileHandle, FileSystemError } from "../../ports/file-system.ts";
import { type AlignedMemory, DIRECT_BLOCK_BYTES } from "./aligned-memory.ts";

const ZEROS = new Uint8Array(DIRECT_BLOCK_BYTES);

export interface UncachedAppenderOptions {
  readonly memory: AlignedMemory;
  /** The file's ordinary handle. */
  readonly cached: Pick<FileHandle, "read">;
  /** Opens the same file with O_DIRECT. */
  openDirect(): Promise<Pick<FileHandle, "write" | "close">>;
}

/**
 * Appends to one file past the page cache. An append begins with the file's last partial block,
 * which it writes again as the kernel would, and ends with zeros up to a whole block. Callers make
 * one call at a time.
 */
export class UncachedAppender {
  readonly #options: UncachedAppenderOptions;
  #direct: Pick<FileHandle, "write" | "close"> | undefined;
  #isRefused = false;
  /** The last block of the last append, which ended at `#endPosition`. */
  readonly #lastBlock = new Uint8Array(DIRECT_BLOCK_BYTES);
  #endPosition: number | undefined;

  constructor(options: UncachedAppenderOptions) {
    this.#options = options;
  }

  /** False when the caller has to write through the page cache instead. */
  async append(parts: readonly Uint8Array[], position: number): Promise<boolean> {
    if (this.#isRefused) return false;
    const { memory, cached } = this.#options;
    const head = this.#lastBlock.subarray(0, position % DIRECT_BLOCK_BYTES);
    const start = position - head.length;
    const isHeadKnown = this.#endPosition === position;
    this.#endPosition = undefined;
    if (!isHeadKnown && (await cached.read(head, start)) < head.length) return false;
    const end = parts.reduce((sum, part) => sum + part.length, position);
    const slabs = memory.copy([
      head,
      ...parts,
      ZEROS.subarray(0, alignUp(end, DIRECT_BLOCK_BYTES) - end),
    ]);
    if (slabs === undefined) return false;
    try {
      this.#direct ??= await this.#options.openDirect();
      await this.#direct.write(slabs, start);
      this.#lastBlock.set(slabs.at(-1)?.subarray(-DIRECT_BLOCK_BYTES) ?? []);
      this.#endPosition = end;
      return true;
    } catch (error) {
      // Some file systems refuse O_DIRECT when the file is opened, others at the first write.
      const isInvalid = error instanceof FileSystemError && error.code === "EINVAL";
      if (this.#direct !== undefined && !isInvalid) throw error;
      this.#isRefused = isInvalid;
      return false;
    } finally {
      memory.giveBack(slabs);
    }
  }

  /** The file is changed through its ordinary handle, so its last block must be read again. */
  fileChanged(): void {
    this.#endPosition = undefined;
  }

  async close(): Promise<void> {
    await this.#direct?.close();
  }
}
