import { CodedError, present, type Timers } from "@stratalog/base";
import type {
  AddRequest,
  EndRequest,
  InitRequest,
  InstanceRequest,
  TransactionCommand,
  TransactionResponse,
} from "../core/transaction-command.ts";
import type { Joiner, TransactionStatus, TransactionWriter } from "../core/transaction-status.ts";
import {
  transactionStatusOf,
  type TransactionalProducer,
  type TransactionsState,
} from "../core/transactions-state.ts";
import { TransactionWatch, type TransactionWatchOptions } from "./transaction-watch.ts";

interface TransactionDriverOptions extends TransactionWatchOptions {
  /** Tells a participant's leader that it is listed. The message may be lost, late or doubled. */
  readonly announce: (participant: number, producerId: number, opened: TransactionStatus) => void;
}

type Request = Exclude<TransactionCommand, { readonly type: "expire" }>;

/** How long a request waits for the producer's last transaction to finish. */
const FINISH_WAIT_MS = 5_000;
/** How long a decision waits for its participants, so that the caller can read what it wrote. */
const END_WAIT_MS = 1_000;

/** Refusals of an instance that is not the current one. */
const OUTDATED: ReadonlySet<string> = new Set([
  "TRANSACTION_NOT_FOUND",
  "TRANSACTION_ABORTED",
  "PRODUCER_FENCED",
]);

/**
 * Drives one replica of a coordinator. Calls reject with NOT_LEADER unless it leads.
 *
 * Invariant: a quorum stands behind every answer. A deposed leader would otherwise call a
 * transaction aborted that its successor commits, or take an `end` for a repeat of the last one.
 */
export class TransactionDriver {
  readonly #options: TransactionDriverOptions;
  #leading: { readonly term: number; readonly watch: TransactionWatch } | undefined;

  constructor(options: TransactionDriverOptions) {
    const { machine } = options;
    this.#options = options;
    machine.onChange(({ records = [] }) => this.#leading?.watch.onApplied(records));
    machine.onRoleChange(() => this.#followRole());
    this.#followRole();
  }

  /** The producers that are open or being settled; none unless this replica leads. */
  get active(): Iterable<TransactionalProducer> {
    return this.#leading?.watch.active ?? [];
  }

  async init(request: InitRequest): Promise<NonNullable<TransactionResponse["writer"]>> {
    const { writer } = await this.#carryOut({ ...request, type: "init" });
    return present(writer, "the writer that init hands out");
  }

  /** Lists participants, and tells them, so that they need not ask when the first write comes. */
  async add(request: AddRequest): Promise<void> {
    const { machine, announce } = this.#options;
    const { producerId, participants } = request;
    const { isStored } = await this.#carryOut({ ...request, type: "add" });
    if (!isStored) return;
    for (const participant of new Set(participants)) {
      const status = transactionStatusOf(machine.state, producerId, participant);
      if (status?.phase === "open" && status.isListed) announce(participant, producerId, status);
    }
  }

  /**
   * Resolves once the decision is stored, and its participants have ended or had their time. With
   * `raisesEpoch` the result is the caller's next instance, unless it was fenced since.
   */
  async end(request: EndRequest): Promise<TransactionWriter | undefined> {
    const { writer } = await this.#carryOut({ ...request, type: "end" });
    await this.#awaitParticipants(request.transactionalId);
    return writer;
  }

  /** Does what the timeout would, now. Resolves with whether a transaction was open. */
  async abort(transactionalId: string, openedAtMs?: number): Promise<boolean> {
    const { isStored } = await this.#carryOut({ type: "abort", transactionalId, openedAtMs });
    await this.#awaitParticipants(transactionalId);
    return isStored;
  }

  async forget(request: InstanceRequest): Promise<void> {
    await this.#carryOut({ ...request, type: "forget" });
  }

  /** Answers a participant's query. With a `joiner` it first adds the participant, if it can. */
  async status(
    producerId: number,
    participant: number,
    joiner?: Joiner,
  ): Promise<TransactionStatus | undefined> {
    const { machine } = this.#options;
    if (joiner === undefined) await machine.read();
    else await this.#join({ ...joiner, producerId, participants: [participant] });
    return transactionStatusOf(machine.state, producerId, participant);
  }

  /** The state, confirmed by a quorum. A transaction that has ended everywhere is idle in it. */
  async read(): Promise<TransactionsState> {
    const { machine, timers } = this.#options;
    await isInTime(timers, this.#leading?.watch.finishEnded(), END_WAIT_MS);
    return await machine.read();
  }

  /** Ends its timers. */
  stop(): void {
    this.#leading?.watch.stop();
    this.#leading = undefined;
  }

  #followRole(): void {
    const { role, term } = this.#options.machine.role;
    if (role === "leader" && term === this.#leading?.term) return;
    this.stop();
    if (role === "leader") this.#leading = { term, watch: new TransactionWatch(this.#options) };
  }

  /** Submits a command, and again when it had to wait for the producer's last transaction. */
  async #carryOut(command: Request): Promise<TransactionResponse> {
    const { clock, timers } = this.#options;
    const { transactionalId } = command;
    const deadlineMs = clock.monotonicMs() + FINISH_WAIT_MS;
    for (;;) {
      const response = await this.#submit(command);
      if (response.mustWait !== true) return response;
      const leftMs = deadlineMs - clock.monotonicMs();
      const settlement = this.#leading?.watch.settlementOf(transactionalId);
      settlement?.finishSoon();
      if (leftMs > 0 && (await isInTime(timers, settlement?.stopped, leftMs))) continue;
      throw stillEnding(transactionalId);
    }
  }

  /**
   * Does not wait for the last transaction: that may need the asker to settle, which it does only
   * after this query. An outdated joiner is no failure, which would refuse all held writes.
   */
  async #join(request: AddRequest): Promise<void> {
    const response = await this.#submit({ ...request, type: "add" }).catch((error: unknown) => {
      if (!OUTDATED.has(CodedError.from(error).code)) throw error;
    });
    if (response?.mustWait === true) throw stillEnding(request.transactionalId);
  }

  #submit(command: Request): Promise<TransactionResponse> {
    // The last transaction's `finish` goes ahead of the command, in the same entry.
    this.#leading?.watch.settlementOf(command.transactionalId)?.finishSoon();
    return this.#options.machine.submit(command);
  }

  async #awaitParticipants(transactionalId: string): Promise<void> {
    const settlement = this.#leading?.watch.settlementOf(transactionalId);
    await isInTime(this.#options.timers, settlement?.ended, END_WAIT_MS);
  }
}

function stillEnding(transactionalId: string): CodedError {
  const message = `the last transaction of ${transactionalId} has not ended in all of its partitions yet; try again`;
  return new CodedError("CONCURRENT_TRANSACTIONS", message, { details: { transactionalId } });
}

/** Resolves with whether an event has come within the time. */
function isInTime(
  timers: Timers,
  event: Promise<void> | undefined,
  timeoutMs: number,
): Promise<boolean> {
  if (event === undefined) return Promise.resolve(true);
  return new Promise((resolve) => {
    const timer = timers.after(timeoutMs, () => resolve(false));
    void event.finally(() => {
      timer.cancel();
      resolve(true);
    });
  });
}
