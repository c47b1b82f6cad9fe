import { mkdir } from "node:fs/promises";
import {
  CodedError,
  isError,
  type KeyRange,
  type KeyValueChange,
  type KeyValueStore,
} from "@stratalog/base";
import { crc32c } from "@stratalog/record-batch";
import { Level } from "level";
import { checkLevelFiles, describeFinding, type LevelCheck } from "./files/check-level-files.ts";

/** The types of `level` leave out what only its implementation for Node has. */
type Database = Level<string, Uint8Array> & {
  compactRange(from: string, to: string): Promise<void>;
};

/** A read that has not begun, and still takes keys. */
interface Lookup {
  readonly keys: string[];
  readonly values: Promise<readonly (Uint8Array | undefined)[]>;
}

/**
 * LevelDB creates its files readable for all users; the mode of the directory keeps other users
 * out.
 */
const DIRECTORY_MODE = 0o700;

/**
 * Bytes before each value: the CRC-32C of key and value, big-endian. It detects a value under a
 * wrong key as well.
 */
const CHECKSUM_BYTES = 4;
const PAGE_ENTRIES = 1_000;

/**
 * A key-value store in a LevelDB directory. LevelDB locks the directory while it is open, also
 * against this process, and the lock ends with the process. It serves as the lock of the whole data
 * directory.
 */
export class LevelKeyValueStore implements KeyValueStore {
  readonly #database: Database;
  /** Unfinished calls of LevelDB; `close` waits for them. */
  readonly #running = new Set<Promise<unknown>>();
  #lookup: Lookup | undefined;
  #state: "open" | "closed" = "open";
  #failure: CodedError | undefined;
  /**
   * Invalid places in LevelDB's write-ahead log, which LevelDB skipped at opening. Each is either
   * an unsynced end after a power cut, or damage. Damage is reported later, by the component that
   * misses a value.
   */
  readonly suspicions: readonly string[];

  private constructor(database: Database, suspicions: readonly string[]) {
    this.#database = database;
    this.suspicions = suspicions;
  }

  /**
   * Opens or creates the store. Rejects with DIRECTORY_IN_USE, DIRECTORY_UNUSABLE, or
   * STORAGE_DAMAGED with file and byte.
   */
  static async open(directory: string): Promise<LevelKeyValueStore> {
    // The files are checked before LevelDB changes them. The result is used only after the attempt
    // to open: if another process has the directory, its writes may look like damage.
    const checking = await outcomeOf(checkLevelFiles(directory));
    const check = checking.ok ? checking.value : undefined;
    // The directory may exist already. Other errors appear again when LevelDB opens it.
    await outcomeOf(mkdir(directory, { mode: DIRECTORY_MODE }));
    const encodings = { keyEncoding: "utf8", valueEncoding: "view" };
    const database = new Level<string, Uint8Array>(directory, encodings) as Database;
    try {
      await database.open();
    } catch (error) {
      throw openFailure(directory, error, check);
    }
    const [damage] = check?.damage ?? [];
    if (checking.ok && damage === undefined) {
      return new LevelKeyValueStore(database, checking.value.suspicions.map(describeFinding));
    }
    await database.close();
    if (damage !== undefined) throw damaged(describeFinding(damage), undefined);
    const error = checking.ok ? undefined : checking.error;
    throw unusable(directory, String(error), error);
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    this.#check();
    this.#lookup ??= this.#beginLookup();
    const { keys, values } = this.#lookup;
    const at = keys.push(key) - 1;
    const stored = (await this.#read(key, values))[at];
    return stored === undefined ? undefined : unwrap(key, stored);
  }

  /** Hundreds of replicas open at once. Their reads share one task of the thread pool. */
  #beginLookup(): Lookup {
    const keys: string[] = [];
    const values = Promise.resolve().then(() => {
      this.#lookup = undefined;
      return this.#database.getMany(keys);
    });
    return { keys, values };
  }

