import { assert } from "@stratalog/base";
import { alignUp } from "../core/bytes.ts";
import {
  type DiskSpace,
  type FileHandle,
  type FileSystem,
  FileSystemError,
  type OpenMode,
  type WriteMode,
} from "../ports/file-system.ts";
import { MemoryDirectory, MemoryFile, type MemoryNode, type Survival } from "./memory-nodes.ts";

/** An uncached append is padded to this size. */
const BLOCK_BYTES = 128;

/** One call of a file system. */
export interface FileCall {
  readonly operation:
    | "open"
    | "list"
    | "makeDirectory"
    | "rename"
    | "remove"
    | "removeDirectory"
    | "syncDirectory"
    | "exists"
    | "sizeBytes"
    | "read"
    | "write"
    | "dataSync"
    | "truncate"
    | "close";
  readonly path: string;
}

/**
 * Called before every file operation. It may wait, or throw a FileSystemError that the operation
 * then fails with.
 */
export type FileObserver = (call: FileCall) => void | Promise<void>;

/**
 * A file system in memory that loses data like a real one. After a power cut, each unsynced sector
 * and each name in an unsynced directory may be there or not.
 */
export class MemoryFileSystem implements FileSystem {
  readonly #root: MemoryDirectory;
  /** Observes, delays or fails calls. */
  observer: FileObserver | undefined;
  /** Maximum size of all files together; a write beyond it fails with ENOSPC. Default: no limit. */
  capacityBytes = Number.POSITIVE_INFINITY;
  /** Operations that report success without an effect, to check that tests notice. */
  readonly ignored = new Set<"dataSync" | "syncDirectory">();
  /** Number of calls. */
  callCount = 0;
  #isDead = false;

  constructor(root: MemoryDirectory = new MemoryDirectory()) {
    this.#root = root;
  }

