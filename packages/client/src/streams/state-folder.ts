import { CodedError, type Logger, present } from "@stratalog/base";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import { type PackedState, packState, unpackState } from "./core/state-codec.ts";
import type { EventMetadata, MetadataStateOptions, StateOptions } from "./stream-types.ts";

/** The options of a stream that has a fold. */
export type FoldingOptions<Event, State> = Omit<
  MetadataStateOptions<Event, State>,
  "withMetadata"
> & {
  readonly topic: string;
  readonly withMetadata?: boolean | undefined;
};

/** The error for a fold that returns undefined, although its initial state is something else. */
export function discardedState(event: unknown): CodedError {
  const { type } = Object(event) as { type?: unknown };
  const which = typeof type === "string" ? `an event of type "${type}"` : "an event";
  const message =
    `fold returned undefined for ${which}, which would discard the entity's state: return the ` +
    "state also for events that do not change it, or null for an empty state";
  return new CodedError("INVALID_CONFIG", message);
}

/** Calls a stream's `initial`, its `fold` and the serde of its states. */
export class StateFolder<Event, State> {
  readonly #options: FoldingOptions<Event, State>;
  readonly #logger: Logger;
  #hasWarnedOfLoss = false;

  constructor(options: FoldingOptions<Event, State>, logger: Logger) {
    this.#options = options;
    this.#logger = logger;
  }

  /** `describe` returns the metadata of each event, and is called only if the fold wants that. */
  async fold(
    before: State,
    events: readonly Event[],
    describe: () => readonly EventMetadata[],
  ): Promise<State> {
    const options = this.#options;
    const metadata = options.withMetadata === true ? describe() : undefined;
    // Any other fold gets exactly two arguments, since it may have its own use for a third.
    const plain = options as unknown as StateOptions<Event, State>;
    let state = before;
    let at = 0;
    for (const event of events) {
      const next = metadata
        ? options.fold(state, event, present(metadata[at++], "an event's metadata"))
        : plain.fold(state, event);
      state = (isPromiseLike(next) ? await next : next) as State;
      if (state === undefined && this.initial() !== undefined) throw discardedState(event);
    }
    return state;
  }

  /** Copies the initial state where it can, because `initial` may give one object to all entities. */
  initial(): State {
    const { initial, state: serde } = this.#options;
    const isFunction = typeof initial === "function";
    const state = isFunction ? initial() : (initial as State);
    if (typeof state !== "object" || state === null) return state;
    const { packed } = packState<State>(state, serde);
    if (packed !== undefined) return this.unpack(packed);
    if (isFunction && !isPromiseLike(state)) return state;
    const message = "stream: initial must be a synchronous function that returns a new state";
    throw new CodedError("INVALID_CONFIG", message);
  }

  /** Serializes a state. Returns undefined, with a warning, if it would come back changed. */
  pack(state: State): PackedState | undefined {
    const { topic, state: serde } = this.#options;
    const { packed, loss } = packState(state, serde);
    // The text names fields, which may differ for each entity, so `warnOnce` alone is not enough.
    if (loss === undefined || this.#hasWarnedOfLoss) return packed;
    this.#hasWarnedOfLoss = true;
    const text =
      `a state of the stream ${topic} is not cached, because ${serde ? "its serde" : "JSON"} ` +
      `does not restore ${loss}: use plain data, or pass a serde that restores it as "state"`;
    warnOnce(this.#logger, { topic }, text);
    return undefined;
  }

  unpack(packed: PackedState): State {
    return unpackState(packed, this.#options.state);
  }
}
