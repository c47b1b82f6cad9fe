import { type Clock, CodedError, type Logger, type TimeSpans, unreadable } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import type { DeletedTimes } from "../../core/deleted-times.ts";
import { decodePartitionCommand, encodePartitionCommand } from "../../core/partition-command.ts";
import { retentionStart, retentionTimeMs } from "../../core/retention.ts";
import { RetentionWatch } from "../../core/retention-watch.ts";
import type { PartitionConfig } from "../../partition-config.ts";
import type { RecordDeletion } from "../../ports/partition-service.ts";
import { confirmLeader } from "../confirm-leader.ts";
import type { Deadlines } from "../deadlines.ts";
import { checkLeader, deposedDuring, offsetOutOfRange } from "../partition-errors.ts";
import type { ReplicaProgress } from "../replica-progress.ts";
import { timesBelow } from "../times-below.ts";
import type { Part, PartContext } from "./part.ts";

/** How long retention looks for the times of expired records, before it deletes them without. */
const TIMING_MS_MAX = 60_000;
/** Retention is checked at this interval, so a search that ends sooner still has current settings. */
const CHECK_MS = 1_000;

/** The search for the times of the expired records below an offset. */
interface Timing {
  readonly offset: number;
  result?: { readonly times: TimeSpans | undefined };
}

/** A call that waits until the log begins at its offset. */
interface Waiter {
  readonly offset: number;
  onMoved(): void;
  onLost(): void;
}

/** What the log start has to do with the other parts. */
interface OtherParts {
  /** Infinity when no part needs a record. */
  firstNeededOffset(): number;
  /** Infinity when no part keeps a record from retention. */
  firstHeldOffset(): number;
  /** The records below `offset` are deleted, and their files will go. */
  onMoved(offset: number): void;
}

/**
 * The part that moves the log start (the first readable offset) of all replicas, through their Raft
 * log: when records have expired, and when a user deletes records. The log holds the offset. With
 * an archive, that does: each replica's log then drops archived records by itself.
 */
export class LogStart implements Part<number> {
  readonly #others: OtherParts;
  readonly #state: ReplicaProgress;
  readonly #clock: Clock;
  readonly #deadlines: Deadlines;
  readonly #logger: Logger;
  readonly #waiters = new Set<Waiter>();
  /** The highest log start that retention has proposed during this leadership. */
  #expiredOffset = 0;
  /** The highest one that anything has proposed during this leadership. */
  proposedOffset = 0;
  #retention = new RetentionWatch();
  #timing: Timing | undefined;
  /** Where the log began of the archived replica whose state this one has taken. */
  #inheritedOffset = 0;

  constructor(context: PartContext, others: OtherParts) {
    this.#state = context.state;
    this.#clock = context.clock;
    this.#deadlines = context.deadlines;
    this.#logger = context.logger;
    this.#others = others;
    context.state.trimmedByMs = context.clock.wallMs();
  }

  applyCommand(frame: Frame): void {
    const command = decodePartitionCommand(frame.payload);
    // A replica that skipped a command would differ from the others.
    if (!command.ok) throw unreadable(`the command at index ${frame.index}`, command);
    const { offset, times } = command.value;
    this.noteDeleted(times && { offset, spans: times });
    this.#state.archive?.onDeleted(offset);
    this.#move(offset);
  }

