import { boundUnnamedId, CodedError, present, userOfUnnamed } from "@stratalog/base";
import type { TransactionSummary as WireSummary } from "@stratalog/protocol";
import { RETRY_BACKOFF } from "../connection/core/backoff.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { ungroup } from "../core/topic-partition.ts";
import type { Connection, MethodResponse } from "../ports/transport.ts";
import type { Cluster } from "../connection/cluster.ts";
import { answerTimeoutMs, retryUntil } from "../connection/retry-until.ts";
import { takeChange } from "./admin-call.ts";
import { ADMIN_OPTIONS } from "./admin-options.ts";
import type { AdminCallOptions, AdminChangeOptions } from "./admin-types.ts";
import { describeEnds } from "./partition-ends.ts";
import type {
  DescribeEndsOptions,
  ListTransactionsOptions,
  PartitionEnds,
  TransactionDescription,
  TransactionSummary,
} from "./transaction-types.ts";
import { ownPermissions, warnOfLack } from "./own-permissions.ts";

const BROKER_TIMEOUT_MS = 5_000;
/** More ids than a broker holds: a limit against one that never ends the list. */
const PAGES_MAX = 10_000;
const OUTCOMES = {
  TRANSACTION_OUTCOME_UNSPECIFIED: undefined,
  TRANSACTION_OUTCOME_COMMITTED: "committed",
  TRANSACTION_OUTCOME_ABORTED: "aborted",
} as const;

/** Implements the calls of `Admin` for transactions. */
export class TransactionAdmin {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async listTransactions(options: ListTransactionsOptions): Promise<readonly TransactionSummary[]> {
    const cluster = this.#cluster;
    const taken = takeOptions(ADMIN_OPTIONS.listTransactions, options);
    await cluster.refresh([], taken.signal);
    const brokers = cluster.cache.brokerIds().flatMap((id) => cluster.broker(id) ?? []);
    const outcomes = await Promise.allSettled(brokers.map((broker) => listAt(broker, taken)));
    const failures = outcomes.flatMap((each) =>
      each.status === "rejected" ? [CodedError.from(each.reason)] : [],
    );
    for (const error of failures) {
      if (!error.retriable || failures.length === outcomes.length) throw error;
      const message = `the transactions of one broker are missing: ${error.message}`;
      cluster.environment.logger.warn({ error: error.message }, message);
    }
    const listed = outcomes.flatMap((each) => (each.status === "fulfilled" ? each.value : []));
    // Two brokers may list an id while its coordinator moves.
    const byId = new Map(listed.map((one) => [one.transactionalId, summaryOf(one)]));
    return [...byId.values()].sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1));
  }

  async describeTransaction(
    transactionalId: string,
    options: AdminCallOptions,
  ): Promise<TransactionDescription> {
    const { signal } = takeOptions(ADMIN_OPTIONS.describeTransaction, options);
    const answer = await this.#askCoordinator("describeTransaction", transactionalId, signal);
    const summary = summaryOf(
      present(answer.transaction ?? undefined, "the described transaction"),
    );
    return { ...summary, partitions: ungroup(answer.partitions) };
  }

  async abortTransaction(transactionalId: string, options: AdminChangeOptions): Promise<boolean> {
    const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.abortTransaction, options);
    if (isDryRun) {
      const permissions = await ownPermissions(this.#cluster, signal);
      const unnamedId = boundUnnamedId(transactionalId, permissions.user);
      const isOwn = unnamedId !== undefined && userOfUnnamed(unnamedId) === permissions.user;
      const planned = { operation: "endTransaction", name: transactionalId } as const;
      if (!isOwn) warnOfLack(this.#cluster, permissions.lackOf([planned]));
      const answer = await this.#askCoordinator("describeTransaction", transactionalId, signal);
      return answer.transaction?.state === "open";
    }
    return (await this.#askCoordinator("abortTransaction", transactionalId, signal)).aborted;
  }

  async describeEnds(
    topic: string,
    options: DescribeEndsOptions,
  ): Promise<readonly PartitionEnds[]> {
    const taken = takeOptions(ADMIN_OPTIONS.describeEnds, options);
    return await describeEnds(this.#cluster, topic, taken);
  }

  #askCoordinator<M extends "describeTransaction" | "abortTransaction">(
    method: M,
    transactionalId: string,
    signal: AbortSignal | undefined,
  ): Promise<MethodResponse<"TransactionService", M>> {
    const cluster = this.#cluster;
    const leftMs = cluster.timeLeft();
    const isRead = method === "describeTransaction";
    const request = { transactionalId };
    return retryUntil(cluster, { backoff: RETRY_BACKOFF, leftMs, signal }, async (attempt) => {
      const found = await cluster.callAny({
        service: "TransactionService",
        method: "findTransactionCoordinator",
        request,
        effect: "read",
        signal,
      });
      const coordinator = cluster.brokerAt(found.brokerId, found.host, found.port);
      const limits = {
        timeoutMs: isRead ? answerTimeoutMs(attempt, leftMs()) : Math.max(1, leftMs()),
        signal,
      };
      try {
        const value = await coordinator.call(
          "TransactionService",
          method,
          request as never,
          limits,
        );
        return { ok: true, value };
      } catch (thrown) {
        const error = CodedError.from(thrown);
        // A repeat of an abort that has worked could hit the producer's next transaction.
        if (!error.retriable || (!isRead && error.outcomeUnknown)) throw error;
        return { ok: false, error };
      }
    });
  }
}

async function listAt(
  broker: Connection,
  { prefix, includeIdle, signal }: ListTransactionsOptions,
): Promise<readonly WireSummary[]> {
  const listed: WireSummary[] = [];
  const limits = { timeoutMs: BROKER_TIMEOUT_MS, signal };
  let pageToken = "";
  for (let page = 0; page < PAGES_MAX; page++) {
    const request = { prefix, includeIdle, pageToken };
    const answer = await broker.call("TransactionService", "listTransactions", request, limits);
    listed.push(...answer.transactions);
    pageToken = answer.nextPageToken;
    if (pageToken === "") return listed;
  }
  throw new CodedError(
    "INTERNAL",
    `the list of transactions does not end after ${PAGES_MAX} pages`,
  );
}

function summaryOf(wire: WireSummary): TransactionSummary {
  const { transactionalId, state, producerId, epoch, timeoutMs, openedAtMs, partitionCount } = wire;
  return {
    transactionalId,
    state,
    producerId,
    epoch,
    timeoutMs,
    openedAtMs,
    lastOutcome: OUTCOMES[wire.lastOutcome],
    partitionCount,
    coordinator: wire.coordinatorId,
    ...(wire.hasHiddenTopics && { hasHiddenTopics: true }),
  };
}
