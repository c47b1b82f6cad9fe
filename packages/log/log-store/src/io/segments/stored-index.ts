import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import type { IndexDirectory } from "../../core/index-directory.ts";
import {
  encodeIndexBlock,
  IndexFileParser,
  NO_BLOCKS,
  type RowsVisitor,
  type ValidBlocks,
} from "../../core/index-file.ts";
import type { SparseIndex } from "../../core/sparse-index.ts";
import { type FileHandle, FileSystemError, isUnreadable } from "../../ports/file-system.ts";
import { removeIfThere } from "../files/remove-if-there.ts";
import type { SegmentContext } from "./segment-context.ts";

/** An index file is verified in pieces of this size, each in one turn of the event loop. */
const PIECE_BYTES = 512 * 1024;

/** What an index file holds. */
export interface IndexFileState extends ValidBlocks {
  /** Whether other bytes may follow the valid blocks. */
  readonly hasRest: boolean;
}

export const EMPTY_FILE: IndexFileState = { ...NO_BLOCKS, hasRest: false };
/** A file of which nothing can be used. */
export const UNUSABLE_FILE: IndexFileState = { ...NO_BLOCKS, hasRest: true };

export type ReadMethod = "read" | "readUncached";

/** The index file of a segment. It is never synced, because a scan can rebuild it. */
export class StoredIndex {
  readonly #context: SegmentContext;
  readonly #path: string;
  #isClosed = false;
  #writing: Promise<void> | undefined;

  constructor(context: SegmentContext, path: string) {
    this.#context = context;
    this.#path = path;
  }

  /** Reads and verifies the whole file. A missing one is empty. */
  async verify(
    segment: Pick<SegmentInfo, "identity" | "sizeBytes">,
    visit: RowsVisitor,
    method: ReadMethod = "read",
  ): Promise<IndexFileState> {
    // An open handle would hide that the file was removed or replaced.
    if (method === "readUncached") this.#context.handles.forget(this.#path);
    const parser = new IndexFileParser(segment, visit);
    const fileBytes = (await this.#use((handle) => handle.sizeBytes())) ?? 0;
    for (let goesOn = fileBytes > 0; goesOn;) {
      const { position } = parser;
      const end = Math.min(fileBytes, position + PIECE_BYTES);
      const isValid = await this.#read({ position, end, method }, (piece) => parser.take(piece));
      goesOn = isValid === true && end < fileBytes;
    }
    return { ...parser.valid, hasRest: parser.valid.sizeBytes < fileBytes };
  }

  /** The pages [from, to) in one read; undefined when the file no longer has them. */
  readPages(
    directory: IndexDirectory,
    from: number,
    to: number,
  ): Promise<SparseIndex[] | undefined> {
    const position = directory.positionOf(from);
    return this.#read({ position, end: directory.positionOf(to), method: "read" }, (bytes) => {
      const pages: SparseIndex[] = [];
      for (let page = from; page < to; page++) {
        const start = directory.positionOf(page) - position;
        const end = directory.positionOf(page + 1) - position;
        const rows = directory.decodePage(page, bytes.subarray(start, end));
        if (rows === undefined) return undefined;
        pages.push(rows);
      }
      return pages;
    });
  }

  /**
   * Puts the rows that the file lacks behind its valid blocks. They are taken now, and written once
   * `after` has resolved.
   */
  async append(
    file: IndexFileState,
    rows: SparseIndex,
    { info, after }: { readonly info: SegmentInfo; readonly after?: Promise<void> | undefined },
  ): Promise<IndexFileState> {
    const covered = { coveredBytes: info.sizeBytes, maxTimestamp: info.maxTimestampMs };
    const block = encodeIndexBlock(info, rows, { fromRow: file.rowCount, ...covered });
    const rowCount = rows.count;
    await after;
    if (this.#isClosed) return file;
    // A read that is still opening a missing file would share its failure with this write.
    if (file.sizeBytes === 0) this.#context.handles.forget(this.#path);
    this.#writing = this.#context.handles.write(this.#path, async (handle) => {
      if (file.hasRest || file.sizeBytes === 0) await handle.truncate(file.sizeBytes);
      await handle.write([block], file.sizeBytes);
    });
    await this.#writing;
    return { ...covered, rowCount, sizeBytes: file.sizeBytes + block.length, hasRest: false };
  }

  /** Closes the file. It is not written afterwards. */
  close(): void {
    this.#isClosed = true;
    this.#context.handles.forget(this.#path);
  }

  async remove(): Promise<void> {
    this.close();
    await Promise.allSettled([this.#writing]);
    await removeIfThere(this.#context.fileSystem, this.#path);
  }

  /** Lends bytes of the file to `use`. Undefined when they cannot be read. */
  #read<T>(
    range: { readonly position: number; readonly end: number; readonly method: ReadMethod },
    use: (bytes: Uint8Array) => T,
  ): Promise<T | undefined> {
    const { position, end, method } = range;
    return this.#use((handle) =>
      this.#context.buffers.lend(end - position, async (bytes) =>
        (await handle[method](bytes, position)) === bytes.length ? use(bytes) : undefined,
      ),
    );
  }

  /** Undefined when the file is missing or unreadable. */
  async #use<T>(work: (handle: FileHandle) => Promise<T>): Promise<T | undefined> {
    const { lookupSemaphore, handles } = this.#context;
    try {
      return await lookupSemaphore.run(() => handles.read(this.#path, work));
    } catch (error) {
      const isMissing = error instanceof FileSystemError && error.code === "ENOENT";
      if (isMissing || isUnreadable(error)) return undefined;
      throw error;
    } finally {
      if (this.#isClosed) handles.forget(this.#path);
    }
  }
}
