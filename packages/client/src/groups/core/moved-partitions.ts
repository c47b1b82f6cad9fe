import { CodedError, makeRoom } from "@stratalog/base";
import type { PartitionPosition } from "./positions.ts";
import { partitionName, type TopicPartition } from "../../core/topic-partition.ts";

/** A partition that left the consumer while records that it had delivered were not committed. */
interface Move extends TopicPartition {
  /** Those records lie in [from, to). */
  readonly from: number;
  readonly to: number;
  /** Whether the "revoked" listeners are running, which may still commit for the partition. */
  isLeaving: boolean;
  /** Whether the application has heard of the move, and so could drop those records. */
  isKnown: boolean;
  /** An offset that was refused, so that a plain repeat of the transaction is refused too. */
  refusedOffset?: number;
}

const MOVES_MAX = 10_000;

/**
 * Guards a loop that gathers records over several iterations and commits them in one transaction.
 * When a partition moves away and back, the coordinator accepts the member's offsets again,
 * although the gathered records were handled by another member, or were delivered a second time.
 */
export class MovedPartitions {
  readonly #moves = new Map<string, Move>();

  /** Notes the removal of a partition. `isKnown`: the application listens for rebalances. */
  onRemoved(
    position: PartitionPosition,
    how: { readonly isLeaving: boolean; readonly isKnown: boolean },
  ): void {
    const { topic, partition, recordsEnd: to } = position;
    const from = Math.max(position.start, position.committed);
    if (to <= from) return;
    const name = partitionName(position);
    const earlier = this.#moves.get(name);
    makeRoom(this.#moves, MOVES_MAX);
    const range = {
      from: Math.min(from, earlier?.from ?? from),
      to: Math.max(to, earlier?.to ?? to),
    };
    // A loop that has not gone past an uncommitted record has gathered nothing.
    const isKnown = how.isKnown || (position.passed <= from && earlier?.isKnown !== false);
    this.#moves.set(name, { topic, partition, ...range, isLeaving: how.isLeaving, isKnown });
  }

  /** The "revoked" listeners have finished. */
  onLeft(partition: TopicPartition): void {
    const move = this.#moves.get(partitionName(partition));
    if (move !== undefined) move.isLeaving = false;
  }

  /** A transaction has failed because the partition is gone, which tells the application. */
  onTold(partition: TopicPartition): void {
    const move = this.#moves.get(partitionName(partition));
    if (move !== undefined) move.isKnown = true;
  }

  /** After a commit or a seek the application holds no records from before the move. */
  forget(partition: TopicPartition): void {
    if (this.#moves.size > 0) this.#moves.delete(partitionName(partition));
  }

  /** A partition whose uncommitted records the application may still hold, or is dropping just now. */
  get unnoticed(): TopicPartition | undefined {
    for (const move of this.#moves.values()) if (!move.isKnown || move.isLeaving) return move;
    return undefined;
  }

  /**
   * Throws FENCED_MEMBER_EPOCH if an offset may stand for records from before a move. `position` is
   * undefined while the consumer does not have the partition.
   */
  check(
    named: TopicPartition & { readonly offset: number },
    position: PartitionPosition | undefined,
  ): void {
    const move = this.#moves.get(partitionName(named));
    if (move === undefined || move.isLeaving) return;
    const { offset } = named;
    const isDeliveredSince =
      position !== undefined && offset > position.start && offset <= position.delivered;
    const isOld = !isDeliveredSince && offset > move.from && offset <= move.to;
    if (move.isKnown && !isOld && offset !== move.refusedOffset) return;
    move.isKnown = true;
    if (isDeliveredSince) move.refusedOffset = offset;
    throw movedError(move);
  }
}

/** The error of a transaction that may hold records from before the move of their partition. */
export function movedError(partition: TopicPartition): CodedError {
  return new CodedError(
    "FENCED_MEMBER_EPOCH",
    `${partitionName(partition)} has moved since records of it were read and not committed, so ` +
      "their results could be stored twice: " +
      "drop the collected records and create a new consumer. " +
      'To avoid this, drop the records of a partition in consumer.on("revoked"). A loop that ' +
      "only skips records needs just an empty listener",
    { details: { topic: partition.topic, partition: partition.partition } },
  );
}
