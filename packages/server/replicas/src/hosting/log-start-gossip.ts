import type { BrokerId, GroupNumber, ReplicaIdentity } from "@stratalog/base";
import type { DirectGossipChannel } from "@stratalog/raft-host";
import { decodeGroupValues, encodeGroupValues, type GroupValue } from "./group-values.ts";

const TOPIC = "log-start";

/** A running replica with the fields that matter for log starts. */
interface LogStartHolder {
  readonly wanted: {
    readonly partition: {
      readonly group: GroupNumber;
      readonly replicas: readonly ReplicaIdentity[];
    };
  };
  readonly group: { readonly role: string };
  readonly replica: {
    /** Absent for replicas of a state machine. */
    droppableOffset?(): number;
    /** Drops records before the replica reaches the command for it in the log. */
    forgetBelow?(offset: number): void;
  };
}

/** The part of the replica registry used here. */
export interface LogStartHolders {
  running(): Iterable<LogStartHolder>;
  runningReplica(group: GroupNumber): LogStartHolder | undefined;
}

/**
 * Tells a broker with a full disk below which offsets the partitions led here are deleted or
 * archived, so that it can drop those records.
 *
 * A follower normally learns a new log start from a command in the log. With a full disk it may
 * never get that command, because it has no room for the records before it. Bypassing the log is
 * safe: the leader has applied the command, so it is committed.
 */
export class LogStartGossip {
  readonly #channel: DirectGossipChannel;
  readonly #replicas: LogStartHolders;

  constructor(options: {
    readonly channel: DirectGossipChannel;
    readonly replicas: LogStartHolders;
  }) {
    this.#channel = options.channel;
    this.#replicas = options.replicas;
  }

  start(): void {
    this.#channel.on(TOPIC, (_from, body) => this.#receive(body));
  }

  /** Called repeatedly while the broker reports a full disk, because a message may be lost. */
  sendTo(broker: BrokerId): void {
    const starts: GroupValue[] = [];
    for (const { wanted, group, replica } of this.#replicas.running()) {
      const { partition } = wanted;
      const value = replica.droppableOffset?.() ?? 0;
      if (value === 0 || group.role !== "leader") continue;
      if (!partition.replicas.some(({ brokerId }) => brokerId === broker)) continue;
      starts.push({ group: partition.group, value });
    }
    if (starts.length > 0) this.#channel.tell(broker, TOPIC, encodeGroupValues(starts));
  }

  #receive(body: Uint8Array): void {
    // Invalid bytes are ignored; the next message comes within a second.
    for (const { group, value } of decodeGroupValues(body) ?? []) {
      this.#replicas.runningReplica(group)?.replica.forgetBelow?.(value);
    }
  }
}
