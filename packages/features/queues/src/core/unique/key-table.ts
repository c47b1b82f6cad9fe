const SLOTS_MIN = 64;
const LOAD_MAX = 0.75;
const LOAD_MIN = 0.125;
/** Each cached key follows its length, which takes two bytes. Longer keys are not cached. */
const LENGTH_BYTES = 2;
const KEY_BYTES_MAX = 0xffff;
const CACHE_GROWTH = 4 / 3;

/**
 * Maps the hashes of keys to the offsets of jobs, and caches the keys themselves up to a limit. A
 * hash can have several offsets, and is never 0. The table uses linear probing in typed arrays,
 * because a `Map` of a million keys would take several times the memory.
 */
export class KeyTable {
  readonly #cacheBytesMax: number;
  /** 0 marks a free slot. */
  #hashes = new Uint32Array(SLOTS_MIN);
  #offsets = new Float64Array(SLOTS_MIN);
  /** Where each slot's key begins in `#cache`, or 0 if it is not cached. */
  #positions = new Uint32Array(SLOTS_MIN);
  #size = 0;
  #cache = new Uint8Array(0);
  #cacheEnd = 0;
  /** The bytes below `#cacheEnd` that a slot still refers to. */
  #liveBytes = 0;

  constructor(cacheBytesMax: number) {
    this.#cacheBytesMax = cacheBytesMax;
  }

  add(hash: number, offset: number): void {
    if (++this.#size > this.#hashes.length * LOAD_MAX) this.#resize(this.#hashes.length * 2);
    this.#insert(hash, offset, 0);
  }

  remove(hash: number, offset: number): void {
    let free = this.#slotOf(hash, offset);
    if (free === undefined) return;
    const key = keyAt(this.#cache, this.#positions[free]);
    if (key !== undefined) this.#liveBytes -= LENGTH_BYTES + key.length;
    const mask = this.#hashes.length - 1;
    // A search ends at a free slot, so the entries that had to pass this one move back.
    for (let slot = this.#after(free); this.#hashes[slot] !== 0; slot = this.#after(slot)) {
      const moved = this.#hashes[slot] ?? 0;
      if (((slot - this.#homeOf(moved)) & mask) < ((slot - free) & mask)) continue;
      this.#write(free, moved, this.#offsets[slot] ?? 0, this.#positions[slot] ?? 0);
      free = slot;
    }
    this.#write(free, 0, 0, 0);
    if (--this.#size < this.#hashes.length * LOAD_MIN && this.#hashes.length > SLOTS_MIN) {
      this.#resize(this.#hashes.length / 2);
      this.#compactCache(0);
    }
  }

  offsetsOf(hash: number): readonly number[] {
    const offsets: number[] = [];
    for (let slot = this.#homeOf(hash); this.#hashes[slot] !== 0; slot = this.#after(slot)) {
      if (this.#hashes[slot] === hash) offsets.push(this.#offsets[slot] ?? 0);
    }
    return offsets;
  }

  cachedKey(hash: number, offset: number): Uint8Array | undefined {
    const slot = this.#slotOf(hash, offset);
    return slot === undefined ? undefined : keyAt(this.#cache, this.#positions[slot]);
  }

  /** Copies the key of a job, if that is in the table. This may evict the other keys. */
  cacheKey(hash: number, offset: number, key: Uint8Array): void {
    const slot = this.#slotOf(hash, offset);
    if (slot === undefined || this.#positions[slot] !== 0) return;
    const sizeBytes = LENGTH_BYTES + key.length;
    if (key.length > KEY_BYTES_MAX || sizeBytes > this.#cacheBytesMax) return;
    if (this.#cacheEnd + sizeBytes > this.#cache.length) this.#compactCache(sizeBytes);
    this.#appendKey(slot, key);
  }

  /** Moves the live keys to a new cache with room to spare, or drops them if they leave none. */
  #compactCache(addedBytes: number): void {
    if ((this.#liveBytes + addedBytes) * CACHE_GROWTH > this.#cacheBytesMax) {
      this.#positions.fill(0);
      this.#liveBytes = 0;
    }
    const [old, slotCount] = [this.#cache, this.#hashes.length];
    // A compaction visits every slot, so a large table must not need one after a few keys.
    const wantedBytes = Math.ceil((this.#liveBytes + addedBytes) * CACHE_GROWTH) + slotCount;
    this.#cache = new Uint8Array(Math.min(wantedBytes, this.#cacheBytesMax));
    this.#cacheEnd = this.#liveBytes = 0;
    for (let slot = 0; slot < slotCount; slot++) {
      const key = keyAt(old, this.#positions[slot]);
      if (key !== undefined) this.#appendKey(slot, key);
    }
  }

  #appendKey(slot: number, key: Uint8Array): void {
    const position = this.#cacheEnd + LENGTH_BYTES;
    this.#cache[position - 2] = key.length >> 8;
    this.#cache[position - 1] = key.length & 0xff;
    this.#cache.set(key, position);
    this.#positions[slot] = position;
    this.#cacheEnd = position + key.length;
    this.#liveBytes += LENGTH_BYTES + key.length;
  }

  #resize(slotCount: number): void {
    const [hashes, offsets, positions] = [this.#hashes, this.#offsets, this.#positions];
    this.#hashes = new Uint32Array(slotCount);
    this.#offsets = new Float64Array(slotCount);
    this.#positions = new Uint32Array(slotCount);
    for (let slot = 0; slot < hashes.length; slot++) {
      const hash = hashes[slot] ?? 0;
      if (hash !== 0) this.#insert(hash, offsets[slot] ?? 0, positions[slot] ?? 0);
    }
  }

  #insert(hash: number, offset: number, position: number): void {
    let slot = this.#homeOf(hash);
    while (this.#hashes[slot] !== 0) slot = this.#after(slot);
    this.#write(slot, hash, offset, position);
  }

  #write(slot: number, hash: number, offset: number, position: number): void {
    this.#hashes[slot] = hash;
    this.#offsets[slot] = offset;
    this.#positions[slot] = position;
  }

  #slotOf(hash: number, offset: number): number | undefined {
    for (let slot = this.#homeOf(hash); this.#hashes[slot] !== 0; slot = this.#after(slot)) {
      if (this.#hashes[slot] === hash && this.#offsets[slot] === offset) return slot;
    }
    return undefined;
  }

  /** Fibonacci hashing, which spreads the similar hashes of similar keys. */
  #homeOf(hash: number): number {
    return Math.imul(hash, 0x9e3779b1) >>> Math.clz32(this.#hashes.length - 1);
  }

  #after(slot: number): number {
    return (slot + 1) & (this.#hashes.length - 1);
  }
}

function keyAt(cache: Uint8Array, position = 0): Uint8Array | undefined {
  if (position === 0) return undefined;
  const length = ((cache[position - 2] ?? 0) << 8) | (cache[position - 1] ?? 0);
  return cache.subarray(position, position + length);
}
