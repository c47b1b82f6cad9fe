import { assert, type KeyValueChange, type KeyValueStore, Semaphore } from "@stratalog/base";
import { putWal } from "./checkpoint-store.ts";
import type { GroupEntry } from "../groups/group-entry.ts";
import type { WalWriter } from "./wal-writer.ts";

/**
 * A checkpoint syncs one group at a time, so that a commit waits for at most one such sync. The
 * concurrency rises up to this limit when the WAL grows faster than checkpoints free it, because
 * writers would otherwise have to stop in the end.
 */
const CONCURRENCY_MAX = 4;
/** It also rises by one for this many groups: thousands, one by one, would take minutes. */
const GROUPS_PER_SYNC = 256;
/** Groups that are synced at once when no commit can be delayed. */
const CLOSING_CONCURRENCY = 32;

/**
 * Makes checkpoints, which free files of the write-ahead log (WAL). It syncs the segments, then
 * stores each group's state in the key-value store, then gives up the obsolete segment and WAL
 * files. Every group with a change in the WAL takes part, so no idle group can pin the WAL.
 */
export class Checkpointer {
  readonly #keyValue: KeyValueStore;
  readonly #wal: WalWriter;
  readonly #walFilesMax: number;
  readonly #groups: ReadonlyMap<number, GroupEntry>;
  readonly #exclusive = new Semaphore(1);
  /** Limits the groups of the checkpoint in progress. */
  #semaphore = new Semaphore(1);
  #concurrencyMin = 1;
  #running: Promise<void> | undefined;

  constructor(deps: {
    readonly keyValue: KeyValueStore;
    readonly wal: WalWriter;
    readonly walFilesMax: number;
    readonly groups: ReadonlyMap<number, GroupEntry>;
  }) {
    this.#keyValue = deps.keyValue;
    this.#wal = deps.wal;
    this.#walFilesMax = deps.walFilesMax;
    this.#groups = deps.groups;
  }

  /** Makes a checkpoint, or joins the one in progress. */
  run(): Promise<void> {
    this.#running ??= this.exclusive(() => this.#checkpoint()).finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  /** Makes a checkpoint that begins after this call. */
  async runNext(): Promise<void> {
    await this.#running;
    await this.run();
  }

  /** Takes the segments that are no longer needed from the logs. True if any file can go. */
  findRemovable(): boolean {
    let isFound = false;
    for (const { isDropped, log, writer } of this.#groups.values()) {
      if (isDropped) continue;
      log.removeDroppable();
      isFound ||= writer.canFreeSpace;
    }
    return isFound;
  }

  /** The store takes no more writes: checkpoints may use the whole disk. */
  checkpointSoon(): void {
    this.#concurrencyMin = CLOSING_CONCURRENCY;
    this.#semaphore.raiseLimit(CLOSING_CONCURRENCY);
  }

  /** Runs work that changes checkpoints itself, while no other checkpoint is in progress. */
  exclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#exclusive.run(work);
  }

  async #checkpoint(): Promise<void> {
    const prepared: GroupEntry[] = [];
    const changes: KeyValueChange[] = [];
    const semaphore = new Semaphore(this.#concurrencyMin);
    this.#semaphore = semaphore;
    const prepare = async (entry: GroupEntry): Promise<void> => {
      if (entry.isDropped) return;
      const outcome = await entry.writer.prepareCheckpoint();
      // The disk is full: the group keeps its old checkpoint, and the WAL files that it needs.
      if (outcome === "full") return;
      prepared.push(entry);
      changes.push(...outcome);
      const filesOverMax = this.#wal.liveFileCount / this.#walFilesMax;
      semaphore.raiseLimit(Math.min(CONCURRENCY_MAX, Math.ceil(filesOverMax)));
    };
    const waiting: Promise<void>[] = [];
    for (const entry of this.#groups.values()) {
      if (entry.isDropped) continue;
      entry.log.removeDroppable();
      if (entry.writer.needsCheckpoint) waiting.push(semaphore.run(() => prepare(entry)));
    }
    semaphore.raiseLimit(Math.min(CONCURRENCY_MAX, Math.ceil(waiting.length / GROUPS_PER_SYNC)));
    await Promise.all(waiting);
    const replayFrom = this.#replayFrom(new Set(prepared));
    changes.push(putWal({ replayFrom, syncedThrough: this.#wal.durableBatch }));
    await this.#keyValue.write(changes, { sync: true });
    for (const entry of prepared) await entry.writer.completeCheckpoint();
    await this.#wal.advanceReplayFrom(replayFrom);
  }

  /**
   * The head (first batch of a WAL file) with which recovery has to begin once the prepared
   * checkpoints are durable.
   */
  #replayFrom(prepared: ReadonlySet<GroupEntry>): number {
    let needed = this.#wal.durableBatch + 1;
    for (const entry of this.#groups.values()) {
      const { writer } = entry;
      const dirtyFrom = prepared.has(entry) ? writer.dirtyAfterCheckpoint : writer.dirtyFrom;
      if (dirtyFrom !== undefined) needed = Math.min(needed, dirtyFrom);
    }
    const replayFrom = this.#wal.replayFromFor(needed);
    assert(replayFrom <= needed, "recovery would skip changes that no checkpoint covers");
    return replayFrom;
  }
}
