import { assert } from "@stratalog/base";

const SEED = 0x9747b28c;
const MULTIPLIER = 0x5bd1e995;
const SHIFT = 24;

/** Murmur2 as Kafka's Java client computes it over the bytes of a key; a signed 32-bit number. */
export function murmur2(bytes: Uint8Array, start = 0, end = bytes.length): number {
  const length = end - start;
  const wordsEnd = start + (length & ~3);
  let hash = SEED ^ length;
  for (let index = start; index < wordsEnd; index += 4) {
    // The loop stays inside the array, so no byte is undefined.
    let word =
      (bytes[index] as number) |
      ((bytes[index + 1] as number) << 8) |
      ((bytes[index + 2] as number) << 16) |
      ((bytes[index + 3] as number) << 24);
    word = Math.imul(word, MULTIPLIER);
    word ^= word >>> SHIFT;
    hash = Math.imul(hash, MULTIPLIER) ^ Math.imul(word, MULTIPLIER);
  }
  const rest = length & 3;
  if (rest === 3) hash ^= (bytes[wordsEnd + 2] as number) << 16;
  if (rest >= 2) hash ^= (bytes[wordsEnd + 1] as number) << 8;
  if (rest >= 1) {
    hash ^= bytes[wordsEnd] as number;
    hash = Math.imul(hash, MULTIPLIER);
  }
  hash ^= hash >>> 13;
  hash = Math.imul(hash, MULTIPLIER);
  return hash ^ (hash >>> 15);
}

/** The partition of a keyed record: the same one that Kafka's Java client chooses. */
export function partitionOfKey(key: Uint8Array, partitionCount: number): number {
  return partitionOfHash(murmur2(key), partitionCount);
}

/** The partition of a key whose `murmur2` this is. */
export function partitionOfHash(hash: number, partitionCount: number): number {
  assert(partitionCount > 0, "a topic has partitions");
  return (hash & 0x7fff_ffff) % partitionCount;
}
