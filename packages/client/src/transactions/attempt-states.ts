import { CodedError, messageOf } from "@stratalog/base";
import { type EncodedField, encodeField } from "../produce/field-encoding.ts";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import { type Serde, textReaderOf } from "../core/serdes/serde.ts";
import type { HandlerContext } from "../groups/run-options.ts";
import type { KeyDraft } from "./core/key-draft.ts";
import { valueOf } from "./core/stored-key.ts";
import { STATE_BYTES_MAX, storedValueOf } from "./state-records.ts";
import type { SetStateOptions, TransformContext, TransformStates } from "./states-options.ts";
import { excuse } from "./transform-handler.ts";

/** An ASCII string equals its stored form, so it needs no conversion through a buffer. */
const ASCII = /^[ -~]*$/;
/** About 30 years. A larger number is most likely a date, passed in place of a duration. */
const EXPIRES_IN_MS_MAX = 1e12;

const encodeText = (text: string): string | Uint8Array =>
  ASCII.test(text) ? text : Buffer.from(text);

/** Leaves the signal alone until a handler asks, because it is created on first use. */
export class StatefulContext<State> implements TransformContext<State> {
  readonly attempt: number;
  readonly states: TransformStates<State>;
  readonly #call: HandlerContext;

  constructor(call: HandlerContext, states: TransformStates<State>) {
    this.attempt = call.attempt;
    this.states = states;
    this.#call = call;
  }

  get signal(): AbortSignal {
    return this.#call.signal;
  }
}

/** The states of a key during one call of a handler or of `onExpiry`. */
export class AttemptStates<State> implements TransformStates<State> {
  /** Set when the call has ended. */
  isOver = false;
  readonly #draft: KeyDraft;
  readonly #serde: Serde<State>;

  constructor(draft: KeyDraft, serde: Serde<State>) {
    this.#draft = draft;
    this.#serde = serde;
  }

  get(name: string): State | undefined {
    this.#check(name);
    const stored = this.#draft.get(name);
    if (stored === undefined) return undefined;
    return decodeState(this.#serde, { key: this.#draft.key, name, value: valueOf(stored) });
  }

  set(name: string, value: State, options?: SetStateOptions): void {
    this.#check(name);
    const bytes = encodeState(this.#serde, value);
    if (bytes === null) throw misuse("a state cannot be null or undefined: use states.delete");
    if (bytes instanceof Promise) throw notSynchronous(bytes);
    if (bytes.length + 3 * (name.length + this.#draft.key.length) > STATE_BYTES_MAX) {
      const message = `a state with its key and name may have at most ${STATE_BYTES_MAX} bytes`;
      throw new CodedError("MESSAGE_TOO_LARGE", message);
    }
    const stored = typeof bytes === "string" ? bytes : storedValueOf(bytes);
    this.#draft.set(name, stored, options === undefined ? undefined : durationOf(options));
  }

  delete(name: string): void {
    this.#check(name);
    this.#draft.delete(name);
  }

  entries(): [name: string, state: State][] {
    this.#check("");
    return this.#draft.names().map((name) => [name, this.get(name) as State]);
  }

  #check(name: unknown): void {
    if (this.isOver)
      throw misuse("states were used after their handler had ended: await their use");
    if (typeof name !== "string") throw misuse("the name of a state must be a string");
  }
}

/** A type that JSON changes is the program's mistake, and would make every record a dead letter. */
function encodeState<State>(serde: Serde<State>, value: State): EncodedField | string {
  try {
    return encodeField(value, serde, encodeText);
  } catch (error) {
    throw CodedError.is(error) && error.details["isChangedByJson"] ? excuse(error) : error;
  }
}

/** Each call decodes the bytes, so a state reads as it will after a restart. */
export function decodeState<State>(
  serde: Serde<State>,
  stored: { readonly key: string; readonly name: string; readonly value: string },
): State {
  const { value } = stored;
  let state: State;
  try {
    const fromText = textReaderOf(serde);
    state =
      fromText !== undefined && ASCII.test(value)
        ? fromText(value)
        : serde.deserialize(Buffer.from(value, "latin1"));
  } catch (cause) {
    const which = `the state ${JSON.stringify(stored.name)} of key ${JSON.stringify(stored.key)}`;
    const message = `${which} cannot be read: ${messageOf(cause)}`;
    throw excuse(new CodedError("SERDE_FAILED", message, { cause }));
  }
  if (isPromiseLike(state)) throw notSynchronous(state);
  return state;
}

/** A misspelled or undefined option would leave the state without its deadline. */
function durationOf(options: SetStateOptions): number {
  const names = Object.keys(Object(options) as object);
  if (names.length !== 1 || names[0] !== "expiresInMs") {
    throw misuse("the third argument of states.set must be { expiresInMs }, or left out");
  }
  const { expiresInMs: ms } = options;
  if (typeof ms === "number" && ms > 0 && ms <= EXPIRES_IN_MS_MAX) return Math.ceil(ms);
  throw misuse(`expiresInMs must be a duration from 1 to ${EXPIRES_IN_MS_MAX}, not ${String(ms)}`);
}

function misuse(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}

function notSynchronous(result: PromiseLike<unknown>): CodedError {
  void Promise.allSettled([result]);
  return new CodedError("SERDE_FAILED", "the serde of states must not return a promise");
}
