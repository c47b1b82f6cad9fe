import { CodedError, encodeUtf8, present } from "@stratalog/base";
import type { Connection } from "@stratalog/client/internal";
import { type BatchAppend, fromWireError, type TransactionWriter } from "@stratalog/protocol";
import { BatchBuilder } from "@stratalog/record-batch";
import { type ClientProcess, expectedCode } from "../runner/client-process.ts";
import { SecondProtocol } from "./second-protocol.ts";
import {
  type PlannedRecord,
  planTransaction,
  TIMEOUT_MS,
  type TransactionPlan,
} from "./transaction-plan.ts";

/** The partition for which the writer commits offsets, in a group of its own name. */
export const CONSUMED = { topic: "events", partition: 0 } as const;

const SERVICE = "TransactionService";
const OUTCOMES = {
  committed: "TRANSACTION_OUTCOME_COMMITTED",
  aborted: "TRANSACTION_OUTCOME_ABORTED",
} as const;
/** The refusals of a commit that the coordinator promises to be final. */
const CERTAIN = new Set(["TRANSACTION_ABORTED", "PRODUCER_FENCED", "INVALID_TRANSACTION_STATE"]);

/**
 * A writer on the bare protocol, which takes the liberties of Kafka's clients: it keeps its epoch
 * after an abort, may use a sequence again, and may send a batch outside of any transaction. Every
 * other instance speaks Kafka's second protocol instead, and takes none.
 */
export class WireWriter {
  readonly #process: ClientProcess;
  readonly #second: SecondProtocol | undefined;
  #writer: TransactionWriter | undefined;
  #needsEpoch = true;
  /** The next sequence of each partition. */
  #sequences = new Map<string, number>();

  constructor(process: ClientProcess) {
    this.#process = process;
    this.#second = process.world.dice.oneIn(2) ? new SecondProtocol(process) : undefined;
  }

  /** Runs transactions until the faults end or it is fenced. */
  async run(): Promise<void> {
    const { world, instance } = this.#process;
    const fromMs = world.nowMs;
    while (world.isStormy) {
      const plan = await planTransaction(this.#process);
      try {
        if (this.#needsEpoch) await this.#init(fromMs);
        await this.#transact(plan);
      } catch (error) {
        const code = expectedCode(error);
        world.cluster.note(`${instance}: ${String(error)}`);
        if (code === "PRODUCER_FENCED") return world.coverage.add("fenced");
        if (code === "TRANSACTION_ABORTED")
          world.coverage.add("timed out or aborted by an operator");
        this.#needsEpoch = true;
      }
    }
  }

  async #init(fromMs: number): Promise<void> {
    const { world, name: transactionalId, instance } = this.#process;
    const previous = this.#writer;
    // After a failure Java's producer gets its new epoch by an abort, and franz-go's by this call.
    if (this.#second !== undefined && previous !== undefined && world.dice.oneIn(2)) {
      await this.#end("aborted");
      this.#needsEpoch = false;
      return world.coverage.add("second protocol: abort after a failure");
    }
    const request = { transactionalId, timeoutMs: TIMEOUT_MS, ...(previous && { previous }) };
    const { writer } = await this.#process.ask("coordinator", (to, limits) =>
      to.call(SERVICE, "initTransactions", request, limits),
    );
    this.#writer = present(writer ?? undefined, "a writer");
    this.#needsEpoch = false;
    this.#sequences = new Map();
    if (previous !== undefined) return;
    world.record({ type: "started", instance, transactionalId, fromMs, atMs: world.nowMs });
  }

