import { setTimeout as delay } from "node:timers/promises";
import { type FileSystem, FileSystemError } from "@stratalog/log-store";
import {
  type DiskSpace,
  type FileHandle,
  type OpenMode,
  type WriteMode,
} from "@stratalog/log-store/testing";

/** What a disk does when it is asked to sync a file. */
type SyncFault =
  | { readonly kind: "none" }
  /** Says that it is done after this time. */
  | { readonly kind: "slow"; readonly delayMs: number }
  /** Says nothing until it is let go. */
  | { readonly kind: "held"; readonly released: PromiseWithResolvers<void> }
  /** Fails once with EIO, then works. */
  | { readonly kind: "fails-once" };

/** The machine's files, with a disk behind them whose syncs are slow, hang or fail. */
export class FaultyDisk implements FileSystem {
  readonly #inner: FileSystem;
  #fault: SyncFault = { kind: "none" };
  #syncsUnderWay = 0;
  #heldCount = 0;
  #failureCount = 0;

  constructor(inner: FileSystem) {
    this.#inner = inner;
  }

  /** Syncs that were asked for and are not answered. */
  get syncsUnderWay(): number {
    return this.#syncsUnderWay;
  }

  /** The syncs that `hold` has caught. One that began before it is under way, but not held. */
  get heldCount(): number {
    return this.#heldCount;
  }

  get failureCount(): number {
    return this.#failureCount;
  }

  slow(delayMs: number): void {
    this.#fault = { kind: "slow", delayMs };
  }

  /** No sync that begins from now on is answered until `heal` or `fail`. */
  hold(): void {
    this.#fault = { kind: "held", released: Promise.withResolvers() };
  }

  /** The next sync fails; those that are held fail now. */
  fail(): void {
    const fault = this.#fault;
    this.#fault = { kind: "fails-once" };
    if (fault.kind !== "held") return;
    this.#fault = { kind: "none" };
    fault.released.reject(new Error("the disk has lost its mind"));
  }

  heal(): void {
    const fault = this.#fault;
    this.#fault = { kind: "none" };
    if (fault.kind === "held") fault.released.resolve();
  }

  async open(path: string, mode: OpenMode, writes: WriteMode = "cached"): Promise<FileHandle> {
    const handle = await this.#inner.open(path, mode);
    const dataSync = (): Promise<void> => this.#sync(path, () => handle.dataSync());
    return {
      path,
      sizeBytes: () => handle.sizeBytes(),
      read: (target, position) => handle.read(target, position),
      readUncached: (target, position) => handle.readUncached(target, position),
      write: async (parts, position) => {
        await handle.write(parts, position);
        if (writes === "synced") await dataSync();
      },
      appendUncached: async (parts, position) => {
        await handle.appendUncached(parts, position);
        if (writes === "synced") await dataSync();
      },
      dataSync,
      truncate: (sizeBytes) => handle.truncate(sizeBytes),
      close: () => handle.close(),
    };
  }

  list(directory: string): Promise<readonly string[]> {
    return this.#inner.list(directory);
  }

  makeDirectory(directory: string): Promise<void> {
    return this.#inner.makeDirectory(directory);
  }

  rename(from: string, to: string): Promise<void> {
    return this.#inner.rename(from, to);
  }

  remove(path: string): Promise<void> {
    return this.#inner.remove(path);
  }

  removeDirectory(directory: string): Promise<void> {
    return this.#inner.removeDirectory(directory);
  }

  syncDirectory(directory: string): Promise<void> {
    return this.#sync(directory, () => this.#inner.syncDirectory(directory));
  }

  exists(path: string): Promise<boolean> {
    return this.#inner.exists(path);
  }

  space(directory: string): Promise<DiskSpace> {
    return this.#inner.space(directory);
  }

  async #sync(path: string, sync: () => Promise<void>): Promise<void> {
    this.#syncsUnderWay++;
    try {
      await this.#suffer(path);
      await sync();
    } finally {
      this.#syncsUnderWay--;
    }
  }

  async #suffer(path: string): Promise<void> {
    const fault = this.#fault;
    if (fault.kind === "none") return;
    if (fault.kind === "slow") {
      // A timer may be early by a fraction of a millisecond; a disk that is slow is not.
      const endMs = performance.now() + fault.delayMs;
      while (performance.now() < endMs) await delay(Math.ceil(endMs - performance.now()));
      return;
    }
    if (fault.kind === "held") {
      this.#heldCount++;
      await fault.released.promise.catch(() => this.#refuse(path));
      return;
    }
    this.#fault = { kind: "none" };
    this.#refuse(path);
  }

  #refuse(path: string): never {
    this.#failureCount++;
    throw new FileSystemError("EIO", "dataSync", path);
  }
}