  /** A snapshot may be ahead of the commands that are replayed after it. */
  noteDeleted(deleted: DeletedTimes | undefined): void {
    if ((deleted?.offset ?? 0) > (this.#state.deleted?.offset ?? 0)) this.#state.deleted = deleted;
  }

  save(): number {
    const { log, archive } = this.#state;
    return Math.max(log.logStartOffset, archive === undefined ? 0 : this.#inheritedOffset);
  }

  /** The log start never decreases. */
  restore(offset: number | undefined): void {
    if (offset === undefined) return;
    const { archive, highWatermark } = this.#state;
    this.inherit(offset);
    // An inherited start may lie above frames that were never committed.
    this.#state.restoreLogStart(archive === undefined ? offset : Math.min(offset, highWatermark));
  }

  /**
   * Another replica has forgotten the aborted transactions below its log, so this one must not
   * serve those records from its own. With an archive no command moves the start there.
   */
  inherit(offset: number): void {
    if (this.#state.archive === undefined) return;
    this.#inheritedOffset = Math.max(this.#inheritedOffset, offset);
  }

  /** Follows an inherited start as the log grows. */
  onApplied(): void {
    const offset = this.#inheritedOffset;
    if (offset > this.#state.log.logStartOffset) this.forgetBelow(offset);
  }

  dropProposed(): void {
    this.#expiredOffset = this.proposedOffset = 0;
    this.#retention = new RetentionWatch();
    this.#timing = undefined;
    for (const waiter of this.#waiters) waiter.onLost();
  }

  /**
   * Deletes the records below an offset. Resolves with the log start once a majority has stored the
   * command and this replica has applied it. An offset at or below the log start changes nothing.
   */
  async delete({ before, timeoutMs, prepare }: RecordDeletion): Promise<number> {
    const state = this.#state;
    checkLeader(state, undefined);
    const dueMs = this.#clock.monotonicMs() + timeoutMs;
    // The end may lack acknowledged records: a successor's, or this leader's own that it has not
    // applied yet. A new leader knows neither its end nor its start until it has a confirmation.
    if (!state.replication.isLeaderReady || before === "end" || before > state.highWatermark) {
      await confirmLeader(state, this.#deadlines, timeoutMs);
      checkLeader(state, undefined);
    }
    const { highWatermark } = state;
    const offset = before === "end" ? highWatermark : before;
    if (offset < 0 || offset > highWatermark) throw offsetOutOfRange(state, offset);
    if (offset > state.startOffset) {
      let times: TimeSpans | undefined;
      if (offset <= this.#others.firstNeededOffset()) {
        const limits = { clock: this.#clock, dueMs: dueMs - timeoutMs / 2 };
        times = await timesBelow(state, offset, limits);
        if (prepare !== undefined) await prepare(offset);
        checkLeader(state, undefined);
      }
      this.#proposeOrThrow(offset, times);
      await this.#waitUntilMoved(offset, Math.max(1, Math.ceil(dueMs - this.#clock.monotonicMs())));
    }
    return state.startOffset;
  }

  /** Proposes to delete the records below an offset. Returns whether it was proposed. */
  propose(offset: number, times?: TimeSpans): boolean {
    if (offset > this.#others.firstNeededOffset()) return false;
    const payload = encodePartitionCommand({ type: "log-start", offset, times });
    const { ok } = this.#state.replication.propose({ kind: "command", payload, span: 0 });
    if (ok) this.proposedOffset = Math.max(this.proposedOffset, offset);
    return ok;
  }

  /** Proposes to delete expired records. For the leader, every second. */
  expire(config: PartitionConfig): void {
    const { log, archive, startOffset, highWatermark, name } = this.#state;
    const firstKept = Math.min(this.#others.firstNeededOffset(), this.#others.firstHeldOffset());
    const segments = archive?.segments ?? log.segments();
    const now = {
      wallMs: retentionTimeMs(this.#clock, segments, config),
      monotonicMs: this.#clock.monotonicMs(),
      // Retention leaves needed records alone, as it does uncommitted ones.
      highWatermark: Math.min(highWatermark, firstKept),
    };
    if (this.#timing !== undefined) {
      const { offset, result } = this.#timing;
      if (result === undefined) return;
      this.#timing = undefined;
      // During the search, the retention may have changed, or a part may have come to need records.
      const isExpired = offset <= (retentionStart(segments, config, now) ?? 0);
      if (isExpired && offset > startOffset) return this.#proposeExpired(offset, result.times);
    }
    const { start, clockMovedMs } = this.#retention.check(segments, config, now);
    if (clockMovedMs !== undefined) {
      const message = "the clock has jumped: expired records are checked again later";
      this.#logger.warn({ partition: name, clockMovedMs }, message);
    }
    if (start === undefined || start <= Math.max(this.#expiredOffset, startOffset)) return;
    void this.#findTimes(start, config);
  }

  /** Once per offset: a lost proposal is repeated by the next leader or for the next segment. */
  #proposeExpired(offset: number, times: TimeSpans | undefined): void {
    if (this.propose(offset, times)) this.#expiredOffset = offset;
  }

  /** Deletes nothing itself, because the topic's retention may change during a long search. */
  async #findTimes(offset: number, config: PartitionConfig): Promise<void> {
    const clock = this.#clock;
    const startMs = clock.monotonicMs();
    const timing: Timing = (this.#timing = { offset });
    const times = await timesBelow(this.#state, offset, { clock, dueMs: startMs + TIMING_MS_MAX });
    timing.result = { times };
    if (this.#timing === timing && clock.monotonicMs() < startMs + CHECK_MS) this.expire(config);
  }

  /**
   * Lets the records of a closed newest segment age. A segment's age counts from the creation of the
   * next one, which a quiet partition would never create. So the leader proposes the present start
   * once more, which deletes nothing. An empty segment would not do, because recovery removes it.
   */
  beginNextSegment(): void {
    const { log, archive, startOffset } = this.#state;
    const newest = log.segments().at(-1);
    if (newest?.isSealed !== true || newest.lastIndex !== log.lastIndex) return;
    const hasRecords = newest.nextOffset > Math.max(startOffset, newest.baseOffset);
    // A tiered partition expires by its objects.
    if (hasRecords && archive?.segments === undefined) this.propose(startOffset);
  }

  /** Drops records that are deleted or archived from this replica's disk, as far as it may. */
  forgetBelow(offset: number): void {
    // While a leader's snapshot is being stored, the log still ends below the high watermark.
    const { highWatermark, log } = this.#state;
    this.#move(Math.min(offset, highWatermark, log.nextOffset, this.#others.firstNeededOffset()));
  }

  #move(offset: number): void {
    const { log } = this.#state;
    const isHigher = offset > log.logStartOffset;
    if (isHigher) {
      log.setLogStart(offset);
      this.#state.trimmedByMs = this.#clock.wallMs();
    }
    for (const waiter of this.#waiters) {
      if (waiter.offset <= this.#state.startOffset) waiter.onMoved();
    }
    if (isHigher) this.#others.onMoved(offset);
  }

  #proposeOrThrow(offset: number, times: TimeSpans | undefined): void {
    if (this.propose(offset, times)) return;
    const { name } = this.#state;
    const firstNeededOffset = this.#others.firstNeededOffset();
    if (offset > firstNeededOffset) {
      const message = `${name} still needs its records from offset ${firstNeededOffset} on`;
      throw new CodedError("OFFSET_NOT_AVAILABLE", `${message}; delete fewer, or retry later`, {
        details: { offset, firstNeededOffset },
      });
    }
    throw new CodedError("THROTTLED", `${name} cannot accept a command at the moment; retry soon`);
  }

  #waitUntilMoved(offset: number, timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (answer: () => void): void => {
        this.#waiters.delete(waiter);
        this.#deadlines.remove(deadline);
        answer();
      };
      const waiter: Waiter = {
        offset,
        onMoved: () => settle(resolve),
        // The deletion may still commit. It is idempotent, so the client can retry it.
        onLost: () => settle(() => reject(deposedDuring(this.#state, "the deletion"))),
      };
      const deadline = this.#deadlines.add(timeoutMs, () => {
        const message = `${this.#state.name} did not store the deletion within ${timeoutMs} ms`;
        settle(() => reject(new CodedError("REQUEST_TIMED_OUT", `${message}; it may still do so`)));
      });
      this.#waiters.add(waiter);
    });
  }
}
