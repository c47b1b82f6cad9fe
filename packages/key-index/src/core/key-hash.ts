/**
 * 96 bits that stand for a key or a message id. Two of a billion are equal with a chance of 10⁻¹¹,
 * so nothing handles that. The lowest bit of the last word is 1 for a message id.
 */
export type KeyHash = Uint32Array;

/** Two secret words. Without them no producer can make keys that collide. */
export type HashSeed = readonly [number, number];

export const HASH_WORDS = 3;

export function isMessageId(hash: KeyHash): boolean {
  return ((hash[2] as number) & 1) === 1;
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
 * HalfSipHash-1-3, which needs only 32-bit arithmetic. Its one word of output is followed by two
 * more of its final state. They would tell of the seed, but no hash leaves its replica.
 */
export class KeyHasher {
  readonly #seed: Int32Array;
  readonly #hash = new Uint32Array(HASH_WORDS);

  constructor(seed: HashSeed) {
    this.#seed = Int32Array.from(seed);
  }

  /** The result is valid until the next call. One loop keeps the state in registers. */
  hash(kind: "key" | "id", bytes: Uint8Array, start = 0, end = bytes.length): KeyHash {
    let a = this.#seed[0] as number;
    let b = this.#seed[1] as number;
    let c = a ^ 0x6c796765;
    let d = b ^ 0x74656462;
    const inCount = ((end - start) >> 2) + 1;
    for (let step = 0; step < inCount + FINAL_ROUNDS; step++) {
      const word = step < inCount ? wordAt(bytes, start + 4 * step, end, end - start) : 0;
      if (step === inCount) c ^= 0xff;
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

/** Little-endian. The last word has the bytes that are left, and the length in its top byte. */
function wordAt(bytes: Uint8Array, at: number, end: number, length: number): number {
  if (at + 4 <= end) {
    const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
    return low | ((bytes[at + 2] as number) << 16) | ((bytes[at + 3] as number) << 24);
  }
  let word = length << 24;
  for (let rest = at; rest < end; rest++) word |= (bytes[rest] as number) << (8 * (rest - at));
  return word;
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}
