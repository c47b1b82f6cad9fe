import { CodedError } from "@stratalog/base";
import type { OptionSetOf } from "../core/options/option-check.ts";
import { aName, numberFrom, objectWith } from "../core/options/option-kind.ts";
import { serdeFor } from "../core/serdes/per-record.ts";
import { json, type Serde, withExactJson } from "../core/serdes/serde.ts";
import type { ConsumerSettings } from "../groups/consumer-options.ts";
import type { HandlerContext, RunSettings } from "../groups/run-options.ts";

/** The option `states` of {@link Consumer.transform}. */
export interface TransformStatesOptions<State = unknown> {
  /**
   * The compacted topic that stores the states. The SDK creates it. It belongs to one group, and
   * its keys are the JSON of `[key, name]`.
   */
  readonly topic: string;
  /**
   * Converts a state to bytes and back, without promises. Default: `json()`, which here refuses
   * what it would not return as it was, such as a `Date`.
   */
  readonly value?: Serde<State>;
  /**
   * Removes the states of a key that has had no record for longer than this, in milliseconds. It
   * passes as a deadline does, so an outage removes nothing. A key that has a state with a deadline
   * is not idle. Default: states stay until they are deleted.
   */
  readonly idleMs?: number;
}

/** The options of {@link TransformStates.set}. */
export interface SetStateOptions {
  /**
   * Gives the state a deadline, this many milliseconds after the time of the record. The state is
   * then removed, and passed to `onExpiry`. That may happen late, but never early.
   */
  readonly expiresInMs: number;
}

/** What `onExpiry` of {@link Consumer.transform} gets. */
export interface ExpiredState<Key = Uint8Array, State = unknown> {
  /** The key of the state, decoded by the consumer's serde. */
  readonly key: Key;
  /** The name of the state. */
  readonly name: string;
  /** Its last value. */
  readonly state: State;
  /** The deadline, in milliseconds since 1970. */
  readonly timestamp: number;
}

/**
 * The named states of one record's key. Changes count only if the handler succeeds, and are
 * committed together with its results.
 */
export interface TransformStates<State = unknown> {
  /** Returns a copy of a state, so a change to it counts only once you `set` it. */
  get(name: string): State | undefined;
  /**
   * Stores a state as it is now. It may take up to 1 MB, and must not be null. The call also
   * replaces the state's deadline, so without `options` the state has none.
   */
  set(name: string, value: State, options?: SetStateOptions): void;
  /** Removes a state and its deadline, if there is one. */
  delete(name: string): void;
  /** Returns copies of all states of the key, in ascending order of their names. */
  entries(): [name: string, state: State][];
}

/** The second argument of `handler` and `onExpiry` in {@link Consumer.transform}. */
export interface TransformContext<State = unknown> extends HandlerContext {
  /** The states of the record's key. It exists only with the option `states`. */
  readonly states: TransformStates<State>;
}

/** The rules of the option `states`. */
export const STATES_OPTIONS: OptionSetOf<TransformStatesOptions> = {
  owner: "transform, states",
  code: "INVALID_CONFIG",
  rules: {
    topic: { kind: aName, isRequired: true },
    value: { kind: objectWith("a serde", "serialize", "deserialize") },
    idleMs: { kind: numberFrom(1_000, Number.MAX_SAFE_INTEGER) },
  },
};

export function statesSerde({ topic, value = json() }: TransformStatesOptions): Serde<unknown> {
  return withExactJson(serdeFor(value, { topic, headers: [] }));
}

/** Throws INVALID_CONFIG for options with which two handlers could change one state at a time. */
export function statesSettings(
  { topic, idleMs }: TransformStatesOptions,
  consumer: ConsumerSettings,
  { orderBy }: RunSettings,
) {
  const refuse = (problem: string): never => {
    throw new CodedError("INVALID_CONFIG", `transform with states: ${problem}`);
  };
  const inputTopics = [...new Set(consumer.topics)];
  if (orderBy === "none") refuse('orderBy must be "partition" or "key"');
  if (consumer.isUncommitted) refuse("the consumer must not read uncommitted records");
  if (consumer.topicPrefixes.length > 0) refuse("name the topics, instead of topicPrefixes");
  if (inputTopics.includes(topic))
    refuse(`${topic} cannot be both an input and the topic of the states`);
  const { from, rebalanceTimeoutMs } = consumer;
  return { topic, idleMs, inputTopics, from, rebalanceTimeoutMs };
}
