import { assert, CodedError, type GroupNumber, type KeyValueChange } from "@stratalog/base";
import type { GroupCheckpoint, SegmentInfo } from "../../core/checkpoint-format.ts";
import { isContradiction } from "../../core/contradiction.ts";
import { type GroupDescriptor, isSameReplica } from "../../core/group-descriptor.ts";
import { INITIAL_HARD_STATE } from "../../core/hard-state.ts";
import { isDiskFull } from "../../ports/file-system.ts";
import { deleteGroup, putGroup } from "../wal/checkpoint-store.ts";
import type { Checkpointer } from "../wal/checkpointer.ts";
import { GroupCreator } from "./group-creator.ts";
import { type GroupEntry, groupDirectory, newGroupEntry } from "./group-entry.ts";
import type { GroupLog } from "./group-log.ts";
import { DELETED_SUFFIX, type DamagedGroup } from "../recovery/recovery.ts";
import { markToSetAside, setAsideIfMarked } from "../recovery/set-aside.ts";
import type { OpenStoreDependencies } from "../store-dependencies.ts";
import type { WalWriter } from "../wal/wal-writer.ts";

/** A group that was found in the data directory. */
export interface RecoveredGroup {
  readonly group: GroupNumber;
  readonly descriptor: GroupDescriptor;
  /**
   * damaged: acknowledged bytes are missing or invalid; the replica must not vote, lead or
   * acknowledge.
   */
  readonly state: "ready" | "damaged";
  readonly reason?: string;
}

/** How a group is dropped. */
export interface DropOptions {
  /** Keeps the files under another name until `purgeSetAside` removes them. Default false. */
  readonly setAside?: boolean;
  /**
   * Keeps the files until an operator deletes them. Those of a log that is damaged by a
   * contradiction are kept so in any case. Default false.
   */
  readonly keep?: boolean;
}

/** Creates, lists and removes the groups of a log store, one change per group at a time. */
export class GroupTable {
  readonly #deps: OpenStoreDependencies;
  readonly #wal: WalWriter;
  readonly #checkpointer: Checkpointer;
  readonly #creator: GroupCreator;
  readonly #groups: Map<number, GroupEntry>;
  readonly #damaged: Map<number, DamagedGroup>;
  readonly #dropping = new Map<number, Promise<void>>();
  /** Groups whose files are kept, also when a full disk makes a second attempt necessary. */
  readonly #toSetAside = new Set<number>();
  readonly #creating = new Map<number, Promise<unknown>>();

