import type { JobSelection, Settlement } from "@stratalog/queues";
import type { LedgerJob, LedgerLock } from "./ledger-queue.ts";
import { isHeldBy, offsetsOf } from "./lock-ledger.ts";

/** A worker's answer for a job, and the kernel's wall time when it first reached a broker. */
export interface Verdict extends Pick<Settlement, "action" | "delayMs" | "yields"> {
  readonly askedMs: number;
}

/** What an operator has asked for. A cancellation is a purge of one offset. */
export type Order = { readonly queue: number } & (
  | { readonly type: "purge" | "revive" | "abort"; readonly selection: JobSelection }
  | { readonly type: "reset"; readonly offset: number }
);

/** The requests that have reached brokers. A change in the log that none of them explains is a bug. */
export class RequestBook {
  /** The highest offset below which an operator has asked to delete records. */
  deletedBelow = 0;
  readonly #wallMs: () => number;
  /** By queue and offset. */
  readonly #settlements = new Map<string, (Verdict & Settlement)[]>();
  readonly #givenBack = new Map<string, Verdict>();
  readonly #orders = new Set<Order>();

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  onSettling(queue: number, settlement: Settlement): void {
    const asked = { ...settlement, askedMs: this.#wallMs() };
    for (const offset of offsetsOf(settlement)) {
      const key = `${queue} ${offset}`;
      this.#settlements.set(key, [...(this.#settlements.get(key) ?? []), asked]);
    }
  }

  onGivingBack(worker: string, action: "retry" | "release"): void {
    this.#givenBack.set(worker, { action, askedMs: this.#wallMs() });
  }

  /** An order counts until it has succeeded. One that has failed may still commit at any time. */
  async carryOut<T>(order: Order, call: () => Promise<T>): Promise<T> {
    this.#orders.add(order);
    const result = await call();
    this.#orders.delete(order);
    return result;
  }

  /** What the holder of a lock has said about one of its jobs. */
  verdictsOn(queue: number, offset: number, { token, worker }: LedgerLock): readonly Verdict[] {
    const settlements = this.#settlements.get(`${queue} ${offset}`) ?? [];
    const own = settlements.filter(({ holder }) => isHeldBy(holder, token, worker));
    const givenBack = this.#givenBack.get(worker);
    return givenBack === undefined ? own : [...own, givenBack];
  }

  isOrdered(
    type: "purge" | "revive" | "abort",
    queue: number,
    { offset, state }: LedgerJob,
  ): boolean {
    return [...this.#orders].some((order) => {
      if (order.type !== type || order.queue !== queue) return false;
      const { states, fromOffset = 0, endOffset = Infinity } = order.selection;
      const isWaiting = state === "unseen" || state === "yielded";
      const shown = isWaiting ? "waiting" : state === "resting" ? "retrying" : state;
      const hasState = states.includes(shown);
      return hasState && offset >= fromOffset && offset < endOffset;
    });
  }

  isResetOrdered(queue: number, offset: number): boolean {
    const orders = [...this.#orders];
    return orders.some((o) => o.type === "reset" && o.queue === queue && o.offset === offset);
  }
}
