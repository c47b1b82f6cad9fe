import { CodedError, type ErrorCode, mapConcurrently, present } from "@stratalog/base";
import { KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { administrationErrorOf } from "../error-codes.ts";
import type { KafkaCall } from "../handler.ts";

/** How one item of a request ended, such as one of the topics in CreateTopics. */
export interface PartOutcome {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** The outcome of an item that succeeded. */
export const DONE: PartOutcome = { errorCode: KAFKA_ERRORS.NONE, errorMessage: null };

/** Changes of one request that are made at the same time. */
const PARALLEL_MAX = 16;

/**
 * The errors that mean that a request is invalid or not supported. Only these are logged: denied
 * permissions go to the audit log, and the other errors are temporary.
 */
const REFUSALS: ReadonlySet<ErrorCode> = new Set([
  "INVALID_REQUEST",
  "INVALID_CONFIG",
  "INVALID_GROUP_ID",
  "INVALID_REPLICATION_FACTOR",
  "UNSUPPORTED_VERSION",
  "UNKNOWN_BROKER",
  "REASSIGNMENT_IN_PROGRESS",
  "LAST_ADMINISTRATOR",
]);

/** The outcome of an item that failed. A refusal is logged. */
export function failure(error: unknown, call: KafkaCall): PartOutcome {
  const isRefusal = CodedError.is(error) && REFUSALS.has(error.code);
  if (isRefusal && !call.services.topicRefusals.hasSeen(error)) call.logRefusal(error.message);
  const errorMessage = CodedError.is(error) ? error.message : null;
  return { errorCode: administrationErrorOf(error, call), errorMessage };
}

/** Waits for a change and turns it into an outcome. */
export async function outcomeOf(change: Promise<unknown>, call: KafkaCall): Promise<PartOutcome> {
  try {
    await change;
    return DONE;
  } catch (error) {
    return failure(error, call);
  }
}

/**
 * Answers the items of a request in their order. Items run concurrently, so items with the same key
 * would race: none of them runs, and they get one refusal together.
 */
export async function answerEach<Item, Answer>(
  items: readonly Item[],
  options: {
    readonly key: (item: Item) => string;
    readonly answer: (item: Item) => Promise<Answer>;
    readonly refuse: (item: Item, error: CodedError) => Answer;
  },
): Promise<readonly Answer[]> {
  const limits = { concurrency: PARALLEL_MAX, afterFailure: "continue" } as const;
  return await mapConcurrently(
    [...Map.groupBy(items, options.key)],
    limits,
    async ([key, named]) => {
      const item = present(named[0], "item");
      return named.length > 1
        ? options.refuse(item, new CodedError("INVALID_REQUEST", `${key} is named twice`))
        : await options.answer(item);
    },
  );
}

/** The call with the time limit of its request, when that is shorter. */
export function limitedBy(call: KafkaCall, timeoutMs: number): KafkaCall {
  if (timeoutMs <= 0 || timeoutMs >= call.timeoutMs) return call;
  return { ...call, timeoutMs };
}