  async #transact({ txn, records, stallMs, commits }: TransactionPlan): Promise<void> {
    const { world } = this.#process;
    const { dice } = world;
    const sequences = new Map(this.#sequences);
    for (const [at, record] of records.entries()) {
      await this.#add({ partitions: [{ topic: record.topic, partitions: [record.partition] }] });
      await this.#send(txn, record);
      if (at === 0 && stallMs > 0) await this.#process.sleep(stallMs);
    }
    if (dice.oneIn(2)) await this.#commitOffset(txn);
    if (commits) return await this.#commit(txn);
    await this.#end("aborted");
    world.record({ type: "end", txn, outcome: "aborted", atMs: world.nowMs });
    if (this.#second !== undefined) return;
    const liberty = dice.pick(["stray", "same sequence", "none"]);
    if (liberty === "stray") {
      await this.#sendStray(txn, dice.pick(records));
    } else if (liberty === "same sequence") {
      world.coverage.add("sequence used again");
      this.#sequences = sequences;
    }
  }

  async #add(participants: object): Promise<void> {
    if (this.#second !== undefined) return;
    const request = { writer: present(this.#writer, "a writer"), ...participants };
    await this.#process.ask("coordinator", (to, limits) =>
      to.call(SERVICE, "addToTransaction", request, limits),
    );
  }

  async #send(txn: string, record: PlannedRecord, attemptsMax?: number): Promise<void> {
    const { world, instance } = this.#process;
    const { topic, partition, key, value } = record;
    const { producerId, epoch: producerEpoch } = present(this.#writer, "a writer");
    const place = `${topic}/${partition}`;
    const baseSequence = this.#sequences.get(place) ?? 0;
    const fields = { producerId, producerEpoch, baseSequence, isTransactional: true };
    const builder = new BatchBuilder(fields);
    const timestampMs = world.kernel.wallMs();
    builder.append({ key: encodeUtf8(key), value: encodeUtf8(value), timestampMs });
    const append = { topic, partition, batch: builder.build() };
    world.record({ type: "send", instance, txn, topic, key, value });
    const offset = await (this.#second?.append(append) ??
      this.#process.ask(place, (to) => this.#append(to, append), attemptsMax));
    world.record({ type: "ack", topic, partition, offset, value });
    this.#sequences.set(place, baseSequence + 1);
  }

  /** Only once, because a batch that is still on its way could land in the next transaction. */
  async #sendStray(txn: string, record: PlannedRecord): Promise<void> {
    this.#process.world.coverage.add("batch outside of a transaction");
    try {
      await this.#send(txn, { ...record, value: `${txn}/stray` }, 1);
    } catch (error) {
      if (expectedCode(error) !== "INVALID_TRANSACTION_STATE") throw error;
    }
  }

  #append(to: Connection, append: Partial<BatchAppend>): Promise<number> {
    const offset = Promise.withResolvers<number>();
    const stream = to.open("ProduceService", "produceStream", {
      onMessage: ({ results: [result] }) => {
        if (result === undefined) return;
        if (result.error) offset.reject(fromWireError(result.error));
        else offset.resolve(result.baseOffset);
      },
      onEnd: (error) => offset.reject(error),
    });
    stream.write({ appends: [{ ...append, acks: "ACKS_ALL", timeoutMs: TIMEOUT_MS }] });
    this.#process.node.schedule(2 * TIMEOUT_MS, () => stream.cancel());
    return offset.promise.finally(() => stream.cancel());
  }

  async #commitOffset(txn: string): Promise<void> {
    const { world, name: groupId } = this.#process;
    await this.#add({ groupIds: [groupId] });
    const offset = { ...CONSUMED, offset: world.next() };
    world.record({ type: "offsets", txn, group: groupId, ...offset });
    const writer = present(this.#writer, "a writer");
    if (this.#second !== undefined) return await this.#second.commitOffset(writer, offset);
    const request = { writer, commit: { groupId, offsets: [offset] } };
    await this.#process.ask("group", (to, limits) =>
      to.call(SERVICE, "commitTransactionOffsets", request, limits),
    );
  }

  async #commit(txn: string): Promise<void> {
    const { world } = this.#process;
    const end = (outcome: "committed" | "aborted" | "unknown"): void =>
      world.record({ type: "end", txn, outcome, atMs: world.nowMs });
    world.record({ type: "commit", txn, atMs: world.nowMs });
    try {
      await this.#end("committed", world.dice.oneIn(3) ? 1 : undefined);
      end("committed");
    } catch (error) {
      end(CodedError.is(error) && CERTAIN.has(error.code) ? "aborted" : "unknown");
      throw error;
    }
  }

  async #end(ending: keyof typeof OUTCOMES, attemptsMax?: number): Promise<void> {
    const writer = present(this.#writer, "a writer");
    if (this.#second !== undefined) {
      this.#writer = { ...writer, ...(await this.#second.end(writer, ending, attemptsMax)) };
      this.#sequences = new Map();
      return;
    }
    const outcome = OUTCOMES[ending];
    await this.#process.ask(
      "coordinator",
      (to, limits) => to.call(SERVICE, "endTransaction", { writer, outcome }, limits),
      attemptsMax,
    );
    this.#writer = { ...writer, number: writer.number + 1 };
  }
}
