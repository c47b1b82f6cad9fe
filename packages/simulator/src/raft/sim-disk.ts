import type { GroupNumber } from "@stratalog/base";
import type { FrameCodec, GroupLogStorage, LogView } from "@stratalog/raft-host";
import type { SnapshotShelf } from "./snapshot-shelf.ts";

/** The part of a log that the rules check. */
export type LogFacts = Pick<LogView, "hardState" | "firstIndex" | "lastIndex" | "term">;

/** The two states of a replica's storage. */
export interface ReplicaLogs {
  /** The state that its process sees. */
  readonly visible: LogFacts;
  /** The state that a crash would leave now; undefined where only a crash reveals it. */
  readonly durable: LogFacts | undefined;
}

/** A machine's replica of each group; undefined for none. */
export type PlacedReplicas = ReadonlyMap<GroupNumber, number | undefined>;

/** One machine's disk. Synced data survives a crash of the process. */
export interface SimDisk {
  readonly codec: FrameCodec;
  readonly snapshots: SnapshotShelf;
  /** The storage of a new process on the existing disk, after `place` for each group. */
  boot(replicas: PlacedReplicas): Promise<GroupLogStorage>;
  /** Deletes what any other replica of the group stored, and gives this one a log. */
  place(group: GroupNumber, replica: number | undefined): Promise<void>;
  /** The process ends. Some of the unsynced writes may survive. */
  crash(): void;
  /** The logs of a group; undefined while no process has them open and only one could read them. */
  logs(group: GroupNumber): ReplicaLogs | undefined;
  /** Drops a group's log up to `index`, as far as possible now. */
  dropPrefix(group: GroupNumber, index: number): void;
  /** Whether the entry would survive a crash; undefined where only a crash reveals it. */
  hasDurable(group: GroupNumber, index: number, term: number): boolean | undefined;
}
