import { CodedError, type ErrorCode } from "@stratalog/base";
import { ConsumedRecord } from "../core/consumed-record.ts";
import type { Scope } from "../runtime/scope.ts";
import type { OffsetClaim, OffsetsToCommit } from "./transactional-offsets.ts";
import { type CommitOffset, Committer, innerOffset, offsetAfter } from "./committer.ts";
import type { ConsumerSettings } from "./consumer-options.ts";
import type { CurrentDelivery } from "./current-delivery.ts";
import { OffsetClaims } from "./offset-claims.ts";
import { goneError, type PartitionTable } from "./partition-table.ts";

/** What commits need of their consumer. */
interface CommitDependencies {
  readonly scope: Scope;
  readonly settings: ConsumerSettings;
  readonly table: PartitionTable;
  readonly delivery: CurrentDelivery;
  readonly committer: Committer | undefined;
  /** Throws for offsets beyond records that a run has not finished. */
  readonly checkDone: (offsets: readonly CommitOffset[]) => void;
}

/** The commits that the application asks for: at once, or with a transaction. */
export class AskedCommits {
  readonly #deps: CommitDependencies;
  #claims: OffsetClaims | undefined;
  #outsider: Committer | undefined;

  constructor(deps: CommitDependencies) {
    this.#deps = deps;
  }

