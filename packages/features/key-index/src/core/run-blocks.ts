// A run stores its postings in blocks of 4 KiB. A block has a checksum, the number of bytes in use,
// and then varints. A 0 is followed by a hash and its newest posting. Any other number is the
// distance to the next older posting of the same hash. Each block begins with a hash, so it can be
// read alone.
import { crc32c } from "@stratalog/record-batch";
import { compareHashes, HASH_WORDS, type KeyHash } from "./key-hash.ts";
import type { Posting, PostingCursor } from "./posting.ts";

export const RUN_BLOCK_BYTES = 4_096;

const USED_POSITION = 4;
const HEADER_BYTES = 6;
const ENTRY_BYTES_MAX = 1 + 4 * HASH_WORDS + 8;
const LAST_ENTRY_POSITION = RUN_BLOCK_BYTES - ENTRY_BYTES_MAX;

/**
 * Thrown when a file of the index is damaged or missing. The index then rebuilds it from the log.
 */
export class IndexDamage extends Error {
  override readonly name = "IndexDamage";
}

/** Packs postings into blocks. */
export class BlockPacker {
  /** The first word of each block's first hash. A search uses these to find its block. */
  readonly fences: number[] = [];
  readonly #full: Uint8Array[] = [];
  readonly #hash = new Uint32Array(HASH_WORDS);
  #block = new DataView(new ArrayBuffer(RUN_BLOCK_BYTES));
  #used = HEADER_BYTES;
  #posting = 0;
  #hashCount = 0;

  /** How many different hashes it has packed. */
  get hashCount(): number {
    return this.#hashCount;
  }

  get fullCount(): number {
    return this.#full.length;
  }

