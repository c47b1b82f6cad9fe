import { type Clock, CodedError } from "@stratalog/base";
import type { JobEvent } from "@stratalog/queues";
import type { ActivityCounts, ActivityWindow, QueueActivity } from "@stratalog/services";

/** The resolutions, which reach back 10 minutes, 2 hours and 24 hours. */
const STEPS_MS = [5_000, 60_000, 720_000] as const;
const STEPS_MAX = 120;
const RING_STEPS = STEPS_MAX + 1;
/** A history takes about 5 KiB. Any client that may join a share group can make a queue. */
export const HISTORIES_MAX = 2_000;
const OUTCOMES: readonly JobEvent[] = ["done", "retried", "dead"];

interface History {
  readonly rings: readonly StepRing[];
  /** Earlier events may be missing. */
  readonly sinceMs: number;
  lastMs: number;
}

/**
 * Counts the outcomes of jobs over time, in memory. The counts stay with this broker when a
 * partition gets another leader, so the sum over all brokers is the whole queue.
 */
export class QueueHistory implements QueueActivity {
  readonly #clock: Clock;
  /** Makes the steps of all brokers begin together, without following later jumps of the wall clock. */
  readonly #originMs: number;
  /** By queue id, with the least recently active first. */
  readonly #histories = new Map<string, History>();
  /** A queue without a history has had no event since then. */
  #sinceMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#originMs = clock.wallMs() - clock.monotonicMs();
    this.#sinceMs = this.#nowMs();
  }

  count(queueId: string, event: JobEvent, jobCount: number): void {
    const outcome = OUTCOMES.indexOf(event);
    if (outcome < 0) return;
    const nowMs = this.#nowMs();
    const history = this.#histories.get(queueId) ?? this.#open(queueId, nowMs);
    // Reordering once per step keeps that work away from most settlements.
    if (Math.floor(nowMs / STEPS_MS[0]) > Math.floor(history.lastMs / STEPS_MS[0])) {
      this.#histories.delete(queueId);
      this.#histories.set(queueId, history);
    }
    history.lastMs = nowMs;
    for (const ring of history.rings) ring.add(nowMs, outcome, jobCount);
  }

  read(queueId: string, { stepMs, stepCount }: ActivityWindow): ActivityCounts {
    if (!STEPS_MS.some((each) => each === stepMs) || stepCount > STEPS_MAX) {
      const message = `step_ms must be one of ${STEPS_MS.join(", ")}, and step_count at most ${STEPS_MAX}`;
      throw new CodedError("INVALID_REQUEST", message);
    }
    const nowMs = this.#nowMs();
    const history = this.#histories.get(queueId);
    const ring = history?.rings.find((each) => each.stepMs === stepMs);
    const [done = [], retried = [], dead = []] = OUTCOMES.map((_event, outcome) =>
      Array.from(
        { length: stepCount + 1 },
        (_, age) => ring?.at(nowMs - age * stepMs, outcome) ?? 0,
      ),
    );
    const coveredMs = nowMs - (history?.sinceMs ?? this.#sinceMs);
    return { done, retried, dead, elapsedMs: nowMs % stepMs, coveredMs };
  }

  #open(queueId: string, nowMs: number): History {
    const rings = STEPS_MS.map((stepMs) => new StepRing(stepMs, nowMs));
    const history = { rings, sinceMs: this.#sinceMs, lastMs: nowMs };
    this.#histories.set(queueId, history);
    for (const [id, { lastMs }] of this.#histories) {
      if (this.#histories.size <= HISTORIES_MAX) break;
      this.#histories.delete(id);
      this.#sinceMs = Math.max(this.#sinceMs, lastMs);
    }
    return history;
  }

  #nowMs(): number {
    return Math.floor(this.#originMs + this.#clock.monotonicMs());
  }
}

/** The counts of the latest steps at one resolution. */
class StepRing {
  readonly stepMs: number;
  readonly #counts = new Uint32Array(RING_STEPS * OUTCOMES.length);
  #newestStep: number;

  constructor(stepMs: number, nowMs: number) {
    this.stepMs = stepMs;
    this.#newestStep = Math.floor(nowMs / stepMs);
  }

  add(nowMs: number, outcome: number, jobCount: number): void {
    const step = Math.floor(nowMs / this.stepMs);
    for (let next = Math.max(this.#newestStep, step - RING_STEPS) + 1; next <= step; next++) {
      this.#counts.fill(0, rowOf(next), rowOf(next) + OUTCOMES.length);
    }
    this.#newestStep = step;
    const index = rowOf(step) + outcome;
    this.#counts[index] = (this.#counts[index] ?? 0) + jobCount;
  }

  /** `timeMs` is at most `STEPS_MAX` steps ago. */
  at(timeMs: number, outcome: number): number {
    const step = Math.floor(timeMs / this.stepMs);
    return step > this.#newestStep ? 0 : (this.#counts[rowOf(step) + outcome] ?? 0);
  }
}

function rowOf(step: number): number {
  return (step % RING_STEPS) * OUTCOMES.length;
}
