import type { Clock } from "@stratalog/base";
import type { BatchRange } from "@stratalog/log-store";
import type { ArchivedBlock } from "../core/archived-block.ts";

/** How long a downloaded block is protected from eviction while it waits for its first read. */
const UNREAD_MS = 30_000;
/** How long a partly read block is protected from eviction while it waits for the next read. */
const READING_MS = 1_000;
/** A block that has not been read for this time is dropped. */
const IDLE_MS = 120_000;
/** Read-ahead pauses while this many downloads are running. */
const AHEAD_DOWNLOADS_MAX = 16;

/** How to get a block. */
export interface BlockSource {
  readonly key: string;
  /** The memory that the block takes, as far as that is known before its download. */
  readonly sizeBytes: number;
  readonly endOffset: number;
  /**
   * A block that turns out larger asks `reserve` for its true size before it is opened. If that is
   * refused, the download resolves to undefined.
   */
  download(reserve: (sizeBytes: number) => boolean): Promise<ArchivedBlock | undefined>;
}

interface Entry {
  readonly source: BlockSource;
  readonly loaded: PromiseWithResolvers<ArchivedBlock | undefined>;
  sizeBytes: number;
  block: ArchivedBlock | undefined;
  /** The block is not evicted before this time. */
  keptUntilMs: number;
  /** True for a block that was downloaded ahead, until a reader asks for it. */
  isAhead: boolean;
}

/**
 * A broker's in-memory cache of downloaded blocks. When it is full of blocks that their readers
 * have not finished, further readers wait. Evicting those blocks instead would make readers
 * download them over and over.
 *
 * Invariant: blocks and running downloads fit in the limit, unless there is only one.
 */
export class BlockCache {
  usedBytes = 0;
  readonly #limitBytes: number;
  readonly #clock: Clock;
  /** In order of use, with the most recently used entry last. */
  readonly #entries = new Map<string, Entry>();
  readonly #waiting = new Map<string, Entry>();
  #aheadBytes = 0;
  #downloadCount = 0;

  constructor(limitBytes: number, clock: Clock) {
    this.#limitBytes = limitBytes;
    this.#clock = clock;
  }

  /** Reads a block that is in memory; undefined when it is not. */
  read({ key }: BlockSource, range: BatchRange) {
    const entry = this.#entries.get(key);
    if (entry?.block === undefined) return undefined;
    const read = entry.block.read(range.fromOffset, range);
    const isDone = read.nextOffset >= entry.block.endOffset;
    entry.keptUntilMs = this.#clock.monotonicMs() + (isDone ? 0 : READING_MS);
    this.#claim(entry);
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    if (isDone) this.#admit();
    return read;
  }

  /** Downloads a block once there is room, unless it is there or on its way. */
  load(source: BlockSource): Promise<ArchivedBlock | undefined> {
    const entry = this.#entries.get(source.key) ?? this.#waiting.get(source.key);
    if (entry !== undefined) {
      this.#claim(entry);
      return entry.loaded.promise;
    }
    const added = newEntry(source);
    this.#waiting.set(source.key, added);
    this.#admit();
    return added.loaded.promise;
  }

  /**
   * Starts a read-ahead download. Returns false without starting it if it would delay another one.
   */
  loadAhead(source: BlockSource): boolean {
    if (this.#entries.has(source.key)) return true;
    const isSpare =
      this.#waiting.size === 0 &&
      this.#downloadCount < AHEAD_DOWNLOADS_MAX &&
      this.#aheadBytes + source.sizeBytes <= this.#limitBytes / 2;
    if (!isSpare || !this.#makeRoom(source.sizeBytes)) return false;
    this.#aheadBytes += source.sizeBytes;
    void this.#download({ ...newEntry(source), isAhead: true });
    return true;
  }

  /** Called once a second. */
  maintain(): void {
    const idleSinceMs = this.#clock.monotonicMs() - IDLE_MS;
    for (const entry of this.#entries.values()) {
      if (entry.keptUntilMs < idleSinceMs) this.#remove(entry);
    }
    this.#admit();
  }

  #admit(): void {
    for (const entry of this.#waiting.values()) {
      const { key, sizeBytes } = entry.source;
      if (!this.#makeRoom(sizeBytes)) return;
      this.#waiting.delete(key);
      void this.#download(entry);
    }
  }

  #makeRoom(sizeBytes: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    const fits = (): boolean => this.usedBytes + sizeBytes <= this.#limitBytes;
    for (const entry of this.#entries.values()) {
      if (fits()) return true;
      if (entry.keptUntilMs <= nowMs) this.#remove(entry);
    }
    return fits() || this.usedBytes === 0;
  }

  async #download(entry: Entry): Promise<void> {
    const { source, loaded } = entry;
    this.#entries.set(source.key, entry);
    this.usedBytes += source.sizeBytes;
    this.#downloadCount++;
    try {
      entry.block = await source.download((sizeBytes) => this.#grow(entry, sizeBytes));
      entry.keptUntilMs = this.#clock.monotonicMs() + UNREAD_MS;
      loaded.resolve(entry.block);
    } catch (error) {
      loaded.reject(error);
    }
    this.#downloadCount--;
    if (entry.block !== undefined) return;
    this.#remove(entry);
    this.#admit();
  }

  /** Never waits, because downloads that hold memory while they wait for more could deadlock. */
  #grow(entry: Entry, sizeBytes: number): boolean {
    const addedBytes = sizeBytes - entry.sizeBytes;
    if (addedBytes <= 0) return true;
    if (entry.isAhead && this.#aheadBytes + addedBytes > this.#limitBytes / 2) return false;
    if (!this.#makeRoom(addedBytes)) return false;
    entry.sizeBytes = sizeBytes;
    this.usedBytes += addedBytes;
    if (entry.isAhead) this.#aheadBytes += addedBytes;
    return true;
  }

  #claim(entry: Entry): void {
    if (entry.isAhead) this.#aheadBytes -= entry.sizeBytes;
    entry.isAhead = false;
  }

  #remove(entry: Entry): void {
    this.#claim(entry);
    this.#entries.delete(entry.source.key);
    this.usedBytes -= entry.sizeBytes;
  }
}

function newEntry(source: BlockSource): Entry {
  const loaded = Promise.withResolvers<ArchivedBlock | undefined>();
  // A read-ahead download may fail before any reader awaits it.
  loaded.promise.catch(() => {});
  const { sizeBytes } = source;
  return { source, loaded, sizeBytes, block: undefined, keptUntilMs: Infinity, isAhead: false };
}
