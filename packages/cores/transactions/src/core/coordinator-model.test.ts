// Instances of one producer whose requests are lost, doubled and delivered in any order, against
// what each of them was promised.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { handleTransactionCommand } from "./handle-command.ts";
import { TRANSACTION_LIMITS } from "./limits.ts";
import { EPOCH_MAX } from "./producer-id.ts";
import type { TransactionRecord } from "./records.ts";
import { replayTransactions } from "./replay.ts";
import type { InstanceRequest, TransactionCommand } from "./transaction-command.ts";
import { transactionsFormat } from "./transactions-format.ts";
import {
  ENDINGS_MAX,
  emptyTransactions,
  isDecided,
  type TransactionsState,
} from "./transactions-state.ts";

const ID = "billing";
const CONTEXT = { nowMs: 1_000, partition: 0, partitionCount: 1, limits: TRANSACTION_LIMITS };
const CERTAIN_ABORTS = ["TRANSACTION_ABORTED", "PRODUCER_FENCED", "INVALID_TRANSACTION_STATE"];

/** A process. `writer` is what it takes for its next or running transaction. */
interface Process {
  writer?: InstanceRequest;
  /** It speaks Kafka's second protocol: no numbers, and an epoch for each transaction. */
  readonly raisesEpoch?: boolean;
}

class World {
  state: TransactionsState = emptyTransactions();
  readonly #processes: Process[] = [{}];
  /** Every command so far: any of them may arrive again. */
  readonly #sent: TransactionCommand[] = [];
  /** By transaction: the participants that were acknowledged, and the stored outcome. */
  readonly #acknowledged = new Map<string, Set<number>>();
  readonly #outcomes = new Map<string, string>();
  readonly #calledAborted = new Set<string>();
  /** The epochs whose requests have no number, so that the epoch names the transaction. */
  readonly #unnumbered = new Set<string>();
  /** The epochs that have decided a transaction, the latest last. */
  readonly #decidingEpochs = new Set<string>();

  step(action: string, pick: number): void {
    const process = this.#processes.at(-1 - (pick % 4 === 0 ? pick % this.#processes.length : 0))!;
    const { raisesEpoch } = process;
    const writer = raisesEpoch ? process.writer && unnumbered(process.writer) : process.writer;
    if (writer && raisesEpoch) this.#unnumbered.add(keyOf(writer));
    const producer = this.state.producers.get(ID);
    if (action === "start") this.#processes.push({ raisesEpoch: pick % 2 === 0 });
    else if (action === "late" && this.#sent.length > 0)
      this.#deliver(this.#sent[pick % this.#sent.length]!);
    else if (action === "init" || writer === undefined) {
      const answer = this.#send(
        { type: "init", transactionalId: ID, timeoutMs: 1, previous: writer },
        pick,
      );
      if (answer?.writer) process.writer = { transactionalId: ID, ...answer.writer };
    } else if (action === "add")
      this.#send({ type: "add", ...writer, participants: [pick % 3] }, pick);
    else if (action === "committed" || action === "aborted") {
      // Kafka's clients commit only what has a write.
      if (raisesEpoch && action === "committed" && !this.#acknowledged.has(keyOf(writer))) return;
      const answer = this.#send({ type: "end", ...writer, outcome: action, raisesEpoch }, pick);
      if (raisesEpoch) process.writer = { ...writer, ...answer?.writer };
      else if (answer && !answer.mustWait)
        process.writer = { ...writer, number: writer.number! + 1 };
    } else if (producer?.phase === "open" && action === "time-out")
      this.#send({ ...producer, type: action }, pick);
    else if (producer && isDecided(producer)) this.#send({ ...producer, type: "finish" }, pick);
  }

  /** One request in seven is held back, and one answer in seven is lost. */
  #send(command: TransactionCommand, pick: number) {
    this.#sent.push(command);
    if (pick % 7 === 1) return undefined;
    const response = this.#deliver(command);
    return pick % 7 === 2 ? undefined : response;
  }

  #deliver(command: TransactionCommand) {
    const decision = handleTransactionCommand(this.state, command, CONTEXT);
    if (!decision.ok) {
      const isCommit = command.type === "end" && command.outcome === "committed";
      if (isCommit && this.#claimsAbort(decision.code, command))
        this.#calledAborted.add(keyOf(command));
    } else {
      for (const record of decision.records) this.#apply(record, command);
      if (!decision.response.mustWait) this.#checkAnswer(command);
    }
    return decision.ok ? decision.response : undefined;
  }

