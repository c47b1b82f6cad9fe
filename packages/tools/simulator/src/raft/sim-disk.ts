import type { GroupNumber } from "@stratalog/base";
import type { FrameCodec, GroupLogStorage, LogView } from "@stratalog/raft-host";
import type { SnapshotShelf } from "./snapshot-shelf.ts";

/** The part of a log that the rules check. */
export type LogInfo = Pick<LogView, "hardState" | "firstIndex" | "lastIndex" | "term">;

/** The two states of a replica's storage. */
export interface ReplicaLogs {
  /** The state that its process sees. */
  readonly visible: LogInfo;
  /** The state that a crash would leave now; undefined if this kind of disk cannot predict it. */
  readonly durable: LogInfo | undefined;
}

/** The Raft id of a machine's replica in each group; undefined where it has none. */
export type PlacedReplicas = ReadonlyMap<GroupNumber, number | undefined>;

/** One machine's disk. Synced data survives a crash of the process. */
export interface SimDisk {
  readonly codec: FrameCodec;
  readonly snapshots: SnapshotShelf;
  /** Opens the storage for a new process, and applies `place` to each of `replicas`. */
  boot(replicas: PlacedReplicas): Promise<GroupLogStorage>;
  /**
   * Gives `replica` a log on this disk, and deletes what an earlier replica of the group stored
   * here. With undefined it only deletes.
   */
  place(group: GroupNumber, replica: number | undefined): Promise<void>;
  /** The process ends. Some of the unsynced writes may survive. */
  crash(): void;
  /** The logs of a group; undefined while they cannot be read because no process has them open. */
  logs(group: GroupNumber): ReplicaLogs | undefined;
  /** Drops a group's log up to `index`, as far as possible now. */
  dropPrefix(group: GroupNumber, index: number): void;
  /** Whether the entry would survive a crash; undefined if this kind of disk cannot predict it. */
  hasDurable(group: GroupNumber, index: number, term: number): boolean | undefined;
}