  async *entries(range: KeyRange): AsyncIterable<readonly [string, Uint8Array]> {
    this.#check();
    const iterator = this.#database.iterator({ gte: range.from, lt: range.to });
    try {
      for (;;) {
        this.#check();
        const page = await this.#read(`${range.from} to ${range.to}`, iterator.nextv(PAGE_ENTRIES));
        if (page.length === 0) return;
        for (const [key, stored] of page) {
          this.#check();
          yield [key, unwrap(key, stored)];
        }
      }
    } finally {
      if (this.#state === "open") await iterator.close();
    }
  }

  async write(
    changes: readonly KeyValueChange[],
    options: { readonly sync: boolean },
  ): Promise<void> {
    this.#check();
    const operations = changes.map((change) =>
      change.type === "put"
        ? { type: "put" as const, key: change.key, value: wrap(change.key, change.value) }
        : { type: "del" as const, key: change.key },
    );
    try {
      await this.#track(this.#database.batch(operations, { sync: options.sync }));
    } catch (error) {
      // After any failed write the state on disk is unknown, so the store refuses all further
      // calls.
      this.#failure ??= new CodedError("STORAGE_DAMAGED", "the key-value store failed to write", {
        cause: error,
      });
      throw this.#failure;
    }
  }

  /**
   * LevelDB drops old values only where it merges files. Deleting both bounds gives it a file that
   * overlaps all others of the range. The first round may store its memory without a merge.
   */
  async purge({ from, to }: KeyRange): Promise<void> {
    const bounds = [from, to].map((key) => ({ type: "delete", key }) as const);
    for (let round = 0; round < 2; round++) {
      await this.write(bounds, { sync: false });
      this.#check();
      await this.#track(this.#database.compactRange(from, to));
    }
  }

  async close(): Promise<void> {
    if (this.#state === "closed") return;
    this.#state = "closed";
    await Promise.allSettled(this.#running);
    await this.#database.close();
  }

  #check(): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#state === "closed") throw new CodedError("CLOSED", "the key-value store is closed");
  }

  /** Wraps a failed read of LevelDB, whose error names neither file nor position. */
  async #read<T>(what: string, work: Promise<T>): Promise<T> {
    try {
      return await this.#track(work);
    } catch (error) {
      const reason = reasonOf(error);
      throw damaged(`LevelDB cannot read ${what} in ${this.#database.location}: ${reason}`, error);
    }
  }

  async #track<T>(work: Promise<T>): Promise<T> {
    this.#running.add(work);
    try {
      return await work;
    } finally {
      this.#running.delete(work);
    }
  }
}

function checksum(key: string, value: Uint8Array): number {
  return crc32c(value, 0, value.byteLength, crc32c(Buffer.from(key)));
}

function wrap(key: string, value: Uint8Array): Uint8Array {
  const stored = new Uint8Array(CHECKSUM_BYTES + value.byteLength);
  new DataView(stored.buffer).setUint32(0, checksum(key, value));
  stored.set(value, CHECKSUM_BYTES);
  return stored;
}

function unwrap(key: string, stored: Uint8Array): Uint8Array {
  const { buffer, byteOffset, byteLength } = stored;
  if (byteLength >= CHECKSUM_BYTES) {
    // LevelDB returns Node's Buffer; callers expect a plain Uint8Array.
    const value = new Uint8Array(buffer, byteOffset + CHECKSUM_BYTES, byteLength - CHECKSUM_BYTES);
    const expected = new DataView(buffer, byteOffset, CHECKSUM_BYTES).getUint32(0);
    if (expected === checksum(key, value)) return value;
  }
  throw new CodedError("STORAGE_DAMAGED", `the stored value of ${key} fails its checksum`, {
    details: { key },
  });
}

/** `level` puts LevelDB's own message into the cause. */
function reasonOf(error: unknown): string {
  const cause = isError(error) ? error.cause : undefined;
  return isError(cause) ? cause.message : String(error);
}

function damaged(where: string, cause: unknown): CodedError {
  return new CodedError("STORAGE_DAMAGED", `${where}; restore kv/ or replace this broker`, {
    cause,
  });
}

/** The outcome of a promise as a value; never rejects. */
async function outcomeOf<T>(
  work: Promise<T>,
): Promise<{ ok: true; value: T } | { ok: false; error: unknown }> {
  try {
    return { ok: true, value: await work };
  } catch (error) {
    return { ok: false, error };
  }
}

function unusable(directory: string, reason: string, cause: unknown): CodedError {
  return new CodedError("DIRECTORY_UNUSABLE", `cannot open ${directory}: ${reason}`, {
    details: { directory },
    cause,
  });
}

function openFailure(directory: string, error: unknown, check: LevelCheck | undefined): CodedError {
  const cause = isError(error) ? error.cause : undefined;
  const code = isError(cause) && "code" in cause ? cause.code : undefined;
  if (code === "LEVEL_LOCKED") {
    return new CodedError(
      "DIRECTORY_IN_USE",
      `${directory} is open in another process: stop that broker, or give this one a directory of its own`,
      { details: { directory }, cause: error },
    );
  }
  const reason = reasonOf(error);
  const [finding] = [...(check?.damage ?? []), ...(check?.suspicions ?? [])];
  if (finding !== undefined) {
    return damaged(`${describeFinding(finding)} (LevelDB: ${reason})`, error);
  }
  if (reason.includes("Corruption")) return damaged(`${directory}: LevelDB: ${reason}`, error);
  return unusable(directory, reason, error);
}
