import { LONG_LINK_MS, SMALL_BATCH_BYTES } from "./round-trip.ts";
import { UseCount } from "./use-count.ts";

/** A round needs this many batches in flight, so that a light load keeps its latency. */
const BATCH_COUNT_MIN = 3;
/**
 * A round needs a batch in flight for this share of the queues in use. Most new records would then
 * wait for an answer anyway.
 */
const BUSY_SHARE_MIN = 2 / 3;
/** A round ends after this time, even if none of its batches has an answer. */
const ROUND_MS_MAX = 20;
/**
 * A queue that has sent nothing in this many rounds is not part of the load. A busy queue often
 * misses one round by chance, and seldom three.
 */
const QUIET_ROUNDS = 3;

/** What rounds need to know of a partition's queue. */
export interface RoundQueue {
  /** How long the answer to its last batch took; 0 before the first. */
  readonly answerMs: number;
}

interface Round {
  readonly startMs: number;
  /** How long its fastest queue took last time. */
  readonly expectedMs: number;
  /** Answers can only make the end earlier. */
  endMs: number;
}

/**
 * Makes small batches leave together. Without rounds, each partition sends when its own last batch
 * is answered, and the brokers wake up, write and fsync for one small batch after another.
 *
 * A round starts when most queues have a batch in flight. Further batches are held until those are
 * answered. They then leave together, which usually starts the next round. No queue waits for a
 * slow one: a round ends without its late answers, and later rounds do not count on that queue.
 * A quiet queue stays out of the round: it is neither held nor waited for.
 */
export class SendRounds<Queue extends RoundQueue> {
  readonly #unanswered = new Set<Queue>();
  readonly #held = new Set<Queue>();
  readonly #queuesInUse = new UseCount<Queue>();
  /** For each queue, the number of the round in which it last sent, or else of the one after. */
  readonly #lastRounds = new WeakMap<Queue, number>();
  /** The number of the present round, or else of the next one. */
  #roundNumber = 0;
  /** Undefined while batches may leave at once. */
  #round: Round | undefined;

  /** When `endIfDue` has queues to return; undefined while none is held. */
  get releaseMs(): number | undefined {
    return this.#held.size === 0 ? undefined : this.#round?.endMs;
  }

  /** Whether the queue must keep its batch until `endIfDue` returns it. */
  hold(queue: Queue): boolean {
    if (this.#round === undefined || this.#isQuiet(queue)) return false;
    const mustWait = this.#round.expectedMs <= lateMs(queue.answerMs);
    if (mustWait) this.#held.add(queue);
    return mustWait;
  }

  onSent(queue: Queue): void {
    this.#held.delete(queue);
    if (this.#round === undefined || !this.#isQuiet(queue)) this.#unanswered.add(queue);
    this.#lastRounds.set(queue, this.#roundNumber);
    this.#queuesInUse.add(queue);
  }

  /** Any outcome counts as an answer: a refusal, a timeout and a broken stream too. */
  onAnswer(queue: Queue, nowMs: number): void {
    const round = this.#round;
    if (!this.#unanswered.delete(queue) || round === undefined) return;
    const endMs = this.#unanswered.size === 0 ? nowMs : round.startMs + lateMs(queue.answerMs);
    round.endMs = Math.min(round.endMs, endMs);
  }

  /** The queue has given up its batches, so it neither waits nor is waited for. */
  forget(queue: Queue, nowMs: number): void {
    this.#held.delete(queue);
    this.onAnswer(queue, nowMs);
  }

  /** Call this after all batches that could leave together have left. */
  startIfBusy(nowMs: number): void {
    const countMin = Math.max(BATCH_COUNT_MIN, this.#queuesInUse.at(nowMs) * BUSY_SHARE_MIN);
    if (this.#round !== undefined || this.#unanswered.size < countMin) return;
    let expectedMs = Number.POSITIVE_INFINITY;
    for (const { answerMs } of this.#unanswered) {
      if (answerMs > 0) expectedMs = Math.min(expectedMs, answerMs);
    }
    for (const queue of this.#unanswered) {
      if (queue.answerMs > lateMs(expectedMs)) this.#unanswered.delete(queue);
    }
    this.#round = { startMs: nowMs, expectedMs, endMs: nowMs + ROUND_MS_MAX };
  }

  /** Ends a round whose time has come, and returns the queues that it has held. */
  endIfDue(nowMs: number): Queue[] {
    if (this.#round === undefined || nowMs < this.#round.endMs) return [];
    const held = [...this.#held];
    this.#round = undefined;
    this.#roundNumber++;
    this.#held.clear();
    this.#unanswered.clear();
    return held;
  }

  #isQuiet(queue: Queue): boolean {
    const lastRound = this.#lastRounds.get(queue) ?? Number.NEGATIVE_INFINITY;
    return this.#roundNumber - lastRound >= QUIET_ROUNDS;
  }
}

/** A large batch is worth a wake-up of its own, and on a long link a wait costs too much. */
export function travelsInRounds(sizeBytes: number, roundTripMs: number): boolean {
  return sizeBytes < SMALL_BATCH_BYTES && roundTripMs < LONG_LINK_MS;
}

/** An answer is late after twice the time of a fast one, and a millisecond for jitter. */
function lateMs(fastAnswerMs: number): number {
  return 2 * fastAnswerMs + 1;
}
