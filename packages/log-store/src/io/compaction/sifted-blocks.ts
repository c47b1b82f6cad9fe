import { CodedError } from "@stratalog/base";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import type { SparseIndex } from "../../core/sparse-index.ts";
import type { CleaningPace } from "../../ports/cleaning-pace.ts";
import { type FileHandle, type FileSystem, FileSystemError } from "../../ports/file-system.ts";
import type { Sieve, SiftedBlock } from "../../ports/sieve.ts";
import type { Segment } from "../segment.ts";

/** Blocks that are being read or sifted at a time, so that disk and sieve work side by side. */
const WINDOW_BLOCKS = 3;

interface SiftingParts {
  readonly fileSystem: FileSystem;
  readonly sieve: Sieve;
  readonly pace: CleaningPace;
}

/** Reads segments backwards and passes them through the sieve. Created by `CleaningRound`. */
export class SiftedBlocks {
  readBytes = 0;
  readonly #parts: SiftingParts;
  readonly #spares: ArrayBuffer[] = [];

  constructor(parts: SiftingParts) {
    this.#parts = parts;
  }

  /** What stays of a segment, its last block first. Rejects with STORAGE_DAMAGED. */
  async *of(segment: Segment): AsyncGenerator<SiftedBlock, void, void> {
    const { fileSystem, pace } = this.#parts;
    const index = await segment.index();
    const file = await fileSystem.open(segment.path, "read").catch((error: unknown) => {
      throw asDamage(error, segment.path);
    });
    const window: Promise<SiftedBlock>[] = [];
    let lastRead: Promise<unknown> = Promise.resolve();
    try {
      for (let end = segment.facts.sizeBytes; end > SEGMENT_HEADER_BYTES; ) {
        const start = blockStart(index, end, pace.sizes().blockBytes);
        await pace.admit(end - start);
        // One read at a time: a sync of the write-ahead log queues behind them at the disk.
        const read = lastRead.then(this.#read.bind(this, file, start, end));
        const sifted = this.#sift(read, `${segment.path} between bytes ${start} and ${end}`);
        // A failure is reported when the block's turn comes.
        sifted.catch(() => {});
        window.push(sifted);
        lastRead = read;
        end = start;
        if (window.length === WINDOW_BLOCKS) yield* window.splice(0, 1);
      }
      yield* window;
    } finally {
      await Promise.allSettled(window);
      await file.close();
    }
  }

  async #read(file: FileHandle, start: number, end: number): Promise<Uint8Array<ArrayBuffer>> {
    const sizeBytes = end - start;
    const spare = this.#spares.pop();
    const fits = spare !== undefined && spare.byteLength >= sizeBytes;
    // Blocks differ in size, so new memory has room for larger ones.
    const block = new Uint8Array(fits ? spare : new ArrayBuffer(2 * sizeBytes), 0, sizeBytes);
    if ((await file.read(block, start)) < sizeBytes) {
      throw new CodedError("STORAGE_DAMAGED", "the file ends too early");
    }
    this.readBytes += sizeBytes;
    return block;
  }

  async #sift(read: Promise<Uint8Array<ArrayBuffer>>, where: string): Promise<SiftedBlock> {
    try {
      const sifted = await this.#parts.sieve.sift(await read);
      this.#spares.push(sifted.spare);
      return sifted;
    } catch (error) {
      throw asDamage(error, where);
    }
  }
}

/** Names the place of an error that means lost bytes. Any other error is returned as it is. */
function asDamage(error: unknown, where: string): unknown {
  const hasCode = CodedError.is(error) || error instanceof FileSystemError;
  if (!hasCode || !["STORAGE_DAMAGED", "EIO", "ENOENT"].includes(error.code)) return error;
  const message = `${where}: ${error.message}; the replica has to be replaced`;
  return new CodedError("STORAGE_DAMAGED", message);
}

/** Frames cannot be read backwards, so a block begins at a row of the index. */
function blockStart(index: SparseIndex, end: number, blockBytes: number): number {
  return index.floorByPosition(end - blockBytes)?.position ?? SEGMENT_HEADER_BYTES;
}
