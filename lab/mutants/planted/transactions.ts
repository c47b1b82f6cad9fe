import { present } from "@stratalog/base";
import type { Mutant } from "../mutant.ts";
import { PLANTED_IN_COMPACTION } from "./compaction.ts";

/** A bug, and where it shows. */
export interface TransactionMutant extends Mutant {
  /** A file of tests. */
  readonly test: string;
}

const PARTICIPANT = "packages/cores/transactions/src/io/participant.ts";
const DRIVER = "packages/cores/transactions/src/io/transaction-driver.ts";
const SETTLEMENT = "packages/cores/transactions/src/io/transaction-settlement.ts";
const APPENDER = "packages/log/partition/src/io/appender.ts";
const PART = "packages/log/partition/src/io/parts/transactions.ts";
const PART_SET = "packages/log/partition/src/io/parts/part-set.ts";
const TABLE = "packages/log/partition/src/core/transaction-table.ts";

const PART_TEST = "packages/log/partition/src/io/parts/transactions.test.ts";
const CORE_TEST = "packages/cores/transactions/src/core/handle-command.test.ts";
const COORDINATOR_TEST =
  "packages/server/coordinators/src/transactions/transaction-coordinators.test.ts";
const QUEUE_TEST = "packages/features/queues/src/io/transactions.test.ts";

function ofCompaction(id: string): TransactionMutant {
  const mutant = PLANTED_IN_COMPACTION.find((one) => one.id === id);
  const test = "packages/log/log-store/src/io/compaction/transactions.test.ts";
  return { ...present(mutant, id), test };
}

