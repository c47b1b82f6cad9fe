import { userOfUnnamed } from "@stratalog/base";
import type { OffsetAnswer, OpenTransaction, TransactionSummary } from "@stratalog/protocol";
import { callApi } from "./api.ts";
import { askCoordinators } from "./coordinators.ts";
import { offsetAnswers, placesOf } from "./offsets.ts";
import { session, type RequiredPermission } from "./session.ts";

const STATE_ORDER = ["open", "committing", "aborting", "idle"];

export interface TransactionList {
  /** Open ones first, and of those the oldest. */
  readonly transactions: readonly TransactionSummary[];
  /** Why a part may be missing. */
  readonly gap: string | undefined;
  /** Whether a broker has more than one page. */
  readonly isCut: boolean;
}

/** The first page of each broker. */
export async function listTransactions(query: {
  readonly prefix: string;
  readonly includeIdle: boolean;
}): Promise<TransactionList> {
  const { shares: lists, gap } = await askCoordinators("__transactions", (to) =>
    callApi("listTransactions", query, to),
  );
  return {
    transactions: lists.flatMap(({ transactions }) => transactions).toSorted(byUrgency),
    gap,
    isCut: lists.some(({ nextPageToken }) => nextPageToken !== ""),
  };
}

function byUrgency(a: TransactionSummary, b: TransactionSummary): number {
  return (
    STATE_ORDER.indexOf(a.state) - STATE_ORDER.indexOf(b.state) ||
    (a.openedAtMs ?? 0) - (b.openedAtMs ?? 0) ||
    (a.transactionalId < b.transactionalId ? -1 : 1)
  );
}

/** The right that an operation on an id needs. The owner of an unnamed id needs none. */
export function transactionPermissions(
  operation: "describeTransaction" | "endTransaction",
  id: string,
): readonly RequiredPermission[] {
  const owner = userOfUnnamed(id);
  return owner !== undefined && owner === session.value.viewer?.user ? [] : [[operation, id]];
}

/** A partition whose readers wait at `stableOffset`. */
export interface HeldPartition extends Pick<OffsetAnswer, "topic" | "partition"> {
  readonly stableOffset: number;
  readonly transaction: OpenTransaction;
}

/** The partitions of topics in which a transaction is open. */
export async function heldPartitions(topics: readonly string[]): Promise<readonly HeldPartition[]> {
  // A leader tells its first offset without a round to its followers.
  const answers = await offsetAnswers(await placesOf(topics), "earliest");
  return answers.flatMap(({ topic, partition, stableOffset = 0, openTransaction: transaction }) =>
    transaction ? [{ topic, partition, stableOffset, transaction }] : [],
  );
}
