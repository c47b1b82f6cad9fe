import { agreedWallMs, CodedError, type Timers } from "@stratalog/base";
import type { PartContext, PartOwner } from "@stratalog/partition";
import type { QueueState } from "../../core/queue-state.ts";
import {
  type ScheduleDefinition,
  scheduleKey,
  type ScheduleOutcome,
  type ScheduleStatus,
} from "../../core/schedules/schedule.ts";
import {
  type DueTime,
  firedMark,
  nextUnusedTime,
  positionOf,
  type ScheduleMark,
  shownHistory,
  startedMark,
} from "../../core/schedules/schedule-mark.ts";
import { scheduledBatch } from "../../core/schedules/scheduled-batch.ts";
import type { Timetable } from "../../core/schedules/timetable.ts";
import type { QueuePart } from "../queue-part.ts";
import type { MarkWriter } from "./mark-writer.ts";
import { timetableOf } from "./timetable-of.ts";

/** Less than the interval of `maintain`, which makes the next attempt. */
const RETRY_PAUSE_MS = 500;
/** A time that waits for the previous job looks this often whether that has ended. */
const JOB_CHECK_MS = 1_000;

/** What schedules need besides their partition. */
export interface ScheduleOptions {
  readonly timers: Timers;
  readonly queues: () => Pick<QueuePart, "draftOf">;
  /** Appends a job. Default: the replica's own method. */
  readonly produce?: PartOwner["produce"];
  /** While this is true, times pass as they do while the brokers are down. Default: false. */
  readonly isResting?: () => boolean;
  /** Counts times for metrics. It is called before they commit, so some may never take effect. */
  readonly onTimes?: (queue: string, outcome: ScheduleOutcome, count: number) => void;
}

/** What a schedule uses of its leader. */
export interface ScheduleTools {
  readonly context: PartContext;
  readonly options: ScheduleOptions;
  readonly writer: MarkWriter;
  markOf(key: string): ScheduleMark | undefined;
}

/** The times that follow from a mark and a position in it. They are kept because they are costly. */
interface Plan {
  readonly mark: ScheduleMark;
  readonly positionMs: number;
  readonly nextMs: number;
  /** The time of the last attempt. The next attempt counts missed times from there. */
  due?: DueTime;
}

/** One definition of a schedule on its leader. It changes the committed mark, one step at a time. */
export class LeaderSchedule {
  readonly definition: ScheduleDefinition;
  failure: ScheduleStatus["failure"];
  /** Whether the last step found a time that waits for the previous job. */
  isWaiting = false;
  readonly #tools: ScheduleTools;
  readonly #key: string;
  #timetable: Timetable | undefined;
  #plan: Plan | undefined;
  /** On the monotonic clock. */
  #retryAtMs = -Infinity;
  #isClosed = false;

  constructor(tools: ScheduleTools, definition: ScheduleDefinition) {
    this.definition = definition;
    this.#tools = tools;
    this.#key = scheduleKey(definition);
  }

