import type { ArchiveState } from "../core/archive-state.ts";
import type { BlockRow } from "../core/object-format.ts";
import type { StoredObject } from "../core/object-name.ts";
import { folderRangeAt } from "../core/restore-points.ts";
import type { ArchivedBlock } from "../core/archived-block.ts";
import type { BlockSource } from "./block-cache.ts";
import type { Bucket } from "./bucket.ts";
import { missingOffset, type StoredPartition } from "./stored-partition.ts";

/** How many listings are cached. Readers at distant offsets need one each. */
const PAGES_MAX = 8;
/** How many object heads are cached. */
const HEADS_MAX = 64;
const PAGE_OBJECTS_MAX = 1_000;

/** Finds the block that contains an offset, and caches the listings and heads that it needed. */
export class Catalog {
  readonly #bucket: Bucket;
  readonly #stored: StoredPartition;
  readonly #state: () => ArchiveState;
  /** The newest first. */
  #pages: { readonly folder: string; readonly objects: readonly StoredObject[] }[] = [];
  readonly #heads = new Map<string, readonly BlockRow[]>();
  /** Requests under way, which readers share. */
  readonly #requests = new Map<string, Promise<void>>();

  constructor(bucket: Bucket, stored: StoredPartition, state: () => ArchiveState) {
    this.#bucket = bucket;
    this.#stored = stored;
    this.#state = state;
  }

  /** Returns the object that contains `offset`, or undefined if no cached listing has it. */
  objectAt(offset: number): StoredObject | undefined {
    const { folder, endOffset } = this.#folderOf(offset);
    // An object beyond the committed end may belong to a divergent history of this partition.
    const has = (one: StoredObject): boolean =>
      one.firstOffset <= offset && offset < one.endOffset && one.endOffset <= endOffset;
    for (const page of this.#pages) {
      const found = page.folder === folder ? page.objects.find(has) : undefined;
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /**
   * Returns the block that contains `offset`, or undefined if its listing or head is not cached.
   */
  blockAt(offset: number): BlockSource | undefined {
    const object = this.objectAt(offset);
    if (object === undefined) return undefined;
    const { name, sizeBytes, endOffset } = object;
    if (sizeBytes <= this.#bucket.limits.blockBytes) {
      return this.#source({ key: name, sizeBytes, endOffset }, () => this.#stored.readAll(object));
    }
    const row = this.#heads.get(name)?.find((each) => each.endOffset > offset);
    if (row === undefined) return undefined;
    const place = { key: `${name}#${row.endOffset}`, ...row };
    return this.#source(place, () => this.#stored.block(object, row));
  }

  /** Asks the store until `blockAt` knows the offset. */
  async locate(offset: number): Promise<BlockSource> {
    for (;;) {
      const known = this.blockAt(offset);
      if (known !== undefined) return known;
      const object = this.objectAt(offset);
      if (object === undefined) await this.#once(String(offset), () => this.#list(offset));
      else await this.#once(object.name, () => this.#loadHead(object));
    }
  }

  /**
   * Drops the cached listings. A listed object may be gone while an overlapping one still exists.
   */
  forget(): void {
    this.#pages = [];
  }

  async #list(offset: number): Promise<void> {
    const { folder } = this.#folderOf(offset);
    // A deposed leader's small objects may fill the first listing, so try again with a longer one.
    for (const limit of [this.#bucket.limits.pageObjects, PAGE_OBJECTS_MAX]) {
      const objects = await this.#stored.page(folder, offset, limit);
      this.#pages = [{ folder, objects }, ...this.#pages.slice(0, PAGES_MAX - 1)];
      if (this.objectAt(offset) !== undefined) return;
      if (objects.length < limit) break;
    }
    throw missingOffset(folder, offset);
  }

  async #loadHead(object: StoredObject): Promise<void> {
    this.#heads.set(object.name, (await this.#stored.head(object)).blocks);
    const [oldest] = this.#heads.keys();
    if (this.#heads.size > HEADS_MAX && oldest !== undefined) this.#heads.delete(oldest);
  }

  #source(place: Omit<BlockSource, "download">, get: () => Promise<ArchivedBlock>): BlockSource {
    const { key, sizeBytes, endOffset } = place;
    const download = async (): Promise<ArchivedBlock> => {
      const block = await get();
      this.#bucket.counts.downloadedBytes += sizeBytes;
      return block;
    };
    return { key, sizeBytes, endOffset, download };
  }

  #folderOf(offset: number) {
    return folderRangeAt(this.#stored.place, this.#state(), offset);
  }

  #once(key: string, request: () => Promise<void>): Promise<void> {
    const running = this.#requests.get(key) ?? request().finally(() => this.#requests.delete(key));
    this.#requests.set(key, running);
    return running;
  }
}
