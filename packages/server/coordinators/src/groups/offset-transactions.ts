import { type Clock, CodedError, type Timer, type Timers } from "@stratalog/base";
import { pendingWriter } from "@stratalog/groups";
import {
  type AskCoordinator,
  Participant,
  type ParticipantHost,
  type TransactionOutcome,
  type TransactionWriter,
  type TransactionStatus,
} from "@stratalog/transactions";
import type { GroupsReplica } from "./groups-machine.ts";

const MAINTAIN_EVERY_MS = 1_000;

/** Stores offsets in the name of the admitted transaction. */
type Write<T> = (admitted: TransactionWriter) => Promise<T>;

/** One partition of the groups' topic as a participant in transactions. */
export class OffsetTransactions {
  readonly #machine: GroupsReplica;
  readonly #timers: Timers;
  readonly #participant: Participant;
  /** Admitted writes that are not applied or refused yet, by producer. */
  readonly #inFlight = new Map<number, Set<TransactionWriter>>();
  #leaderTerm: number | undefined;
  #timer: Timer | undefined;

  constructor(options: {
    readonly replica: GroupsReplica;
    readonly clock: Clock;
    readonly timers: Timers;
    readonly ask: AskCoordinator;
  }) {
    const { replica: machine, clock, timers, ask } = options;
    this.#machine = machine;
    this.#timers = timers;
    const host: ParticipantHost = {
      checkReady: () => {
        if (!machine.isLeaderReady) throw notLeader();
      },
      confirmLeadership: () => machine.read(),
      opened: (producerId) => this.#opened(producerId),
      openProducers: () => machine.state.pendingWriters.keys(),
      end: (producerId, outcome) => this.#end(producerId, outcome),
    };
    this.#participant = new Participant(
      host,
      (id, joiner) => ask(id, joiner).catch(failUnasked),
      clock,
    );
    machine.onChange(() => this.#scheduleMaintenance());
    machine.onRoleChange(({ role, term }) => this.#lead(role === "leader" ? term : undefined));
  }

  /**
   * Runs `write` once the transaction's coordinator has admitted the writer. `write` must check the
   * member and submit its command without waiting in between, and resolve with that command.
   */
  whenAdmitted<T>(writer: TransactionWriter, write: Write<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#participant.enter(writer, (refusal) => {
        if (refusal === undefined) resolve(this.#track(this.#toStore(writer), write));
        else reject(refusal);
      });
    });
  }

  /** Lets a transaction that its coordinator has announced write without a query. */
  admitTransaction(producerId: number, opened: TransactionStatus): void {
    this.#participant.admitTransaction(producerId, opened);
  }

  /** Resolves once no offset of the producer's decided transaction is pending, or can become so. */
  endTransaction(producerId: number, decided?: TransactionStatus): Promise<void> {
    return this.#participant.endTransaction(producerId, decided);
  }

  stop(): void {
    this.#lead(undefined);
  }

  /** The number is the coordinator's, because Kafka's clients send none. */
  #toStore({ producerId, epoch }: TransactionWriter): TransactionWriter {
    const status = this.#participant.statusOf(producerId);
    return { producerId, epoch, number: status?.number };
  }

  async #track<T>(writer: TransactionWriter, write: Write<T>): Promise<T> {
    const writes = this.#inFlight.get(writer.producerId) ?? new Set();
    this.#inFlight.set(writer.producerId, writes.add(writer));
    try {
      return await write(writer);
    } finally {
      writes.delete(writer);
      if (writes.size === 0) this.#inFlight.delete(writer.producerId);
    }
  }

  /**
   * Pending offsets count until their removal is applied: a commit that displaces them may be lost
   * with this leader.
   */
  #opened(producerId: number): TransactionWriter | undefined {
    const [writer] = this.#inFlight.get(producerId) ?? [];
    return pendingWriter(this.#machine.state, producerId) ?? writer;
  }

  async #end(producerId: number, outcome: TransactionOutcome): Promise<void> {
    await this.#machine.submit({ type: "end-transaction", producerId, outcome });
  }

  #lead(term: number | undefined): void {
    if (term === this.#leaderTerm) return;
    this.#leaderTerm = term;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#participant.reset(notLeader());
    this.#scheduleMaintenance();
  }

  #scheduleMaintenance(): void {
    if (this.#leaderTerm === undefined || this.#timer !== undefined) return;
    if (this.#machine.state.pendingWriters.size === 0) return;
    this.#timer = this.#timers.after(MAINTAIN_EVERY_MS, () => {
      this.#timer = undefined;
      this.#participant.maintain();
      this.#scheduleMaintenance();
    });
  }
}

function notLeader(): CodedError {
  return new CodedError("NOT_LEADER", "this replica does not lead its groups");
}

/** Hides the error's code: a client would take NOT_COORDINATOR to be about its group. */
function failUnasked(cause: unknown): never {
  if (CodedError.is(cause) && cause.code === "TRANSACTION_LIMIT") throw cause;
  const message = `the transaction's coordinator did not answer: ${CodedError.from(cause).message}`;
  throw new CodedError("COORDINATOR_NOT_AVAILABLE", message, { cause });
}
