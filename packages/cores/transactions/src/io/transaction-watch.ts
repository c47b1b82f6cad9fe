import { type Clock, DeadlineHeap, type Timer } from "@stratalog/base";
import type { TransactionRecord } from "../core/records.ts";
import type { EndReason, TransactionalProducer } from "../core/transactions-state.ts";
import { TransactionSettlement, type SettlementOptions } from "./transaction-settlement.ts";

export interface TransactionWatchOptions extends SettlementOptions {
  readonly clock: Clock;
  /** Called on the leader for each decision that is applied. */
  readonly onDecided?: ((reason: EndReason) => void) | undefined;
}

/** Delay before a timeout that could not be stored is tried again. */
const RETRY_MS = 1_000;
/** Interval of the search for idle ids. */
const EXPIRY_MS = 600_000;

/**
 * What a coordinator does by itself in one term of leadership: it times open transactions out,
 * settles decided ones, and forgets idle ids. Deadlines run on the monotonic clock and are not
 * stored, so a new leader grants the full time.
 */
export class TransactionWatch {
  readonly #options: TransactionWatchOptions;
  /** The producers that are not idle, as last applied. */
  readonly #active = new Map<string, TransactionalProducer>();
  readonly #deadlines: DeadlineHeap<string>;
  readonly #settlements = new Map<string, TransactionSettlement>();
  #expiryTimer: Timer | undefined;
  #isStopped = false;

  constructor(options: TransactionWatchOptions) {
    const { machine, clock, timers } = options;
    this.#options = options;
    this.#deadlines = new DeadlineHeap({ clock, timers, onDue: (id) => this.#timeOut(id) });
    for (const { transactionalId, phase } of machine.state.producers.values()) {
      if (phase !== "idle") this.#follow(transactionalId);
    }
    this.#scheduleExpiry();
  }

  get active(): Iterable<TransactionalProducer> {
    return [...this.#active.values()].filter(
      ({ transactionalId }) => this.settlementOf(transactionalId)?.hasEnded !== true,
    );
  }

  /** Resolves once the transactions that have ended in all participants are stored as finished. */
  async finishEnded(): Promise<void> {
    const ended = [...this.#settlements.values()].filter(({ hasEnded }) => hasEnded);
    for (const settlement of ended) settlement.finishSoon();
    await Promise.all(ended.map(({ stopped }) => stopped));
  }

  settlementOf(transactionalId: string): TransactionSettlement | undefined {
    return this.#settlements.get(transactionalId);
  }

  onApplied(records: readonly TransactionRecord[]): void {
    for (const record of records) {
      if (record.type === "initialized") continue;
      // A new leader may apply the last entries of its log only now.
      const ids = record.type === "recovered" ? this.#active.keys() : [record.transactionalId];
      for (const transactionalId of ids) this.#follow(transactionalId);
      if (record.type === "decided") this.#options.onDecided?.(record.outcome);
      if (record.type === "interrupted") this.#report(record.transactionalId, record.reason);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#deadlines.clear();
    this.#expiryTimer?.cancel();
    for (const settlement of this.#settlements.values()) settlement.stop();
  }

  /** Brings an id's deadline and settlement in line with the applied state. */
  #follow(transactionalId: string): void {
    const before = this.#active.get(transactionalId);
    const producer = this.#options.machine.state.producers.get(transactionalId);
    if (producer === undefined || producer.phase === "idle") this.#active.delete(transactionalId);
    else this.#active.set(transactionalId, producer);
    if (before !== undefined && isSameStage(before, producer)) return;
    this.#deadlines.delete(transactionalId);
    this.#settlements.get(transactionalId)?.stop();
    this.#settlements.delete(transactionalId);
    if (producer === undefined || producer.phase === "idle") return;
    if (producer.phase === "open") this.#deadlines.set(transactionalId, producer.timeoutMs);
    else this.#settlements.set(transactionalId, new TransactionSettlement(producer, this.#options));
  }

  #timeOut(transactionalId: string): void {
    const producer = this.#active.get(transactionalId);
    if (producer === undefined) return;
    const { producerId, number } = producer;
    const command = { type: "time-out", transactionalId, producerId, number } as const;
    this.#options.machine.submit(command).catch(() => {
      if (this.#isStopped || !isSameStage(producer, this.#active.get(transactionalId))) return;
      this.#deadlines.set(transactionalId, RETRY_MS);
    });
  }

  #report(transactionalId: string, reason: "timeout" | "operator" | "fenced"): void {
    const { machine, logger, onDecided } = this.#options;
    onDecided?.(reason);
    const { producerId, timeoutMs } = machine.state.producers.get(transactionalId) ?? {};
    const fields = { transactionalId, producerId, timeoutMs };
    if (reason === "timeout") logger.info(fields, "a transaction timed out and is aborted");
    if (reason === "operator") logger.info(fields, "an operator aborted a transaction");
  }

  #scheduleExpiry(): void {
    this.#expiryTimer = this.#options.timers.after(EXPIRY_MS, () => {
      this.#scheduleExpiry();
      this.#expire().catch((error: unknown) => {
        this.#options.logger.debug({ error }, "idle transactional ids are kept for now");
      });
    });
  }

  async #expire(): Promise<void> {
    while (!this.#isStopped) {
      const { isStored } = await this.#options.machine.submit({ type: "expire" });
      if (!isStored) return;
    }
  }
}

function isSameStage(one: TransactionalProducer, other?: TransactionalProducer): boolean {
  const { producerId, number, phase } = one;
  return producerId === other?.producerId && number === other.number && phase === other.phase;
}
