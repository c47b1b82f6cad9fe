import { join } from "node:path";
import {
  type FileHandle,
  type FileSystem,
  FileSystemError,
  isUnreadable,
} from "@stratalog/log-store";
import type { RunBlockCache, CachedBlocks } from "../core/run-block-cache.ts";
import { filterMayHave } from "../core/bloom-filter.ts";
import type { KeyHash } from "../core/key-hash.ts";
import { offsetOfPosting, type IndexSpan, type Posting } from "../core/posting.ts";
import { type PlannedRead, planReads } from "../core/read-plan.ts";
import { BlockCursor, blocksOf, IndexDamage, RUN_BLOCK_BYTES } from "../core/run-blocks.ts";
import {
  decodeRunFooter,
  RUN_TRAILER_BYTES,
  type RunInfo,
  type RunFooter,
  runFooterPosition,
} from "../core/run-footer.ts";
import { runName } from "../core/run-plan.ts";

/** Most hashes fit in one or two blocks, so the first read is small and later ones are larger. */
const FIRST_READ_BLOCKS = 2;
const READ_BLOCKS = 64;
/** Bisecting a hash's blocks ends at this many, because one read of them is cheaper. */
const SEEK_BLOCKS = 4;
/** How many reads one call runs concurrently. Other work can run between them. */
const PARALLEL_READS = 4;

/** A search for the postings of one hash. It ends when `found` has `countMax` of them. */
export interface HashSearch {
  readonly hash: KeyHash;
  /** Newest first, except in `findOldest`. */
  readonly found: Posting[];
  readonly countMax: number;
}

/**
 * One run on the disk, with its footer in memory. A broker may have thousands of runs, so the file
 * stays open only while it is in use. Every call may reject with `IndexDamage`.
 */
export class RunFile {
  readonly path: string;
  readonly info: RunInfo;
  readonly sizeBytes: number;
  readonly #fileSystem: FileSystem;
  readonly #footer: RunFooter;
  readonly #cached: CachedBlocks = new Map();
  #handle: Promise<FileHandle> | undefined;
  #readCount = 0;
  #wasRead = false;

  private constructor(fileSystem: FileSystem, path: string, footer: RunFooter, sizeBytes: number) {
    this.#fileSystem = fileSystem;
    this.path = path;
    this.#footer = footer;
    this.info = footer.info;
    this.sizeBytes = sizeBytes;
  }

  static async open(fileSystem: FileSystem, directory: string, span: IndexSpan): Promise<RunFile> {
    const path = join(directory, runName(span));
    const handle = await fileSystem.open(path, "read");
    try {
      const sizeBytes = await handle.sizeBytes();
      if (sizeBytes < RUN_TRAILER_BYTES) throw new IndexDamage("the file has no trailer");
      const trailer = await readWhole(handle, sizeBytes - RUN_TRAILER_BYTES, RUN_TRAILER_BYTES);
      const position = runFooterPosition(trailer, sizeBytes);
      const footer = decodeRunFooter(await readWhole(handle, position, sizeBytes - position));
      if (runName(footer.info) !== runName(span)) throw new IndexDamage("the file is misnamed");
      return new RunFile(fileSystem, path, footer, sizeBytes);
    } finally {
      await handle.close();
    }
  }

  get memoryBytes(): number {
    const { filter, fences } = this.#footer;
    return filter.length + fences.byteLength + this.#cached.size * RUN_BLOCK_BYTES;
  }

