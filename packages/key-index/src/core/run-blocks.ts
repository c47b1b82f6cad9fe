// A run's postings lie in blocks of 4 KiB: a checksum, the number of bytes in use, then varints.
// 0 is followed by a hash and a posting. Any other number is the distance to the next older posting
// of the same hash. Each block begins with a hash, so it can be read alone.
import { crc32c } from "@stratalog/record-batch";
import { compareHashes, HASH_WORDS, type KeyHash } from "./key-hash.ts";
import type { Posting, PostingCursor } from "./posting.ts";

export const RUN_BLOCK_BYTES = 4_096;

const USED_POSITION = 4;
const HEADER_BYTES = 6;
const ENTRY_BYTES_MAX = 1 + 4 * HASH_WORDS + 8;

/** Bytes of the index that fail their checksum. They are made again from the log. */
export class IndexDamage extends Error {
  override readonly name = "IndexDamage";
}

/** Packs postings into blocks. */
export class BlockPacker {
  /** The first word of each block's first hash. */
  readonly fences: number[] = [];
  readonly #full: Uint8Array[] = [];
  readonly #hash = new Uint32Array(HASH_WORDS);
  #block = new DataView(new ArrayBuffer(RUN_BLOCK_BYTES));
  #used = HEADER_BYTES;
  #posting = 0;
  #isHashWritten = false;

  get fullCount(): number {
    return this.#full.length;
  }

  /** Names the hash of the postings that follow. False when it is that of the last one. */
  begin(hash: KeyHash): boolean {
    if (this.#isHashWritten && compareHashes(hash, this.#hash) === 0) return false;
    for (let word = 0; word < HASH_WORDS; word++) this.#hash[word] = hash[word] as number;
    this.#isHashWritten = false;
    return true;
  }

  /** In the order of a `PostingCursor`. */
  add(posting: Posting): void {
    if (this.#used + ENTRY_BYTES_MAX > RUN_BLOCK_BYTES) this.seal();
    const isFirst = this.#used === HEADER_BYTES;
    if (isFirst) this.fences.push(this.#hash[0] as number);
    if (isFirst || !this.#isHashWritten) {
      this.#isHashWritten = true;
      this.#writeVarint(0);
      for (let word = 0; word < HASH_WORDS; word++) {
        this.#block.setUint32(this.#used, this.#hash[word] as number);
        this.#used += 4;
      }
      this.#writeVarint(posting);
    } else {
      this.#writeVarint(this.#posting - posting);
    }
    this.#posting = posting;
  }

  /** Ends the open block, unless it is empty. */
  seal(): void {
    if (this.#used === HEADER_BYTES) return;
    const bytes = new Uint8Array(this.#block.buffer);
    this.#block.setUint16(USED_POSITION, this.#used);
    this.#block.setUint32(0, checksumOf(bytes, 0, this.fences.length - 1));
    this.#full.push(bytes);
    this.#block = new DataView(new ArrayBuffer(RUN_BLOCK_BYTES));
    this.#used = HEADER_BYTES;
  }

  /** The blocks that were sealed since the last call. */
  takeFull(): readonly Uint8Array[] {
    return this.#full.splice(0);
  }

  #writeVarint(value: number): void {
    let rest = value;
    // A bit operator keeps the low bits of any safe integer, and is much faster than `%`.
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) {
      this.#block.setUint8(this.#used++, (rest & 0x7f) | 0x80);
    }
    this.#block.setUint8(this.#used++, rest);
  }
}

/** Reads consecutive blocks. Throws `IndexDamage` when it reaches one that fails its checksum. */
export class BlockCursor implements PostingCursor {
  readonly hash = new Uint32Array(HASH_WORDS);
  posting: Posting = 0;
  hasSameHash = false;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #firstBlock: number;
  #openedCount = 0;
  #position = 0;
  #end = 0;

  constructor(bytes: Uint8Array, firstBlock: number) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#firstBlock = firstBlock;
  }

  next(): boolean {
    if (this.#position === this.#end && !this.#openBlock()) return false;
    const distance = this.#readVarint();
    this.hasSameHash = distance !== 0;
    if (this.hasSameHash) {
      this.posting -= distance;
      return true;
    }
    for (let word = 0; word < HASH_WORDS; word++) {
      this.hash[word] = this.#view.getUint32(this.#position);
      this.#position += 4;
    }
    this.posting = this.#readVarint();
    return true;
  }

  #openBlock(): boolean {
    const start = this.#openedCount * RUN_BLOCK_BYTES;
    if (start === this.#bytes.length) return false;
    const number = this.#firstBlock + this.#openedCount++;
    if (this.#view.getUint32(start) !== checksumOf(this.#bytes, start, number)) {
      throw new IndexDamage(`block ${number} fails its checksum`);
    }
    this.#position = start + HEADER_BYTES;
    this.#end = start + this.#view.getUint16(start + USED_POSITION);
    return true;
  }

  #readVarint(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 0x80) {
      const byte = this.#bytes[this.#position++] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }
}

/** The blocks from `first` to before `end` may have a hash. */
export function blocksOf(fences: Uint32Array, hash: KeyHash): { first: number; end: number } {
  const word = hash[0] as number;
  return { first: Math.max(0, countBelow(fences, word) - 1), end: countBelow(fences, word + 1) };
}

function countBelow(fences: Uint32Array, word: number): number {
  let low = 0;
  let high = fences.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((fences[middle] as number) < word) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The block's number is part of it, so that a block in the wrong place fails too. */
function checksumOf(bytes: Uint8Array, start: number, number: number): number {
  return (crc32c(bytes, start + USED_POSITION, start + RUN_BLOCK_BYTES) ^ number) >>> 0;
}
