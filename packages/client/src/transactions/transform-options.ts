import { CodedError } from "@stratalog/base";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { OptionSetOf } from "../core/options/option-check.ts";
import { aFunction, numberFrom, objectWith } from "../core/options/option-kind.ts";
import type { Uninferred } from "../core/uninferred.ts";
import type { ConsumerSettings } from "../groups/consumer-options.ts";
import { RUN_OPTIONS, type RunOptions } from "../groups/run-options.ts";
import { outsideProducer, type ProducerOptions } from "../produce/producer-options.ts";
import type { ProducerRecord } from "../produce/producer-record.ts";
import {
  type ExpiredState,
  STATES_OPTIONS,
  type TransformContext,
  type TransformStatesOptions,
} from "./states-options.ts";
import { TRANSACTION_TIMEOUT_MS } from "./transaction-runner.ts";

/** What a `transform` handler returns: a list of records, one record, or nothing. */
export type TransformResult<Key = unknown, Value = unknown> =
  readonly ProducerRecord<Key, Value>[] | ProducerRecord<Key, Value> | null | undefined | void;

/** Options of `consumer.transform`. */
export interface TransformOptions<
  Key = Uint8Array,
  Value = Uint8Array,
  OutKey = unknown,
  OutValue = unknown,
  Null extends null = null,
  ValueInput = OutValue,
  KeyInput = OutKey,
  State = unknown,
> extends Omit<RunOptions<Key, Value>, "handler"> {
  /**
   * Returns the records to send for one input record. It may be called more than once for the same
   * record, but only one result is committed.
   */
  readonly handler: (
    record: ConsumedRecord<Key, Value, Null>,
    context: TransformContext<State>,
  ) =>
    | TransformResult<Uninferred<KeyInput>, Uninferred<ValueInput>>
    | PromiseLike<TransformResult<Uninferred<KeyInput>, Uninferred<ValueInput>>>;
  /**
   * The time between commits while there are more records to read, in milliseconds. Default: 100.
   */
  readonly commitIntervalMs?: number;
  /** The options of the producer that sends the results, such as serdes and `transactionalId`. */
  readonly producer?: ProducerOptions<OutKey, OutValue>;
  /** Gives the handler states for each key, which are committed together with its results. */
  readonly states?: TransformStatesOptions<State>;
  /**
   * Called when the deadline of a state has passed, and the state is removed. Its results and its
   * changes of the key's states are committed exactly once. `retry`, `timeoutMs` and `concurrency`
   * apply to it too, but if it fails permanently, the transform ends.
   */
  readonly onExpiry?: (
    expired: ExpiredState<Key, State>,
    context: TransformContext<State>,
  ) =>
    | TransformResult<Uninferred<KeyInput>, Uninferred<ValueInput>>
    | PromiseLike<TransformResult<Uninferred<KeyInput>, Uninferred<ValueInput>>>;
}

const COMMIT_INTERVAL_MS = 100;

/** The rules of the options. */
export const TRANSFORM_OPTIONS: OptionSetOf<TransformOptions> = {
  owner: "transform",
  code: "INVALID_CONFIG",
  rules: {
    ...RUN_OPTIONS.rules,
    commitIntervalMs: { kind: numberFrom(0, 3_600_000) },
    producer: { kind: objectWith("an object") },
    states: { kind: objectWith("an object"), parts: STATES_OPTIONS },
    onExpiry: { kind: aFunction },
  },
  mistakes: outsideProducer(),
};

/** The interval of commits. Throws INVALID_CONFIG for options that contradict exactly once. */
export function checkTransform(
  options: {
    readonly commitIntervalMs?: number;
    readonly producer: ProducerOptions;
    readonly states?: unknown;
    readonly onExpiry?: unknown;
  },
  consumer: ConsumerSettings,
): number {
  const timeoutMs = options.producer.transactionTimeoutMs ?? TRANSACTION_TIMEOUT_MS;
  const { commitIntervalMs = Math.min(COMMIT_INTERVAL_MS, timeoutMs / 2) } = options;
  const refuse = (problem: string): never => {
    throw new CodedError("INVALID_CONFIG", `transform: ${problem}`);
  };
  if (consumer.assign !== undefined) refuse("the consumer needs group and topics, not assign");
  if (consumer.commit === "before") refuse('the consumer must not have commit: "before"');
  if (options.onExpiry && !options.states) refuse("onExpiry needs the option states");
  if (commitIntervalMs > timeoutMs / 2) {
    refuse(`commitIntervalMs must be at most half of transactionTimeoutMs, ${timeoutMs}`);
  }
  return commitIntervalMs;
}
