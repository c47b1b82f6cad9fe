import { CodedError } from "@stratalog/base";
import { movedError } from "./core/moved-partitions.ts";
import type { PartitionPosition } from "./core/positions.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { OffsetClaim } from "./transactional-offsets.ts";
import type { CommitOffset, Committer } from "./committer.ts";
import type { CurrentDelivery } from "./current-delivery.ts";
import type { PartitionTable } from "./partition-table.ts";
import { fetchStored } from "./start-offsets.ts";

/** What claims need of their consumer. */
interface ClaimDependencies {
  readonly table: PartitionTable;
  readonly delivery: CurrentDelivery;
  readonly committer: Committer;
}

/** An offset of a partition that the consumer has. */
interface OwnedOffset {
  readonly position: PartitionPosition;
  readonly offset: number;
}

/**
 * Hands a loop's offsets to the application's transactions, and refuses those that would skip
 * records or store their results twice.
 */
export class OffsetClaims {
  readonly #deps: ClaimDependencies;
  /** The offsets of transactions whose outcome is unknown. */
  readonly #doubts = new WeakMap<PartitionPosition, number>();
  /** The partitions that the consumer had during an earlier transaction or commit. */
  readonly #seen = new WeakSet<PartitionPosition>();

  constructor(deps: ClaimDependencies) {
    this.#deps = deps;
  }

  /** `areNamed`: the application chose the offsets, rather than asking for all that it has read. */
  claim(offsets: readonly CommitOffset[], areNamed: boolean): OffsetClaim {
    const { table, delivery, committer } = this.#deps;
    this.#checkMoves(offsets, areNamed);
    const owned = offsets.flatMap((each): OwnedOffset[] => {
      const position = table.get(each);
      return position === undefined ? [] : [{ position, offset: each.offset }];
    });
    const current = owned.find(({ position }) => position === delivery.position);
    const reading = current && delivery.reading;
    return committer.claim(offsets, {
      join: async (attempt, signal) => {
        reading?.claimFor(attempt);
        await this.commitStarts(signal);
        await this.#checkDoubts(owned, signal);
      },
      check: () => {
        table.checkOwned(owned.map(({ position }) => position));
        if (current !== undefined) reading?.checkRead(current.offset);
      },
      onEnded: (outcome) => {
        if (outcome === "committed") {
          for (const each of offsets) table.moves.forget(each);
          for (const each of owned) this.#onCommitted(each);
          return;
        }
        for (const each of offsets) if (table.get(each) === undefined) table.moves.onTold(each);
        if (outcome === "aborted") return;
        for (const { position, offset } of owned) {
          if (offset !== position.committed) this.#doubts.set(position, offset);
        }
      },
    });
  }

  #checkMoves(offsets: readonly CommitOffset[], areNamed: boolean): void {
    const { table } = this.#deps;
    if (areNamed) {
      for (const each of offsets) table.moves.check(each, table.get(each));
      return;
    }
    const moved = table.moves.unnoticed;
    if (moved !== undefined) throw movedError(moved);
  }

  /**
   * Commits the offsets at which the group began, outside of any transaction. After a restart, the
   * group would otherwise not notice deleted records where the application has not committed yet.
   */
  async commitStarts(signal: AbortSignal): Promise<void> {
    const { table, committer } = this.#deps;
    const unseen = table.positions().filter((position) => !this.#seen.has(position));
    for (const position of unseen) this.#seen.add(position);
    const fresh = unseen.filter(({ committed }) => committed < 0);
    // A start offset must not replace the later one of a commit that is on its way.
    if (fresh.length === 0 || committer.session === undefined || committer.isCommitting) return;
    const starts = fresh.map(({ topic, partition, start }) => ({
      topic,
      partition,
      offset: start,
    }));
    await committer.commit(starts, signal);
    for (const position of fresh) position.markCommitted(position.start);
  }

  /** Refuses the repeat of a transaction that has committed without saying so. */
  async #checkDoubts(owned: readonly OwnedOffset[], signal: AbortSignal): Promise<void> {
    const doubted = owned.filter(({ position, offset }) => this.#doubts.get(position) === offset);
    if (doubted.length === 0) return;
    const { cluster, groupId } = this.#deps.committer;
    const partitions = doubted.map(({ position }) => position);
    const { committed } = await fetchStored(cluster, groupId, { partitions, signal });
    const stored = doubted.filter(
      ({ position, offset }) => committed.get(partitionName(position)) === offset,
    );
    const [first] = stored;
    if (first === undefined) {
      for (const position of partitions) this.#doubts.delete(position);
      return;
    }
    for (const each of stored) this.#onCommitted(each);
    throw new CodedError(
      "INVALID_TRANSACTION_STATE",
      `the transaction that ended with OUTCOME_UNKNOWN did commit ${partitionName(first.position)} ` +
        `up to offset ${first.offset}: do not repeat it, and continue with the next record`,
      { details: { alreadyCommitted: true } },
    );
  }

  #onCommitted({ position, offset }: OwnedOffset): void {
    const isOurs = this.#deps.table.get(position) === position;
    if (isOurs && offset <= position.delivered) position.passAtLeast(offset);
    position.markCommitted(offset);
  }
}
