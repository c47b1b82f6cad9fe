import * as fs from "node:fs";
import { splitParts } from "../../../core/write-parts.ts";
import {
  type FileHandle,
  FileSystemError,
  isDiskFull,
  type OpenMode,
  type WriteMode,
} from "../../../ports/file-system.ts";
import { AlignedMemory } from "../aligned-memory.ts";
import { UncachedAppender } from "../uncached-appender.ts";
import { type Callback, type FileCalls, mapError } from "./file-calls.ts";
import { POOL_READS } from "./thread-pool.ts";
import { tryUncachedRead } from "./uncached-read.ts";

const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL, O_NOFOLLOW, O_DSYNC, O_DIRECT } = fs.constants;
const DIRECT_FLAGS = O_RDWR | O_NOFOLLOW | O_DIRECT;
const OPEN_FLAGS = {
  read: O_RDONLY,
  write: O_RDWR,
  create: O_RDWR | O_CREAT,
  exclusive: O_RDWR | O_CREAT | O_EXCL,
} as const;

/** Records belong to their cluster: other users of the machine can neither read nor change them. */
const FILE_MODE = 0o600;

/** On other systems O_DSYNC may leave bytes in the disk's cache; Node's `fdatasync` does not. */
const CAN_SYNC_WRITES = process.platform === "linux";

export const CAN_SKIP_CACHE = process.platform === "linux";

/** For the uncached I/O of this process: twice the usual limit of a group commit. */
const ALIGNED_MEMORY = new AlignedMemory(32 * 1024 * 1024);

/** Node passes the length of a read as a 32-bit number: a read of 4 GiB would read nothing. */
const READ_BYTES_MAX = 1024 ** 3;

/** Decides when a read enters the thread pool. */
type StartRead = (read: (done: Callback<number>) => void, done: Callback<number>) => void;

const startAtOnce: StartRead = (read, done) => read(done);
const startLimited: StartRead = (read, done) => {
  const start = () =>
    new Promise<number | undefined>((resolve, reject) => {
      read((error, count) => (error === null ? resolve(count) : reject(error)));
    });
  POOL_READS.run(start).then((count) => done(null, count), done);
};

/** Opens a file of this machine. */
export async function openHandle(
  calls: FileCalls,
  path: string,
  mode: OpenMode,
  writes: WriteMode,
): Promise<FileHandle> {
  const isSynced = writes === "synced";
  // Refuses a link, which could redirect reads and writes to another user's file.
  const flags = OPEN_FLAGS[mode] | O_NOFOLLOW | (isSynced && CAN_SYNC_WRITES ? O_DSYNC : 0);
  const fd = await openFile(calls, path, flags);
  return isSynced ? new SyncedFileHandle(calls, path, fd) : new NodeFileHandle(calls, path, fd);
}

/** Resolves with the descriptor of a file or directory. */
export function openFile(calls: FileCalls, path: string, flags: number): Promise<number> {
  return calls.run(
    "open",
    path,
    (done) => fs.open(path, flags, FILE_MODE, done),
    () => fs.openSync(path, flags, FILE_MODE),
  );
}

class NodeFileHandle implements FileHandle {
  readonly path: string;
  protected readonly calls: FileCalls;
  /** Undefined once closed: the number may then belong to another file. */
  #fd: number | undefined;
  #callCount = 0;
  #onIdle: (() => void) | undefined;
  #isPoisoned = false;
  #appender: UncachedAppender | undefined;

  constructor(calls: FileCalls, path: string, fd: number) {
    this.calls = calls;
    this.path = path;
    this.#fd = fd;
  }

  async sizeBytes(): Promise<number> {
    this.#check("sizeBytes");
    const fd = this.#openFd("sizeBytes");
    try {
      // The kernel has an open file's size in memory, so a task of the thread pool would cost more.
      return fs.fstatSync(fd).size;
    } catch (error) {
      throw mapError(error, "sizeBytes", this.path);
    }
  }

  read(target: Uint8Array, position: number): Promise<number> {
    return this.#fill(target, position, startLimited);
  }

