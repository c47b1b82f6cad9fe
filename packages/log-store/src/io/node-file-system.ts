import * as fs from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { blockBytesOf } from "../core/block-bytes.ts";
import { splitParts } from "../core/write-parts.ts";
import {
  type DiskSpace,
  type FileHandle,
  type FileSystem,
  FileSystemError,
  type FileSystemErrorCode,
  type Freeing,
  isDiskFull,
  type OpenMode,
  type WriteMode,
} from "../ports/file-system.ts";
import { AlignedMemory } from "./aligned-memory.ts";
import { GradualRemover } from "./gradual-remover.ts";
import { UncachedAppender } from "./uncached-appender.ts";
import { tryUncachedRead } from "./node-file-system/uncached-read.ts";

const KNOWN_CODES: readonly string[] = [
  "ENOENT",
  "EEXIST",
  "EACCES",
  "ENOSPC",
  "EIO",
  "EMFILE",
  "EINVAL",
];

/** Maps Node's errors to the port's error codes. */
export function mapError(error: unknown, operation: string, path: string): FileSystemError {
  const code =
    error instanceof Error && "code" in error && typeof error.code === "string" ? error.code : "";
  // EDQUOT is a full disk for this user; EPERM and EROFS are refusals like EACCES.
  if (code === "EDQUOT") return new FileSystemError("ENOSPC", operation, path, error);
  if (code === "EPERM" || code === "EROFS") {
    return new FileSystemError("EACCES", operation, path, error);
  }
  const known = KNOWN_CODES.includes(code) ? (code as FileSystemErrorCode) : "OTHER";
  return new FileSystemError(known, operation, path, error);
}

async function mapped<T>(operation: string, path: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw mapError(error, operation, path);
  }
}

/** Runs a call of Node's callback interface, which costs a third of its promise interface. */
function call<T = void>(
  operation: string,
  path: string,
  start: (done: (error: Error | null, result?: T) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    start((error, result) => {
      if (error === null) resolve(result as T);
      else reject(mapError(error, operation, path));
    });
  });
}

function openFile(path: string, flags: number): Promise<number> {
  return call("open", path, (done) => fs.open(path, flags, FILE_MODE, done));
}

const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL, O_NOFOLLOW, O_DSYNC, O_DIRECT } = fs.constants;
const DIRECT_FLAGS = O_RDWR | O_NOFOLLOW | O_DIRECT;
const OPEN_FLAGS = {
  read: O_RDONLY,
  write: O_RDWR,
  create: O_RDWR | O_CREAT,
  exclusive: O_RDWR | O_CREAT | O_EXCL,
} as const;

/** On other systems O_DSYNC may leave bytes in the disk's cache; Node's `fdatasync` does not. */
const CAN_SYNC_WRITES = process.platform === "linux";

export const CAN_SKIP_CACHE = process.platform === "linux";

/** For the uncached I/O of this process: twice the usual limit of a group commit. */
const ALIGNED_MEMORY = new AlignedMemory(32 * 1024 * 1024);

/** Windows cannot open directories like files, and NTFS journals its names. */
const CAN_SYNC_DIRECTORIES = process.platform !== "win32";

/** Records belong to their cluster: other users of the machine can neither read nor change them. */
const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;

/**
 * The file system of this machine. New files and directories are accessible to their owner alone
 * (0600, 0700); existing ones keep their mode. A symbolic link in place of a file is refused; a
 * directory may be one. Created by `nodeEnvironment` (broker) and `inspectDataDirectory` (broker).
 */
export class NodeFileSystem implements FileSystem {
  readonly #remover = new GradualRemover();

  async open(path: string, mode: OpenMode, writes: WriteMode = "cached"): Promise<FileHandle> {
    const isSynced = writes === "synced";
    // Refuses a link, which could redirect reads and writes to another user's file.
    const flags = OPEN_FLAGS[mode] | O_NOFOLLOW | (isSynced && CAN_SYNC_WRITES ? O_DSYNC : 0);
    const fd = await openFile(path, flags);
    return isSynced ? new SyncedFileHandle(path, fd) : new NodeFileHandle(path, fd);
  }

  async list(directory: string): Promise<readonly string[]> {
    const names = await call<string[]>("list", directory, (done) => fs.readdir(directory, done));
    return names.toSorted();
  }

  async makeDirectory(directory: string): Promise<void> {
    // Node's recursive mode never ends on a file system that refuses with ENOENT, such as /proc.
    if (await makeOne(directory)) return;
    const parent = dirname(directory);
    if (parent !== directory) await this.makeDirectory(parent);
    if (!(await makeOne(directory))) {
      throw new FileSystemError("ENOENT", "makeDirectory", directory);
    }
  }

  async rename(from: string, to: string): Promise<void> {
    await mapped("rename", from, fs.promises.rename(from, to));
  }

