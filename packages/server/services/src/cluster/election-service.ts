import { type BrokerId, CodedError, type GroupNumber, type Timers } from "@stratalog/base";
import type { PartitionImage } from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import type { ClusterMetadata, Leaders } from "../ports/cluster.ts";
import type { PreferredElections } from "../ports/elections.ts";
import { existingPartition, type PartitionName } from "../topics/partition-finder.ts";
import { checkCurrent, waitForChange } from "./metadata-wait.ts";

/** Longest wait for this broker to hear of a new leader, after the old one has stepped down. */
const HEARING_MS_MAX = 5_000;

/** How the election of one partition ended. */
export type ElectionOutcome =
  | { readonly type: "elected" | "not-needed" }
  | { readonly type: "not-possible"; readonly reason: string }
  | { readonly type: "failed"; readonly error: CodedError };

export interface ElectionServiceOptions {
  readonly access: Access;
  readonly metadata: ClusterMetadata;
  readonly leaders: Leaders;
  readonly elections: PreferredElections;
  readonly timers: Timers;
}

/**
 * Elects leaders on an operator's request. The outcomes are in the order of the partitions; a
 * CodedError stands for all of them.
 */
export class ElectionService {
  readonly #options: ElectionServiceOptions;

  constructor(options: ElectionServiceOptions) {
    this.#options = options;
  }

  /** Gives partitions to their preferred leaders now, also where brokers would not by themselves. */
  async electPreferred(
    names: readonly PartitionName[],
    call: Call,
  ): Promise<readonly ElectionOutcome[]> {
    const partitions = this.#find(names, call);
    const away = new Map<BrokerId, Set<PartitionImage>>();
    for (const partition of partitions) {
      if (CodedError.is(partition) || this.#isPreferredLeading(partition)) continue;
      const leader = this.#leaderOf(partition);
      if (leader !== undefined) away.getOrInsert(leader, new Set()).add(partition);
    }
    const asked = [...away].map(([leader, ledGroups]) =>
      this.#giveBack(leader, [...ledGroups], call),
    );
    const outcomes = new Map((await Promise.all(asked)).flat());
    return partitions.map((partition) => {
      if (CodedError.is(partition)) return { type: "failed", error: partition };
      const outcome = outcomes.get(partition.group);
      if (outcome !== undefined) return outcome;
      if (this.#isPreferredLeading(partition)) return { type: "not-needed" };
      return {
        type: "not-possible",
        reason: "the partition has no leader that could hand it over",
      };
    });
  }

  /** Changes nothing: Raft elects a leader by itself wherever that loses no record. */
  electAny(names: readonly PartitionName[], call: Call): readonly ElectionOutcome[] {
    return this.#find(names, call).map((partition) => {
      if (CodedError.is(partition)) return { type: "failed", error: partition };
      if (this.#leaderOf(partition) !== undefined) return { type: "not-needed" };
      const reason = "a leader needs a majority of the replicas: see `strata cluster health`";
      return { type: "not-possible", reason };
    });
  }

  #find(names: readonly PartitionName[], call: Call): readonly (PartitionImage | CodedError)[] {
    const { access, metadata } = this.#options;
    access.demand(call.principal, "manageCluster", "elect leaders");
    checkCurrent(metadata);
    return names.map((name) => {
      try {
        return existingPartition(metadata, name);
      } catch (error) {
        return CodedError.from(error);
      }
    });
  }

  async #giveBack(
    leader: BrokerId,
    partitions: readonly PartitionImage[],
    { timeoutMs }: Call,
  ): Promise<readonly (readonly [GroupNumber, ElectionOutcome])[]> {
    const { elections, leaders, timers } = this.#options;
    const groups = partitions.map(({ group }) => group);
    try {
      const givenUp = new Set(await elections.giveBack(leader, groups, { timeoutMs }));
      const moving = partitions.filter(({ group }) => givenUp.has(group));
      const isHeard = (): boolean => moving.every((one) => this.#isPreferredLeading(one));
      const hearingMs = Math.min(timeoutMs, HEARING_MS_MAX);
      await waitForChange(leaders, isHeard, { timers, timeoutMs: hearingMs });
    } catch (error) {
      const failed = { type: "failed", error: CodedError.from(error) } as const;
      return groups.map((group) => [group, failed]);
    }
    return partitions.map((partition) => {
      if (this.#isPreferredLeading(partition)) return [partition.group, { type: "elected" }];
      const reason =
        partition.wanted === undefined
          ? `broker ${partition.replicas[0]?.brokerId} is down, drained, full or behind`
          : "the partition is moving, and gets its preferred leader at the end of that";
      return [partition.group, { type: "not-possible", reason }];
    });
  }

  #leaderOf({ group }: PartitionImage): BrokerId | undefined {
    return this.#options.leaders.currentLeaderOf(group)?.leader;
  }

  #isPreferredLeading(partition: PartitionImage): boolean {
    return this.#leaderOf(partition) === partition.replicas[0]?.brokerId;
  }
}
