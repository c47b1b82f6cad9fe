import { type BrokerId, groupBy, type GroupNumber, shape, withTimeout } from "@stratalog/base";
import { groupShape, LEVEL } from "@stratalog/metadata";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";

/** Unlike the call for backups, this one confirms no leadership, so it wakes no idle partition. */
const HIGH_WATERMARKS = declareCall({
  method: "replicas.ends",
  callers: "members",
  request: jsonBody(shape.object({ groups: shape.list(groupShape) })),
  /** In the order of the request, with 0 for a replica that does not run there. */
  answer: jsonBody(shape.object({ offsets: shape.list(shape.integer(0)) })),
});

const CALL = { timeoutMs: 10_000 };
/** A slow leader must not make this broker look down. Its answer counts the next time. */
const WAIT = { timeoutMs: 500, what: "asking for the ends of partitions" };

/** The high watermarks of partitions anywhere in the cluster, for monitoring. */
export class KnownEnds {
  readonly #local: LocalBroker;
  readonly #replicas: Pick<ReplicaRegistry, "runningReplica">;
  readonly #reported = new Map<GroupNumber, number>();
  /** The brokers that have yet to answer. */
  readonly #asked = new Set<BrokerId>();

  constructor(local: LocalBroker, replicas: Pick<ReplicaRegistry, "runningReplica">) {
    this.#local = local;
    this.#replicas = replicas;
    HIGH_WATERMARKS.serve(local.calls, ({ groups }) => ({
      offsets: groups.map((group) => this.#ownEnd(group) ?? 0),
    }));
  }

  /** The highest end that is known, also while the partition has no leader. */
  endOf(group: GroupNumber): number | undefined {
    const [own, reported] = [this.#ownEnd(group), this.#reported.get(group)];
    return own === undefined ? reported : Math.max(own, reported ?? 0);
  }

  /**
   * Asks each leader once for these partitions, and forgets all others. A replica on this broker
   * does not save the query, because it may be far behind. Never rejects.
   */
  async refresh(groups: ReadonlySet<GroupNumber>): Promise<void> {
    const { brokerId, view, leaders, isUp, steadyTime } = this.#local;
    for (const group of this.#reported.keys()) if (!groups.has(group)) this.#reported.delete(group);
    if (view.image.featureLevel < LEVEL.partitionEnds) return;
    const answers: Promise<void>[] = [];
    for (const [leader, ledGroups] of groupBy(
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
      const { offsets } = await HIGH_WATERMARKS.ask(this.#local.calls, leader, { groups }, CALL);
      for (const [at, group] of groups.entries()) {
        // A broker that has just started or been elected may not know the latest end yet.
        this.#reported.set(group, Math.max(offsets[at] ?? 0, this.#reported.get(group) ?? 0));
      }
    } finally {
      this.#asked.delete(leader);
    }
  }

  #ownEnd(group: GroupNumber): number | undefined {
    return this.#replicas.runningReplica(group)?.replica.service?.highWatermark;
  }
}
