import type { ByteBudget, Clock } from "@stratalog/base";
import { ReadGate } from "./read-gate.ts";

/** What a guard depends on. */
export interface CallGuardOptions {
  readonly clock: Clock;
  /** Memory held by all calls. */
  readonly total: ByteBudget;
  /** Memory held by the calls of the same connection. */
  readonly connection: ByteBudget;
  /** Identity of the connection, if known. */
  readonly connectionKey?: object | undefined;
  /** Ends the call immediately and discards messages in transit. */
  readonly reset: () => void;
}

/** What a call holds memory for: a request and its missing rest, unsent answers, subscriptions. */
type Hold = "request" | "reserved" | "answers" | "state";

/** Reservations stay within this share of a budget, so that they leave room for real bytes. */
const RESERVING_SHARE = 1 / 8;

/**
 * Controls one call: when its next message is read, and how much memory it holds.
 * Invariant: the held bytes are taken from the budgets of its connection and of all calls; `close`
 * releases them.
 */
export class CallGuard {
  readonly gate = new ReadGate(() => {
    this.#requestSinceMs = this.#options.clock.monotonicMs();
  });
  readonly #options: CallGuardOptions;
  readonly #held: Record<Hold, number> = { request: 0, reserved: 0, answers: 0, state: 0 };
  #answerCount = 0;
  /** Time since which answers have waited without any being sent. */
  #waitingSinceMs = 0;
  /** Time since which an incomplete request has waited. */
  #requestSinceMs = 0;
  #isClosed = false;
  #cancelRoomWait: () => void = () => {};

  constructor(options: CallGuardOptions) {
    this.#options = options;
  }

  /** Identity of the connection. */
  get connection(): object | undefined {
    return this.#options.connectionKey;
  }

  /** Whether the connection or the broker has reached its memory limit. */
  get isCrowded(): boolean {
    return this.#options.total.isExhausted || this.#options.connection.isExhausted;
  }

  /**
   * How long the client has failed to accept a waiting answer or to complete a request, whichever
   * is longer. 0 when the call waits for neither. A request is not late while the broker itself has
   * paused reading, as for a quota.
   */
  get stalledMs(): number {
    const nowMs = this.#options.clock.monotonicMs();
    const answersMs = this.#answerCount === 0 ? 0 : nowMs - this.#waitingSinceMs;
    const awaitsRequest = this.#held.request > 0 && !this.gate.isHolding;
    const requestMs = awaitsRequest ? nowMs - this.#requestSinceMs : 0;
    return Math.max(answersMs, requestMs);
  }

  /** Size of the waiting answers or of the incomplete request, whichever is larger. */
  get owedBytes(): number {
    return Math.max(this.#held.answers, this.#held.request);
  }

  /** Calls back once when there may be room again. A later call replaces the callback. */
  onRoom(callback: () => void): void {
    this.#cancelRoomWait();
    const { total, connection } = this.#options;
    this.#cancelRoomWait = (connection.isExhausted ? connection : total).onRoom(callback);
  }

  /** Whether there is so much room that a request may get its memory before it has arrived. */
  mayReserve(bytes: number): boolean {
    const { total, connection } = this.#options;
    return [total, connection].every(
      (one) => one.usedBytes + bytes <= one.limitBytes * RESERVING_SHARE,
    );
  }

  /**
   * Sets the received size of an incomplete request, and the memory that is reserved for its rest.
   * Returns false when there is no room for it.
   */
  setRequestBytes(bytes: number, reservedBytes = 0): boolean {
    const isMore = bytes > this.#held.request;
    // The size was 0 or is smaller than before, so another message has begun.
    if (this.#held.request === 0 || !isMore) {
      this.#requestSinceMs = this.#options.clock.monotonicMs();
    }
    this.#set("request", bytes);
    this.#set("reserved", reservedBytes);
    return !isMore || !this.isCrowded;
  }

  /**
   * Sets the memory for state that the client requested, such as subscriptions. Returns false when
   * there is no room for it.
   */
  setStateBytes(bytes: number): boolean {
    const isMore = bytes > this.#held.state;
    this.#set("state", bytes);
    return !isMore || !this.isCrowded;
  }

  /** Counts an answer that was queued for sending. */
  addAnswer(bytes: number): void {
    if (this.#answerCount === 0) this.#waitingSinceMs = this.#options.clock.monotonicMs();
    this.#answerCount++;
    this.#set("answers", this.#held.answers + bytes);
  }

  /** Releases an answer that the connection has accepted. */
  removeAnswer(bytes: number): void {
    if (this.#isClosed) return;
    this.#answerCount--;
    this.#waitingSinceMs = this.#options.clock.monotonicMs();
    this.#set("answers", this.#held.answers - bytes);
  }

  reset(): void {
    this.#options.reset();
  }

  /** Releases everything at the end of the call. */
  close(): void {
    this.#cancelRoomWait();
    for (const hold of ["request", "reserved", "answers", "state"] as const) this.#set(hold, 0);
    this.#answerCount = 0;
    this.#isClosed = true;
  }

  #set(hold: Hold, bytes: number): void {
    if (this.#isClosed) return;
    const { total, connection } = this.#options;
    const difference = bytes - this.#held[hold];
    this.#held[hold] = bytes;
    for (const budget of [connection, total]) {
      if (difference > 0) budget.take(difference);
      else if (difference < 0) budget.release(-difference);
    }
  }
}
