import { NEEDS, type Operation } from "@stratalog/access";
import type { Time, Timer } from "@stratalog/base";
import type { Principal, Services } from "@stratalog/services";

/** Longest wait of a request: half of the 30 s after which most clients give it up. */
const WAIT_MS_MAX = 15_000;
/** Longest wait of a fetch, because some clients send heartbeats only between fetches. */
const FETCH_WAIT_MS_MAX = 500;
/** A waiting request is checked this often, so that a raised quota reaches it. */
const RECHECK_MS = 500;
/** A user with more debt still waits. Otherwise a heartbeat after each batch would void a quota. */
const EXPEDITED_DEBT_MS_MAX = 15_000;
/** Bytes that are read while a request waits, to notice a first heartbeat or commit behind it. */
const READ_AHEAD_BYTES = 64 * 1024;
/** The same on a member's connection: more than five batches of the usual largest size. */
const MEMBER_READ_AHEAD_BYTES = 8 * 1024 * 1024;

/**
 * Slows one connection while its user is over a quota. Answers ask the client to wait. Not every
 * client does, so the first request of the queue waits here too, and the others keep their order
 * behind it.
 *
 * Answers leave in order, so that wait would also delay an urgent request: one that is never
 * slowed, such as a heartbeat or a commit. An urgent request therefore expedites the requests
 * before it, and the user pays the debt later.
 */
export class QuotaGate {
  readonly #quotas: Services["quotas"];
  readonly #time: Time;
  readonly #askAgain: () => void;
  /**
   * When each operation has waited out the debt that it first met. It then goes whatever the debt
   * is, because the user's other connections may never let that reach 0.
   */
  readonly #dueMs = new Map<Operation, number>();
  #urgentCount = 0;
  #isEnding = false;
  /** Whether the connection has carried heartbeats or commits. */
  #servesMember = false;
  #waitingSinceMs: number | undefined;
  #timer: Timer | undefined;

  constructor(quotas: Services["quotas"], time: Time, askAgain: () => void) {
    this.#quotas = quotas;
    this.#time = time;
    this.#askAgain = askAgain;
  }

  /** Called for each request that joins the connection's queue. */
  noteQueued(operation: Operation): void {
    if (isUrgent(operation)) this.#urgentCount++;
    if (operation === "joinGroup" || operation === "commitOffsets") this.#servesMember = true;
  }

  /** Expedites all requests, because the connection is about to end. */
  expediteAll(): void {
    this.#isEnding = true;
  }

  /**
   * Decides on the first request of the queue. After "wait", `askAgain` is called later. With the
   * other verdicts the request starts; a fetch that is "over-quota" gets no records.
   */
  pass(principal: Principal, operation: Operation): "go" | "wait" | "over-quota" {
    this.#timer?.cancel();
    this.#timer = undefined;
    const debtMs = this.#quotas.waitMs(principal, operation);
    const owedMs = debtMs === 0 ? 0 : this.#timeUntilDueMs(operation, debtMs);
    const waitMs = owedMs === 0 ? 0 : Math.min(owedMs, this.#allowedWaitMs(operation, debtMs));
    if (waitMs > 0) {
      this.#timer = this.#time.timers.after(Math.min(waitMs, RECHECK_MS), this.#askAgain);
      return "wait";
    }
    this.#waitingSinceMs = undefined;
    if (isUrgent(operation)) this.#urgentCount--;
    // An empty fetch is not charged, and the next fetch keeps its due time.
    if (owedMs === 0 || !isFetch(operation)) {
      this.#dueMs.delete(operation);
      this.#quotas.chargeRequest(principal, operation);
    }
    return owedMs === 0 ? "go" : "over-quota";
  }

  /** The wait to ask of the client. None of a member, which would hold back its heartbeats too. */
  throttleMs(principal: Principal, operation: Operation): number {
    if (this.#servesMember) return 0;
    return Math.min(this.#quotas.waitMs(principal, operation), longestWaitMs(operation));
  }

  /** Whether the socket should not be read, given the size of the unanswered requests. */
  stopsReading(unansweredBytes: number): boolean {
    const limitBytes = this.#servesMember ? MEMBER_READ_AHEAD_BYTES : READ_AHEAD_BYTES;
    return this.#timer !== undefined && unansweredBytes >= limitBytes;
  }

  close(): void {
    this.#timer?.cancel();
  }

  #timeUntilDueMs(operation: Operation, debtMs: number): number {
    const nowMs = this.#time.clock.monotonicMs();
    const dueMs = Math.min(this.#dueMs.get(operation) ?? Infinity, nowMs + debtMs);
    this.#dueMs.set(operation, dueMs);
    return Math.max(0, dueMs - nowMs);
  }

  /** How much longer the first request may be held. */
  #allowedWaitMs(operation: Operation, debtMs: number): number {
    const isExpedited = this.#urgentCount > 0 || this.#isEnding;
    if (isExpedited && (isFetch(operation) || debtMs <= EXPEDITED_DEBT_MS_MAX)) return 0;
    const nowMs = this.#time.clock.monotonicMs();
    this.#waitingSinceMs ??= nowMs;
    return this.#waitingSinceMs + longestWaitMs(operation) - nowMs;
  }
}

function isUrgent(operation: Operation): boolean {
  return NEEDS[operation].slowedBy.length === 0;
}

function isFetch(operation: Operation): boolean {
  return NEEDS[operation].slowedBy.includes("fetch");
}

function longestWaitMs(operation: Operation): number {
  return isFetch(operation) ? FETCH_WAIT_MS_MAX : WAIT_MS_MAX;
}
