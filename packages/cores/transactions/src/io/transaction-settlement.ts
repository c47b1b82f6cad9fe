import {
  type Backoff,
  CodedError,
  type Logger,
  retry,
  type Timer,
  type Timers,
} from "@stratalog/base";
import type { TransactionStatus } from "../core/transaction-status.ts";
import { statusFor, type TransactionalProducer } from "../core/transactions-state.ts";
import type { CoordinatorMachine } from "../ports/coordinator-machine.ts";

/**
 * Tells a participant's leader of a decision that is stored. Resolves once the participant has ended
 * the transaction, or no longer exists; otherwise it rejects within a few seconds.
 */
export type SettleParticipant = (
  participant: number,
  producerId: number,
  decided: TransactionStatus,
) => Promise<void>;

export interface SettlementOptions {
  readonly machine: CoordinatorMachine;
  readonly settle: SettleParticipant;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The delays are short, since the producer's next transaction and the partition's readers wait. */
const BACKOFF: Backoff = { firstMs: 10, maxMs: 250 };
/** Failures in a row, ten seconds or more, after which the log says who does not answer. */
const FAILURES_LOGGED = 45;
/** How long `finish` waits for the producer's next command, so that both share one log entry. */
const FINISH_DELAY_MS = 25;

/**
 * Carries out one decision that is applied: calls each participant until it has answered, and then
 * lets the transaction finish. Nothing of it is stored, so a new leader begins again.
 */
export class TransactionSettlement {
  readonly producer: TransactionalProducer;
  readonly #options: SettlementOptions;
  readonly #ended = Promise.withResolvers<void>();
  readonly #stopped = Promise.withResolvers<void>();
  readonly #timers = new Set<Timer>();
  #hasEnded = false;
  #isFinishDue = false;
  #isStopped = false;

  constructor(producer: TransactionalProducer, options: SettlementOptions) {
    this.producer = producer;
    this.#options = options;
    void this.#run();
  }

  /** Resolves when every participant has ended, or with `stop`. */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  /** Whether every participant has ended, so that only `finish` is left. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Resolves with `stop`. */
  get stopped(): Promise<void> {
    return this.#stopped.promise;
  }

  /** Submits `finish` without its delay: now, or as soon as every participant has ended. */
  finishSoon(): void {
    if (this.#isFinishDue) return;
    this.#isFinishDue = true;
    if (this.#hasEnded) this.#finish();
  }

  /** The transaction has finished, or leadership has ended. */
  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.#ended.resolve();
    this.#stopped.resolve();
  }

  async #run(): Promise<void> {
    const { settle } = this.#options;
    const { producerId, participants } = this.producer;
    await Promise.all(
      Array.from(participants, (group) => {
        const decided = statusFor(this.producer, group);
        return this.#repeat(() => settle(group, producerId, decided), { group });
      }),
    );
    if (this.#isStopped) return;
    this.#hasEnded = true;
    if (this.#isFinishDue) this.#finish();
    else this.#schedule(FINISH_DELAY_MS, () => this.finishSoon());
    this.#ended.resolve();
  }

  #finish(): void {
    const { transactionalId, producerId, number } = this.producer;
    const finish = { type: "finish", transactionalId, producerId, number } as const;
    void this.#repeat(() => this.#options.machine.submit(finish), {});
  }

  /** Resolves once an attempt has succeeded; after `stop`, perhaps never. */
  async #repeat(attempt: () => Promise<unknown>, about: { group?: number }): Promise<void> {
    try {
      await retry(() => (this.#isStopped ? Promise.resolve() : attempt()), {
        timers: { after: (delayMs, task) => this.#schedule(delayMs, task) },
        backoff: BACKOFF,
        onFailure: (error, failureCount) => {
          if (failureCount === FAILURES_LOGGED) this.#logStuck(about, CodedError.from(error));
        },
        shouldRetry: () => !this.#isStopped,
      });
    } catch (error) {
      if (!this.#isStopped) throw error;
    }
  }

  /** Sets a timer that `stop` cancels. An abort signal would add its cost to every commit. */
  #schedule(delayMs: number, task: () => void): Timer {
    const timer = this.#options.timers.after(delayMs, () => {
      this.#timers.delete(timer);
      task();
    });
    this.#timers.add(timer);
    return timer;
  }

  #logStuck(about: { group?: number }, { message: reason }: CodedError): void {
    const { transactionalId, phase } = this.producer;
    const fields = { transactionalId, phase, ...about, reason };
    this.#options.logger.warn(fields, "a decided transaction cannot end yet; retrying");
  }
}