  /**
   * A copy as the next process finds it after a kill: nothing is lost, and nothing more is synced.
   */
  afterKill(): MemoryFileSystem {
    return new MemoryFileSystem(this.#root.copy());
  }

  /** A copy as it is after a power cut. */
  afterPowerCut(survival: Survival): MemoryFileSystem {
    return new MemoryFileSystem(this.#root.survivor(survival));
  }

  /** Stops this file system: later calls never settle, as in a process that was killed. */
  die(): void {
    this.#isDead = true;
  }

  /** All files with their current bytes. Changes to these bytes have no effect. */
  files(): ReadonlyMap<string, Uint8Array> {
    const found = new Map<string, Uint8Array>();
    const visit = (directory: MemoryDirectory, prefix: string): void => {
      for (const [name, node] of directory.names) {
        if (node instanceof MemoryFile) found.set(`${prefix}/${name}`, node.bytes.slice());
        else visit(node, `${prefix}/${name}`);
      }
    };
    visit(this.#root, "");
    return found;
  }

  /** The contents of the files that any power cut would leave. These are views, not copies. */
  syncedContents(): readonly Uint8Array[] {
    return this.#root.syncedContents();
  }

  /** Damages a file: changes the bytes on the disk and in the page cache. */
  damage(path: string, position: number, bytes: Uint8Array): void {
    const node = this.#find(path, "write");
    assert(node instanceof MemoryFile, `${path} is not a file`);
    node.change({ type: "write", position, bytes });
    node.sync();
  }

  /**
   * Simulates a failed sync of a file or directory. The kernel marks the unsynced bytes or names as
   * clean: they can be read until a power cut, and no later sync writes them.
   */
  failSync(path: string): void {
    this.#find(path, "dataSync")?.failSync();
  }

  async open(path: string, mode: OpenMode, writes: WriteMode = "cached"): Promise<FileHandle> {
    await this.call("open", path);
    const { parent, name } = this.#parentOf(path, "open");
    const existing = parent.names.get(name);
    if (existing !== undefined && mode === "exclusive") throw failure("EEXIST", "open", path);
    if (existing instanceof MemoryDirectory) throw failure("OTHER", "open", path);
    if (existing !== undefined) return new MemoryHandle(this, path, existing, writes);
    if (mode === "read" || mode === "write") throw failure("ENOENT", "open", path);
    const file = new MemoryFile();
    parent.change({ type: "link", name, node: file });
    return new MemoryHandle(this, path, file, writes);
  }

  async list(directory: string): Promise<readonly string[]> {
    await this.call("list", directory);
    return [...this.#directory(directory, "list").names.keys()].toSorted();
  }

  async makeDirectory(directory: string): Promise<void> {
    await this.call("makeDirectory", directory);
    let at = this.#root;
    const names = pathNames(directory);
    for (const [depth, name] of names.entries()) {
      const existing = at.names.get(name);
      if (existing instanceof MemoryFile) {
        const code = depth === names.length - 1 ? "EEXIST" : "OTHER";
        throw failure(code, "makeDirectory", directory);
      }
      const next = existing ?? new MemoryDirectory();
      if (existing === undefined) at.change({ type: "link", name, node: next });
      at = next;
    }
  }

  async rename(from: string, to: string): Promise<void> {
    await this.call("rename", from);
    const source = this.#parentOf(from, "rename");
    const target = this.#parentOf(to, "rename");
    const node = source.parent.names.get(source.name);
    if (node === undefined) throw failure("ENOENT", "rename", from);
    assert(source.parent === target.parent, "a rename stays in its directory");
    source.parent.change({ type: "rename", from: source.name, to: target.name, node });
  }

  async remove(path: string): Promise<void> {
    await this.call("remove", path);
    const { parent, name } = this.#parentOf(path, "remove");
    const node = parent.names.get(name);
    if (node === undefined) throw failure("ENOENT", "remove", path);
    if (node instanceof MemoryDirectory) throw failure("OTHER", "remove", path);
    // A real file system reuses space only once its removal is durable. Otherwise a power cut could
    // leave more bytes on a disk than it holds.
    node.isFreed = Number.isFinite(this.capacityBytes);
    parent.change({ type: "unlink", name, node });
  }

  async removeDirectory(directory: string): Promise<void> {
    await this.call("removeDirectory", directory);
    const { parent, name } = this.#parentOf(directory, "removeDirectory");
    const node = parent.names.get(name);
    if (node === undefined) throw failure("ENOENT", "removeDirectory", directory);
    if (node instanceof MemoryDirectory) removeAll(node);
    parent.change({ type: "unlink", name, node });
  }

  async syncDirectory(directory: string): Promise<void> {
    try {
      await this.call("syncDirectory", directory);
    } catch (error) {
      this.failSync(directory);
      throw error;
    }
    const found = this.#directory(directory, "syncDirectory");
    if (!this.ignored.has("syncDirectory")) found.sync();
  }

  async exists(path: string): Promise<boolean> {
    await this.call("exists", path);
    return this.#find(path, "exists") !== undefined;
  }

  async space(): Promise<DiskSpace> {
    const totalBytes = this.capacityBytes;
    return Promise.resolve({ totalBytes, freeBytes: totalBytes - this.usedBytes() });
  }

  /** Size of all files. */
  usedBytes(): number {
    return sizeOf(this.#root);
  }

  /** Calls the observer, which may fail or stop the operation. For this file system's handles. */
  async call(operation: FileCall["operation"], path: string): Promise<void> {
    this.callCount++;
    if (this.observer !== undefined) await this.observer({ operation, path });
    if (this.#isDead) await new Promise<never>(() => {});
  }

  #find(path: string, operation: string): MemoryNode | undefined {
    const names = pathNames(path);
    let at: MemoryNode | undefined = this.#root;
    for (const name of names) {
      if (at === undefined) return undefined;
      if (at instanceof MemoryFile) throw failure("OTHER", operation, path);
      at = at.names.get(name);
    }
    return at;
  }

  #directory(path: string, operation: string): MemoryDirectory {
    const node = this.#find(path, operation);
    if (node === undefined) throw failure("ENOENT", operation, path);
    if (node instanceof MemoryFile) throw failure("OTHER", operation, path);
    return node;
  }

  #parentOf(
    path: string,
    operation: string,
  ): { readonly parent: MemoryDirectory; readonly name: string } {
    const names = pathNames(path);
    const name = names.at(-1);
    assert(name !== undefined, `path ${path}`);
    return { parent: this.#directory(`/${names.slice(0, -1).join("/")}`, operation), name };
  }
}

class MemoryHandle implements FileHandle {
  readonly path: string;
  readonly #system: MemoryFileSystem;
  readonly #file: MemoryFile;
  readonly #writes: WriteMode;
  #isPoisoned = false;
  #isClosed = false;

  constructor(system: MemoryFileSystem, path: string, file: MemoryFile, writes: WriteMode) {
    this.#system = system;
    this.path = path;
    this.#file = file;
    this.#writes = writes;
  }

  async sizeBytes(): Promise<number> {
    await this.#call("sizeBytes");
    return this.#file.sizeBytes;
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    await this.#call("read");
    const bytes = this.#file.bytes.subarray(position, position + target.length);
    target.set(bytes);
    return bytes.length;
  }

  async write(parts: readonly Uint8Array[], position: number): Promise<void> {
    await this.#call("write");
    // The kernel may read the caller's memory at any time until the call returns.
    const bytes = joined(parts);
    const growth = Math.max(0, position + bytes.length - this.#file.sizeBytes);
    const { capacityBytes } = this.#system;
    const isBounded = Number.isFinite(capacityBytes);
    if (isBounded && growth > 0 && this.#system.usedBytes() + growth > capacityBytes) {
      throw failure("ENOSPC", "write", this.path);
    }
    this.#file.change({ type: "write", position, bytes });
    // Observers see both steps, so that a crash may come between them.
    if (this.#writes === "synced") await this.dataSync();
  }

  readUncached(target: Uint8Array, position: number): Promise<number> {
    return this.read(target, position);
  }

  appendUncached(parts: readonly Uint8Array[], position: number): Promise<void> {
    const end = parts.reduce((sum, part) => sum + part.length, position);
    return this.write([...parts, new Uint8Array(alignUp(end, BLOCK_BYTES) - end)], position);
  }

  async dataSync(): Promise<void> {
    // A sync need not cover what is written while it runs.
    const { changeCount } = this.#file;
    try {
      await this.#call("dataSync");
    } catch (error) {
      this.#isPoisoned = true;
      this.#file.failSync();
      throw error;
    }
    if (!this.#system.ignored.has("dataSync")) this.#file.sync(changeCount);
  }

  async truncate(sizeBytes: number): Promise<void> {
    await this.#call("truncate");
    this.#file.change({ type: "truncate", sizeBytes });
  }

  async close(): Promise<void> {
    await this.#system.call("close", this.path);
    this.#isClosed = true;
  }

  async #call(operation: FileCall["operation"]): Promise<void> {
    if (this.#isPoisoned) throw failure("POISONED", operation, this.path);
    if (this.#isClosed) throw failure("OTHER", operation, this.path);
    await this.#system.call(operation, this.path);
  }
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let position = 0;
  for (const part of parts) {
    bytes.set(part, position);
    position += part.length;
  }
  return bytes;
}

/** Called often, so it copies nothing. */
function sizeOf(directory: MemoryDirectory): number {
  let bytes = 0;
  for (const node of directory.names.values()) {
    bytes += node instanceof MemoryFile ? node.sizeBytes : sizeOf(node);
  }
  return bytes;
}

function removeAll(directory: MemoryDirectory): void {
  for (const [name, node] of directory.names) {
    if (node instanceof MemoryDirectory) removeAll(node);
    directory.change({ type: "unlink", name, node });
  }
}

/** Callers build paths with `node:path`, which joins them with backslashes on Windows. */
function pathNames(path: string): readonly string[] {
  return path.split(/[/\\]/).filter((name) => name !== "");
}

function failure(code: FileSystemError["code"], operation: string, path: string): FileSystemError {
  return new FileSystemError(code, operation, path);
}
