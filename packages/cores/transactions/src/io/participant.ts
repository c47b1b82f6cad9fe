import { type Clock, CodedError, present, refusalError } from "@stratalog/base";
import { unknownId } from "../core/commands/refusals.ts";
import type {
  Joiner,
  TransactionOutcome,
  TransactionStatus,
  TransactionWriter,
} from "../core/transaction-status.ts";

/**
 * Asks a producer's coordinator, whose answer a quorum confirms. Undefined: the coordinator does not
 * know the producer. Rejects within a few seconds when there is no such answer. With a `joiner` the
 * coordinator first adds the asker to that instance's transaction, or refuses with TRANSACTION_LIMIT.
 */
export type AskCoordinator = (
  producerId: number,
  joiner?: Joiner,
) => Promise<TransactionStatus | undefined>;

/** Which of its producer's transactions is open at a participant. */
export interface OpenedTransaction {
  readonly epoch: number;
  /** Unknown if an older release stored it without a number, or is only proposed. */
  readonly number?: number | undefined;
}

/** The leader of a Raft group that takes part in transactions. */
export interface ParticipantHost {
  /** Throws unless it leads and has applied all that earlier leaders committed. */
  checkReady(): void;
  /** Resolves once a quorum has confirmed the leader. */
  confirmLeadership(): Promise<unknown>;
  /** The producer's transaction that is open here, proposals included. */
  opened(producerId: number): OpenedTransaction | undefined;
  openProducers(): Iterable<number>;
  /** Ends the producer's open transaction. Resolves once that is applied. */
  end(producerId: number, outcome: TransactionOutcome): Promise<void>;
}

/** A write that waited for the coordinator. It runs synchronously, and must not throw. */
type Proceed = (refusal?: CodedError) => void;

/** What a leader knows of one producer. */
interface Producer {
  /** The last that the coordinator has said, in this leadership. */
  status: TransactionStatus | undefined;
  isAdmitted: boolean;
  isAsking: boolean;
  askedAtMs: number;
  readonly held: { readonly writer: TransactionWriter; readonly proceed: Proceed }[];
  /** Callers of `endTransaction` that the query in flight is too old for. */
  nextSettled: PromiseWithResolvers<void> | undefined;
  /** The decision that the last `settle` brought. It may be that of an earlier transaction. */
  told: TransactionStatus | undefined;
  /** Set while an announcement may take the place of the answer in flight. */
  onAnnounced: ((opened: TransactionStatus) => void) | undefined;
}

/** What the coordinator has said about a producer. */
interface Answer {
  readonly status: TransactionStatus | undefined;
  /** How many of the held writes it was asked about. It can refuse only those. */
  readonly coveredCount: number;
}

/** Interval of the queries about a transaction that nothing has ended. */
const ASK_EVERY_MS = 10_000;
/** With more producers than this, none is remembered between its transactions. */
const REMEMBERED_MAX = 1_000;

/**
 * A participant's side of transactions. It asks the coordinator before it opens a transaction,
 * unless that was announced in time. It believes the decision in a `settle` only for the very
 * transaction that it has admitted, and asks otherwise. So a late or doubled message causes another
 * query at most.
 *
 * The coordinator keeps a decision, and begins no next transaction, until every listed participant
 * has answered `settle`. So its answer is about the transaction that is open here. If another leader
 * has ended that one meanwhile, nothing that this one proposes can commit.
 *
 * Invariants: one answer per producer is awaited at a time; an answer counts only for calls that
 * came before its query, and only in the leadership in which it was asked.
 */
export class Participant {
  readonly #host: ParticipantHost;
  readonly #ask: AskCoordinator;
  readonly #clock: Clock;
  readonly #producers = new Map<number, Producer>();

  constructor(host: ParticipantHost, ask: AskCoordinator, clock: Clock) {
    this.#host = host;
    this.#ask = ask;
    this.#clock = clock;
  }

  /** Whether the writer may write now. Check it in the same turn as the proposal. */
  admits(writer: TransactionWriter): boolean {
    const producer = this.#producers.get(writer.producerId);
    return producer?.isAdmitted === true && refusalOf(writer, producer.status) === undefined;
  }

  /** The coordinator's last answer about a producer. */
  statusOf(producerId: number): TransactionStatus | undefined {
    return this.#producers.get(producerId)?.status;
  }

  /**
   * Calls `proceed` once the writer is admitted or refused; at once if it is admitted already. The
   * writes of a producer keep their order.
   */
  enter(writer: TransactionWriter, proceed: Proceed): void {
    const known = this.#producers.get(writer.producerId);
    if (known?.held.length === 0 && this.admits(writer)) {
      proceed();
      return;
    }
    const producer = this.#track(writer.producerId);
    producer.held.push({ writer, proceed });
    void this.#askWhileNeeded(writer.producerId, producer);
  }

