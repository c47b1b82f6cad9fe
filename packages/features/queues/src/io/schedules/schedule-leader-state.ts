import { agreedWallMs, CodedError, PersistentMap } from "@stratalog/base";
import type { Deadline, PartContext } from "@stratalog/partition";
import type { PartitionSchedules } from "../../core/schedules/schedule.ts";
import type { ScheduleMark } from "../../core/schedules/schedule-mark.ts";
import type { ScheduleMarks } from "../../core/schedules/schedule-marks.ts";
import { LeaderSchedule, type ScheduleOptions, type ScheduleTools } from "./leader-schedule.ts";
import type { MarkWriter } from "./mark-writer.ts";

/** A time that is further away needs no timer yet, because `maintain` runs before then. */
const TIMER_MS_MAX = 2_000;
/** A round yields to the event loop after this long, so that Raft's heartbeats go on. */
const SLICE_MS = 10;
/** A partition remembers the used times of this many removed schedules. */
const REMOVED_MARKS_MAX = 1_000;

/** The schedules of a partition during one term of leadership. It steps through them in rounds. */
export class ScheduleLeaderState implements ScheduleTools {
  readonly context: PartContext;
  readonly options: ScheduleOptions;
  readonly writer: MarkWriter;
  readonly schedules = new Map<string, LeaderSchedule>();
  readonly #marks: ScheduleMarks;
  readonly #term: number;
  #definitions: PartitionSchedules["schedules"] = PersistentMap.empty();
  /** The schedules that every round visits, because they have changed or know no next time. */
  readonly #active = new Set<string>();
  /** The other schedules have nothing to do before this wall-clock time. */
  #nextMs = Infinity;
  #revision = 0;
  /** The newest revision in the log, including this leader's own uncommitted fences. */
  #fencedRevision: number;
  #nextRound: PromiseWithResolvers<void> | undefined;
  #isRunning = false;
  #timer: Deadline | undefined;
  #isClosed = false;

  constructor(
    context: PartContext,
    options: ScheduleOptions,
    marks: ScheduleMarks,
    writer: MarkWriter,
  ) {
    this.context = context;
    this.options = options;
    this.writer = writer;
    this.#marks = marks;
    this.#fencedRevision = marks.revision;
    this.#term = context.state.replication.term;
  }

  /** Whether this replica still leads in the same term. */
  get isCurrent(): boolean {
    const { state } = this.context;
    return !this.#isClosed && state.isLeader && state.replication.term === this.#term;
  }

  markOf(key: string): ScheduleMark | undefined {
    return this.#marks.byKey.get(key);
  }

  update({ revision, schedules }: PartitionSchedules): void {
    for (const [key, definition] of schedules.changesSince(this.#definitions)) {
      this.schedules.get(key)?.close();
      if (definition === undefined) this.schedules.delete(key);
      else this.schedules.set(key, new LeaderSchedule(this, definition));
      this.#active.add(key);
    }
    this.#definitions = schedules;
    this.#revision = revision;
    this.wake();
  }

  /** Makes sure that a round begins after this call. */
  wake(): void {
    this.#nextRound ??= Promise.withResolvers<void>();
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.options.timers.endOfTurn(() => this.#continue(this.#rounds()));
  }

  /** As `wake`, but the round visits every schedule, because the clock may have been set back. */
  wakeAll(): void {
    this.#nextMs = -Infinity;
    this.wake();
  }

  /**
   * Resolves when the times that are due have been handled, and the log has a fence at `revision`.
   * The schedules with these keys also look whether their previous job has just ended.
   */
  async catchUp(revision: number, keys: readonly string[]): Promise<void> {
    const { replication, name } = this.context.state;
    for (const key of keys) if (this.schedules.get(key)?.isWaiting === true) this.#active.add(key);
    this.wake();
    await Promise.all([this.#nextRound?.promise, replication.confirmLeadership()]);
    await this.writer.settled();
    const committed = this.#marks.revision;
    if (this.isCurrent && committed >= revision && this.#revision >= committed) return;
    throw new CodedError(
      "LEADER_NOT_AVAILABLE",
      `the leader of ${name} does not have the latest schedules yet; retry`,
    );
  }

  close(): void {
    this.#isClosed = true;
    for (const leaderSchedule of this.schedules.values()) leaderSchedule.close();
    this.#setTimer(Infinity);
    this.writer.close();
  }

  #continue(rounds: Iterator<void>): void {
    const { clock } = this.context;
    const endMs = clock.monotonicMs() + SLICE_MS;
    while (rounds.next().done !== true) {
      if (clock.monotonicMs() > endMs)
        return this.options.timers.endOfTurn(() => this.#continue(rounds));
    }
    this.#isRunning = false;
  }

  /** Runs rounds until none is asked for, and yields after each schedule. */
  *#rounds(): Iterator<void> {
    for (let round; (round = this.#nextRound) !== undefined; round.resolve()) {
      this.#nextRound = undefined;
      if (this.#nextMs <= agreedWallMs(this.context.clock)) {
        this.#nextMs = Infinity;
        for (const key of this.schedules.keys()) this.#active.add(key);
      }
      this.#fence();
      for (const key of this.#active) {
        // Stale metadata may have a schedule that has been changed or removed since.
        if (!this.#fence()) break;
        const nextMs = this.schedules.get(key)?.step();
        if (nextMs !== Infinity) this.#active.delete(key);
        this.#nextMs = Math.min(this.#nextMs, nextMs ?? Infinity);
        yield;
      }
      this.#setTimer(this.#nextMs);
    }
  }

  /** Writes the metadata's revision to the log if it is newer. Returns whether this leader may act. */
  #fence(): boolean {
    if (!this.isCurrent) return false;
    const revision = this.#revision;
    if (revision > this.#fencedRevision) {
      const forgotten = this.#surplusMarks();
      if (this.writer.write({ type: "fence", revision, forgotten }))
        this.#fencedRevision = revision;
    }
    return revision === this.#fencedRevision;
  }

  /** The oldest marks of removed schedules, as far as there are too many. */
  #surplusMarks(): readonly string[] {
    const { byKey } = this.#marks;
    if (byKey.size - this.schedules.size <= REMOVED_MARKS_MAX) return [];
    const removed = [...byKey.keys()].filter((key) => !this.schedules.has(key));
    return removed.slice(0, -REMOVED_MARKS_MAX).slice(0, REMOVED_MARKS_MAX);
  }

  #setTimer(wallMs: number): void {
    const { deadlines, clock } = this.context;
    if (this.#timer !== undefined) deadlines.remove(this.#timer);
    this.#timer = undefined;
    const delayMs = wallMs - agreedWallMs(clock);
    if (delayMs > TIMER_MS_MAX || this.#isClosed) return;
    this.#timer = deadlines.add(Math.max(0, delayMs), () => {
      this.#timer = undefined;
      this.wake();
    });
  }
}
