import { CodedError } from "@stratalog/base";
import type { Producer } from "@stratalog/client";
import { type ClientProcess, expectedCode } from "../runner/client-process.ts";
import {
  type PlannedRecord,
  planTransaction,
  TIMEOUT_MS,
  type TransactionPlan,
} from "./transaction-plan.ts";

const CHANGE_OF_MIND = new Error("the writer aborts");

/** Runs transactions with `producer.transaction` until the faults end or it is fenced. */
export async function writeWithSdk(process: ClientProcess, isNamed: boolean): Promise<void> {
  const { world, name: transactionalId, instance } = process;
  const producer = process.sdk().producer({
    ...(isNamed && { transactionalId }),
    transactionTimeoutMs: TIMEOUT_MS,
    deliveryTimeoutMs: 2 * TIMEOUT_MS,
    maxBlockMs: TIMEOUT_MS,
  });
  const fromMs = world.nowMs;
  let hasStarted = !isNamed;
  const onAck = (): void => {
    if (hasStarted) return;
    hasStarted = true;
    world.record({ type: "started", instance, transactionalId, fromMs, atMs: world.nowMs });
  };
  while (world.isStormy) {
    const plan = await planTransaction(process);
    const code = await transact(process, producer, plan, onAck).then(
      () => undefined,
      (error: unknown) => codeOf(process, plan, error),
    );
    const failure = code === "OUTCOME_UNKNOWN" ? "unknown" : "aborted";
    const outcome = code === undefined ? "committed" : failure;
    world.record({ type: "end", txn: plan.txn, outcome, atMs: world.nowMs });
    if (code === "PRODUCER_FENCED") return world.coverage.add("fenced");
  }
}

function codeOf({ world }: ClientProcess, { txn }: TransactionPlan, error: unknown): string {
  if (error === CHANGE_OF_MIND) return "ABORTED";
  world.cluster.note(`${txn}: ${String(error)}`);
  if (CodedError.is(error) && CodedError.is(error.cause)) expectedCode(error.cause);
  return expectedCode(error);
}

function transact(
  process: ClientProcess,
  producer: Producer,
  { txn, records, stallMs, commits }: TransactionPlan,
  onAck: () => void,
): Promise<void> {
  const { world, instance } = process;
  return producer.transaction(async (tx) => {
    const send = async (record: PlannedRecord): Promise<void> => {
      const { topic, partition, key, value } = record;
      world.record({ type: "send", instance, txn, topic, key, value });
      const { offset } = await tx.send(record);
      world.record({ type: "ack", topic, partition, offset: Number(offset), value });
      onAck();
    };
    for (const [at, record] of records.entries()) {
      // A send that the writer does not await must fail the transaction by itself.
      if (world.dice.oneIn(2)) send(record).catch(() => {});
      else await send(record);
      if (at === 0 && stallMs > 0) await process.sleep(stallMs);
    }
    if (!commits) throw CHANGE_OF_MIND;
    world.record({ type: "commit", txn, atMs: world.nowMs });
  });
}