  /** Packs a cursor's current postings up to `end`. Returns whether their hash is a new one. */
  add({ hash, postings, start }: PostingCursor, end: number): boolean {
    const isNew = this.#hashCount === 0 || compareHashes(hash, this.#hash) !== 0;
    if (isNew) {
      this.#hashCount++;
      for (let word = 0; word < HASH_WORDS; word++) this.#hash[word] = hash[word] as number;
    }
    for (let at = start; at < end;) {
      if (this.#used > LAST_ENTRY_POSITION) this.seal();
      const needsHash = this.#used === HEADER_BYTES || (isNew && at === start);
      if (needsHash) this.#writeHash(postings[at++] as number);
      at = this.#writeDistances(postings, at, end);
    }
    return isNew;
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

  #writeHash(posting: Posting): void {
    const block = this.#block;
    if (this.#used === HEADER_BYTES) this.fences.push(this.#hash[0] as number);
    let used = writeVarint(block, this.#used, 0);
    for (let word = 0; word < HASH_WORDS; word++, used += 4) {
      block.setUint32(used, this.#hash[word] as number);
    }
    this.#used = writeVarint(block, used, posting);
    this.#posting = posting;
  }

  /** Writes postings as distances, and returns the index of the first one that did not fit. */
  #writeDistances(postings: Float64Array, start: number, end: number): number {
    const block = this.#block;
    let used = this.#used;
    let newer = this.#posting;
    let at = start;
    for (; at < end && used <= LAST_ENTRY_POSITION; at++) {
      const posting = postings[at] as number;
      used = writeVarint(block, used, newer - posting);
      newer = posting;
    }
    this.#used = used;
    this.#posting = newer;
    return at;
  }
}

/** Returns the position after the varint. */
function writeVarint(block: DataView, position: number, value: number): number {
  let at = position;
  let large = value;
  // Bit operators keep the low bits of any safe integer, but shifts work on only 32 bits.
  for (; large > 0x7fff_ffff; large = Math.floor(large / 0x80)) block.setUint8(at++, large | 0x80);
  let rest = large | 0;
  for (; rest >= 0x80; rest >>= 7) block.setUint8(at++, rest | 0x80);
  block.setUint8(at, rest);
  return at + 1;
}

/** Reads consecutive blocks. Throws `IndexDamage` when it reaches one that fails its checksum. */
export class BlockCursor implements PostingCursor {
  readonly hash = new Uint32Array(HASH_WORDS);
  postings = new Float64Array(8);
  readonly start = 0;
  end = 0;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #firstBlock: number;
  readonly #isChecked: boolean;
  #openedCount = 0;
  #position = 0;
  #blockEnd = 0;

  /** `isChecked`: the blocks are known to be intact. */
  constructor(bytes: Uint8Array, firstBlock: number, isChecked = false) {
    this.#isChecked = isChecked;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#firstBlock = firstBlock;
  }

  next(): boolean {
    if (this.#position === this.#blockEnd && !this.#openBlock()) return false;
    this.#position++;
    for (let word = 0; word < HASH_WORDS; word++) {
      this.hash[word] = this.#view.getUint32(this.#position);
      this.#position += 4;
    }
    this.#readPostings();
    return true;
  }

  /**
   * Advances to the next entry of `hash`, skipping the blocks before `block` without opening them.
   * Returns false if there is none, and leaves the cursor before the first greater hash.
   */
  nextOf(hash: KeyHash, block: number): boolean {
    if (block - this.#firstBlock >= this.#openedCount) {
      this.#openedCount = block - this.#firstBlock;
      this.#position = this.#blockEnd;
    }
    const [bytes, view] = [this.#bytes, this.#view];
    while (this.#position < this.#blockEnd || this.#openBlock()) {
      const start = this.#position + 1;
      const order =
        view.getUint32(start) - (hash[0] as number) ||
        view.getUint32(start + 4) - (hash[1] as number) ||
        view.getUint32(start + 8) - (hash[2] as number);
      if (order >= 0) return order === 0 && this.next();
      // The first posting may be 0. After it, a zero byte can only be the start of the next hash.
      let position = start + 4 * HASH_WORDS + 1;
      while (position < this.#blockEnd && bytes[position] !== 0) position++;
      this.#position = position;
    }
    return false;
  }

  /** Reads postings up to the next hash or the end of the block. */
  #readPostings(): void {
    const bytes = this.#bytes;
    let { postings } = this;
    let position = this.#position;
    let count = 0;
    do {
      let byte = bytes[position++] as number;
      let value = byte & 0x7f;
      for (let scale = 0x80; byte >= 0x80; scale *= 0x80) {
        byte = bytes[position++] as number;
        value += (byte & 0x7f) * scale;
      }
      if (count === postings.length) postings = this.#grow();
      postings[count] = count === 0 ? value : (postings[count - 1] as number) - value;
      count++;
    } while (position < this.#blockEnd && bytes[position] !== 0);
    this.#position = position;
    this.end = count;
  }

  #grow(): Float64Array<ArrayBuffer> {
    const larger = new Float64Array(8 * this.postings.length);
    larger.set(this.postings);
    this.postings = larger;
    return larger;
  }

  #openBlock(): boolean {
    const start = this.#openedCount * RUN_BLOCK_BYTES;
    if (start === this.#bytes.length) return false;
    const number = this.#firstBlock + this.#openedCount++;
    if (
      !this.#isChecked &&
      this.#view.getUint32(start) !== checksumOf(this.#bytes, start, number)
    ) {
      throw new IndexDamage(`block ${number} fails its checksum`);
    }
    this.#position = start + HEADER_BYTES;
    this.#blockEnd = start + this.#view.getUint16(start + USED_POSITION);
    return true;
  }
}

/** Returns the range of blocks that may contain a hash. `end` is exclusive. */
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

/** Whether a block passes its checksum. */
export function isIntact(block: Uint8Array, number: number): boolean {
  return new DataView(block.buffer, block.byteOffset).getUint32(0) === checksumOf(block, 0, number);
}

/** The checksum includes the block's number, so that a block in the wrong place fails it too. */
function checksumOf(bytes: Uint8Array, start: number, number: number): number {
  return (crc32c(bytes, start + USED_POSITION, start + RUN_BLOCK_BYTES) ^ number) >>> 0;
}