export const PLANTED_IN_TRANSACTIONS: readonly TransactionMutant[] = [
  {
    id: "state is answered without a quorum",
    path: DRIVER,
    find: "if (joiner === undefined) await machine.read();",
    replace: "if (joiner === undefined);",
    test: COORDINATOR_TEST,
  },
  {
    id: "settle is answered without a quorum",
    path: PARTICIPANT,
    find: "else if (isSettling) await host.confirmLeadership();",
    replace: "",
    test: PART_TEST,
  },
  {
    id: "the decision of a late settle ends the next transaction",
    path: PARTICIPANT,
    find: "isAdmitted && told?.number === status?.number",
    replace: "isAdmitted",
    test: PART_TEST,
  },
  {
    id: "a late announcement admits a transaction that has ended",
    path: PARTICIPANT,
    find: " || opened.number <= producer.status.number",
    replace: "",
    test: PART_TEST,
  },
  {
    id: "an announcement is believed by a leader that knows no earlier transaction",
    path: PARTICIPANT,
    find: `this.#producers.get(producerId);
    if (producer?.status === undefined || opened.number <= producer.status.number)`,
    replace: "this.#track(producerId); if (opened.number <= producer.status?.number)",
    test: PART_TEST,
  },
  {
    id: "an announcement overtakes the answer to an earlier query",
    path: PARTICIPANT,
    find: "if (!this.#isIdle(producerId, producer)) return;",
    replace: "",
    test: PART_TEST,
  },
  {
    id: "an announcement answers the query of a settle",
    path: PARTICIPANT,
    find: "if (isSettling || this.#hasTransaction(",
    replace: "if (this.#hasTransaction(",
    test: PART_TEST,
  },
  {
    id: "an announcement refuses held writes",
    path: PARTICIPANT,
    find: "resolve({ status, coveredCount: 0 })",
    replace: "resolve({ status, coveredCount })",
    test: PART_TEST,
  },
  {
    id: "an announced transaction keeps the number of the one before",
    path: PARTICIPANT,
    find: "producer.status = opened;",
    replace: "producer.status = { ...opened, number: producer.status.number };",
    test: PART_TEST,
  },
  {
    id: "the next command finishes a transaction that has not ended everywhere",
    path: SETTLEMENT,
    find: "if (this.#hasEnded) this.#finish();",
    replace: "this.#finish();",
    test: COORDINATOR_TEST,
  },
  {
    id: "finish waits for the next command without a limit",
    path: SETTLEMENT,
    find: "else this.#schedule(FINISH_DELAY_MS, () => this.finishSoon());",
    replace: "",
    test: COORDINATOR_TEST,
  },
  {
    id: "an answer is used in a later term",
    path: PARTICIPANT,
    find: "if (this.#producers.get(producerId) === producer) return;",
    replace: "return;",
    test: PART_TEST,
  },
  {
    id: "two queries are sent at once",
    path: PARTICIPANT,
    find: "if (producer.isAsking) return;",
    replace: "",
    test: PART_TEST,
  },
  {
    id: "settle joins an earlier query",
    path: PARTICIPANT,
    find: "settled?.resolve();",
    replace:
      "settled?.resolve(); producer.nextSettled?.resolve(); producer.nextSettled = undefined;",
    test: PART_TEST,
  },
  {
    id: "participants are settled before the decision commits",
    path: DRIVER,
    find: 'const { writer } = await this.#carryOut({ ...request, type: "end" });',
    replace: `const { machine, settle } = this.#options;
      const { transactionalId, producerId } = request;
      const { participants = [], number = -1 } = machine.state.producers.get(transactionalId) ?? {};
      const phase = request.outcome === "committed" ? "committing" : "aborting";
      await Promise.allSettled([...participants].map((group) => {
        const status = transactionStatusOf(machine.state, producerId, group);
        return status && settle(group, producerId, { ...status, phase });
      }));
      const decided = this.#carryOut({ ...request, type: "end" });
      machine.submit({ type: "finish", transactionalId, producerId, number }).catch(() => {});
      const { writer } = await decided;`,
    test: COORDINATOR_TEST,
  },
  {
    id: "add opens the next transaction before finish",
    path: "packages/cores/transactions/src/core/commands/add.ts",
    find: "return done([], { mustWait: true });",
    replace: `return done([
      { type: "finished", transactionalId, atMs: nowMs },
      { type: "added", transactionalId, participants: [...request.participants], atMs: nowMs },
    ]);`,
    test: CORE_TEST,
  },
  {
    id: "finish ignores its number",
    path: "packages/cores/transactions/src/core/commands/end.ts",
    find: "const producer = producerIn(state, name);",
    replace: "const producer = state.producers.get(name.transactionalId);",
    test: CORE_TEST,
  },
  {
    id: "a missing topic is taken for deleted",
    path: "packages/server/coordinators/src/transactions/partition-of-group.ts",
    find: "group >= image.nextGroup || ",
    replace: "",
    test: COORDINATOR_TEST,
  },
  {
    id: "the admission is kept after the end",
    path: PARTICIPANT,
    find: "this.#release(producer, coveredCount);",
    replace: `this.#release(producer, coveredCount);
      if (mustEnd && status) producer.status = { ...status, phase: "open", isListed: true };
      producer.isAdmitted ||= mustEnd;`,
    test: PART_TEST,
  },
  {
    id: "the admission is checked only before the wait for room",
    path: APPENDER,
    find: "if (header.isTransactional) this.#transactions.checkAdmitted(",
    replace:
      "if (header.isTransactional && !request.waitsForRoom) this.#transactions.checkAdmitted(",
    test: PART_TEST,
  },
  {
    id: "a duplicate is acknowledged from an aborted transaction",
    path: APPENDER,
    find: "this.#checkSameTransaction(identity, verdict.batch);",
    replace: ";",
    test: PART_TEST,
  },
  {
    id: "a deposed leader acknowledges a duplicate",
    path: APPENDER,
    find: "answer = this.#asConfirmedLeader(reply, request);",
    replace: ";",
    test: PART_TEST,
  },
  {
    id: "a timeout does not raise the epoch",
    path: "packages/cores/transactions/src/core/replay.ts",
    find: "epoch: epoch + 1, previous, endings",
    replace: 'epoch: step.reason === "timeout" ? epoch : epoch + 1, previous, endings',
    test: CORE_TEST,
  },
  {
    id: "a write joins whatever epoch its producer has",
    path: DRIVER,
    find: "this.#join({ ...joiner, producerId,",
    replace:
      "this.#join({ ...joiner, epoch: machine.state.producers.get(joiner.transactionalId)?.epoch, producerId,",
    test: COORDINATOR_TEST,
  },
  {
    id: "a late end of the second protocol ends the next transaction",
    path: "packages/cores/transactions/src/core/commands/end.ts",
    find: "const outdated = refuseInstance(producer, request);",
    replace: `const isLate = raisesEpoch && isSameInstance(producer.previous, request);
      const outdated = isLate && producer.phase === "open" ? undefined : refuseInstance(producer, request);`,
    test: CORE_TEST,
  },
  {
    id: "a commit is reported with the epoch that it has raised",
    path: "packages/cores/transactions/src/core/transactions-state.ts",
    find: "(committed ?? producer).epoch",
    replace: "producer.epoch",
    test: CORE_TEST,
  },
  {
    id: "a repeated end tells a fenced instance the current epoch",
    path: "packages/cores/transactions/src/core/commands/end.ts",
    find: "raisesEpoch && isSameInstance(producer.previous, request)",
    replace: "raisesEpoch",
    test: CORE_TEST,
  },
  {
    id: "there is no periodic query",
    path: PART,
    find: "if (state.isLeader) this.#participant.maintain();",
    replace: "",
    test: PART_TEST,
  },
  {
    id: "an old end closes a new transaction",
    path: PART_SET,
    find: "if (this.#advance(slot, frame)) slot.part.applyCommand",
    replace:
      "if (this.#advance(slot, frame) || slot.part === this.transactions) slot.part.applyCommand",
    test: PART_TEST,
  },
  {
    id: "a snapshot lacks the open transactions",
    path: TABLE,
    find: "encodeTriples(open)",
    replace: "encodeTriples([])",
    test: PART_TEST,
  },
  {
    id: "a copy lacks the open transactions",
    path: PART_SET,
    find: "const index = isPast ?",
    replace:
      'if (end && part === this.transactions) chunks?.delete("open");\nconst index = isPast ?',
    test: PART_TEST,
  },
  {
    id: "ranges are dropped by the replica's own clean offset",
    path: PART,
    find: "log.endsRemovedBelow ?? 0",
    replace: "log.segments().findLast((segment) => segment.generation)?.nextOffset ?? 0",
    test: PART_TEST,
  },
  {
    id: "a range hides another producer",
    path: TABLE,
    find: "this.aborted.has(producerIdOf(bytes, position), baseOffsetOf(bytes, position))",
    replace:
      "this.aborted.all().some(([id]) => this.aborted.has(id, baseOffsetOf(bytes, position)))",
    test: PART_TEST,
  },
  ofCompaction("a round passes the stable offset"),
  { ...ofCompaction("an aborted record supersedes a key") },
  ofCompaction("a pinned header keeps its transactional bit"),
  ofCompaction("the end of a transaction goes before the agreement"),
  {
    id: "a read of aborted batches alone gets no filler",
    path: "packages/server/gateways/src/kafka/records/fetch-handler.ts",
    find: "records: isOnlyHole ?",
    replace: "records: false ?",
    test: "packages/server/gateways/src/kafka/records/isolation-level.test.ts",
  },
  {
    id: "a new owner does not wait for pending offsets",
    path: "packages/server/coordinators/src/groups/group-coordinators.ts",
    find: 'onPending === "ignore" ||',
    replace: 'onPending !== "mark" ||',
    test: "packages/server/coordinators/src/groups/offset-transactions.test.ts",
  },
  {
    id: "transform does not rewind after an abort",
    path: "packages/client/src/transactions/transform.ts",
    find: "this.#rewind(handlers);\n    this.#releaseFlushes();",
    replace: "this.#releaseFlushes();",
    test: "test/features/transactions/transform.test.ts",
  },
  {
    id: "the rule about late requests of Kafka's clients is off",
    path: "packages/server/gateways/src/kafka/transactions/producer-connections.ts",
    find: "return this.#late.admits(",
    replace: "return true || this.#late.admits(",
    test: "packages/server/gateways/src/kafka/transactions/transaction-handlers.test.ts",
  },
  {
    id: "a queue takes a job above the stable offset",
    // The scanner and its reads each stop there, so both get the high watermark.
    path: "packages/features/queues/src/io/queue-part.ts",
    find: "this.#context = context;",
    replace: `const get = (state, name) => {
        const value = state[name === "stableOffset" ? "highWatermark" : name];
        return typeof value === "function" ? value.bind(state) : value;
      };
      this.#context = { ...context, state: new Proxy(context.state, { get }) };`,
    test: QUEUE_TEST,
  },
  {
    id: "a queue hands an aborted record out",
    path: "packages/features/queues/src/io/scanner.ts",
    find: "state.transactions.isAborted(stored)",
    replace: "false",
    test: QUEUE_TEST,
  },
];