  constructor(options: {
    readonly deps: OpenStoreDependencies;
    readonly wal: WalWriter;
    readonly checkpointer: Checkpointer;
    readonly groups: Map<number, GroupEntry>;
    readonly damaged: readonly DamagedGroup[];
  }) {
    this.#deps = options.deps;
    this.#wal = options.wal;
    this.#checkpointer = options.checkpointer;
    this.#creator = new GroupCreator(options.deps.settings, options.wal);
    this.#groups = options.groups;
    this.#damaged = new Map(
      options.damaged.map((each) => [each.checkpoint.descriptor.group, each]),
    );
  }

  list(): readonly RecoveredGroup[] {
    const open = [...this.#groups].filter(([group]) => !this.#dropping.has(group));
    return [
      ...open.map(([, { descriptor, state }]): RecoveredGroup => {
        const { group } = descriptor;
        return state.damage === undefined
          ? { group, descriptor, state: "ready" }
          : { group, descriptor, state: "damaged", reason: state.damage };
      }),
      ...[...this.#damaged.values()].map(({ checkpoint, reason }): RecoveredGroup => {
        const { descriptor } = checkpoint;
        return { group: descriptor.group, descriptor, state: "damaged", reason };
      }),
    ];
  }

  /** Whether a group exists in any state, or is being created. */
  has(group: GroupNumber): boolean {
    return this.#groups.has(group) || this.#damaged.has(group) || this.#creating.has(group);
  }

  /**
   * Adds a group whose log was copied from another broker. Its segments and their keys must be
   * durable. Its checkpoint is stored atomically with `alongWith`.
   */
  async adopt(
    copied: GroupCheckpoint,
    segmentInfos: readonly SegmentInfo[],
    alongWith: readonly KeyValueChange[],
  ): Promise<void> {
    const { group } = copied.descriptor;
    // Recovery must skip earlier WAL batches: they may hold records of a removed replica of the
    // same group.
    const checkpoint = { ...copied, batch: this.#wal.currentBatch.batch - 1 };
    await this.#deps.settings.keyValue.write([...alongWith, putGroup(checkpoint)], { sync: true });
    this.#groups.set(group, newGroupEntry(this.#deps, checkpoint, segmentInfos));
    this.#wal.addGroup(group, checkpoint.hardState);
  }

  /** Creates a group's log durably, or returns the existing log of the same replica. */
  create(descriptor: GroupDescriptor): Promise<GroupLog> {
    const { group } = descriptor;
    const running = this.#creating.get(group) ?? Promise.resolve();
    // Requests for the same group run one at a time: a second one must not overwrite the checkpoint
    // of a log that is in use.
    const creating = running.then(() => this.#createNext(descriptor));
    const settled = Promise.allSettled([creating]);
    this.#creating.set(group, settled);
    return creating.finally(() => {
      if (this.#creating.get(group) === settled) this.#creating.delete(group);
    });
  }

  async #createNext(descriptor: GroupDescriptor): Promise<GroupLog> {
    const { group } = descriptor;
    await this.#dropping.get(group);
    // Finishes an earlier removal that failed on a full disk, so that the new log starts empty.
    if (this.#groups.get(group)?.isDropped === true) await this.drop(group);
    const existing = this.#existing(descriptor);
    if (existing !== undefined) return existing;
    const checkpoint = await this.#orFail(this.#creator.create(descriptor));
    const entry = newGroupEntry(this.#deps, checkpoint);
    this.#groups.set(group, entry);
    this.#wal.addGroup(group, INITIAL_HARD_STATE);
    return entry.log;
  }

  #existing(descriptor: GroupDescriptor): GroupLog | undefined {
    const entry = this.#groups.get(descriptor.group);
    const damage = this.#damaged.get(descriptor.group)?.reason ?? entry?.state.damage;
    if (damage !== undefined && entry?.isDropped !== true) {
      throw new CodedError(
        "STORAGE_DAMAGED",
        `group ${descriptor.group} is damaged (${damage}); drop it first`,
      );
    }
    if (entry === undefined || entry.isDropped) return undefined;
    assert(
      isSameReplica(entry.descriptor, descriptor),
      () => `group ${descriptor.group} exists with replica epoch ${entry.descriptor.replicaEpoch}`,
    );
    return entry.log;
  }

  drop(group: GroupNumber, options: DropOptions = {}): Promise<void> {
    return this.#dropping.getOrInsertComputed(group, () =>
      this.#remove(group, options).finally(() => this.#dropping.delete(group)),
    );
  }

  /**
   * First makes a DROP record durable in the WAL, so that recovery can finish the removal after a
   * crash. Then renames the directory, deletes the group's keys, and deletes the files.
   */
  async #remove(group: GroupNumber, options: DropOptions): Promise<void> {
    const entry = this.#groups.get(group);
    const descriptor = entry?.descriptor ?? this.#damaged.get(group)?.checkpoint.descriptor;
    if (descriptor === undefined) return;
    const { settings } = this.#deps;
    const { fileSystem } = settings;
    const directory = groupDirectory(settings, descriptor);
    if (entry !== undefined) entry.isDropped = true;
    const damage = entry?.state.damage ?? this.#damaged.get(group)?.reason;
    const isForGood = options.keep === true || isContradiction(damage);
    if (options.setAside === true || isForGood) this.#toSetAside.add(group);
    const isKept = this.#toSetAside.has(group);
    if (isKept) await this.#orFail(this.#prepareToSetAside(descriptor, entry, isForGood));
    const batch = this.#wal.currentBatch;
    batch.addDrop(group, descriptor.replicaEpoch);
    entry?.writer.changed(batch.batch);
    await this.#wal.synced();
    await entry?.writer.drained();
    const deleted = `${directory}${DELETED_SUFFIX}`;
    // The directory of a damaged group may be lost, and an attempt that failed on a full disk may
    // have renamed it.
    const isThere = await fileSystem.exists(directory);
    const removing = this.#checkpointer.exclusive(async () => {
      if (isKept) await setAsideIfMarked(settings, directory);
      else if (isThere) await fileSystem.rename(directory, deleted);
      await fileSystem.syncDirectory(`${settings.directory}/groups`);
      const changes = await deleteGroup(settings.keyValue, group);
      await settings.keyValue.write(changes, { sync: true });
    });
    await this.#orFail(removing);
    // Files are closed only after the rename. Before it, a waiting reader could reopen them and
    // keep their space in use.
    for (const segment of entry?.segments.list ?? []) segment.close();
    entry?.state.release();
    this.#groups.delete(group);
    this.#damaged.delete(group);
    this.#toSetAside.delete(group);
    if (isForGood) settings.onKept();
    if (await fileSystem.exists(deleted)) await fileSystem.removeDirectory(deleted);
  }

  /**
   * Flushes the frames that only the WAL has, as far as the disk has room. Then marks the
   * directory, so that recovery keeps it too if a crash interrupts the drop.
   */
  async #prepareToSetAside(
    descriptor: GroupDescriptor,
    entry: GroupEntry | undefined,
    isForGood: boolean,
  ): Promise<void> {
    const { settings } = this.#deps;
    const directory = groupDirectory(settings, descriptor);
    if (!(await settings.fileSystem.exists(directory))) return;
    await this.#wal.synced();
    await entry?.writer.flush();
    await entry?.segments.sync();
    await markToSetAside(settings, directory, descriptor, isForGood);
  }

  /**
   * Passes on the result of work that makes names or checkpoints durable. When that work fails, the
   * state of the disk is unknown, and a successful retry would prove nothing: the store fails. Only
   * a full disk leaves everything unchanged.
   */
  async #orFail<T>(work: Promise<T>): Promise<T> {
    try {
      return await work;
    } catch (error) {
      if (!isDiskFull(error)) this.#deps.fail(error);
      throw error;
    }
  }

  /** Resolves when all removals in progress have ended; rejects when one of them failed. */
  async dropped(): Promise<void> {
    await Promise.all(this.#dropping.values());
  }
}
