import type { ThrottleStatus } from "../job.ts";
import type { QueueDraft } from "../queue-draft.ts";
import { DeliveryHistory } from "./delivery-history.ts";
import type { ThrottleChange, ThrottleState } from "./throttle-states.ts";

/** The steady clock loses up to this much in a restart, besides the downtime. */
const READING_AGE_MS_MAX = 10_000;
const UNUSED: ThrottleState = { pendingCount: 0, heldUntilMs: 0, history: new DeliveryHistory() };

/**
 * Decides how many jobs a queue may hand out under its `rate`, its `maxRunning` and a worker's hold.
 *
 * A job counts against the rate from its lock until `perMs` after its delivery. If the period began
 * with the lock, a slow commit would let the jobs of two periods reach the workers together.
 */
export class Throttle {
  readonly #draft: QueueDraft;
  readonly #queue: number;
  readonly #nowMs: () => number;

  /** `steadyMs` reads the partition's steady clock, rounded down. */
  constructor(draft: QueueDraft, steadyMs: () => number) {
    this.#draft = draft;
    this.#queue = draft.definition.number;
    this.#nowMs = steadyMs;
    // The previous leader may have delivered its pending jobs at any time until now.
    const { pendingCount } = this.#state;
    this.noteDelivered(pendingCount, pendingCount);
  }

  /** How many jobs may be locked now. Infinity without limits. */
  get allowance(): number {
    return this.isHeld ? 0 : Math.max(0, Math.min(this.#freeSlots, this.#rateCredit));
  }

  get isHeld(): boolean {
    const { heldUntilMs } = this.#state;
    return heldUntilMs > 0 && heldUntilMs > this.#nowMs();
  }

  /** The time until the hold ends or the rate allows a job. Infinity if time alone does neither. */
  get waitMs(): number {
    const { history, pendingCount, heldUntilMs } = this.#state;
    if (this.isHeld) return heldUntilMs - this.#nowMs();
    const { rate } = this.#draft.definition;
    if (rate === undefined || pendingCount >= rate.max) return Infinity;
    const waitMs = history.timeOfNewest(rate.max - pendingCount) + rate.perMs + 1 - this.#nowMs();
    return waitMs > 0 ? waitMs : Infinity;
  }

  /** Says what keeps jobs from going out. A limit matters only while jobs wait. */
  describe(waitingCount: number, wallMs: number): ThrottleStatus | undefined {
    const untilMs = wallMs + this.waitMs;
    if (this.isHeld) return { reason: "held", untilMs };
    if (waitingCount === 0) return undefined;
    if (this.#rateCredit <= 0) return { reason: "rate", ...(untilMs < Infinity && { untilMs }) };
    return this.#freeSlots <= 0 ? { reason: "maxRunning" } : undefined;
  }

  /** Counts newly locked jobs against the rate. Returns the number to pass to `noteDelivered`. */
  reserve(jobCount: number): number {
    if (this.#draft.definition.rate === undefined) return 0;
    this.#decide({ pendingCount: this.#state.pendingCount + jobCount });
    return jobCount;
  }

  /** Ends a reservation. Its jobs that were not delivered no longer count. */
  noteDelivered(reservedCount: number, deliveredCount: number): void {
    if (reservedCount === 0) return;
    this.#decide({ pendingCount: this.#state.pendingCount - reservedCount, deliveredCount });
  }

  /** Hands out nothing for a while. An earlier hold that lasts longer stays. */
  hold(durationMs: number): void {
    // The clock is rounded down, and a hold must not end early.
    const heldUntilMs = this.#nowMs() + Math.ceil(durationMs) + 1;
    if (durationMs > 0 && heldUntilMs > this.#state.heldUntilMs) this.#decide({ heldUntilMs });
  }

  endHold(): void {
    if (this.#state.heldUntilMs > 0) this.#decide({ heldUntilMs: 0 });
  }

  /** Logs the passing of time, so that a restart does not begin a hold or a period again. */
  recordTime(): void {
    if (this.#state === UNUSED) return;
    const { history, heldUntilMs } = this.#state;
    const { set, definition } = this.#draft;
    const [recordedMs, nowMs] = [set.throttles.timeMs, this.#nowMs()];
    const endMs = Math.max(heldUntilMs, history.timeOfNewest(1) + (definition.rate?.perMs ?? 0));
    if (heldUntilMs > 0 && heldUntilMs <= nowMs) this.endHold();
    else if (endMs > recordedMs && nowMs - recordedMs >= READING_AGE_MS_MAX) this.#decide({});
  }

  get #state(): ThrottleState {
    return this.#draft.set.throttles.queues.get(this.#queue) ?? UNUSED;
  }

  get #freeSlots(): number {
    const { maxRunning } = this.#draft.definition;
    return maxRunning === undefined ? Infinity : maxRunning - this.#draft.state.jobs.counts.locked;
  }

  get #rateCredit(): number {
    const { rate } = this.#draft.definition;
    if (rate === undefined) return Infinity;
    const { history, pendingCount } = this.#state;
    return rate.max - pendingCount - history.countSince(this.#nowMs() - rate.perMs);
  }

  #decide(change: Partial<ThrottleChange>): void {
    const { pendingCount, heldUntilMs } = this.#state;
    const unchanged = { pendingCount, heldUntilMs, deliveredCount: 0 };
    this.#draft.decide({ type: "throttle", timeMs: this.#nowMs(), ...unchanged, ...change });
  }
}