  get status(): ScheduleStatus {
    const { definition, failure } = this;
    const nowMs = agreedWallMs(this.#tools.context.clock);
    const stored = this.#tools.markOf(this.#key);
    const isStarted = stored !== undefined && positionOf(stored, definition, nowMs) !== undefined;
    const mark = isStarted ? stored : startedMark(stored, definition, nowMs);
    const nextMs = this.#timetable && this.#planFor(this.#timetable, mark, nowMs)?.nextMs;
    const history = shownHistory(mark, { isDue: nextMs !== undefined && nextMs <= nowMs });
    return { ...history, nextMs: nextMs === Infinity ? undefined : nextMs, failure };
  }

  /** Does what is due. Returns the wall-clock time of the next step, or Infinity if it is unknown. */
  step(): number {
    const { context, options, writer } = this.#tools;
    if (context.clock.monotonicMs() < this.#retryAtMs || options.isResting?.() === true)
      return Infinity;
    try {
      // This broker's zone data may lack a zone that the broker which took the definition knew.
      this.#timetable ??= timetableOf(this.definition.timing);
      if (writer.isPending(this.#key)) return Infinity;
      return this.#advance(this.#timetable, agreedWallMs(context.clock));
    } catch (error) {
      this.#fail(error);
      return Infinity;
    }
  }

  close(): void {
    this.#isClosed = true;
  }

  #advance(timetable: Timetable, nowMs: number): number {
    this.isWaiting = false;
    const mark = this.#tools.markOf(this.#key);
    const plan = mark && this.#planFor(timetable, mark, nowMs);
    if (mark === undefined || plan === undefined) {
      this.#tools.writer.write({ type: "mark", mark: startedMark(mark, this.definition, nowMs) });
      return Infinity;
    }
    if (plan.nextMs > nowMs) {
      this.failure = undefined;
      return plan.nextMs;
    }
    const queue = this.#tools.options.queues().draftOf(this.definition.queue);
    if (queue === undefined) return Infinity;
    const { lastRun } = mark.history;
    // The time stays due, so the next job stands for all that pass meanwhile, as after an outage.
    if (lastRun !== undefined && isUnfinished(queue, lastRun.offset)) {
      this.failure = undefined;
      this.isWaiting = true;
      return nowMs + JOB_CHECK_MS;
    }
    const first = { timeMs: plan.nextMs, missedCount: 0 };
    const from = plan.due !== undefined && plan.due.timeMs <= nowMs ? plan.due : first;
    const { timeMs, missedCount } = timetable.latest(from.timeMs, nowMs);
    plan.due = { timeMs, missedCount: from.missedCount + missedCount };
    this.#fire(mark, plan.due, nowMs);
    return Infinity;
  }

  #planFor(timetable: Timetable, mark: ScheduleMark, nowMs: number): Plan | undefined {
    const positionMs = positionOf(mark, this.definition, nowMs);
    if (positionMs === undefined) return undefined;
    if (this.#plan?.mark !== mark || this.#plan.positionMs !== positionMs) {
      this.#plan = {
        mark,
        positionMs,
        nextMs: nextUnusedTime(timetable, mark.usedTimes, positionMs),
      };
    }
    return this.#plan;
  }

  #fire(mark: ScheduleMark, due: DueTime, nowMs: number): void {
    const { context, writer } = this.#tools;
    const markAt = (offset: number): ScheduleMark => {
      // A key index may have held the batch back while the definition or the leader changed.
      if (this.#isClosed) throw new CodedError("ABORTED", "the schedule has changed");
      return firedMark(mark, due, { addedMs: nowMs, offset });
    };
    const batch = scheduledBatch(this.definition, due.timeMs, context.clock.wallMs());
    writer.append(this.#key, batch, markAt).then(
      () => this.#count(due),
      (error: unknown) => this.#fail(error),
    );
  }

  #count({ missedCount }: DueTime): void {
    const { onTimes } = this.#tools.options;
    this.failure = undefined;
    onTimes?.(this.definition.queueName, "added", 1);
    if (missedCount > 0) onTimes?.(this.definition.queueName, "missed", missedCount);
  }

  #fail(error: unknown): void {
    if (this.#isClosed) return;
    const { clock, logger } = this.#tools.context;
    const { queueName: queue, name: schedule } = this.definition;
    const { code, message } = CodedError.from(error);
    if (code !== this.failure?.code) {
      logger.warn({ queue, schedule, code, reason: message }, "a schedule cannot add its job");
    }
    this.failure = { code, message };
    this.#retryAtMs = clock.monotonicMs() + RETRY_PAUSE_MS;
  }
}

function isUnfinished({ scannedTo, cancelled, jobs }: QueueState, offset: number): boolean {
  if (offset >= scannedTo) return !cancelled.has(offset);
  const run = jobs.runOf(offset);
  return run !== undefined && run.state !== "dead";
}
