import { assert, CodedError, formatBytes, type GroupNumber } from "@stratalog/base";
import type { GroupDescriptor } from "../../core/group-descriptor.ts";
import type { GroupTable } from "../groups/group-table.ts";
import { type CopyDependencies, LogCopy } from "./log-copy.ts";
import type { OpenStoreDependencies } from "../store-dependencies.ts";
import type { WalWriter } from "../wal/wal-writer.ts";

/** Room for indexes, and for the records that come during a copy. */
const ROOM_FACTOR = 1.1;
/**
 * Free space that a copy must leave, as a multiple of `diskReserveBytes`. Producers are refused
 * below `diskReserveBytes`, and a copy must not cause that.
 */
const RESERVES_LEFT = 2;
/** Longest wait for a sync of the WAL, which on a full disk does not end. */
const GIVE_WAY_MS_MAX = 100;

/**
 * Manages a store's partial copies: logs that are still being copied from another broker. Calls of
 * `fill` and `discard` for one group run one at a time.
 */
export class LogCopies {
  readonly #deps: CopyDependencies;
  readonly #wal: WalWriter;
  readonly #open = new Set<LogCopy>();
  /** By group: resolves when the last queued `fill` or `discard` has ended. */
  readonly #uses = new Map<number, Promise<unknown>>();

  constructor(options: {
    readonly store: OpenStoreDependencies;
    readonly table: GroupTable;
    readonly wal: WalWriter;
    readonly partial: readonly GroupDescriptor[];
  }) {
    this.#wal = options.wal;
    this.#deps = {
      store: options.store,
      table: options.table,
      partial: new Map(options.partial.map((descriptor) => [descriptor.group, descriptor])),
      checkRoom: (descriptor) => this.#checkRoom(descriptor),
      giveWay: () => this.#giveWay(),
    };
  }

  /** The replicas with a partial copy. */
  list(): readonly GroupDescriptor[] {
    return [...this.#deps.partial.values()];
  }

  /** Whether a group has a partial copy, or one is about to begin. */
  has(group: GroupNumber): boolean {
    return this.#deps.partial.has(group) || this.#uses.has(group);
  }

  /**
   * Opens a replica's copy where earlier attempts left off, and runs `work` on it. Unless `work`
   * adopts the copy (makes it the group's log) or discards it, the copy stays for the next attempt.
   * The group must have no log here.
   */
  fill(descriptor: GroupDescriptor, work: (copy: LogCopy) => Promise<void>): Promise<void> {
    const { group } = descriptor;
    return this.#use(descriptor, async (copy) => {
      assert(!this.#deps.table.has(group), () => `copy into the log of group ${group}`);
      await copy.resume();
      await work(copy);
    });
  }

  /** Removes a group's partial copy, if there is one, once it is not in use. */
  discard(descriptor: GroupDescriptor): Promise<void> {
    return this.#use(descriptor, (copy) => copy.discard());
  }

  async #use(descriptor: GroupDescriptor, work: (copy: LogCopy) => Promise<void>): Promise<void> {
    const { group } = descriptor;
    const copy = new LogCopy(this.#deps, descriptor);
    const using = (this.#uses.get(group) ?? Promise.resolve()).then(async () => {
      try {
        await work(copy);
      } finally {
        await copy.close();
      }
    });
    const settled = Promise.allSettled([using]);
    this.#uses.set(group, settled);
    this.#open.add(copy);
    try {
      await using;
    } finally {
      this.#open.delete(copy);
      if (this.#uses.get(group) === settled) this.#uses.delete(group);
    }
  }

  /**
   * Rejects with STORAGE_FULL unless the disk has room for this copy and those that began earlier.
   * Later copies are not counted: two copies that do not fit together would otherwise both be
   * refused.
   */
  async #checkRoom(descriptor: GroupDescriptor): Promise<void> {
    const { fileSystem, directory, diskReserveBytes } = this.#deps.store.settings;
    const { group } = descriptor;
    let leftBytes = 0;
    for (const copy of this.#open) {
      leftBytes += copy.leftBytes;
      if (copy.group === group) break;
    }
    const { freeBytes } = await fileSystem.space(directory);
    const neededBytes = Math.ceil(leftBytes * ROOM_FACTOR) + RESERVES_LEFT * diskReserveBytes;
    if (freeBytes >= neededBytes) return;
    const message =
      `no room for the copy of group ${group}: ${directory} has ${formatBytes(freeBytes)} free ` +
      `and needs ${formatBytes(neededBytes)}; free some space or move the replica elsewhere`;
    throw new CodedError("STORAGE_FULL", message, { details: { group, freeBytes, neededBytes } });
  }

  /** Waits for the running sync of the WAL, so that a copy's sync does not delay commits. */
  #giveWay(): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#deps.store.settings.timers.after(GIVE_WAY_MS_MAX, resolve);
      this.#wal.afterBatchUnderWay(() => {
        timer.cancel();
        resolve();
      });
    });
  }
}
