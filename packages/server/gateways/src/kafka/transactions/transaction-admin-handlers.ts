import { CodedError } from "@stratalog/base";
import {
  describeTransactionsApi,
  KAFKA_ERRORS,
  listTransactionsApi,
  type ResponseTo,
} from "@stratalog/kafka-protocol";
import type { TransactionDetails } from "@stratalog/services";
import { coordinatorErrorOf, groupSearchErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";

type Described = ResponseTo<typeof describeTransactionsApi>["transactionStates"][number];

const OPEN_STATES = { open: "Ongoing", committing: "PrepareCommit", aborting: "PrepareAbort" };
const IDLE_STATES = { none: "Empty", committed: "CompleteCommit", aborted: "CompleteAbort" };
/** The states that a filter may name. No transaction is ever in the last two. */
const KNOWN_STATES: ReadonlySet<string> = new Set([
  ...Object.values(OPEN_STATES),
  ...Object.values(IDLE_STATES),
  "PrepareEpochFence",
  "Dead",
]);

/** Describes transactional ids that this broker coordinates. */
export const describeTransactionsHandler = kafkaHandler(
  describeTransactionsApi,
  "describeTransaction",
  async (request, call) => {
    const described = [...new Set(request.transactionalIds)].map((id) => describe(id, call));
    return { transactionStates: await Promise.all(described) };
  },
);

/** Lists the transactional ids that this broker coordinates. */
export const listTransactionsHandler = kafkaHandler(
  listTransactionsApi,
  "describeTransaction",
  async ({ stateFilters, producerIdFilters, durationFilter }, call) => {
    const [states, producerIds] = [new Set(stateFilters), new Set(producerIdFilters)];
    const unknownStateFilters = [...states].filter((state) => !KNOWN_STATES.has(state));
    const nowMs = call.clock.wallMs();
    const isWanted = (details: TransactionDetails): boolean =>
      (states.size === 0 || states.has(stateOf(details))) &&
      (producerIds.size === 0 || producerIds.has(details.producerId)) &&
      (durationFilter < 0 || nowMs - (details.openedAtMs ?? nowMs) > durationFilter);
    try {
      const listed = await call.services.transactions.list(call);
      const transactionStates = listed.filter(isWanted).map((details) => {
        const { transactionalId, producerId } = details;
        return { transactionalId, producerId, transactionState: stateOf(details) };
      });
      return { errorCode: KAFKA_ERRORS.NONE, unknownStateFilters, transactionStates };
    } catch (error) {
      const errorCode = groupSearchErrorOf(error, call);
      return { errorCode, unknownStateFilters: [], transactionStates: [] };
    }
  },
);

async function describe(transactionalId: string, call: KafkaCall): Promise<Described> {
  try {
    const details = await call.services.transactions.describe(transactionalId, call);
    return {
      errorCode: KAFKA_ERRORS.NONE,
      transactionalId,
      transactionState: stateOf(details),
      transactionTimeoutMs: details.timeoutMs,
      transactionStartTimeMs: details.openedAtMs ?? -1,
      producerId: details.producerId,
      producerEpoch: details.epoch,
      topics: details.partitions,
    };
  } catch (error) {
    const isUnknown = CodedError.from(error).code === "TRANSACTION_NOT_FOUND";
    const { TRANSACTIONAL_ID_NOT_FOUND } = KAFKA_ERRORS;
    const errorCode = isUnknown ? TRANSACTIONAL_ID_NOT_FOUND : coordinatorErrorOf(error, call);
    return { errorCode, transactionalId };
  }
}

function stateOf({ phase, lastOutcome }: TransactionDetails): string {
  return phase === "idle" ? IDLE_STATES[lastOutcome ?? "none"] : OPEN_STATES[phase];
}