  async commit(what: OffsetsToCommit | undefined, given: AbortSignal | undefined): Promise<void> {
    const { scope, table, delivery } = this.#deps;
    const signal = given ?? scope.signal;
    const committer = this.#committer();
    if (what === undefined) {
      this.#checkDelivery();
      delivery.completeRead();
      const positions = table
        .uncommitted()
        .filter(
          ({ topic, partition, passed: offset }) =>
            !this.#isCommittedAhead({ topic, partition, offset }),
        );
      await scope.race(committer.commitPassed(positions, signal), given);
      return;
    }
    const offsets = this.#offsetsOf(what);
    const isRecord = what instanceof ConsumedRecord;
    if (isRecord && offsets.some((each) => this.#isCommittedAhead(each))) return;
    this.#deps.checkDone(offsets);
    // A periodic commit may be queued behind this one. It commits `passed`, the offset before which
    // all records are done, so an old value would undo this commit.
    for (const each of offsets) this.#pass(each);
    await scope.race(committer.commit(offsets, signal), given);
    for (const each of offsets) table.get(each)?.markCommitted(each.offset);
    if (this.#deps.settings.commit !== "manual") return;
    await scope.race(this.#offsetClaims().commitStarts(signal), given).catch(() => {
      // The application's own offsets are stored, and the partitions' next owner tries again.
    });
  }

  /**
   * Commits for a consumer that its signal has closed. Offsets that are committed already need no
   * request. The coordinator accepts others only while the group has no members, but its
   * refusal is no failure if they pass no record.
   */
  async commitAfterLeaving(
    what: OffsetsToCommit | undefined,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { table } = this.#deps;
    const { cluster, groupId } = this.#committer();
    const isList = Array.isArray(what);
    const asked = what === undefined ? this.#readOffsets() : this.#offsetsOf(what);
    const offsets = asked.filter((each) => {
      const { committed = -1 } = table.get(each) ?? {};
      if (!isList) return each.offset > committed;
      return each.offset !== committed || each.metadata !== undefined;
    });
    this.#outsider ??= new Committer(cluster, groupId, table);
    try {
      await this.#outsider.commit(offsets, signal ?? cluster.scope.signal);
    } catch (error) {
      if (CodedError.from(error).code !== "UNKNOWN_MEMBER") throw error;
      if (offsets.every((each) => this.#passesNoRecord(each))) return;
      const message =
        `the consumer left group ${groupId} after its signal had aborted: commit sooner, ` +
        "or stop reading with break or with the signal of run, which keep the partitions";
      throw new CodedError("UNKNOWN_MEMBER", message, { cause: error });
    }
    for (const each of offsets) table.get(each)?.markCommitted(each.offset);
  }

  /** Whether an offset is only where reading began, or the end of a hole after the last commit. */
  #passesNoRecord(next: CommitOffset): boolean {
    const position = this.#deps.table.get(next);
    if (next.offset !== position?.passed || next.metadata !== undefined) return false;
    return (
      position.isBehindHole || (position.committed < 0 && position.recordsEnd === position.start)
    );
  }

  /** The offsets that `commit` would commit now. Their records are done once they are committed. */
  claim(what: OffsetsToCommit | undefined): OffsetClaim {
    const { table, delivery, settings } = this.#deps;
    const claims = this.#offsetClaims();
    if (settings.commit !== "manual") {
      throw new CodedError(
        "INVALID_REQUEST",
        "this consumer also commits by itself, outside of transactions: " +
          'create it with commit: "manual"',
      );
    }
    const offsets =
      what === undefined ? this.#readOffsets() : this.#offsetsOf(what, "INVALID_TRANSACTION_STATE");
    const isCurrentRecord =
      what instanceof ConsumedRecord &&
      table.get(what) === delivery.position &&
      what.position + 1 === delivery.readTo;
    return claims.claim(offsets, what !== undefined && !isCurrentRecord);
  }

  #offsetClaims(): OffsetClaims {
    const { table, delivery } = this.#deps;
    return (this.#claims ??= new OffsetClaims({ table, delivery, committer: this.#committer() }));
  }

  /** The offsets after all that was read, where they are not committed. */
  #readOffsets(): readonly CommitOffset[] {
    const { table, delivery } = this.#deps;
    this.#checkDelivery();
    return table.positions().flatMap((position) => {
      const { topic, partition, passed, committed } = position;
      const isCurrent = position === delivery.position;
      const offset = isCurrent ? delivery.readTo : passed;
      // The current record's offset always goes along, because it fences a replaced member.
      return isCurrent || offset !== committed ? [{ topic, partition, offset }] : [];
    });
  }

  /** Throws `code` for offsets that pass records which were not delivered. */
  #offsetsOf(what: OffsetsToCommit, code: ErrorCode = "INVALID_REQUEST"): readonly CommitOffset[] {
    if (!(what instanceof ConsumedRecord)) {
      const offsets = what.map(innerOffset);
      for (const each of offsets) this.#checkDelivered(each, code);
      return offsets;
    }
    this.#checkDelivery();
    const isMember = this.#deps.settings.assign === undefined;
    if (isMember && this.#deps.table.get(what) === undefined) {
      throw goneError(what, "FENCED_MEMBER_EPOCH");
    }
    return [offsetAfter(what)];
  }

  #checkDelivered(next: CommitOffset, code: ErrorCode): void {
    const { table, delivery } = this.#deps;
    const position = table.get(next);
    if (position === undefined || !delivery.skipsRecords(position, next.offset)) return;
    throw new CodedError(
      code,
      `offset ${next.offset} would skip records that were not delivered, because a rebalance, ` +
        "pause or seek ended their batch early: read batch.endOffset after your loop over the " +
        "batch, or use batches({ whole: true })",
    );
  }

  #pass(next: CommitOffset): void {
    const position = this.#deps.table.get(next);
    if (position !== undefined && next.offset <= position.delivered) {
      position.passAtLeast(next.offset);
    }
  }

  #committer(): Committer {
    const { committer } = this.#deps;
    if (committer !== undefined) return committer;
    throw new CodedError("INVALID_REQUEST", "a consumer without a group cannot commit offsets");
  }

  /** Whether `next` would undo a commit of the mode "before", which commits whole batches ahead. */
  #isCommittedAhead(next: CommitOffset): boolean {
    const committed = this.#deps.table.get(next)?.committed ?? -1;
    return this.#deps.settings.commit === "before" && next.offset < committed;
  }

  /** Throws when the current record's partition was revoked meanwhile. */
  #checkDelivery(): void {
    const { table, delivery } = this.#deps;
    const { position } = delivery;
    if (position !== undefined) table.checkOwned([position]);
  }
}
