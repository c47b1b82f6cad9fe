import { stat, unlink } from "node:fs/promises";
import { join } from "node:path";
import { type Clock, type Random, randomUuid, sleep } from "@stratalog/base";
import { CallDeadline, type DeadlineOptions, USUAL_OBJECT_BYTES } from "../io/call-deadline.ts";
import { objectSizeBytes } from "../io/join-parts.ts";
import { systemCode } from "../io/system-code.ts";
import { checkObjectName } from "../ports/object-names.ts";
import {
  type ByteRange,
  type ListedObject,
  type ListingOptions,
  listingLimit,
  type ObjectStore,
  UNFINISHED_PREFIX,
} from "../ports/object-store.ts";
import type { DirectoryAddress } from "../ports/store-address.ts";
import { StoreFailure } from "../ports/store-failure.ts";
import { unlessAbsent } from "./absent.ts";
import { CallSlots } from "./call-slots.ts";
import { FolderNames } from "./folder-names.ts";
import {
  moveIntoPlace,
  readRange,
  removeFile,
  removeTemporaries,
  type TemporaryFile,
  temporaryName,
  writeSynced,
} from "./object-files.ts";
import { walkObjects } from "./walk-objects.ts";

/** Node's pool of threads also syncs the log. A share that hangs must not get all of them. */
const CALLS_MAX = 3;
/** A temporary file of this age was left by a crash. */
const TEMPORARY_AGE_MS = 3_600_000;
/** Most running writes grow or end within this time. */
const STANDSTILL_MS = 250;

/** The ports of a {@link DirectoryObjectStore}. */
export interface DirectoryStoreOptions extends DeadlineOptions {
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * Objects as files, in a directory that several machines may share. It never creates the
 * directory, which may be a share that is not mounted.
 */
export class DirectoryObjectStore implements ObjectStore {
  readonly url: string;
  readonly #root: string;
  readonly #options: DirectoryStoreOptions;
  readonly #deadline: CallDeadline;
  readonly #slots = new CallSlots(CALLS_MAX);
  readonly #folders: FolderNames;
  #sweptAtMs = Number.NEGATIVE_INFINITY;

  constructor(address: DirectoryAddress, options: DirectoryStoreOptions) {
    this.url = address.url;
    this.#root = address.path;
    this.#options = options;
    this.#folders = new FolderNames(options.clock);
    this.#deadline = new CallDeadline(options, this.url, "check its disk or its file server");
  }

  async put(name: string, parts: readonly Uint8Array[], signal?: AbortSignal): Promise<void> {
    checkObjectName(name);
    await this.#call(objectSizeBytes(parts), signal, async (ended) => {
      await this.#sweep();
      const temporary = join(this.#root, temporaryName(randomUuid(this.#options.random)));
      try {
        await writeSynced(temporary, parts);
        ended.throwIfAborted();
        await moveIntoPlace(temporary, this.#root, name);
      } catch (error) {
        // If this fails too, a later sweep removes the file.
        await unlink(temporary).catch(() => {});
        throw error;
      }
    });
  }

  async get(
    name: string,
    range?: ByteRange,
    signal?: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    checkObjectName(name);
    return this.#call(range?.length ?? USUAL_OBJECT_BYTES, signal, async () => {
      const bytes = await unlessAbsent(readRange(join(this.#root, name), range));
      if (bytes === undefined) await this.#checkRoot();
      return bytes;
    });
  }

  list(
    prefix: string,
    options?: ListingOptions,
    signal?: AbortSignal,
  ): Promise<readonly ListedObject[]> {
    if (options?.oldVersions === true) return Promise.resolve([]);
    if (prefix === UNFINISHED_PREFIX) return this.#listUnfinished(signal);
    return this.#call(0, signal, async () => {
      const objects = walkObjects(this.#root, prefix, options?.after ?? "", (path, first) =>
        this.#folders.from(path, first),
      );
      const page: ListedObject[] = [];
      while (page.length < listingLimit(options)) {
        const next = await objects.next();
        if (next.done === true) break;
        page.push(next.value);
      }
      await this.#checkRoot();
      return page;
    });
  }

  async delete(name: string, signal?: AbortSignal): Promise<void> {
    checkObjectName(name);
    await this.#call(0, signal, async () => {
      await removeFile(this.#root, name);
      await this.#checkRoot();
    });
  }

  async close(): Promise<void> {}

  #call<T>(
    sizeBytes: number,
    signal: AbortSignal | undefined,
    call: (ended: AbortSignal) => Promise<T>,
  ): Promise<T> {
    this.#folders.prune();
    return this.#deadline.run(sizeBytes, signal, (ended) =>
      this.#slots.run(ended, async () => {
        try {
          return await call(ended);
        } catch (error) {
          if (error instanceof StoreFailure) throw error;
          const code = systemCode(error) ?? String(error);
          if (code === "ENOENT" || code === "ENOTDIR") await this.#checkRoot();
          throw failureOf(this.url, code);
        }
      }),
    );
  }

  async #checkRoot(): Promise<void> {
    const stats = await unlessAbsent(stat(this.#root)).catch((error: unknown) => {
      throw failureOf(this.url, systemCode(error) ?? String(error));
    });
    if (stats?.isDirectory() === true) return;
    const message = `The directory ${this.url} does not exist: mount or create it.`;
    throw new StoreFailure("no-bucket", message);
  }

  /** Lists the temporary files that do not grow, and deletes those past their deadline. */
  async #listUnfinished(signal: AbortSignal | undefined): Promise<readonly ListedObject[]> {
    const { clock, timers } = this.#options;
    const before = await this.#call(0, signal, () => removeTemporaries(this.#root, () => false));
    if (before.length === 0) return [];
    await sleep(timers, STANDSTILL_MS);
    const standsStill = (file: TemporaryFile): boolean =>
      before.some(({ name, sizeBytes }) => name === file.name && sizeBytes === file.sizeBytes);
    // With a wrong clock this may hit a running write, which then fails and is repeated.
    const isAbandoned = (file: TemporaryFile): boolean =>
      standsStill(file) && clock.wallMs() - file.writtenMs > this.#deadline.limitMs(file.sizeBytes);
    const left = await this.#call(0, signal, () => removeTemporaries(this.#root, isAbandoned));
    return left.filter(standsStill);
  }

  async #sweep(): Promise<void> {
    const { clock } = this.#options;
    if (clock.monotonicMs() - this.#sweptAtMs < TEMPORARY_AGE_MS) return;
    this.#sweptAtMs = clock.monotonicMs();
    const beforeMs = clock.wallMs() - TEMPORARY_AGE_MS;
    // A file that cannot be removed must not stop the writing.
    await removeTemporaries(this.#root, ({ writtenMs }) => writtenMs < beforeMs).catch(() => {});
  }
}

function failureOf(url: string, code: string): StoreFailure {
  if (code === "ENOSPC" || code === "EDQUOT") {
    return new StoreFailure("full", `${url} is full (${code}): make room or raise its quota.`);
  }
  if (code === "EACCES" || code === "EPERM" || code === "EROFS") {
    const advice = "check that all brokers run as one user, who may read and write there";
    return new StoreFailure("refused", `${url} refuses access (${code}): ${advice}.`);
  }
  if (["ESTALE", "ENOTCONN", "EHOSTDOWN", "ETIMEDOUT"].includes(code)) {
    return new StoreFailure("unreachable", `${url} cannot be reached (${code}): check its mount.`);
  }
  return new StoreFailure("other", `${url} failed (${code}): check its disk and its files.`);
}