  async remove(path: string, freeing: Freeing = "at-once"): Promise<void> {
    // An open file keeps its space. One that cannot be opened is freed at once.
    const opening =
      freeing === "gradually" ? fs.promises.open(path, O_RDWR | O_NOFOLLOW) : undefined;
    const file = await opening?.catch(() => undefined);
    try {
      await mapped("remove", path, fs.promises.unlink(path));
    } finally {
      if (file !== undefined) void this.#remover.free(file);
    }
  }

  async removeDirectory(directory: string): Promise<void> {
    await mapped("removeDirectory", directory, fs.promises.rm(directory, { recursive: true }));
  }

  async syncDirectory(directory: string): Promise<void> {
    if (!CAN_SYNC_DIRECTORIES) return;
    const fd = await openFile(directory, O_RDONLY);
    try {
      await call("syncDirectory", directory, (done) => fs.fsync(fd, done));
    } finally {
      // This does no I/O, and costs less than a task of the thread pool.
      fs.closeSync(fd);
    }
  }

  exists(path: string): Promise<boolean> {
    return call("exists", path, (done) =>
      fs.access(path, (error) => done(error?.code === "ENOENT" ? null : error, error === null)),
    );
  }

  async space(directory: string): Promise<DiskSpace> {
    const stats = await mapped("space", directory, fs.promises.statfs(directory));
    const blockBytes = blockBytesOf(stats);
    return { totalBytes: stats.blocks * blockBytes, freeBytes: stats.bavail * blockBytes };
  }
}

const mkdir = promisify(fs.mkdir);

/** Creates one directory unless it exists; false when its parent is missing. */
async function makeOne(directory: string): Promise<boolean> {
  try {
    await mkdir(directory, DIRECTORY_MODE);
    return true;
  } catch (error) {
    const failure = mapError(error, "makeDirectory", directory);
    if (failure.code === "ENOENT") return false;
    if (failure.code !== "EEXIST") throw failure;
    const stats = await mapped("makeDirectory", directory, fs.promises.stat(directory));
    if (!stats.isDirectory()) throw failure;
    return true;
  }
}

/** Node passes the length of a read as a 32-bit number: a read of 4 GiB would read nothing. */
const READ_BYTES_MAX = 1024 ** 3;

class NodeFileHandle implements FileHandle {
  readonly path: string;
  /** Undefined once closed: the number may then belong to another file. */
  #fd: number | undefined;
  #callCount = 0;
  #onIdle: (() => void) | undefined;
  #isPoisoned = false;
  #appender: UncachedAppender | undefined;

  constructor(path: string, fd: number) {
    this.path = path;
    this.#fd = fd;
  }

  async sizeBytes(): Promise<number> {
    this.#check("sizeBytes");
    try {
      // The kernel has an open file's size in memory, so a task of the thread pool would cost more.
      return fs.fstatSync(this.#openFd()).size;
    } catch (error) {
      throw mapError(error, "sizeBytes", this.path);
    }
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    this.#check("read");
    let filled = 0;
    while (filled < target.length) {
      const wanted = Math.min(target.length - filled, READ_BYTES_MAX);
      const count = await this.#call<number>("read", (fd, done) =>
        fs.read(fd, target, filled, wanted, position + filled, done),
      );
      if (count === 0) break;
      filled += count;
    }
    return filled;
  }

  async readUncached(target: Uint8Array, position: number): Promise<number> {
    this.#check("read");
    const isFilled =
      CAN_SKIP_CACHE && (await tryUncachedRead(this.path, ALIGNED_MEMORY, target, position));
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
      const count = await this.#call<number>("write", (fd, done) =>
        fs.writev(fd, pending, start, done),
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
      cached: this,
      openDirect: () => this.openDirect(),
    });
    if (!(await this.#appender.append(parts, position))) await this.write(parts, position);
  }

  protected async openDirect(): Promise<FileHandle> {
    return new NodeFileHandle(this.path, await openFile(this.path, DIRECT_FLAGS));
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
    await this.#call("truncate", (fd, done) => fs.ftruncate(fd, sizeBytes, done));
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
    await call("close", this.path, (done) => fs.close(fd, done));
  }

  #check(operation: string): void {
    if (this.#isPoisoned) throw new FileSystemError("POISONED", operation, this.path);
  }

  #openFd(): number {
    if (this.#fd === undefined) throw new Error("the file is closed");
    return this.#fd;
  }

  #call<T = void>(
    operation: string,
    start: (fd: number, done: (error: Error | null, result?: T) => void) => void,
  ): Promise<T> {
    const fd = this.#fd;
    return call(operation, this.path, (done) => {
      if (fd === undefined) return done(new Error("the file is closed"));
      start(fd, (error, result) => {
        if (--this.#callCount === 0) this.#onIdle?.();
        done(error, result);
      });
      this.#callCount++;
    });
  }
}

/** A file whose writes are synced, by the kernel in the same call where possible. */
class SyncedFileHandle extends NodeFileHandle {
  protected override async openDirect(): Promise<FileHandle> {
    return new SyncedFileHandle(this.path, await openFile(this.path, DIRECT_FLAGS | O_DSYNC));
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
