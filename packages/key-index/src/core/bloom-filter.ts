import type { KeyHash } from "./key-hash.ts";

/** Together these say yes for 0.8 % of the hashes that are not there. */
const BITS_PER_HASH = 10;
const PROBES = 7;

/** An empty filter for at most so many hashes. Its size can be halved twice. */
export function emptyFilter(hashCountMax: number): Uint8Array {
  return new Uint8Array(4 * Math.max(1, Math.ceil((hashCountMax * BITS_PER_HASH) / 32)));
}

export function addToFilter(filter: Uint8Array, hash: KeyHash): void {
  for (let probe = 0; probe < PROBES; probe++) {
    const bit = bitOf(filter, hash, probe);
    filter[bit >>> 3] = (filter[bit >>> 3] as number) | (1 << (bit & 7));
  }
}

export function filterMayHave(filter: Uint8Array, hash: KeyHash): boolean {
  for (let probe = 0; probe < PROBES; probe++) {
    const bit = bitOf(filter, hash, probe);
    if (((filter[bit >>> 3] as number) & (1 << (bit & 7))) === 0) return false;
  }
  return true;
}

/** Folds a filter in half while it stays large enough: merged runs often share their hashes. */
export function shrunkFilter(filter: Uint8Array, hashCount: number): Uint8Array {
  const half = filter.length / 2;
  if (!Number.isInteger(half) || 8 * half < hashCount * BITS_PER_HASH) return filter;
  const folded = filter.slice(0, half).map((byte, at) => byte | (filter[half + at] as number));
  return shrunkFilter(folded, hashCount);
}

/** The first word is left out, because it orders the run. */
function bitOf(filter: Uint8Array, hash: KeyHash, probe: number): number {
  return ((hash[1] as number) + probe * ((hash[2] as number) >>> 1)) % (8 * filter.length);
}
