import { decodeUtf8, encodeUtf8, messageOf } from "@stratalog/base";
import { isPromiseLike } from "../../core/serdes/json-form.ts";
import type { Serde } from "../../core/serdes/serde.ts";
import { lossInCopy, lossInJson } from "../../states/core/state-loss.ts";

/** A serialized state. JSON stays a string, which saves encoding and decoding it for each command. */
export type PackedState = string | Uint8Array;

/**
 * Begins a state that has undefined fields. Their numbers follow, and then a line of JSON that has
 * null in their place. The whole is not JSON, so that no reader of plain JSON takes those nulls
 * for the state.
 */
const UNDEFINED_AT = "undefined at ";

/** Serializes a state, or says what would be lost. Without a serde it uses plain JSON. */
export function packState<State>(
  state: State,
  serde: Serde<State> | undefined,
): { readonly packed?: PackedState; readonly loss?: string } {
  try {
    if (serde === undefined) {
      if (lossInJson(state) === undefined) return { packed: JSON.stringify(state) };
      const loss = lossInJson(state, { ignoresUndefined: true });
      return loss === undefined ? { packed: packWithUndefined(state) } : { loss };
    }
    const written = synchronous(serde.serialize(state));
    if (written === null) return { loss: "a state that it serializes as null" };
    const packed = typeof written === "string" ? written : new Uint8Array(written);
    const loss = lossInCopy(state, unpackState(packed, serde));
    return loss === undefined ? { packed } : { loss };
  } catch (error) {
    return { loss: `a state on which it throws (${messageOf(error)})` };
  }
}

/** Makes a state that shares nothing with any other. */
export function unpackState<State>(packed: PackedState, serde: Serde<State> | undefined): State {
  if (serde !== undefined) return synchronous(serde.deserialize(bytesOfState(packed)));
  const text = typeof packed === "string" ? packed : decodeUtf8(packed);
  return (text.startsWith(UNDEFINED_AT) ? unpackWithUndefined(text) : JSON.parse(text)) as State;
}

/** Values are numbered in the order of the JSON. */
function packWithUndefined(state: unknown): string {
  const numbers: number[] = [];
  let count = 0;
  const json = JSON.stringify(state, (_key, value: unknown) => {
    if (value === undefined) numbers.push(count);
    count++;
    return value ?? null;
  });
  return `${UNDEFINED_AT}${numbers.join()}\n${json}`;
}

function unpackWithUndefined(text: string): unknown {
  const end = text.indexOf("\n");
  const numbers = new Set(text.slice(UNDEFINED_AT.length, end).split(",").map(Number));
  let count = 0;
  const visit = (value: unknown): unknown => {
    if (numbers.has(count++)) return undefined;
    if (typeof value !== "object" || value === null) return value;
    for (const [key, field] of Object.entries(value)) Reflect.set(value, key, visit(field));
    return value;
  };
  return visit(JSON.parse(text.slice(end)));
}

function synchronous<Result>(result: Result): Result {
  if (!isPromiseLike(result)) return result;
  // The promise is dropped, so its rejection would end the process.
  result.then(undefined, () => {});
  throw new TypeError("the serde of a stream's states must be synchronous");
}

/** Returns a copy, because a serde may decode in place or keep a view of its bytes. */
export function bytesOfState(packed: PackedState): Uint8Array {
  return typeof packed === "string" ? encodeUtf8(packed) : new Uint8Array(packed);
}