  /**
   * Admits a transaction that the coordinator has announced as open and listing this participant,
   * if it is newer than the last one known here. It was then opened during this leadership and has
   * not been settled here, so its `settle` is still to come. Any other announcement may be late.
   */
  admitTransaction(producerId: number, opened: TransactionStatus): void {
    const producer = this.#producers.get(producerId);
    if (producer?.status === undefined || opened.number <= producer.status.number) return;
    if (producer.onAnnounced !== undefined) {
      producer.onAnnounced(opened);
      return;
    }
    // An answer in flight may be older than the announcement, and would abort what that admits.
    if (!this.#isIdle(producerId, producer)) return;
    producer.status = opened;
    producer.isAdmitted = true;
    producer.askedAtMs = this.#clock.monotonicMs();
  }

  /** Resolves once nothing of a decided transaction is open here, or can be opened. */
  endTransaction(producerId: number, decided?: TransactionStatus): Promise<void> {
    const producer = this.#track(producerId);
    producer.told = decided;
    const { promise } = (producer.nextSettled ??= Promise.withResolvers());
    void this.#askWhileNeeded(producerId, producer);
    return promise;
  }

  /** Asks about what has been open for a while, so that nothing hangs. For the leader, every second. */
  maintain(): void {
    for (const producerId of this.#host.openProducers()) this.#track(producerId);
    const dueMs = this.#clock.monotonicMs() - ASK_EVERY_MS;
    for (const [producerId, producer] of this.#producers) {
      if (producer.askedAtMs > dueMs) continue;
      if (this.#isIdle(producerId, producer)) this.#producers.delete(producerId);
      else void this.#askWhileNeeded(producerId, producer);
    }
  }

  /** Leadership ended: waiting calls fail with `error`, and answers in flight are dropped. */
  reset(error: CodedError): void {
    const producers = [...this.#producers.values()];
    this.#producers.clear();
    for (const producer of producers) {
      refuseHeld(producer, error);
      producer.nextSettled?.reject(error);
      producer.nextSettled = undefined;
    }
  }

  #track(producerId: number): Producer {
    const producer = this.#producers.get(producerId) ?? {
      status: undefined,
      isAdmitted: false,
      isAsking: false,
      askedAtMs: -Infinity,
      held: [],
      nextSettled: undefined,
      told: undefined,
      onAnnounced: undefined,
    };
    this.#producers.set(producerId, producer);
    return producer;
  }

  async #askWhileNeeded(producerId: number, producer: Producer): Promise<void> {
    if (producer.isAsking) return;
    producer.isAsking = true;
    do {
      const settled = producer.nextSettled;
      producer.nextSettled = undefined;
      try {
        await this.#askOnce(producerId, producer, settled !== undefined);
        settled?.resolve();
      } catch (error) {
        const failure = CodedError.from(error);
        refuseHeld(producer, failure);
        settled?.reject(failure);
      }
    } while (producer.held.length > 0 || producer.nextSettled !== undefined);
    producer.isAsking = false;
    // The number of a producer's last transaction shows whether an announcement is new.
    if (producer.status?.isListed === true && this.#producers.size <= REMEMBERED_MAX) return;
    if (this.#isIdle(producerId, producer) && this.#producers.get(producerId) === producer) {
      this.#producers.delete(producerId);
    }
  }

  #isIdle(producerId: number, producer: Producer): boolean {
    return !producer.isAsking && !this.#hasTransaction(producerId, producer);
  }

  #hasTransaction(producerId: number, { isAdmitted }: Producer): boolean {
    return isAdmitted || this.#host.opened(producerId) !== undefined;
  }

