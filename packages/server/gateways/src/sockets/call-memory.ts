import { ByteBudget } from "@stratalog/base";
import type { CallGuard } from "./call-guard.ts";

/** Limits on the memory that calls hold for clients. */
export interface CallMemoryLimits {
  /** Per connection: incomplete requests, unsent answers, subscriptions. */
  readonly connectionBytes: number;
  /** For all connections together. */
  readonly totalBytes: number;
  /** Time that a client has to send or receive one message; above 1 MiB, the time per MiB. */
  readonly stalledMs: number;
}

const MIB = 1024 * 1024;
/** Replaces `stalledMs` for a "crowded" call: its connection or the broker is at its byte limit. */
const CROWDED_STALLED_MS = 1_000;

/**
 * The memory budgets of all client calls. Ends the calls of stalled clients, and does so sooner
 * while their connection or the broker is at its limit.
 */
export class CallMemory {
  readonly total: ByteBudget;
  readonly #limits: CallMemoryLimits;
  readonly #connections = new WeakMap<object, ByteBudget>();
  readonly #guards = new Set<CallGuard>();
  #stalledCount = 0;

  constructor(limits: CallMemoryLimits) {
    this.#limits = limits;
    this.total = new ByteBudget(limits.totalBytes);
  }

  /** Calls that were ended because their clients were too slow. */
  get stalledCount(): number {
    return this.#stalledCount;
  }

  /** Memory held by the calls of a connection. */
  ofConnection(connection: object): ByteBudget {
    let budget = this.#connections.get(connection);
    if (budget === undefined) {
      budget = new ByteBudget(this.#limits.connectionBytes);
      this.#connections.set(connection, budget);
    }
    return budget;
  }

  /** Watches a call until `delete`. Bounded by the number of open calls. */
  add(guard: CallGuard): void {
    this.#guards.add(guard);
  }

  delete(guard: CallGuard): void {
    this.#guards.delete(guard);
  }

  /** Ends calls whose clients are too slow. Called about every second. */
  endStalled(): void {
    for (const guard of this.#guards) {
      const allowedMs = this.#limits.stalledMs * Math.max(1, guard.owedBytes / MIB);
      const limitMs = guard.isCrowded ? CROWDED_STALLED_MS : allowedMs;
      if (guard.stalledMs <= limitMs) continue;
      this.#stalledCount++;
      guard.reset();
    }
  }
}
