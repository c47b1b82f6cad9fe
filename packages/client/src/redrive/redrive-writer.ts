import { CodedError, newUnnamedId, present } from "@stratalog/base";
import type { PartitionOffset, TransactionWriter } from "@stratalog/protocol";
import { groupByTopic } from "../core/topic-partition.ts";
import type { CopyBatches } from "./core/copy-batches.ts";
import type { RedriveCluster, UnaryCall } from "./redrive-cluster.ts";

type Offset = Pick<PartitionOffset, "topic" | "partition" | "offset" | "metadata">;

/** Copies of dead letters, and the change of progress that they stand for. */
interface Delivery {
  readonly copies: CopyBatches;
  readonly groupId: string;
  readonly before: Offset;
  readonly after: Offset;
}

/** Repeats a task while its errors may pass. */
type Persist = <T>(task: () => Promise<T>) => Promise<T>;

/**
 * Stores copies of dead letters and the progress in one transaction. The progress goes first, on
 * the condition that it has not changed. So of two redrives that have read the same letters, one is
 * refused before it sends any.
 */
export class RedriveWriter {
  readonly #cluster: RedriveCluster;
  readonly #persist: Persist;
  readonly #transactionalId: string;
  #writer: TransactionWriter | undefined;

  constructor(cluster: RedriveCluster, persist: Persist) {
    this.#cluster = cluster;
    this.#persist = persist;
    this.#transactionalId = newUnnamedId(cluster.random);
  }

  /** Rejects with STATE_CHANGED or CONCURRENT_TRANSACTIONS if another redrive was first. */
  async deliver(delivery: Delivery): Promise<void> {
    // A new epoch for each transaction shuts out the late requests of the one before.
    const started = await this.#cluster.call("TransactionService", "initTransactions", {
      transactionalId: this.#transactionalId,
    });
    const writer = present(started.writer ?? undefined, "the coordinator names a writer");
    this.#writer = writer;
    try {
      await this.#cluster.callInOrder(callsOf(delivery, writer));
    } catch (error) {
      if ((await this.#persist(() => this.#abort(writer))) === "aborted") throw error;
    }
  }

  /** Lets the coordinator forget the transactional id. Never rejects: it would after an hour. */
  async close(): Promise<void> {
    const writer = this.#writer;
    if (writer === undefined) return;
    await Promise.allSettled([
      this.#cluster.call("TransactionService", "closeTransactions", { writer }),
    ]);
  }

  /** A commit whose answer was lost may have been stored, which the refusal of the abort shows. */
  async #abort(writer: TransactionWriter): Promise<"aborted" | "committed"> {
    const outcome = "TRANSACTION_OUTCOME_ABORTED";
    try {
      await this.#cluster.call("TransactionService", "endTransaction", { writer, outcome });
      return "aborted";
    } catch (thrown) {
      const error = CodedError.from(thrown);
      if (error.retriable) throw error;
      return error.code === "INVALID_TRANSACTION_STATE" ? "committed" : "aborted";
    }
  }
}

function callsOf(
  { copies, groupId, before, after }: Delivery,
  writer: TransactionWriter,
): readonly UnaryCall[] {
  const service = "TransactionService";
  const added = { writer, partitions: groupByTopic(copies.participants), groupIds: [groupId] };
  const commit = { groupId, offsets: [after], expectedOffsets: [before] };
  const outcome = "TRANSACTION_OUTCOME_COMMITTED";
  return [
    { service, method: "addToTransaction", request: added },
    { service, method: "commitTransactionOffsets", request: { writer, commit } },
    ...copies
      .build(writer)
      .map((request) => ({ service: "ProduceService", method: "produce", request }) as const),
    { service, method: "endTransaction", request: { writer, outcome } },
  ];
}