  async #askOnce(producerId: number, producer: Producer, isSettling: boolean): Promise<void> {
    const host = this.#host;
    host.checkReady();
    producer.askedAtMs = this.#clock.monotonicMs();
    const { status, coveredCount } = await this.#answerAbout(producerId, producer, isSettling);
    this.#checkSameLeadership(producerId, producer);
    producer.status = status;
    const listed = status?.isListed === true ? status : undefined;
    const opened = host.opened(producerId);
    const phase = opened && listed && isAbout(listed, opened) ? listed.phase : undefined;
    const mustEnd = opened !== undefined && phase !== "open";
    if (mustEnd || listed?.phase !== "open") producer.isAdmitted = false;
    if (mustEnd) await host.end(producerId, phase === "committing" ? "committed" : "aborted");
    // With nothing to store, only a quorum shows that no successor has opened the transaction.
    else if (isSettling) await host.confirmLeadership();
    this.#checkSameLeadership(producerId, producer);
    producer.isAdmitted = listed?.phase === "open";
    this.#release(producer, coveredCount);
  }

  async #answerAbout(producerId: number, producer: Producer, isSettling: boolean): Promise<Answer> {
    const decided = isSettling ? decisionOfAdmitted(producer) : undefined;
    if (decided !== undefined) return { status: decided, coveredCount: 0 };
    const writers = producer.held.map(({ writer }) => writer);
    // A join fails until the last transaction has finished, which waits for this `settle`.
    const joiner = isSettling ? undefined : joinerOf(writers);
    const firstUncovered = writers.findIndex((one) => one.joins === true && !isOf(one, joiner));
    const coveredCount = firstUncovered === -1 ? writers.length : firstUncovered;
    const asked = this.#ask(producerId, joiner).then((status) => ({ status, coveredCount }));
    if (isSettling || this.#hasTransaction(producerId, producer)) return await asked;
    // A first write may have overtaken its announcement, which then arrives before the answer.
    const announced = new Promise<Answer>((resolve) => {
      producer.onAnnounced = (status) => resolve({ status, coveredCount: 0 });
    });
    try {
      return await Promise.race([asked, announced]);
    } finally {
      producer.onAnnounced = undefined;
    }
  }

  /** Lets held writes pass in order. A refusal holds only for those that the query was for. */
  #release(producer: Producer, coveredCount: number): void {
    const refusals = producer.held.map(({ writer }) => refusalOf(writer, producer.status));
    const firstToAsk = refusals.findIndex((one, at) => at >= coveredCount && one !== undefined);
    const released = producer.held.splice(0, firstToAsk === -1 ? refusals.length : firstToAsk);
    for (const [at, { proceed }] of released.entries()) proceed(refusals[at]);
  }

  #checkSameLeadership(producerId: number, producer: Producer): void {
    if (this.#producers.get(producerId) === producer) return;
    throw new CodedError("NOT_LEADER", "leadership ended while the coordinator was asked");
  }
}

/**
 * After a recovery, either side's log may be several transactions behind the other's. Transactions
 * share their epoch, so only the number keeps one from getting the outcome of another.
 */
function isAbout(status: TransactionStatus, { epoch, number }: OpenedTransaction): boolean {
  return epoch === status.epoch && (number ?? status.number) === status.number;
}

function refuseHeld(producer: Producer, error: CodedError): void {
  for (const { proceed } of producer.held.splice(0)) proceed(error);
}

/**
 * What is open here belongs to the admitted transaction, and a stored decision never changes. So
 * one with that number needs neither a query nor a quorum, however late it comes.
 */
function decisionOfAdmitted({ isAdmitted, status, told }: Producer): TransactionStatus | undefined {
  return isAdmitted && told?.number === status?.number ? told : undefined;
}

/** The instance of the first write that joins by itself. */
function joinerOf(writers: readonly TransactionWriter[]): Joiner | undefined {
  const first = writers.find(({ joins }) => joins === true);
  if (first === undefined) return undefined;
  return { transactionalId: present(first.transactionalId, "a joiner's id"), epoch: first.epoch };
}

function isOf({ transactionalId, epoch }: TransactionWriter, joiner: Joiner | undefined): boolean {
  return epoch === joiner?.epoch && transactionalId === joiner.transactionalId;
}

function refusalOf(
  { producerId, epoch, number, transactionalId, joins }: TransactionWriter,
  status: TransactionStatus | undefined,
): CodedError | undefined {
  if (transactionalId !== undefined && transactionalId !== status?.transactionalId) {
    return joins ? refusalError(unknownId(transactionalId)) : outsideTransaction(producerId);
  }
  if (status !== undefined && epoch < status.epoch) {
    return new CodedError(
      "INVALID_PRODUCER_EPOCH",
      `producer ${producerId} sent epoch ${epoch}; its transaction was aborted, or ` +
        `a newer instance has taken over with epoch ${status.epoch}`,
      { details: { producerId, producerEpoch: status.epoch } },
    );
  }
  const isOwn = status !== undefined && isAbout(status, { epoch, number });
  if (isOwn && status.phase === "open" && status.isListed) return undefined;
  return outsideTransaction(producerId);
}

/** The refusal of a write whose producer has no open transaction that lists the participant. */
export function outsideTransaction(producerId: number): CodedError {
  return new CodedError(
    "INVALID_TRANSACTION_STATE",
    `producer ${producerId} has no open transaction to which this partition or group was added`,
    { details: { producerId } },
  );
}
