// An object of records consists of a head (see `sealed-json.ts`) that lists its blocks, followed by
// those blocks. A block holds whole batches in the form that readers get, and is the unit of a
// download. Each block has its own checksum, because a batch's checksum does not cover its offset.
// A compressed block is one zstd frame. Its size and checksum are those of the stored bytes, because
// zstd does not notice most flipped bits.
import { present, shape, type Shaped } from "@stratalog/base";
import { crc32c } from "@stratalog/record-batch";
import type { ArchivePlace, StoredObject } from "./object-name.ts";
import { damagedObject, sealedBytesOf, sealJson, unsealJson } from "./sealed-json.ts";

/** The version of an object with a compressed block. */
const COMPRESSED_VERSION = 2;
/** More than a full block and the largest batch. No head can make a reader allocate more for one. */
const PLAIN_BYTES_MAX = 64 * 1024 * 1024;

const count = shape.integer(0);
const headShape = shape.object({
  topicId: shape.text,
  partition: count,
  firstOffset: count,
  blocks: shape.list(
    shape.object({
      endOffset: count,
      sizeBytes: count,
      maxTimestampMs: count,
      crc: count,
      /** The size of the batches, if the block is compressed. */
      plainBytes: shape.optional(shape.integer(1, PLAIN_BYTES_MAX)),
    }),
  ),
  /** Each queue's progress at the time of the upload, so that a restore does not rerun all jobs. */
  queues: shape.list(shape.object({ queue: count, doneOffset: count })),
});
type StoredHead = Shaped<typeof headShape>;

export type QueueProgress = StoredHead["queues"];

/** One block in an object's head. It holds the batches after the previous block, to `endOffset`. */
export interface BlockRow extends Readonly<StoredHead["blocks"][number]> {
  readonly position: number;
}

export interface ObjectHead {
  readonly blocks: readonly BlockRow[];
  readonly queues: QueueProgress;
}

/** The size of a block's batches. */
export function plainBytesOf({ plainBytes, sizeBytes }: BlockRow): number {
  return plainBytes ?? sizeBytes;
}

/** Gathers copies of batches into the blocks of one object. */
export class ObjectBuilder {
  /** The size of the batches. */
  sizeBytes = 0;
  maxTimestampMs = 0;
  readonly #blockBytes: number;
  readonly #blocks: { row: StoredHead["blocks"][number]; parts: readonly Uint8Array[] }[] = [];
  #open = { sizeBytes: 0, maxTimestampMs: 0, crc: 0 };
  #openParts: Uint8Array[] = [];

  constructor(blockBytes: number) {
    this.#blockBytes = blockBytes;
  }

  /** Adds batches that end at `endOffset`. `maxTimestampMs` is their largest timestamp. */
  add(batches: readonly Uint8Array[], endOffset: number, maxTimestampMs: number): void {
    const part = new Uint8Array(batches.reduce((sum, { length }) => sum + length, 0));
    let position = 0;
    for (const batch of batches) {
      part.set(batch, position);
      position += batch.length;
    }
    const open = this.#open;
    this.#openParts.push(part);
    this.sizeBytes += part.length;
    this.maxTimestampMs = Math.max(this.maxTimestampMs, maxTimestampMs);
    open.sizeBytes += part.length;
    open.maxTimestampMs = Math.max(open.maxTimestampMs, maxTimestampMs);
    open.crc = crc32c(part, 0, part.length, open.crc);
    if (open.sizeBytes >= this.#blockBytes) this.#closeBlock(endOffset);
  }

  /**
   * Closes the last block, which is empty if the last offsets have no batch. Returns the bytes of
   * each block.
   */
  end(endOffset: number): readonly (readonly Uint8Array[])[] {
    if (this.#blocks.at(-1)?.row.endOffset !== endOffset) this.#closeBlock(endOffset);
    return this.#blocks.map(({ parts }) => parts);
  }

  /** Replaces the block with this number by its compressed form. */
  useFrame(at: number, frame: Uint8Array): void {
    const { row } = present(this.#blocks[at], "a closed block");
    const stored = { sizeBytes: frame.length, crc: crc32c(frame), plainBytes: row.sizeBytes };
    this.#blocks[at] = { row: { ...row, ...stored }, parts: [frame] };
  }

  /** Returns the object's bytes, after `end`. */
  finish(
    { topicId, partition }: ArchivePlace,
    firstOffset: number,
    queues: QueueProgress,
  ): readonly Uint8Array[] {
    const blocks = this.#blocks.map(({ row }) => row);
    const head: StoredHead = { topicId, partition, firstOffset, blocks, queues };
    const isCompressed = blocks.some(({ plainBytes }) => plainBytes !== undefined);
    const sealed = isCompressed ? sealJson(head, COMPRESSED_VERSION) : sealJson(head);
    return [sealed, ...this.#blocks.flatMap(({ parts }) => parts)];
  }

  #closeBlock(endOffset: number): void {
    this.#blocks.push({ row: { ...this.#open, endOffset }, parts: this.#openParts });
    this.#openParts = [];
    this.#open = { sizeBytes: 0, maxTimestampMs: 0, crc: 0 };
  }
}

/** Reads the head from an object's first bytes. Throws STORAGE_DAMAGED. */
export function decodeHead(
  place: ArchivePlace,
  object: StoredObject,
  bytes: Uint8Array,
): ObjectHead {
  const head = unsealJson(object.name, bytes, headShape, COMPRESSED_VERSION);
  const matchesName =
    head.topicId === place.topicId &&
    head.partition === place.partition &&
    head.firstOffset === object.firstOffset &&
    head.blocks.at(-1)?.endOffset === object.endOffset;
  if (!matchesName)
    throw damagedObject(
      object.name,
      "it contains the records of another partition or offset range",
    );
  let position = sealedBytesOf(bytes);
  const blocks = head.blocks.map((row) => {
    position += row.sizeBytes;
    return Object.assign(row, { position: position - row.sizeBytes });
  });
  return { blocks, queues: head.queues };
}

/** Throws STORAGE_DAMAGED unless the bytes match the block's size and checksum. */
export function checkBlock({ name }: StoredObject, row: BlockRow, bytes: Uint8Array): void {
  if (bytes.length === row.sizeBytes && crc32c(bytes) === row.crc) return;
  throw damagedObject(name, `the block at byte ${row.position} fails its checksum`);
}
