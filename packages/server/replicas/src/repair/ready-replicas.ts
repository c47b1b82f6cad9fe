import { type BrokerId, type Clock, type GroupNumber, replicaIdentity } from "@stratalog/base";
import type { GossipChannel } from "@stratalog/raft-host";
import { decodeGroupValues, encodeGroupValues } from "../hosting/group-values.ts";

const TOPIC = "ready-replicas";
/** A report expires after this time: the broker may be gone. */
const KEPT_MS = 2_000;

interface Report {
  /** The Raft id of the replica that runs, by group. */
  readonly replicas: ReadonlyMap<GroupNumber, number>;
  readonly reportedMs: number;
}

/**
 * Tracks which replicas already run on other brokers, for Raft groups whose members are changing. A
 * leader adds a new replica as a learner only once it runs, since it could not answer before.
 */
export class ReadyReplicas {
  readonly #channel: GossipChannel;
  readonly #clock: Clock;
  readonly #reports = new Map<BrokerId, Report>();

  constructor(channel: GossipChannel, clock: Clock) {
    this.#channel = channel;
    this.#clock = clock;
    channel.on(TOPIC, (from, body) => {
      // Invalid bytes count as an empty list; the next report comes in a moment.
      const values = decodeGroupValues(body) ?? [];
      const replicas = new Map(values.map(({ group, value }) => [group, value]));
      this.#reports.set(from, { replicas, reportedMs: clock.monotonicMs() });
    });
  }

  /** Broadcasts which replicas of changing groups run here. `self` is the replica's id in Raft. */
  report(running: readonly { readonly group: GroupNumber; readonly self: number }[]): void {
    const values = running.map(({ group, self }) => ({ group, value: self }));
    if (values.length > 0) this.#channel.broadcast(TOPIC, encodeGroupValues(values));
  }

  /** Whether the broker of a replica, given by its id in Raft, has lately reported that it runs. */
  has(group: GroupNumber, replica: number): boolean {
    const report = this.#reports.get(replicaIdentity(replica).brokerId);
    if (report?.replicas.get(group) !== replica) return false;
    return this.#clock.monotonicMs() - report.reportedMs < KEPT_MS;
  }
}
