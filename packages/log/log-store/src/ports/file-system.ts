import { isError } from "@stratalog/base";

/**
 * All file operations that Stratalog uses on the data path. Paths are absolute.
 *
 * Every promise either fulfils its contract completely or rejects with a {@link FileSystemError}. A
 * short write is continued or rejected, never reported as done. After a failed sync the handle is
 * poisoned and rejects every later call: the kernel marks pages whose write failed as clean, so a
 * second sync would succeed although the bytes are lost.
 */
export interface FileSystem {
  /** How many calls run at once, while further ones queue. Absent when there is no limit. */
  readonly threadCount?: number;
  /** Opens a file. With `writes` "synced", each write is durable without a separate `dataSync`. */
  open(path: string, mode: OpenMode, writes?: WriteMode): Promise<FileHandle>;
  /** Names in a directory, sorted. Rejects with ENOENT when the directory does not exist. */
  list(directory: string): Promise<readonly string[]>;
  /**
   * Creates a directory and its parents unless they exist. Durable after `syncDirectory` of the
   * parent.
   */
  makeDirectory(directory: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** The name goes at once. With "gradually" the space may return over the next seconds. */
  remove(path: string, freeing?: Freeing): Promise<void>;
  /** Removes a directory with all its content. */
  removeDirectory(directory: string): Promise<void>;
  /** Makes creations, renames and removals in this directory durable. */
  syncDirectory(directory: string): Promise<void>;
  exists(path: string): Promise<boolean>;
  /** Size and free space of the disk that contains a directory. */
  space(directory: string): Promise<DiskSpace>;
  /**
   * A string that is the same for directories on one disk, and differs between disks and between
   * machines. A file system that is not on a disk has none.
   */
  diskId?(directory: string): Promise<string>;
  /**
   * Runs work during which calls may block the event loop, where that is faster. A stuck disk then
   * stops the whole process, so this is for a broker that serves nothing yet.
   */
  allowBlocking?<T>(work: () => Promise<T>): Promise<T>;
}

/** `create` creates a missing file; `exclusive` rejects when the file exists. */
export type OpenMode = "read" | "write" | "create" | "exclusive";

/** `cached`, the default: durable after a `dataSync`; `synced`: durable when the write settles. */
export type WriteMode = "cached" | "synced";

/** How the space of a removed file is freed. Default "at-once". */
export type Freeing = "at-once" | "gradually";

/** Size of a disk, and the bytes that an unprivileged process may still write. */
export interface DiskSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** An open file. Ranges are half-open byte positions. */
export interface FileHandle {
  readonly path: string;
  sizeBytes(): Promise<number>;
  /**
   * Fills `target` from `position`; resolves with the number of bytes read, which is smaller only
   * at the end of the file.
   */
  read(target: Uint8Array, position: number): Promise<number>;
  /** Like `read`, but past the page cache where the system allows it. */
  readUncached(target: Uint8Array, position: number): Promise<number>;
  /**
   * Writes all parts one after the other from `position`, in one vectored call where the system
   * supports it. The caller may reuse the parts once the promise has settled.
   */
  write(parts: readonly Uint8Array[], position: number): Promise<void>;
  /**
   * Like `write` at the end of the file's content, but past the page cache where the system allows
   * it. It may put up to 4 KiB of zeros behind the parts.
   */
  appendUncached(parts: readonly Uint8Array[], position: number): Promise<void>;
  /** Makes the file's bytes (and its size when that changed) durable. */
  dataSync(): Promise<void>;
  truncate(sizeBytes: number): Promise<void>;
  close(): Promise<void>;
}

/** ENOENT and EEXIST are expected outcomes; the others are faults. */
export type FileSystemErrorCode =
  "ENOENT" | "EEXIST" | "EACCES" | "ENOSPC" | "EIO" | "EMFILE" | "EINVAL" | "POISONED" | "OTHER";

/** A file operation that failed. */
export class FileSystemError extends Error {
  override readonly name = "FileSystemError";
  readonly code: FileSystemErrorCode;
  readonly operation: string;
  readonly path: string;

  constructor(code: FileSystemErrorCode, operation: string, path: string, cause?: unknown) {
    const reason = code === "OTHER" && isError(cause) ? cause.message : code;
    super(`${operation} ${path}: ${reason}`, cause === undefined ? undefined : { cause });
    this.code = code;
    this.operation = operation;
    this.path = path;
  }
}

/** Whether a call failed because the disk is full. It may be retried. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof FileSystemError && error.code === "ENOSPC";
}

/** Whether the disk cannot read stored bytes, for example because of a bad sector. */
export function isUnreadable(error: unknown): boolean {
  return error instanceof FileSystemError && error.code === "EIO";
}