  /** Kafka has no error for a forgotten outcome, so its clients are fenced then (docs/reference/limits.md). */
  #claimsAbort(code: string, commit: InstanceRequest): boolean {
    const forgotten = [...this.#decidingEpochs].slice(0, -ENDINGS_MAX);
    const isForgotten = commit.number === undefined && forgotten.includes(keyOf(commit));
    return CERTAIN_ABORTS.includes(code) && !(isForgotten && code === "PRODUCER_FENCED");
  }

  #checkAnswer(command: TransactionCommand): void {
    if (command.type === "end") expect(this.#outcomes.get(keyOf(command))).toBe(command.outcome);
    if (command.type !== "add") return;
    expect(this.#outcomes.has(keyOf(command))).toBe(false);
    const before = this.#acknowledged.get(keyOf(command)) ?? [];
    this.#acknowledged.set(keyOf(command), new Set([...before, ...command.participants]));
  }

  #apply(record: TransactionRecord, command: TransactionCommand): void {
    const before = this.state.producers.get(ID);
    const json = JSON.parse(JSON.stringify(transactionsFormat.recordToJson(record))) as unknown;
    this.state = replayTransactions(
      this.state,
      nearLastEpoch(transactionsFormat.recordFromJson(json), before),
    );
    const after = this.state.producers.get(ID)!;
    expect([...this.state.ids]).toEqual([[after.producerId, ID]]);
    expect(after.epoch).toBeLessThan(2 ** 15);
    if (before === undefined) return;
    expect(after.producerId > before.producerId || after.epoch >= before.epoch).toBe(true);
    // A decision stays as it is until its own `finish`.
    if (isDecided(before)) expect(command).toMatchObject({ type: "finish", number: before.number });
    if (before.phase !== "open" || !isDecided(after)) return;
    const epochKey = keyOf(unnumbered(before));
    const key = this.#unnumbered.has(epochKey) ? epochKey : keyOf(before);
    this.#decidingEpochs.add(epochKey);
    expect(this.#outcomes.has(key)).toBe(false);
    this.#outcomes.set(key, after.phase === "committing" ? "committed" : "aborted");
    expect(after.participants).toEqual(this.#acknowledged.get(key) ?? new Set());
    // Only the transaction's own instance commits it, or ends it and keeps its epoch.
    const isOwnEnd = after.phase === "committing" || after.epoch === before.epoch;
    if (isOwnEnd) expect(command.type === "end" && keyOf(command)).toBe(key);
  }

  check(): void {
    const committed = [...this.#calledAborted].filter(
      (key) => this.#outcomes.get(key) === "committed",
    );
    expect(committed).toEqual([]);
    const loaded = transactionsFormat.decodeSnapshot(transactionsFormat.encodeSnapshot(this.state));
    expect(loaded.ok && plain(loaded.value)).toEqual(plain(this.state));
  }
}

function keyOf({ producerId, epoch, number }: InstanceRequest): string {
  return `${producerId}/${epoch}/${number}`;
}

function unnumbered(writer: InstanceRequest): InstanceRequest {
  return { ...writer, number: undefined };
}

/** The first instance begins a few epochs before the last, so that histories pass it. */
function nearLastEpoch(record: TransactionRecord, before: unknown): TransactionRecord {
  if (record.type !== "initialized" || before !== undefined) return record;
  return { ...record, producer: { ...record.producer, epoch: EPOCH_MAX - 4 } };
}

function plain({ producers, ids, ...counts }: TransactionsState) {
  return [[...producers], [...ids], counts];
}

it("a coordinator keeps its promises, however requests are delayed and repeated", async () => {
  const weights = {
    start: 1,
    init: 2,
    add: 5,
    committed: 4,
    aborted: 1,
    "time-out": 1,
    finish: 6,
    late: 4,
  };
  const action = fc.oneof(
    ...Object.entries(weights).map(([name, weight]) => ({ arbitrary: fc.constant(name), weight })),
  );
  const history = fc.array(fc.tuple(action, fc.nat(10_000)), { maxLength: 250, size: "max" });
  await fc.assert(
    fc.property(history, (steps) => {
      const world = new World();
      world.step("init", 3);
      world.step("start", 3);
      for (const [name, pick] of steps) world.step(name, pick);
      world.check();
    }),
    { numRuns: Number(process.env["RUNS"] ?? 60) },
  );
});
