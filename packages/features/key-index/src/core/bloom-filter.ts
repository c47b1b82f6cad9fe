import type { KeyHash } from "./key-hash.ts";

/** These two values give a false-positive rate of 0.8 %. */
const BITS_PER_HASH = 10;
const PROBES = 7;

/** Creates an empty filter for up to `hashCountMax` hashes. Its size can be halved twice. */
export function emptyFilter(hashCountMax: number): Uint8Array {
  return new Uint8Array(4 * Math.max(1, Math.ceil((hashCountMax * BITS_PER_HASH) / 32)));
}

export function addToFilter(filter: Uint8Array, hash: KeyHash): void {
  const bitCount = 8 * filter.length;
  const stride = strideOf(hash, bitCount);
  for (let probe = 0, bit = firstBitOf(hash, bitCount); probe < PROBES; probe++) {
    filter[bit >>> 3] = (filter[bit >>> 3] as number) | (1 << (bit & 7));
    bit = nextBit(bit, stride, bitCount);
  }
}

export function filterMayHave(filter: Uint8Array, hash: KeyHash): boolean {
  const bitCount = 8 * filter.length;
  const stride = strideOf(hash, bitCount);
  for (let probe = 0, bit = firstBitOf(hash, bitCount); probe < PROBES; probe++) {
    if (((filter[bit >>> 3] as number) & (1 << (bit & 7))) === 0) return false;
    bit = nextBit(bit, stride, bitCount);
  }
  return true;
}

/**
 * Halves a filter for as long as it stays large enough. A merged run often has fewer hashes than
 * its inputs together.
 */
export function shrunkFilter(filter: Uint8Array, hashCount: number): Uint8Array {
  const half = filter.length / 2;
  if (!Number.isInteger(half) || 8 * half < hashCount * BITS_PER_HASH) return filter;
  const folded = new Uint8Array(half);
  for (let at = 0; at < half; at++)
    folded[at] = (filter[at] as number) | (filter[half + at] as number);
  return shrunkFilter(folded, hashCount);
}

/** Does not use the hash's first word, because that determines the order within a run. */
function firstBitOf(hash: KeyHash, bitCount: number): number {
  return (hash[1] as number) % bitCount;
}

function strideOf(hash: KeyHash, bitCount: number): number {
  return ((hash[2] as number) >>> 1) % bitCount;
}

/** Returns `(bit + stride) % bitCount` without a division. */
function nextBit(bit: number, stride: number, bitCount: number): number {
  return bit + stride < bitCount ? bit + stride : bit + stride - bitCount;
}
