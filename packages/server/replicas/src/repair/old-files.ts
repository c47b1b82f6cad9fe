import {
  type BrokerId,
  type Clock,
  type GroupNumber,
  type Logger,
  slowestWallMs,
  type Timer,
  type Timers,
} from "@stratalog/base";
import type { LogStore } from "@stratalog/log-store";
import {
  allGroups,
  type ClusterView,
  erasureMsOf,
  type PlacedGroup,
  replicaOn,
} from "@stratalog/metadata";

const INTERVAL_MS = { min: 1_000, max: 10_000 };

interface OldFilesOptions {
  readonly logs: Pick<LogStore, "purgeSetAside">;
  readonly brokerId: BrokerId;
  readonly view: ClusterView;
  /** Whether the view has all that was committed before this start. */
  isCurrent(): boolean;
  /** Whether a partition has had a leader since this start. */
  wasLeader(group: GroupNumber): boolean;
  readonly keepMs: number;
  /** Whether the disk is too full to keep anything that it can do without. */
  needsRoom(): boolean;
  /** The clock of the log store. */
  readonly wallClock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Deletes the files of replicas that were set aside (renamed when the replica was dropped), after
 * `keepMs` or when the disk needs room. They stay while they may hold the last copy of a record:
 * while their group's replicas are changing, and when a restore has undone half of a move.
 */
export class OldFiles {
  readonly #options: OldFilesOptions;
  #timer: Timer | undefined;
  #isStopped = false;
  /** Groups whose old files have had their warning. */
  readonly #warned = new Set<GroupNumber>();
  #purging: Promise<void> | undefined;

  constructor(options: OldFilesOptions) {
    this.#options = options;
    this.#schedule();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#purging;
    this.#timer?.cancel();
  }

  #schedule(): void {
    const { timers, keepMs, logger } = this.#options;
    const delayMs = Math.min(INTERVAL_MS.max, Math.max(INTERVAL_MS.min, keepMs));
    this.#timer = timers.after(delayMs, () => {
      this.#purging = this.#purge()
        .catch((error: unknown) => logger.warn({ error }, "old files could not be deleted"))
        .finally(() => this.#schedule());
    });
  }

  async #purge(): Promise<void> {
    const { logs, view, keepMs, wallClock, logger } = this.#options;
    let groups: ReadonlyMap<number, PlacedGroup> | undefined;
    const purged = await logs.purgeSetAside(({ group, replicaEpoch, setAsideMs }) => {
      if (this.#isStopped || !this.#options.isCurrent()) return false;
      groups ??= new Map(allGroups(view.image).map((placed) => [placed.group, placed]));
      const placed = groups.get(group);
      // An unknown group below `nextGroup` was deleted. Any other is newer than this metadata.
      if (placed === undefined) return group < view.image.nextGroup;
      if (this.#mayBeLastCopy(placed, replicaEpoch)) return false;
      // No pass erases these files, so they must be gone well before an erasure's deadline.
      const erasureMs = placed.topic && erasureMsOf(placed.topic.config);
      const keptMs = Math.min(keepMs, (erasureMs ?? Infinity) / 4);
      const isOld = slowestWallMs(wallClock, keptMs) - setAsideMs >= keptMs;
      // `wanted` is present while the group's replicas are changing.
      return placed.set.wanted === undefined && (isOld || this.#options.needsRoom());
    });
    for (const { group } of purged) {
      const name = groups?.get(group)?.name ?? "a deleted topic";
      logger.info({ group, name, step: "deleted" }, `deleted the old files of ${name}`);
    }
  }

  /**
   * In a cluster that was restored from copies of different moments, the metadata may place a
   * partition where no copy has it. It then has no leader, or begins again empty on this broker.
   */
  #mayBeLastCopy({ group, name, topic, set }: PlacedGroup, replicaEpoch: number): boolean {
    const { brokerId, logger } = this.#options;
    if (topic?.kind !== "clients") return false;
    if (replicaOn(set, brokerId)?.replicaEpoch !== replicaEpoch)
      return !this.#options.wasLeader(group);
    if (!this.#warned.has(group)) {
      this.#warned.add(group);
      logger.error(
        { group, name },
        `the metadata is older than the move of ${name} from this broker, whose old files are kept; ` +
          "if the partition lacks records, stop all brokers and run `strata cluster recover`",
      );
    }
    return true;
  }
}
