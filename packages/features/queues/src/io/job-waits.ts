import { CodedError } from "@stratalog/base";
import type { Deadline, PartContext } from "@stratalog/partition";
import type { EndedRange, JobRange } from "../core/job.ts";
import { endOf } from "../core/job-run.ts";
import { endedJobs } from "../core/outcomes/ended-jobs.ts";
import type { QueueChange } from "../core/queue-change.ts";
import { AWAITED_RANGES_MAX, WAIT_CALLS_MAX } from "../core/queue-limits.ts";
import type { QueueSet } from "../core/queue-set.ts";
import type { QueueState } from "../core/queue-state.ts";
import type { WaitAnswer, WaitRequest } from "../ports/partition-queues.ts";

interface OpenWait {
  readonly id: string | symbol;
  readonly queue: number;
  readonly ranges: readonly JobRange[];
  readonly answer: PromiseWithResolvers<WaitAnswer>;
  readonly deadline: Deadline;
}

/**
 * The calls that wait on a leader for jobs to end. They see only the committed state, because an
 * election can undo the draft.
 */
export class JobWaits {
  readonly #context: PartContext;
  readonly #waits = new Map<string | symbol, OpenWait>();
  #rangeCount = 0;
  /** For each queue, the span of offsets in which the current command may have ended jobs. */
  readonly #touched = new Map<number, { from: number; end: number }>();

  constructor(context: PartContext) {
    this.#context = context;
  }

  get isEmpty(): boolean {
    return this.#waits.size === 0;
  }

  /** Checks and registers in one turn, so that no job can end unnoticed in between. */
  async wait(set: QueueSet | undefined, queue: number, request: WaitRequest): Promise<WaitAnswer> {
    const { ranges, maxWaitMs } = request;
    const id = request.waiter ?? Symbol();
    const earlier = this.#waits.get(id);
    if (earlier !== undefined) this.#remove(earlier).resolve({ ended: [], isSuperseded: true });
    const state = set?.queues.get(queue);
    if (state === undefined) throw this.#deleted();
    const ended = this.#endedIn(state, ranges, 0, Infinity);
    if (ended.length > 0 || maxWaitMs === 0) return { ended };
    if (
      this.#waits.size >= WAIT_CALLS_MAX ||
      this.#rangeCount + ranges.length > AWAITED_RANGES_MAX
    ) {
      throw new CodedError(
        "THROTTLED",
        `${this.#waits.size} calls already wait for ${this.#rangeCount} ranges of jobs in ` +
          `${this.#context.state.name}; ask again later`,
      );
    }
    const deadline = this.#context.deadlines.add(maxWaitMs, () => {
      this.#remove(wait).resolve({ ended: [] });
    });
    const wait: OpenWait = { id, queue, ranges, answer: Promise.withResolvers(), deadline };
    this.#waits.set(id, wait);
    this.#rangeCount += ranges.length;
    return await wait.answer.promise;
  }

  /** Must be called before a committed change is applied. */
  beforeChange(set: QueueSet, change: QueueChange): void {
    const { type, queue } = change;
    if (type === "open" || type === "drop") this.#touch(queue, 0, Infinity);
    else if (type === "skip") this.#touch(queue, 0, change.offset);
    else if (type === "scan") {
      this.#touch(queue, set.queues.get(queue)?.scannedTo ?? 0, change.endOffset);
    } else if (type !== "take" && "ranges" in change) {
      for (const range of change.ranges) this.#touch(queue, range.offset, endOf(range));
    }
  }

  /** Answers after a whole command, since a scan leaves out jobs that the next change explains. */
  afterCommand(set: QueueSet): void {
    for (const wait of this.#waits.values()) {
      const span = this.#touched.get(wait.queue);
      if (span === undefined) continue;
      const state = set.queues.get(wait.queue);
      const ended = state && this.#endedIn(state, wait.ranges, span.from, span.end);
      if (ended === undefined) this.#remove(wait).reject(this.#deleted());
      else if (ended.length > 0) this.#remove(wait).resolve({ ended });
    }
    this.#touched.clear();
  }

  /** Fails all calls, because the leadership has ended. */
  close(): void {
    const message = `leadership of ${this.#context.state.name} moved during the wait; ask again`;
    for (const wait of this.#waits.values()) {
      this.#remove(wait).reject(new CodedError("LEADER_NOT_AVAILABLE", message));
    }
  }

  #endedIn(state: QueueState, ranges: readonly JobRange[], from: number, end: number) {
    const { nextOffset } = this.#context.state.log;
    const ended: EndedRange[] = [];
    for (const range of ranges) {
      if (range.offset >= end) break;
      if (endOf(range) <= from) continue;
      ended.push(...endedJobs(state, Math.max(from, range.offset), Math.min(end, endOf(range))));
      const offset = Math.max(range.offset, nextOffset, state.scannedTo);
      const count = endOf(range) - offset;
      if (count > 0) ended.push({ offset, count, outcome: "not-found" });
    }
    return ended;
  }

  #touch(queue: number, from: number, end: number): void {
    const span = this.#touched.get(queue) ?? { from, end };
    this.#touched.set(queue, { from: Math.min(span.from, from), end: Math.max(span.end, end) });
  }

  #remove({ id, ranges, deadline, answer }: OpenWait): PromiseWithResolvers<WaitAnswer> {
    this.#waits.delete(id);
    this.#rangeCount -= ranges.length;
    this.#context.deadlines.remove(deadline);
    return answer;
  }

  #deleted(): CodedError {
    const { topic } = this.#context.state;
    return new CodedError("QUEUE_NOT_FOUND", `the queue on ${topic} was deleted`);
  }
}
