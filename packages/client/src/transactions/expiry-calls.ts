import { CodedError, messageOf } from "@stratalog/base";
import type { Deserializer, Serde } from "../core/serdes/serde.ts";
import { serdeFor } from "../core/serdes/per-record.ts";
import type { HandlerContext } from "../groups/run-options.ts";
import { AttemptStates, decodeState, StatefulContext } from "./attempt-states.ts";
import type { KeyDraft } from "./core/key-draft.ts";
import type { EncodedOutput, OutputEncoder } from "./output-encoder.ts";
import { keyBytesOf } from "./state-records.ts";
import type { ExpiredState, TransformContext } from "./states-options.ts";

/** The application's function of that name. */
export type OnExpiry = (expired: ExpiredState<unknown>, context: TransformContext) => unknown;

interface ExpiryDependencies {
  readonly onExpiry: OnExpiry | undefined;
  /** The consumer's serde for keys, and the input that it is asked for. */
  readonly keys: { readonly serde: Deserializer<unknown> | undefined; readonly topic: string };
  readonly serde: Serde<unknown>;
  readonly encoder: OutputEncoder;
}

/** Calls the application's `onExpiry`, whether a record or the clock has made states expire. */
export class ExpiryCalls {
  readonly #deps: ExpiryDependencies;

  constructor(deps: ExpiryDependencies) {
    this.#deps = deps;
  }

  /** Resolves with the results for the states of `draft.expire`. */
  async expire(
    draft: KeyDraft,
    call: HandlerContext,
    timeMs: number,
    dueByMs?: number,
  ): Promise<readonly EncodedOutput[]> {
    const { onExpiry, serde, encoder } = this.#deps;
    const outputs: EncodedOutput[] = [];
    for (const [name, { value, atMs }] of draft.expire(timeMs, dueByMs)) {
      if (onExpiry === undefined) continue;
      const state = decodeState(serde, { key: draft.key, name, value });
      const expired = { key: this.#decodeKey(draft.key), name, state, timestamp: atMs };
      const states = new AttemptStates(draft, serde);
      let result: unknown;
      try {
        result = await onExpiry(expired, new StatefulContext(call, states));
      } finally {
        states.isOver = true;
      }
      for (const output of await encoder.encode(result, atMs)) outputs.push(output);
    }
    return outputs;
  }

  #decodeKey(key: string): unknown {
    const { serde, topic } = this.#deps.keys;
    const bytes = keyBytesOf(key);
    if (serde === undefined) return bytes;
    try {
      return serdeFor(serde, { topic, headers: [] }).deserialize(bytes);
    } catch (cause) {
      const message = `the key ${JSON.stringify(key)} cannot be read: ${messageOf(cause)}`;
      throw new CodedError("SERDE_FAILED", message, { cause });
    }
  }
}
