import {
  checkCount,
  type Contract,
  type Input,
  invalidRequest,
  type ListTransactionsRequest,
  type ProducerInstance,
  type TransactionOutcome as WireOutcome,
  type TransactionSummary,
  type TransactionWriter as WireWriter,
} from "@stratalog/protocol";
import type { TransactionDetails, WriterRequest } from "@stratalog/services";
import type { TransactionOutcome } from "@stratalog/transactions";
import { partitionsFromWire } from "./group-messages.ts";
import { commitFromWire, coordinatorToWire } from "./group-methods.ts";
import { type MethodEnvironment, type ServiceMethods, unary } from "./method.ts";

const TIMEOUT_DEFAULT_MS = 10_000;
const EPOCH_MAX = 0x7fff;
const PAGE_SIZE = 1_000;
const ADDED_PARTITIONS_MAX = 10_000;
const GROUP_IDS = { name: "group_ids", min: 0, max: 1_000 };
const OUTCOMES: Readonly<Record<TransactionOutcome, WireOutcome>> = {
  committed: "TRANSACTION_OUTCOME_COMMITTED",
  aborted: "TRANSACTION_OUTCOME_ABORTED",
};

/** The methods of stratalog.v1.TransactionService. */
export function transactionMethods(
  environment: MethodEnvironment,
): ServiceMethods<Contract["TransactionService"]> {
  // A broker lists and describes only the ids that it coordinates, so it reports its own id.
  const { transactions, brokerId: coordinatorId } = environment.services;
  return {
    findTransactionCoordinator: unary(async ({ transactionalId }, call) => {
      const id = await transactions.findCoordinator(transactionalId, call);
      return coordinatorToWire(environment, id, transactionalId);
    }),
    initTransactions: unary(async ({ transactionalId, timeoutMs, previous }, call) => {
      const request = {
        transactionalId,
        timeoutMs: timeoutMs === 0 ? TIMEOUT_DEFAULT_MS : timeoutMs,
        previous: previous === null ? undefined : instanceFromWire(previous),
      };
      return { writer: await transactions.init(request, call) };
    }),
    addToTransaction: unary(async ({ writer, groupIds, ...request }, call) => {
      checkCount(groupIds, GROUP_IDS);
      const partitions = partitionsFromWire(request.partitions, ADDED_PARTITIONS_MAX);
      if (groupIds.length === 0 && partitions.every((topic) => topic.partitions.length === 0)) {
        throw invalidRequest("name at least one partition or group to add");
      }
      await transactions.add({ ...writerFromWire(writer), partitions, groupIds }, call);
      return {};
    }),
    commitTransactionOffsets: unary(async ({ writer, commit }, call) => {
      if (commit === null) throw invalidRequest("commit is missing");
      const transaction = writerFromWire(writer);
      await transactions.commitOffsets({ ...commitFromWire(commit), transaction }, call);
      return {};
    }),
    endTransaction: unary(async ({ writer, outcome }, call) => {
      await transactions.end(
        { ...writerFromWire(writer), outcome: outcomeFromWire(outcome) },
        call,
      );
      return {};
    }),
    closeTransactions: unary(async ({ writer }, call) => {
      await transactions.forget({ ...writerFromWire(writer), number: undefined }, call);
      return {};
    }),
    listTransactions: unary(async (request, call) => {
      const listed = (await transactions.list(call)).filter((one) => isWanted(one, request));
      const page = listed.slice(0, PAGE_SIZE);
      return {
        transactions: page.map((details) => summaryOf(details, coordinatorId)),
        nextPageToken: listed.length > PAGE_SIZE ? page.at(-1)?.transactionalId : "",
      };
    }),
    describeTransaction: unary(async ({ transactionalId }, call) => {
      const details = await transactions.describe(transactionalId, call);
      return { transaction: summaryOf(details, coordinatorId), partitions: details.partitions };
    }),
    abortTransaction: unary(async ({ transactionalId, openedAtMs }, call) => ({
      aborted: await transactions.abort(transactionalId, call, openedAtMs),
    })),
  };
}

function instanceFromWire({ producerId, epoch }: ProducerInstance): ProducerInstance {
  if (epoch > EPOCH_MAX) throw invalidRequest(`epoch is ${epoch}; it may be 0 to ${EPOCH_MAX}`);
  return { producerId: wholeNumber(producerId, "producer_id"), epoch };
}

function writerFromWire(writer: WireWriter | null): WriterRequest {
  if (writer === null) throw invalidRequest("writer is missing: InitTransactions returns it");
  const { transactionalId, number } = writer;
  return { transactionalId, ...instanceFromWire(writer), number: wholeNumber(number, "number") };
}

function wholeNumber(value: number, name: string): number {
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw invalidRequest(`${name} is ${value}; it may be 0 to 2^53 - 1`);
}

function outcomeFromWire(outcome: WireOutcome): TransactionOutcome {
  if (outcome === OUTCOMES.committed) return "committed";
  if (outcome === OUTCOMES.aborted) return "aborted";
  throw invalidRequest(`outcome must be ${OUTCOMES.committed} or ${OUTCOMES.aborted}`);
}

function isWanted(
  { transactionalId: id, phase }: TransactionDetails,
  { prefix, includeIdle, pageToken }: ListTransactionsRequest,
): boolean {
  return id > pageToken && id.startsWith(prefix) && (includeIdle || phase !== "idle");
}

function summaryOf(details: TransactionDetails, coordinatorId: number): Input<TransactionSummary> {
  const { phase: state, lastOutcome, partitions, ...figures } = details;
  return {
    ...figures,
    state,
    lastOutcome: lastOutcome && OUTCOMES[lastOutcome],
    partitionCount: partitions.reduce((sum, topic) => sum + topic.partitions.length, 0),
    coordinatorId,
  };
}
