import { CodedError } from "@stratalog/base";
import { isPromiseLike } from "../../core/json-form.ts";
import { fromPublicOffset, toPublicOffset } from "../../core/public-offset.ts";
import { ChangeGuard } from "../change-guard.ts";
import type { Revision, UpdateOptions } from "./stream-types.ts";

type Folding<Event, State> = Pick<UpdateOptions<Event, State>, "fold" | "from"> & {
  readonly initial: State;
};

/** Values of `initial` that a fold has changed, and that could not be restored. */
const changedInitials = new WeakSet<object>();

/**
 * By the object given as `from`: the revision that its state has reached. A fold that works in place
 * moves the state on, and a later update with the same object must not fold those events again.
 */
const movedOn = new WeakMap<object, { readonly state: unknown; from: unknown; to: Revision }>();

/** An entity's state during one update. It lets `fold` change the state in place. */
export class EntityState<Event, State> {
  state: State;
  revision: Revision = "none";
  readonly #folding: Folding<Event, State>;

  /** Throws INVALID_REQUEST for a `from` without a revision. */
  constructor(folding: Folding<Event, State>) {
    const { initial, from } = folding;
    this.#folding = folding;
    this.state = from === undefined ? initial : from.state;
    if (from === undefined) return;
    const moved = movedOn.get(from);
    if (moved !== undefined && moved.state === from.state && moved.from === from.revision) {
      this.revision = moved.to;
    } else if (from.revision !== "none") {
      this.revision = toPublicOffset(fromPublicOffset(from.revision, "from.revision"));
    }
  }

  /** Begins again as an entity without events. Throws INVALID_REQUEST if `initial` is not that. */
  reset(): void {
    const { initial } = this.#folding;
    if (changedInitials.has(initial as object)) {
      const message =
        "update: fold has changed this initial state, so it no longer stands for an entity " +
        "without events: make a new one for each call, or let fold return a new state";
      throw new CodedError("INVALID_REQUEST", message);
    }
    this.state = initial;
    this.revision = "none";
  }

  /** Folds the events that lead to a revision. */
  async apply(events: readonly Event[], revision: Revision): Promise<void> {
    const rest = events.values();
    let next = events.length === 0 ? this.state : this.#foldUntilPromise(this.state, rest);
    while (isPromiseLike(next)) next = this.#foldUntilPromise((await next) as State, rest);
    this.state = next;
    this.revision = revision;
    const { from } = this.#folding;
    if (from !== undefined && typeof next === "object" && next === from.state) {
      movedOn.set(from, { state: next, from: from.revision, to: revision });
    }
  }

  /**
   * Other entities share `initial`, so changes to it are undone before any other code runs. Any
   * state may still have parts of it, not only the first.
   */
  #foldUntilPromise(before: State, events: Iterator<Event>): State {
    const { initial, fold } = this.#folding;
    const guard = new ChangeGuard(initial);
    let state = before;
    try {
      for (let event = events.next(); event.done !== true; event = events.next()) {
        state = fold(state, event.value);
        if (isPromiseLike(state)) break;
      }
    } catch (error) {
      guard.moveChanges(undefined);
      throw error;
    }
    // A promise hides its state, so nothing can be moved.
    if (isPromiseLike(state)) return this.#watched(state, guard) as State;
    const moved = guard.moveChanges(state);
    if (moved !== undefined) return moved.result;
    if (state === initial) changedInitials.add(initial as object);
    return state;
  }

  async #watched(promised: PromiseLike<unknown>, guard: ChangeGuard): Promise<unknown> {
    const state = await promised;
    const { initial } = this.#folding;
    if (state === initial && guard.isChanged) changedInitials.add(initial as object);
    return state;
  }
}
