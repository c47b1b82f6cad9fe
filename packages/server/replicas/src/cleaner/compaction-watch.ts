import type { BrokerId } from "@stratalog/base";
import { type MetadataImage, topicsByName } from "@stratalog/metadata";
import type { CleanedReplica, Cleaner, CompactionHold } from "@stratalog/partition";

/** A log is stalled after this time plus twice the wait that the settings explain. */
const GRACE_MS = 600_000;
/** Logs take turns, and the round of a large one may last this long. */
const ROUND_MS = 3_600_000;
const REASONS_MAX = 10;
const NAMES_MAX = 20;

/** A log whose compaction is due. */
interface Wait {
  readonly expectedMs: number;
  /** Changes whenever the compaction advances. */
  readonly mark: string;
  readonly sinceMs: number;
}

/**
 * Finds the logs whose compaction is due and does not advance. It judges by progress alone, and
 * apart from the cleaner's sweeps, so it also notices unknown causes and a sweep that hangs.
 */
export class CompactionWatch {
  readonly #cleaner: Pick<Cleaner, "replicas" | "failureOf">;
  readonly #backoffMs: number;
  #waits = new Map<number, Wait>();
  /** The reasons, by group. */
  readonly #stalled = new Map<number, string>();

  constructor(cleaner: Pick<Cleaner, "replicas" | "failureOf">, backoffMs: number) {
    this.#cleaner = cleaner;
    this.#backoffMs = backoffMs;
  }

  get stalledCount(): number {
    return this.#stalled.size;
  }

  /** Looks at all logs. Call it regularly, with the monotonic time. */
  check(nowMs: number): void {
    const earlier = this.#waits;
    this.#waits = new Map();
    this.#stalled.clear();
    for (const [group, cleaned] of this.#cleaner.replicas) {
      const { log, policy } = cleaned;
      const dueOffset = log.dueOffset(policy);
      if (dueOffset === undefined) continue;
      const { lastCleanedMs, progress } = log.status();
      const mark = `${lastCleanedMs} ${progress}`;
      const before = earlier.get(group)?.mark === mark ? earlier.get(group) : undefined;
      const { reason, expectedMs: ownMs } = holdOf(cleaned, dueOffset);
      // A long wait that has just ended must not be judged by the short one that follows it.
      const expectedMs = Math.max(ownMs, before?.expectedMs ?? 0);
      const sinceMs = before?.sinceMs ?? nowMs;
      this.#waits.set(group, { expectedMs, mark, sinceMs });
      const allowedMs = this.#backoffMs + Math.min(expectedMs, policy.maxLagMs);
      if (nowMs - sinceMs > GRACE_MS + 2 * allowedMs) this.#stalled.set(group, reason);
    }
  }

  /** A line for each reason, with the topics whose compaction is stalled or keeps failing. */
  warnings(image: MetadataImage, broker: BrokerId): readonly string[] {
    const reasons = new Map<number, string>();
    for (const [group, cleaned] of this.#cleaner.replicas) {
      const reason = this.#cleaner.failureOf(cleaned) ?? this.#stalled.get(group);
      if (reason !== undefined) reasons.set(group, reason);
    }
    if (reasons.size === 0) return [];
    const logs = topicsByName(image).flatMap(({ name, partitions }) =>
      partitions.filter(({ group }) => reasons.has(group)).map(({ group }) => ({ name, group })),
    );
    const byReason = [...Map.groupBy(logs, ({ group }) => reasons.get(group))];
    return byReason.slice(0, REASONS_MAX).map(([reason, some]) => {
      const names = [...new Set(some.map(({ name }) => name))];
      const rest = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : "";
      const topics = names.slice(0, NAMES_MAX).join(", ") + rest;
      return `compaction of ${topics} does not advance on broker ${broker}: ${reason}`;
    });
  }
}

function holdOf({ replica }: CleanedReplica, dueOffset: number): CompactionHold {
  const { stableOffset, highWatermark, compactableOffset, compactionHold } = replica;
  if (compactableOffset < Math.min(stableOffset, dueOffset) && compactionHold !== undefined) {
    return compactionHold;
  }
  if (stableOffset < dueOffset) {
    const reason =
      stableOffset < highWatermark
        ? "an open transaction blocks it (see `strata transaction list`)"
        : "the replica's newest records are not committed";
    return { reason, expectedMs: 0 };
  }
  const reason =
    "the cleaner is busy with other logs, or stuck; check the disk, the broker's log and " +
    "log.cleaner.io.max.bytes.per.second";
  return { reason, expectedMs: ROUND_MS };
}
