import * as fs from "node:fs";
import { hostname } from "node:os";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { machineTime } from "@stratalog/base";
import { blockBytesOf } from "../../core/block-bytes.ts";
import {
  type DiskSpace,
  type FileHandle,
  type FileSystem,
  FileSystemError,
  type Freeing,
  type OpenMode,
  type WriteMode,
} from "../../ports/file-system.ts";
import { GradualRemover } from "./gradual-remover.ts";
import { FileCalls, mapError } from "./node-file-system/file-calls.ts";
import { openFile, openHandle } from "./node-file-system/node-file-handle.ts";
import { POOL_THREAD_COUNT } from "./node-file-system/thread-pool.ts";

async function mapped<T>(operation: string, path: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw mapError(error, operation, path);
  }
}

const { O_RDONLY, O_RDWR, O_NOFOLLOW } = fs.constants;

/** Windows cannot open directories like files, and NTFS journals its names. */
const CAN_SYNC_DIRECTORIES = process.platform !== "win32";

/** Other users of the machine can neither list nor change a broker's files. */
const DIRECTORY_MODE = 0o700;

/**
 * The file system of this machine. New files and directories are accessible to their owner alone
 * (0600, 0700); existing ones keep their mode. A symbolic link in place of a file is refused; a
 * directory may be one.
 */
export class NodeFileSystem implements FileSystem {
  readonly threadCount: number = POOL_THREAD_COUNT;
  readonly #remover = new GradualRemover();
  readonly #calls = new FileCalls(machineTime);

  open(path: string, mode: OpenMode, writes: WriteMode = "cached"): Promise<FileHandle> {
    return openHandle(this.#calls, path, mode, writes);
  }

  async list(directory: string): Promise<readonly string[]> {
    const names = await this.#calls.run<string[]>(
      "list",
      directory,
      (done) => fs.readdir(directory, done),
      () => fs.readdirSync(directory),
    );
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
    const fd = await openFile(this.#calls, directory, O_RDONLY);
    try {
      await this.#calls.run("syncDirectory", directory, (done) => fs.fsync(fd, done));
    } finally {
      // This does no I/O, and costs less than a task of the thread pool.
      fs.closeSync(fd);
    }
  }

  exists(path: string): Promise<boolean> {
    return this.#calls.run("exists", path, (done) =>
      fs.access(path, (error) => done(error?.code === "ENOENT" ? null : error, error === null)),
    );
  }

  async space(directory: string): Promise<DiskSpace> {
    const stats = await mapped("space", directory, fs.promises.statfs(directory));
    const blockBytes = blockBytesOf(stats);
    return { totalBytes: stats.blocks * blockBytes, freeBytes: stats.bavail * blockBytes };
  }

  async diskId(directory: string): Promise<string> {
    const { dev } = await mapped("space", directory, fs.promises.stat(directory));
    // The containers of a Linux machine have different host names, but the same boot id.
    const machine = await fs.promises
      .readFile("/proc/sys/kernel/random/boot_id", "utf8")
      .catch(() => hostname());
    return `${machine.trim()}/${dev}`;
  }

  allowBlocking<T>(work: () => Promise<T>): Promise<T> {
    return this.#calls.allowBlocking(work);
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
