import {
  type BrokerId,
  type GroupNumber,
  type OffsetBounds,
  shape,
  withTimeout,
} from "@stratalog/base";
import { groupShape } from "@stratalog/metadata";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";

/** Unlike the call for backups, this one confirms no leadership, so it wakes no idle partition. */
export const BOUNDS = declareCall({
  method: "replicas.ends",
  callers: "members",
  request: jsonBody(shape.object({ groups: shape.list(groupShape) })),
  /** The ends and the starts, in the order of the request. A replica that does not run has 0. */
  answer: jsonBody(
    shape.object({
      offsets: shape.list(shape.integer(0)),
      starts: shape.list(shape.integer(0)),
    }),
  ),
});

const CALL = { timeoutMs: 10_000 };
/** A slow leader must not make this broker look down. Its answer counts the next time. */
const WAIT = { timeoutMs: 500, what: "asking for the ends of partitions" };

/** The first offsets and high watermarks of partitions anywhere in the cluster, for monitoring. */
export class KnownBounds {
  readonly #local: LocalBroker;
  readonly #replicas: Pick<ReplicaRegistry, "runningReplica">;
  readonly #reported = new Map<GroupNumber, OffsetBounds>();
  /** The brokers that have yet to answer. */
  readonly #asked = new Set<BrokerId>();

  constructor(local: LocalBroker, replicas: Pick<ReplicaRegistry, "runningReplica">) {
    this.#local = local;
    this.#replicas = replicas;
    BOUNDS.serve(local.calls, ({ groups }) => {
      const own = groups.map((group) => this.#ownBounds(group));
      const offsets = own.map((bounds) => bounds?.end ?? 0);
      return { offsets, starts: own.map((bounds) => bounds?.start ?? 0) };
    });
  }

  /** The highest bounds that are known, also while the partition has no leader. */
  boundsOf(group: GroupNumber): OffsetBounds | undefined {
    const [own, reported] = [this.#ownBounds(group), this.#reported.get(group)];
    return own === undefined ? reported : latestOf(own, reported);
  }

  /**
   * Asks each leader once for these partitions, and forgets all others. A replica on this broker
   * does not save the query, because it may be far behind. Never rejects.
   */
  async refresh(groups: ReadonlySet<GroupNumber>): Promise<void> {
    const { brokerId, leaders, isUp, steadyTime } = this.#local;
    for (const group of this.#reported.keys()) if (!groups.has(group)) this.#reported.delete(group);
    const answers: Promise<void>[] = [];
    for (const [leader, ledGroups] of Map.groupBy(
      [...groups],
      (group) => leaders.leaderOf(group)?.leader,
    )) {
      if (leader === undefined || leader === brokerId) continue;
      if (isUp(leader) && !this.#asked.has(leader)) answers.push(this.#ask(leader, ledGroups));
    }
    await Promise.allSettled(answers.map((answer) => withTimeout(steadyTime.timers, answer, WAIT)));
  }

  async #ask(leader: BrokerId, groups: readonly GroupNumber[]): Promise<void> {
    this.#asked.add(leader);
    try {
      const { offsets, starts } = await BOUNDS.ask(this.#local.calls, leader, { groups }, CALL);
      for (const [at, group] of groups.entries()) {
        const bounds = { start: starts[at] ?? 0, end: offsets[at] ?? 0 };
        // A broker that has just started or been elected may not know the latest bounds yet.
        this.#reported.set(group, latestOf(bounds, this.#reported.get(group)));
      }
    } finally {
      this.#asked.delete(leader);
    }
  }

  #ownBounds(group: GroupNumber): OffsetBounds | undefined {
    const service = this.#replicas.runningReplica(group)?.replica.service;
    return service && { start: service.logStartOffset, end: service.highWatermark };
  }
}

function latestOf(one: OffsetBounds, other: OffsetBounds = one): OffsetBounds {
  return { start: Math.max(one.start, other.start), end: Math.max(one.end, other.end) };
}
