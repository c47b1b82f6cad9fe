import type { BrokerId } from "@stratalog/base";
import { type MetadataImage, shownTopicName, topicsByName } from "@stratalog/metadata";
import type { ErasedReplica, Eraser } from "@stratalog/partition";

/** A new replica finds marks that are long past their deadline, and gets this long for its pass. */
const FIRST_PASS_MS = 3_600_000;
const REASONS_MAX = 10;
const NAMES_MAX = 20;

/** Finds the replicas of this broker whose erasure has missed its topic's deadline. */
export class OverdueErasures {
  readonly #eraser: Pick<Eraser, "replicas" | "pendingOf">;
  readonly #archiveOwedMs: (group: number) => number | undefined;

  /** `archiveOwedMs` tells for how long the archive has had records that a replica has erased. */
  constructor(
    eraser: Pick<Eraser, "replicas" | "pendingOf">,
    archiveOwedMs: (group: number) => number | undefined,
  ) {
    this.#eraser = eraser;
    this.#archiveOwedMs = archiveOwedMs;
  }

  /** Why each is overdue, by group. */
  get reasons(): ReadonlyMap<number, string> {
    const reasons = new Map<number, string>();
    for (const [group, erased] of this.#eraser.replicas) {
      const reason = this.#reasonOf(group, erased);
      if (reason !== undefined) reasons.set(group, reason);
    }
    return reasons;
  }

  /** A line for each reason, with its topics. */
  warnings(image: MetadataImage, broker: BrokerId): readonly string[] {
    const { reasons } = this;
    if (reasons.size === 0) return [];
    const logs = [...topicsByName(image), ...image.deletedTopics.values()].flatMap((topic) =>
      topic.partitions
        .filter(({ group }) => reasons.has(group))
        .map(({ group }) => ({ name: shownTopicName(topic), group })),
    );
    const byReason = [...Map.groupBy(logs, ({ group }) => reasons.get(group))];
    return byReason.slice(0, REASONS_MAX).map(([reason, some]) => {
      const names = [...new Set(some.map(({ name }) => name))];
      const rest = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : "";
      const topics = names.slice(0, NAMES_MAX).join(", ") + rest;
      return `an erasure in ${topics} is overdue on broker ${broker}: ${reason}`;
    });
  }

  #reasonOf(group: number, erased: ErasedReplica): string | undefined {
    const { withinMs } = erased;
    const pending = this.#eraser.pendingOf(erased);
    const hasHadTime = (pending?.waitedMs ?? 0) > Math.min(withinMs / 2, FIRST_PASS_MS);
    if (pending !== undefined && pending.ageMs > withinMs && hasHadTime) {
      return (
        pending.obstacle ??
        "its pass has not finished; check the disk, the broker's log and " +
          "log.cleaner.io.max.bytes.per.second"
      );
    }
    // The replica's own pass began after half of the deadline, so the archive has the other half.
    if ((this.#archiveOwedMs(group) ?? 0) <= withinMs / 2) return undefined;
    return "the archive still has the records (see `strata archive status`)";
  }
}
