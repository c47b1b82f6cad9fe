import { present } from "@stratalog/base";
import type { EncodedEvents } from "./event-codec.ts";
import { type Folded, revisionAt, type StreamStates } from "./stream-states.ts";
import type { Revision } from "./stream-types.ts";
import type { Commit, UpdatedEntity } from "./update.ts";

/** An entity during an update that uses its stream's fold. Each state that it gives is a new copy. */
export class CachedEntity<Event, State> implements UpdatedEntity<Event, State> {
  readonly keptBy: "stream" | undefined;
  /** Which events are read depends on the caches, so their ids must not decide anything. */
  readonly hasId = undefined;
  readonly #states: StreamStates<Event, State>;
  readonly #key: Uint8Array;
  readonly #signal: AbortSignal | undefined;
  #known: Folded | undefined;
  /** A copy of the state that `state()` has not returned yet. */
  #spare: { readonly state: State } | undefined;

  constructor(states: StreamStates<Event, State>, key: Uint8Array, signal?: AbortSignal) {
    this.#states = states;
    this.#key = key;
    this.#signal = signal;
    this.#known = states.recent(key);
    this.keptBy = this.#known && "stream";
  }

  get revision(): Revision {
    return revisionAt(this.#folded);
  }

  get offset(): number {
    return this.#folded.offset;
  }

  get topicId(): string {
    return this.#folded.topicId;
  }

  state(): State | Promise<State> {
    const spare = this.#spare;
    this.#spare = undefined;
    return spare ? spare.state : this.#states.stateAfter(this.#key, this.#folded, [], this.#signal);
  }

  async readOn(): Promise<void> {
    const loaded = await this.#states.load(this.#key, { signal: this.#signal });
    this.#known = loaded.folded;
    this.#spare = loaded;
  }

  async prepare({ records, stored }: EncodedEvents<Event>): Promise<Commit> {
    const [states, key, before] = [this.#states, this.#key, this.#folded];
    const state = await states.stateAfter(key, before, stored, this.#signal);
    const packed = states.pack(state);
    return (offset) => {
      const firstOffset = offset - records.length + 1;
      this.#known = states.advance(key, before, { packed, firstOffset, offset, records });
      this.#spare = { state };
    };
  }

  get #folded(): Folded {
    return present(this.#known, "a state that was kept or read");
  }
}