  async #fill(target: Uint8Array, position: number, start: StartRead): Promise<number> {
    this.#check("read");
    let filled = 0;
    while (filled < target.length) {
      const wanted = Math.min(target.length - filled, READ_BYTES_MAX);
      const count = await this.#call<number>(
        "read",
        (fd, done) =>
          start((end) => fs.read(fd, target, filled, wanted, position + filled, end), done),
        (fd) => fs.readSync(fd, target, filled, wanted, position + filled),
      );
      if (count === 0) break;
      filled += count;
    }
    return filled;
  }

  async readUncached(target: Uint8Array, position: number): Promise<number> {
    this.#check("read");
    const isFilled =
      CAN_SKIP_CACHE &&
      (await POOL_READS.run(() => tryUncachedRead(this.path, ALIGNED_MEMORY, target, position)));
    return isFilled ? target.length : this.read(target, position);
  }

  async write(parts: readonly Uint8Array[], position: number): Promise<void> {
    this.#check("write");
    this.#appender?.fileChanged();
    let rest: readonly Uint8Array[] = parts;
    let restBytes = parts.reduce((sum, part) => sum + part.length, 0);
    let at = position;
    while (restBytes > 0) {
      const pending = rest;
      const start = at;
      const count = await this.#call<number>(
        "write",
        (fd, done) => fs.writev(fd, pending, start, done),
        (fd) => fs.writevSync(fd, pending, start),
      );
      if (count === 0) throw new FileSystemError("EIO", "write", this.path);
      restBytes -= count;
      at += count;
      // Continues a short write where it stopped, so that the file gets no hole.
      if (restBytes > 0) [, rest] = splitParts(pending, count);
    }
  }

  async appendUncached(parts: readonly Uint8Array[], position: number): Promise<void> {
    this.#check("write");
    if (!CAN_SKIP_CACHE) return this.write(parts, position);
    this.#appender ??= new UncachedAppender({
      memory: ALIGNED_MEMORY,
      // A commit waits for this read, so it must not queue behind other reads.
      cached: { read: (target, at) => this.#fill(target, at, startAtOnce) },
      openDirect: () => this.openDirect(),
    });
    if (!(await this.#appender.append(parts, position))) await this.write(parts, position);
  }

  protected async openDirect(): Promise<FileHandle> {
    const { calls, path } = this;
    return new NodeFileHandle(calls, path, await openFile(calls, path, DIRECT_FLAGS));
  }

  async dataSync(): Promise<void> {
    this.#check("dataSync");
    try {
      await this.#call("dataSync", (fd, done) => fs.fdatasync(fd, done));
    } catch (error) {
      this.poison();
      throw error;
    }
  }

  /** Rejects all further I/O: written bytes may be lost, and no later sync would report it. */
  protected poison(): void {
    this.#isPoisoned = true;
  }

  async truncate(sizeBytes: number): Promise<void> {
    this.#check("truncate");
    // A segment is cut when it is sealed, and needs its second descriptor no longer.
    await this.#appender?.close();
    this.#appender = undefined;
    await this.#call(
      "truncate",
      (fd, done) => fs.ftruncate(fd, sizeBytes, done),
      (fd) => fs.ftruncateSync(fd, sizeBytes),
    );
  }

  async close(): Promise<void> {
    await this.#appender?.close();
    const fd = this.#fd;
    if (fd === undefined) return;
    this.#fd = undefined;
    // A call that is still queued would reach the next file with this number.
    if (this.#callCount > 0) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve;
      });
    }
    await this.calls.run(
      "close",
      this.path,
      (done) => fs.close(fd, done),
      () => fs.closeSync(fd),
    );
  }

  #check(operation: string): void {
    if (this.#isPoisoned) throw new FileSystemError("POISONED", operation, this.path);
  }

  #openFd(operation: string): number {
    if (this.#fd !== undefined) return this.#fd;
    throw mapError(new Error("the file is closed"), operation, this.path);
  }

  #call<T = void>(
    operation: string,
    pooled: (fd: number, done: Callback<T>) => void,
    blocking?: (fd: number) => T,
  ): Promise<T> {
    const fd = this.#openFd(operation);
    const counted = (done: Callback<T>): void => {
      pooled(fd, (error, result) => {
        if (--this.#callCount === 0) this.#onIdle?.();
        done(error, result);
      });
      this.#callCount++;
    };
    return this.calls.run(operation, this.path, counted, blocking && (() => blocking(fd)));
  }
}

/** A file whose writes are synced, by the kernel in the same call where possible. */
class SyncedFileHandle extends NodeFileHandle {
  protected override async openDirect(): Promise<FileHandle> {
    const { calls, path } = this;
    return new SyncedFileHandle(calls, path, await openFile(calls, path, DIRECT_FLAGS | O_DSYNC));
  }

  override async write(parts: readonly Uint8Array[], position: number): Promise<void> {
    try {
      await super.write(parts, position);
    } catch (error) {
      // A full disk loses nothing: a retry writes all parts again.
      if (!isDiskFull(error)) this.poison();
      throw error;
    }
    if (!CAN_SYNC_WRITES) await this.dataSync();
  }
}
