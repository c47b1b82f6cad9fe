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

/** HalfSipHash-2-4, with a third word made like the second. It needs only 32-bit arithmetic. */
export class KeyHasher {
  readonly #seed: HashSeed;
  readonly #state = new Int32Array(4);
  readonly #hash = new Uint32Array(HASH_WORDS);

  constructor(seed: HashSeed) {
    this.#seed = seed;
  }

  /** The result is valid until the next call. */
  hash(kind: "key" | "id", bytes: Uint8Array): KeyHash {
    const state = this.#state;
    const [first, second] = this.#seed;
    state[0] = first;
    state[1] = second ^ 0xee;
    state[2] = first ^ 0x6c796765;
    state[3] = second ^ 0x74656462;
    let word = 0;
    let shift = 0;
    for (let at = 0; at < bytes.length; at++) {
      word |= (bytes[at] as number) << shift;
      shift = (shift + 8) & 31;
      if (shift !== 0) continue;
      absorb(state, word);
      word = 0;
    }
    absorb(state, word | (bytes.length << 24));
    this.#hash[0] = squeeze(state, 2, 0xee);
    this.#hash[1] = squeeze(state, 1, 0xdd);
    this.#hash[2] = (squeeze(state, 1, 0xdd) & ~1) | (kind === "id" ? 1 : 0);
    return this.#hash;
  }
}

function absorb(state: Int32Array, word: number): void {
  state[3] = (state[3] as number) ^ word;
  mix(state, 2);
  state[0] = (state[0] as number) ^ word;
}

function squeeze(state: Int32Array, at: number, constant: number): number {
  state[at] = (state[at] as number) ^ constant;
  mix(state, 4);
  return (state[1] as number) ^ (state[3] as number);
}

function mix(state: Int32Array, rounds: number): void {
  let a = state[0] as number;
  let b = state[1] as number;
  let c = state[2] as number;
  let d = state[3] as number;
  for (let round = 0; round < rounds; round++) {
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
  }
  state[0] = a;
  state[1] = b;
  state[2] = c;
  state[3] = d;
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}
