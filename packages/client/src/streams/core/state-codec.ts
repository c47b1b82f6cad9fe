import { decodeUtf8, encodeUtf8, messageOf } from "@stratalog/base";
import { isPromiseLike } from "../../core/serdes/json-form.ts";
import type { Serde } from "../../core/serdes/serde.ts";
import { lossInCopy, lossInJson } from "../../states/core/state-loss.ts";

/** A serialized state. JSON stays a string, which saves encoding and decoding it for each command. */
export type PackedState = string | Uint8Array;

/** Serializes a state, or says what would be lost. Without a serde it uses plain JSON. */
export function packState<State>(
  state: State,
  serde: Serde<State> | undefined,
): { readonly packed?: PackedState; readonly loss?: string } {
  try {
    if (serde === undefined) {
      const loss = lossInJson(state);
      return loss === undefined ? { packed: JSON.stringify(state) } : { loss };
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
  return JSON.parse(typeof packed === "string" ? packed : decodeUtf8(packed)) as State;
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
