/**
 * A 96-bit hash of a key or a message id. Among a billion hashes, the chance of any collision is
 * 10⁻¹¹, so collisions are not handled. The lowest bit of the last word is 1 for a message id.
 */
export type KeyHash = Uint32Array;

/** Two secret words, so that a producer cannot craft keys that collide. */
export type HashSeed = readonly [number, number];

export const HASH_WORDS = 3;

/** Erasure marks are filed under this hash too, which lists them like the tombstones of one key. */
export const MARKS_HASH: KeyHash = new Uint32Array(HASH_WORDS);

/** Whether a hash stands for a record's key, and not for a message id or for all erasure marks. */
export function isOfKey(hash: KeyHash): boolean {
  return !isMessageId(hash) && compareHashes(hash, MARKS_HASH) !== 0;
}

export function isMessageId(hash: KeyHash): boolean {
  return ((hash[2] as number) & 1) === 1;
}

/** Stands for the key of a record that has none. */
export const NO_KEY_HASH: KeyHash = new Uint32Array(HASH_WORDS).fill(1);

/**
 * The hash of a message id under a key. Doubling the key keeps the bit that marks an id, and gives
 * another result when id and key are swapped.
 */
export function idUnderKey(
  id: KeyHash,
  key: KeyHash,
  result: KeyHash = new Uint32Array(HASH_WORDS),
): KeyHash {
  for (let word = 0; word < HASH_WORDS; word++) {
    result[word] = (id[word] as number) + 2 * (key[word] as number);
  }
  return result;
}

export function compareHashes(a: KeyHash, b: KeyHash): number {
  return (
    (a[0] as number) - (b[0] as number) ||
    (a[1] as number) - (b[1] as number) ||
    (a[2] as number) - (b[2] as number)
  );
}

const FINAL_ROUNDS = 3;

/**
 * HalfSipHash-1-3, which needs only 32-bit arithmetic. It outputs one word, to which two words of
 * its final state are added. Those would leak information about the seed, but no hash ever leaves
 * its replica.
 */
export class KeyHasher {
  readonly #seed: Int32Array;
  readonly #hash = new Uint32Array(HASH_WORDS);

  constructor(seed: HashSeed) {
    this.#seed = Int32Array.from(seed);
  }

  /** The result is valid until the next call. */
  hash(kind: "key" | "id", bytes: Uint8Array): KeyHash {
    return this.hashPart(kind, viewOf(bytes), 0, bytes.length);
  }

  /**
   * Like `hash`, for a range of bytes. It is written as one loop to keep the state in registers.
   */
  hashPart(kind: "key" | "id", view: DataView, start: number, end: number): KeyHash {
    let a = this.#seed[0] as number;
    let b = this.#seed[1] as number;
    let c = a ^ 0x6c796765;
    let d = b ^ 0x74656462;
    const wholeCount = (end - start) >> 2;
    const last = lastWord(view, start + 4 * wholeCount, end, end - start);
    for (let step = 0; step <= wholeCount + FINAL_ROUNDS; step++) {
      let word = 0;
      if (step < wholeCount) word = view.getInt32(start + 4 * step, true);
      else if (step === wholeCount) word = last;
      else if (step === wholeCount + 1) c ^= 0xff;
      d ^= word;
      a = (a + b) | 0;
      b = rotate(b, 5) ^ a;
      a = rotate(a, 16);
      c = (c + d) | 0;
      d = rotate(d, 8) ^ c;
      a = (a + d) | 0;
      d = rotate(d, 7) ^ a;
      c = (c + b) | 0;
      b = rotate(b, 13) ^ c;
      c = rotate(c, 16);
      a ^= word;
    }
    const hash = this.#hash;
    hash[0] = b ^ d;
    hash[1] = a;
    hash[2] = (c & ~1) | (kind === "id" ? 1 : 0);
    return hash;
  }
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Packs the trailing bytes into a little-endian word, with the length in the top byte. */
function lastWord(view: DataView, start: number, end: number, length: number): number {
  let word = length << 24;
  for (let at = start; at < end; at++) word |= view.getUint8(at) << (8 * (at - start));
  return word;
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}
