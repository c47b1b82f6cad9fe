import { makeRoom } from "@stratalog/base";
import type { ArchiveState } from "../core/archive-state.ts";
import { type BlockRow, plainBytesOf } from "../core/object-format.ts";
import type { StoredObject } from "../core/object-name.ts";
import { folderRangeAt } from "../core/restore-points.ts";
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
    const row = this.#heads.get(object.name)?.find((each) => each.endOffset > offset);
    if (row !== undefined) return this.#blockSource(object, row);
    const isSmall = object.sizeBytes <= this.#bucket.limits.blockBytes;
    return isSmall ? this.#objectSource(object) : undefined;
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
   * Drops the cached listings and heads. A listed object may be gone while an overlapping one
   * still exists, or a deposed leader may have replaced it with one whose blocks have other sizes.
   */
  forget(): void {
    this.#pages = [];
    this.#heads.clear();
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
    this.#keepHead(object, (await this.#stored.head(object)).blocks);
  }

  #keepHead({ name }: StoredObject, blocks: readonly BlockRow[]): void {
    if (!this.#heads.has(name)) makeRoom(this.#heads, HEADS_MAX);
    this.#heads.set(name, blocks);
  }

  #blockSource(object: StoredObject, row: BlockRow): BlockSource {
    const { endOffset } = row;
    const download: BlockSource["download"] = async () => {
      const block = await this.#stored.block(object, row);
      this.#bucket.counts.downloadedBytes += row.sizeBytes;
      return block;
    };
    return {
      key: `${object.name}#${endOffset}`,
      sizeBytes: plainBytesOf(row),
      endOffset,
      download,
    };
  }

  /**
   * A small object takes one request, without its head first. If it is compressed and the cache has
   * no room for all of its batches, its head is kept, so that readers go on block by block.
   */
  #objectSource(object: StoredObject): BlockSource {
    const { name: key, sizeBytes, endOffset } = object;
    const download: BlockSource["download"] = async (reserve) => {
      const closed = await this.#stored.download(object);
      this.#bucket.counts.downloadedBytes += sizeBytes;
      if (reserve(closed.openedBytes)) return await closed.open();
      this.#keepHead(object, closed.blocks);
      return undefined;
    };
    return { key, sizeBytes, endOffset, download };
  }

  #folderOf(offset: number) {
    return folderRangeAt(this.#stored.place, this.#state(), offset);
  }

  #once(key: string, request: () => Promise<void>): Promise<void> {
    return this.#requests.getOrInsertComputed(key, () =>
      request().finally(() => this.#requests.delete(key)),
    );
  }
}
