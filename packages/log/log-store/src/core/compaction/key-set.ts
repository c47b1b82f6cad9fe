import { readUint32, writeInt32 } from "@stratalog/record-batch";

const FIRST_SLOTS = 16;
const LOAD_MAX = 0.75;
/** A key's length takes one byte, or this marker and four more. */
const LONG_KEY = 0xff;

/**
 * A set of keys in bounded memory. Keys are compared by their bytes, so a collision of hashes costs
 * time and never a record. Open addressing with linear probing.
 */
export class KeySet {
  readonly #limitBytes: number;
  readonly #seed: number;
  /** Two numbers a slot: the hash, and the position of the key in `#keys`; 0 for a free slot. */
  #slots = new Int32Array(2 * FIRST_SLOTS);
  /** Lengths and bytes of the keys. The system provides its pages only when they are written. */
  #keys: Uint8Array;
  #keysEnd = 1;
  #size = 0;

  /** `seed` should be random, so that no producer can choose keys that collide. */
  constructor(limitBytes: number, seed: number) {
    this.#limitBytes = limitBytes;
    this.#seed = seed;
    this.#keys = new Uint8Array(limitBytes);
  }

  has(bytes: Uint8Array, start: number, end: number): boolean {
    const slot = this.#find(hashKey(this.#seed, bytes, start, end), bytes, start, end);
    return this.#slots[slot + 1] !== 0;
  }

  /** Adds the key `bytes[start, end)` unless it is known or has no room. The first key always fits. */
  add(bytes: Uint8Array, start: number, end: number): "added" | "known" | "full" {
    const hash = hashKey(this.#seed, bytes, start, end);
    const slot = this.#find(hash, bytes, start, end);
    if (this.#slots[slot + 1] !== 0) return "known";
    const length = end - start;
    const keysEnd = this.#keysEnd + (length < LONG_KEY ? 1 : 5) + length;
    const mustGrow = this.#size >= (this.#slots.length / 2) * LOAD_MAX;
    if (keysEnd + this.#slots.byteLength * (mustGrow ? 2 : 1) > this.#limitBytes) {
      if (this.#size > 0) return "full";
      this.#keys = new Uint8Array(keysEnd);
    }
    const keys = this.#keys;
    keys[this.#keysEnd] = Math.min(length, LONG_KEY);
    if (length >= LONG_KEY) writeInt32(keys, this.#keysEnd + 1, length);
    for (let at = start; at < end; at++) keys[keysEnd - end + at] = bytes[at] as number;
    this.#slots[slot] = hash;
    this.#slots[slot + 1] = this.#keysEnd;
    this.#keysEnd = keysEnd;
    this.#size++;
    if (mustGrow) this.#grow();
    return "added";
  }

  /** The slot of a key, or the free slot that it would get. */
  #find(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const slots = this.#slots;
    const mask = slots.length - 2;
    for (let slot = hash & mask; ; slot = (slot + 2) & mask) {
      const position = slots[slot + 1] as number;
      if (position === 0) return slot;
      if (slots[slot] === hash && this.#equals(position, bytes, start, end)) return slot;
    }
  }

  #equals(position: number, bytes: Uint8Array, start: number, end: number): boolean {
    const keys = this.#keys;
    const isLong = keys[position] === LONG_KEY;
    if ((isLong ? readUint32(keys, position + 1) : keys[position]) !== end - start) return false;
    const shift = position + (isLong ? 5 : 1) - start;
    for (let at = start; at < end; at++) if (keys[at + shift] !== bytes[at]) return false;
    return true;
  }

  #grow(): void {
    const old = this.#slots;
    const slots = new Int32Array(2 * old.length);
    const mask = slots.length - 2;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === 0) continue;
      let slot = (old[from] as number) & mask;
      while (slots[slot + 1] !== 0) slot = (slot + 2) & mask;
      slots[slot] = old[from] as number;
      slots[slot + 1] = old[from + 1] as number;
    }
    this.#slots = slots;
  }
}

/** Multiplies and shifts each byte in, then applies the finaliser of MurmurHash3. */
export function hashKey(seed: number, bytes: Uint8Array, start: number, end: number): number {
  let hash = seed ^ (end - start);
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ (bytes[at] as number), 0x9e37_79b1);
    hash ^= hash >>> 15;
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  return hash ^ (hash >>> 16);
}
