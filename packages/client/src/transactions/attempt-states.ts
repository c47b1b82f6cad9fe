import { CodedError, messageOf } from "@stratalog/base";
import { encodeField } from "../produce/field-encoding.ts";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import { type Serde, textReaderOf } from "../core/serdes/serde.ts";
import type { StateChanges, StateTable } from "./core/state-table.ts";
import { STATE_BYTES_MAX, storedValueOf } from "./state-records.ts";
import type { TransformStates } from "./states-options.ts";

/** An ASCII string equals its stored form, so it needs no conversion through a buffer. */
const ASCII = /^[ -~]*$/;

const encodeText = (text: string): string | Uint8Array =>
  ASCII.test(text) ? text : Buffer.from(text);

/** The states of a key during one call of a handler. Its changes count only if that call succeeds. */
export class AttemptStates<State> implements TransformStates<State> {
  /** Those of the key's earlier records that are still pending, and its own. */
  changes: StateChanges | undefined;
  /** Set when the handler has ended. */
  isOver = false;
  readonly #table: StateTable;
  readonly #key: string;
  readonly #serde: Serde<State>;

  constructor(table: StateTable, key: string, serde: Serde<State>) {
    this.#table = table;
    this.#key = key;
    this.#serde = serde;
    const pending = table.pendingOf(key);
    this.changes = pending && new Map(pending);
  }

  get(name: string): State | undefined {
    this.#check(name);
    const changed = this.changes?.get(name);
    const stored = changed === undefined ? this.#table.get(this.#key, name) : changed;
    return stored === undefined || stored === null ? undefined : this.#read(name, stored);
  }

  set(name: string, value: State): void {
    this.#check(name);
    const bytes = encodeField(value, this.#serde, encodeText);
    if (bytes === null) throw misuse("a state cannot be null or undefined: use states.delete");
    if (bytes instanceof Promise) throw notSynchronous(bytes);
    if (bytes.length + 3 * (name.length + this.#key.length) > STATE_BYTES_MAX) {
      const message = `a state with its key and name may have at most ${STATE_BYTES_MAX} bytes`;
      throw new CodedError("MESSAGE_TOO_LARGE", message);
    }
    const stored = typeof bytes === "string" ? bytes : storedValueOf(bytes);
    (this.changes ??= new Map()).set(name, stored);
  }

  delete(name: string): void {
    this.#check(name);
    (this.changes ??= new Map()).set(name, null);
  }

  entries(): [name: string, state: State][] {
    this.#check("");
    return this.#table
      .names(this.#key, this.changes)
      .map((name) => [name, this.get(name) as State]);
  }

  /** Each call decodes the bytes, so a state reads as it will after a restart. */
  #read(name: string, stored: string): State {
    let state: State;
    try {
      const fromText = textReaderOf(this.#serde);
      state =
        fromText !== undefined && ASCII.test(stored)
          ? fromText(stored)
          : this.#serde.deserialize(Buffer.from(stored, "latin1"));
    } catch (cause) {
      const message = `the state ${JSON.stringify(name)} cannot be read: ${messageOf(cause)}`;
      throw new CodedError("SERDE_FAILED", message, { cause });
    }
    if (isPromiseLike(state)) throw notSynchronous(state);
    return state;
  }

  #check(name: unknown): void {
    if (this.isOver)
      throw misuse("states were used after their handler had ended: await their use");
    if (typeof name !== "string") throw misuse("the name of a state must be a string");
  }
}

function misuse(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}

function notSynchronous(result: PromiseLike<unknown>): CodedError {
  void Promise.allSettled([result]);
  return new CodedError("SERDE_FAILED", "the serde of states must not return a promise");
}