  /** Checks the Bloom filter, without reading the disk. There are no false negatives. */
  mayHave(hash: KeyHash, { fromOffset, endOffset }: IndexSpan): boolean {
    const overlaps = fromOffset < this.info.endOffset && endOffset > this.info.fromOffset;
    return overlaps && filterMayHave(this.#footer.filter, hash);
  }

  /**
   * Adds to each search its hash's postings within a span. The hashes must differ. Searches share
   * the reads of their blocks, because a repeated batch has thousands of known message ids.
   */
  async find(
    searches: readonly HashSearch[],
    span: IndexSpan,
    cache?: RunBlockCache,
  ): Promise<void> {
    const reads = planReads(this.#footer.fences, searches, READ_BLOCKS).values();
    const work = async (): Promise<void> => {
      for (const read of reads) await this.#search(read, span, cache);
    };
    // The file may be closed as soon as this call ends, so wait for all reads even if one fails.
    const count = Math.min(PARALLEL_READS, searches.length);
    for (const outcome of await Promise.allSettled(Array.from({ length: count }, work))) {
      if (outcome.status === "rejected") throw outcome.reason;
    }
  }

  /** Adds a hash's postings within a span, oldest first. It may add more than `countMax`. */
  async findOldest({ hash, found, countMax }: HashSearch, span: IndexSpan): Promise<void> {
    const blocks = blocksOf(this.#footer.fences, hash);
    let { end } = await this.#seek(hash, blocks, span.fromOffset);
    while (end > blocks.first && found.length < countMax) {
      const first = Math.max(blocks.first, end - SEEK_BLOCKS);
      const own: HashSearch = { hash, found: [], countMax: Infinity };
      collect(await this.#read(first, end - first), own, first, span);
      for (const posting of own.found.toReversed()) found.push(posting);
      end = first;
    }
  }

  /** Like `find`, from cached blocks alone. If one is missing, it adds nothing and returns false. */
  findCached(search: HashSearch, span: IndexSpan): boolean {
    const foundCount = search.found.length;
    const { first, end } = blocksOf(this.#footer.fences, search.hash);
    for (let block = first; block < end; block++) {
      const bytes = this.#cached.get(block);
      if (bytes === undefined) {
        search.found.length = foundCount;
        return false;
      }
      if (collect(new BlockCursor(bytes, block, true), search, block, span)) break;
    }
    return true;
  }

  /** All postings, some blocks at a time. */
  async *cursors(): AsyncGenerator<BlockCursor, undefined> {
    const blockCount = this.#footer.fences.length;
    for (let block = 0; block < blockCount; block += READ_BLOCKS) {
      yield await this.#read(block, Math.min(READ_BLOCKS, blockCount - block));
    }
  }

  /** Closes the file unless it was read since the last call. */
  async closeIfIdle(): Promise<void> {
    const wasRead = this.#wasRead;
    this.#wasRead = false;
    if (!wasRead && this.#readCount === 0) await this.close();
  }

  /** A later read opens the file again. */
  async close(): Promise<void> {
    const opened = this.#handle;
    this.#handle = undefined;
    // Nothing was written, so a failure loses nothing.
    await opened?.then((handle) => handle.close()).catch(() => {});
  }

  async #search(
    { first, end, searches }: PlannedRead<HashSearch>,
    span: IndexSpan,
    cache?: RunBlockCache,
  ): Promise<void> {
    const [only] = searches;
    if (only === undefined || searches.length > 1) {
      const cursor = await this.#read(first, end - first, cache);
      for (const { search, block } of searches) collect(cursor, search, block, span);
      return;
    }
    // A key may fill many blocks, of which a search for its newest postings needs only the first.
    const { first: start } = await this.#seek(only.search.hash, { first, end }, span.endOffset);
    for (let block = start; block < end;) {
      const count = Math.min(end - block, block === start ? FIRST_READ_BLOCKS : READ_BLOCKS);
      if (collect(await this.#read(block, count, cache), only.search, block, span)) return;
      block += count;
    }
  }

  /**
   * Narrows a hash's blocks to those around an offset. Earlier blocks have only postings at or above
   * it, and later blocks only postings below it.
   */
  async #seek(hash: KeyHash, blocks: { first: number; end: number }, offset: number) {
    let { first, end } = blocks;
    const isInside = this.info.fromOffset < offset && offset < this.info.endOffset;
    while (isInside && end - first > SEEK_BLOCKS) {
      const middle = (first + end) >>> 1;
      const cursor = await this.#read(middle, 1);
      // The block belongs to another hash with the same first word.
      if (!cursor.nextOf(hash, middle)) break;
      if (offsetOfPosting(cursor.postings[cursor.start] as Posting) >= offset) first = middle;
      else end = middle;
    }
    return { first, end };
  }

  async #read(block: number, count: number, cache?: RunBlockCache): Promise<BlockCursor> {
    this.#readCount++;
    this.#wasRead = true;
    const opened = (this.#handle ??= this.#fileSystem.open(this.path, "read"));
    try {
      const handle = await opened.catch((error: unknown) => {
        if (this.#handle === opened) this.#handle = undefined;
        throw error;
      });
      const bytes = await readWhole(handle, block * RUN_BLOCK_BYTES, count * RUN_BLOCK_BYTES);
      cache?.keep(this.#cached, bytes, block);
      return new BlockCursor(bytes, block);
    } finally {
      this.#readCount--;
    }
  }
}

/** Adds a search's postings from `block` on. Returns true when the search is complete. */
function collect(cursor: BlockCursor, search: HashSearch, block: number, span: IndexSpan): boolean {
  const { hash, found, countMax } = search;
  while (cursor.nextOf(hash, block)) {
    for (let at = cursor.start; at < cursor.end; at++) {
      const posting = cursor.postings[at] as Posting;
      const offset = offsetOfPosting(posting);
      if (offset < span.fromOffset) return true;
      if (offset < span.endOffset && found.push(posting) >= countMax) return true;
    }
  }
  return false;
}

async function readWhole(handle: FileHandle, position: number, size: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(size);
  const readBytes = await handle.read(bytes, position).catch((error: unknown) => {
    throw isUnreadable(error)
      ? new IndexDamage("the disk cannot read it", { cause: error })
      : error;
  });
  if (readBytes < size) throw new IndexDamage("the file ends too early");
  return bytes;
}

/** Turns the error for a missing file into `IndexDamage`, and returns other errors unchanged. */
export function asDamage(error: unknown): unknown {
  const isMissing = error instanceof FileSystemError && error.code === "ENOENT";
  return isMissing ? new IndexDamage("the file is missing") : error;
}
