import { CodedError } from "@stratalog/base";
import { MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import { originIn } from "../core/origin.ts";
import { toPublicOffset } from "../core/public-offset.ts";
import { ChangeGuard } from "../states/change-guard.ts";
import type { EncodedEvents } from "./event-codec.ts";
import { lastOffsetAt } from "./expected-revision.ts";
import { discardedState } from "./state-folder.ts";
import type { TopicIdentity } from "./stream-states.ts";
import type { ReadResult, Revision, UpdateOptions } from "./stream-types.ts";
import type { Commit, UpdatedEntity } from "./update.ts";

type Folding<Event, State> = Pick<UpdateOptions<Event, State>, "fold" | "from" | "id"> & {
  readonly initial: State;
};

interface Source<Event> {
  /** Tells the entity from those of other keys and topics. */
  readonly name: string;
  readonly topic: TopicIdentity;
  readAfter(revision: Revision): Promise<ReadResult<Event> & { readonly topic: TopicIdentity }>;
}

/**
 * The true revision of each state that a fold has changed in place, since a program may pass it as
 * `from` again. It is missing if the state has only some of the changes.
 */
const changedStates = new WeakMap<object, { name: string; revision?: Revision }>();
/** The states that running updates have taken from `from`, with the names of their entities. */
const inUse = new WeakMap<object, string>();
/** Values of `initial` that a fold has changed, and that could not be restored. */
const changedInitials = new WeakSet<object>();

/**
 * An entity during an update that brings its own fold, which may work in place. Changes to plain
 * data can be undone, so it gets new events before they are stored. Other states get them after.
 */
export class EntityState<Event, State> implements UpdatedEntity<Event, State> {
  readonly keptBy: "caller" | undefined;
  readIn: TopicIdentity | undefined;
  revision: Revision = "none";
  offset = -1;
  hasId: boolean | undefined = false;
  #state: State;
  readonly #source: Source<Event>;
  readonly #folding: Folding<Event, State>;

  /** Throws INVALID_REQUEST for a `from` without a revision. Call `release` at the end. */
  constructor(source: Source<Event>, folding: Folding<Event, State>) {
    const [{ name, topic }, { initial, from }] = [source, folding];
    this.#source = source;
    this.#folding = folding;
    this.#state = initial;
    if (from === undefined || (originIn(from) ?? topic.origin) !== topic.origin) return;
    const revision = trueRevision(from.state as object, from.revision, name);
    if (revision === undefined) return;
    this.keptBy = "caller";
    this.hasId = undefined;
    if (from.origin === topic.origin) this.readIn = topic;
    this.#moveTo(from.state, revision);
    inUse.set(Object(from.state) as object, name);
  }

  state(): State {
    return this.#state;
  }

  async readOn(): Promise<void> {
    const known = this.revision;
    const { records, events, revision, topic } = await this.#source.readAfter(known);
    const isRecreated = (this.readIn ?? topic).origin !== topic.origin;
    this.readIn = topic;
    // The state is also void when the entity was deleted, or its revision is not the log's.
    if (known !== "none" && (isRecreated || (records.length === 0 && revision !== known))) {
      this.#reset();
      return await this.readOn();
    }
    if (known === "none" || events.length < records.length) this.#reset();
    this.#moveTo(events.length === 0 ? this.#state : await this.#fold(events, revision), revision);
    this.offset = records.at(-1)?.position ?? this.offset;
    const { id } = this.#folding;
    if (id === undefined) return;
    if (records.some((one) => one.header(MESSAGE_ID_HEADER) === String(id))) this.hasId = true;
  }

  async prepare({ stored: events }: EncodedEvents<Event>): Promise<Commit> {
    const guard = new ChangeGuard(this.#state);
    if (guard.isPlain) {
      const state = await this.#fold(events, this.revision, guard);
      return (offset) => this.#moveTo(state, toPublicOffset(offset));
    }
    return async (offset) => {
      const revision = toPublicOffset(offset);
      this.#moveTo(await this.#fold(events, revision, guard), revision);
    };
  }

  release(): void {
    if (this.keptBy) inUse.delete(this.#folding.from?.state as object);
  }

  #moveTo(state: State, revision: Revision): void {
    this.#state = state;
    this.revision = revision;
    this.offset = revision === "none" ? -1 : Number(revision);
  }

  /** Begins again as an entity without events. Throws INVALID_REQUEST if `initial` is not that. */
  #reset(): void {
    const { initial } = this.#folding;
    if (changedInitials.has(initial as object)) {
      const message =
        "update: fold has changed this initial state, so it no longer stands for an entity " +
        "without events: make a new one for each call, or let fold return a new state";
      throw new CodedError("INVALID_REQUEST", message);
    }
    this.#moveTo(initial, "none");
  }

  /**
   * Returns the state after events. Other entities share `initial`, and earlier results share the
   * state, so plain data in both is restored. Any other state moves on to `revision`.
   */
  async #fold(events: readonly Event[], revision: Revision, guard = new ChangeGuard(this.#state)) {
    const { initial, fold } = this.#folding;
    const { name } = this.#source;
    const before = this.#state as State & object;
    const initialGuard = guard.isPlain && before === initial ? guard : new ChangeGuard(initial);
    const restoreInitial = (state: State): State => {
      const { result, changes } = initialGuard.moveChanges(state);
      if (changes === "left" && state === initial) changedInitials.add(initial as object);
      return result;
    };
    let state: State = before;
    let isInPlace = false;
    try {
      for (const event of events) {
        const next = fold(state, event);
        state = isPromiseLike(next) ? restoreInitial((await next) as State) : next;
        if (state === undefined && initial !== undefined) throw discardedState(event);
        isInPlace ||= state === before;
      }
    } finally {
      if (guard.isPlain) {
        const { result, changes } = guard.moveChanges(state);
        if (changes === "moved") changedStates.set(before, { name, revision: this.revision });
        state = result;
      } else if (isInPlace || guard.isChanged) changedStates.set(before, { name });
      if (initialGuard !== guard) state = restoreInitial(state);
    }
    if (!guard.isPlain && state === before) changedStates.set(before, { name, revision });
    return state;
  }
}

/** The revision that the state of `from` really has; undefined if the events have to tell. */
function trueRevision(state: object, claimed: Revision | number, name: string) {
  const offset = lastOffsetAt(claimed, "from.revision");
  const given = offset < 0 ? "none" : toPublicOffset(offset);
  // Two stream objects must not fold into one instance at the same time.
  if (inUse.get(state) === name && !new ChangeGuard(state).isPlain) return undefined;
  const known = changedStates.get(state);
  if (known?.name !== name) return given;
  if (known.revision === undefined || offset <= lastOffsetAt(known.revision)) return known.revision;
  // The program has advanced an instance itself, or wrongly expects that plain data has changed.
  return new ChangeGuard(state).isPlain ? undefined : given;
}
