import type { FileHandle, FileSystem } from "../../ports/file-system.ts";

/** The part of the limit by which a burst may exceed it without waiting. */
const OVERSHOOT_SHARE = 1 / 8;
/** More than the two files that a new segment brings with its index, so a crowded cache shrinks. */
const SYNCS_PER_CREATE = 4;

interface Entry {
  readonly path: string;
  readonly handle: Promise<FileHandle>;
  users: number;
  isDirty: boolean;
  /** The sync in progress. Bytes that it covers are no longer dirty, but not durable yet. */
  syncing: Promise<void> | undefined;
  /** `forget` took it out of the cache; its last user closes it. */
  isForgotten: boolean;
}

/**
 * A cache of open files. Above `limit` files, the least recently used idle one is closed. A dirty
 * file is synced before it is closed, because the kernel could otherwise not report a later write
 * error.
 */
export class HandleCache {
  readonly #fileSystem: FileSystem;
  readonly #limit: number;
  readonly #onError: (error: unknown) => void;
  readonly #entries = new Map<string, Entry>();
  /** Calls of `create` that wait for room, oldest first. */
  readonly #waiting: (() => void)[] = [];
  #isCleaning = false;
  /** The sync of an evicted file has failed, and no other will follow. */
  #hasFailed = false;
  #cleanedCount = 0;

  constructor(fileSystem: FileSystem, limit: number, onError: (error: unknown) => void) {
    this.#fileSystem = fileSystem;
    this.#limit = limit;
    this.#onError = onError;
  }

  get openCount(): number {
    return this.#entries.size;
  }

  /**
   * Creates a new file; rejects when it exists. Files can be created faster than they are synced,
   * so well above the limit each new one waits until others have been closed.
   */
  async create(path: string): Promise<void> {
    if (this.#isCrowded && this.#isCleaning && !this.#hasFailed) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    await this.#use(this.#enter(path, "exclusive"), () => Promise.resolve());
  }

  /** Runs work that only reads the file. The handle is writable, because `write` shares it. */
  read<T>(path: string, work: (handle: FileHandle) => Promise<T>): Promise<T> {
    return this.#use(this.#entries.get(path) ?? this.#enter(path, "write"), work);
  }

  /** Runs work that changes the file, which is created when it is missing. */
  write<T>(path: string, work: (handle: FileHandle) => Promise<T>): Promise<T> {
    const entry = this.#entries.get(path) ?? this.#enter(path, "create");
    entry.isDirty = true;
    return this.#use(entry, async (handle) => {
      try {
        return await work(handle);
      } finally {
        // A sync that began during this write may have missed its bytes.
        entry.isDirty = true;
      }
    });
  }

  /** Makes everything durable that was written to this file through the cache. */
  async sync(path: string): Promise<void> {
    const entry = this.#entries.get(path);
    if (entry === undefined) return;
    await entry.syncing;
    if (!entry.isDirty) return;
    const syncing = this.#use(entry, async (handle) => {
      entry.isDirty = false;
      try {
        await handle.dataSync();
      } catch (error) {
        // A clean entry could be evicted, and the failure would go with it.
        entry.isDirty = true;
        throw error;
      }
    });
    entry.syncing = syncing;
    await syncing;
    if (entry.syncing === syncing) entry.syncing = undefined;
  }

  /** For a file that will be removed: closes it without a sync, once its last user is done. */
  forget(path: string): void {
    const entry = this.#entries.get(path);
    if (entry === undefined) return;
    this.#entries.delete(path);
    entry.isDirty = false;
    entry.isForgotten = true;
    if (entry.users === 0) this.#close(entry);
  }

  async closeAll(): Promise<void> {
    const entries = [...this.#entries.values()];
    this.#entries.clear();
    for (const entry of entries) {
      const handle = await entry.handle;
      await handle.close();
    }
  }

  #enter(path: string, mode: "write" | "create" | "exclusive"): Entry {
    const handle = this.#fileSystem.open(path, mode);
    const entry: Entry = {
      path,
      handle,
      users: 0,
      isDirty: false,
      syncing: undefined,
      isForgotten: false,
    };
    this.#entries.set(path, entry);
    return entry;
  }

  async #use<T>(entry: Entry, work: (handle: FileHandle) => Promise<T>): Promise<T> {
    entry.users++;
    try {
      return await work(await this.#opened(entry));
    } finally {
      entry.users--;
      if (entry.isForgotten) {
        if (entry.users === 0) this.#close(entry);
      } else if (this.#entries.get(entry.path) === entry) {
        // A map keeps the order of insertion, so inserting the entry again makes it the most
        // recently used.
        this.#entries.delete(entry.path);
        this.#entries.set(entry.path, entry);
      }
      this.#evict();
    }
  }

  async #opened(entry: Entry): Promise<FileHandle> {
    try {
      return await entry.handle;
    } catch (error) {
      if (this.#entries.get(entry.path) === entry) this.#entries.delete(entry.path);
      entry.isForgotten = false;
      throw error;
    }
  }

  #evict(): void {
    if (this.#entries.size <= this.#limit) return;
    for (const entry of this.#entries.values()) {
      if (entry.users > 0) continue;
      if (!entry.isDirty) this.#drop(entry);
      else if (!this.#isCleaning) this.#clean(entry).catch(this.#onError);
      return;
    }
  }

  /**
   * Syncs and closes one file at a time. With more written files than `limit` there is always
   * another one, and parallel syncs would leave no free thread for the WAL.
   */
  async #clean(entry: Entry): Promise<void> {
    this.#isCleaning = true;
    try {
      await this.sync(entry.path);
    } catch (error) {
      this.#hasFailed = true;
      this.#admit(Infinity);
      throw error;
    }
    this.#isCleaning = false;
    const isIdle = entry.users === 0 && !entry.isDirty;
    if (isIdle && this.#entries.get(entry.path) === entry) this.#drop(entry);
    this.#evict();
    this.#cleanedCount++;
    // Without a further sync, nothing would wake the calls that wait. And some go on in a crowded
    // cache, because it stays crowded for as long as more files are in use than it holds.
    if (!this.#isCleaning) this.#admit(Infinity);
    else if (!this.#isCrowded || this.#cleanedCount % SYNCS_PER_CREATE === 0) this.#admit(1);
  }

  get #isCrowded(): boolean {
    return this.#entries.size > this.#limit * (1 + OVERSHOOT_SHARE);
  }

  #admit(count: number): void {
    for (const resume of this.#waiting.splice(0, count)) resume();
  }

  #drop(entry: Entry): void {
    this.#entries.delete(entry.path);
    this.#close(entry);
  }

  #close(entry: Entry): void {
    entry.handle.then((handle) => handle.close()).catch(this.#onError);
  }
}
