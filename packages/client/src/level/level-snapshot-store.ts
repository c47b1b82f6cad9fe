import { CodedError, decodeUtf8, encodeUtf8, isError } from "@stratalog/base";
import { crc32c } from "@stratalog/record-batch";
import { Level } from "level";
import type { SnapshotChange, SnapshotStore, StoredSnapshot } from "../views/snapshot-store.ts";

type Database = Level<Uint8Array, Uint8Array>;

const CRC_BYTES = 4;
const AFTER_NAME = "\u0000";
/** Sorts right after `AFTER_NAME`, so it bounds the keys of one name. */
const AFTER_ALL_KEYS = "\u0001";

/**
 * A snapshot store in a LevelDB directory, opened by {@link openLevelSnapshotStore}. Each save is
 * one atomic write with fsync, and each value has a checksum. Only one process can use the
 * directory at a time.
 *
 * A view's header is stored under `h!<name>`, and the state of each key under `s!<name>\0<key>`.
 */
export class LevelSnapshotStore implements SnapshotStore, AsyncDisposable {
  readonly #database: Database;

  /** @internal Use {@link openLevelSnapshotStore}. */
  constructor(database: Database) {
    this.#database = database;
  }

  /** Returns the latest snapshot with this name, or undefined if there is none. */
  async load(name: string): Promise<StoredSnapshot | undefined> {
    const header = await this.#database.get(headerKey(name));
    if (header !== undefined) {
      return { header: checked(header, name), states: this.#states(name) };
    }
    // An interrupted `clear` leaves states behind, which must not appear again.
    await this.#database.clear(range(name));
    return undefined;
  }

  /** Applies a change to a snapshot atomically. */
  async save(name: string, change: SnapshotChange): Promise<void> {
    await this.#database.batch(
      [
        ...change.put.map(([key, state]) => {
          return { type: "put" as const, key: stateKey(name, key), value: sealed(state) };
        }),
        ...change.delete.map((key) => ({ type: "del" as const, key: stateKey(name, key) })),
        { type: "put" as const, key: headerKey(name), value: sealed(change.header) },
      ],
      { sync: true },
    );
  }

  /** Deletes the snapshot with this name. */
  async clear(name: string): Promise<void> {
    // The header goes first: without it the states are ignored.
    await this.#database.batch([{ type: "del", key: headerKey(name) }], { sync: true });
    await this.#database.clear(range(name));
  }

  /** Closes the directory. */
  async close(): Promise<void> {
    await this.#database.close();
  }

  /** Calls `close` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async *#states(name: string): AsyncGenerator<readonly [string, Uint8Array]> {
    const prefix = stateKey(name, "").length;
    for await (const [key, value] of this.#database.iterator(range(name))) {
      yield [decodeUtf8(key.subarray(prefix)), checked(value, name)];
    }
  }
}

/**
 * Opens a snapshot store in a directory, and creates the directory if necessary. It needs the
 * `level` package. Rejects with DIRECTORY_IN_USE if another process has the directory open, and
 * with DIRECTORY_UNUSABLE if it cannot be read or written.
 */
export async function openLevelSnapshotStore(directory: string): Promise<LevelSnapshotStore> {
  const database: Database = new Level(directory, { keyEncoding: "view", valueEncoding: "view" });
  try {
    await database.open();
  } catch (error) {
    const cause = isError(error) ? error.cause : undefined;
    const isLocked = isError(cause) && "code" in cause && cause.code === "LEVEL_LOCKED";
    throw new CodedError(
      isLocked ? "DIRECTORY_IN_USE" : "DIRECTORY_UNUSABLE",
      `${directory} cannot be opened for snapshots: ${String(cause ?? error)}`,
      { cause: error, details: { directory } },
    );
  }
  return new LevelSnapshotStore(database);
}

function headerKey(name: string): Uint8Array {
  checkName(name);
  return encodeUtf8(`h!${name}`);
}

function stateKey(name: string, key: string): Uint8Array {
  return encodeUtf8(`s!${name}${AFTER_NAME}${key}`);
}

function range(name: string): { readonly gte: Uint8Array; readonly lt: Uint8Array } {
  return { gte: stateKey(name, ""), lt: encodeUtf8(`s!${name}${AFTER_ALL_KEYS}`) };
}

function checkName(name: string): void {
  if (name !== "" && !name.includes(AFTER_NAME) && !name.includes(AFTER_ALL_KEYS)) return;
  throw new CodedError(
    "INVALID_REQUEST",
    "the name of a view must be a string without control characters",
  );
}

/** The bytes with their checksum in front, which `checked` verifies and removes. */
function sealed(bytes: Uint8Array): Uint8Array {
  const value = new Uint8Array(CRC_BYTES + bytes.length);
  new DataView(value.buffer).setUint32(0, crc32c(bytes));
  value.set(bytes, CRC_BYTES);
  return value;
}

function checked(value: Uint8Array, name: string): Uint8Array {
  const bytes = value.subarray(CRC_BYTES);
  const view = new DataView(value.buffer, value.byteOffset, value.byteLength);
  if (value.length >= CRC_BYTES && view.getUint32(0) === crc32c(bytes)) return bytes;
  throw new CodedError(
    "STORAGE_DAMAGED",
    `a value of the snapshot of ${name} fails its checksum: clear the snapshot to rebuild the view`,
    { details: { name } },
  );
}
