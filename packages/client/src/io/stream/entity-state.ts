import { CodedError, messageOf } from "@stratalog/base";
import { MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import { isPromiseLike } from "../../core/json-form.ts";
import { fromPublicOffset, toPublicOffset } from "../../core/public-offset.ts";
import { ChangeGuard, isPlainData, lookalikeOf } from "../change-guard.ts";
import type { EncodedEvents } from "./event-codec.ts";
import type { ReadOptions, ReadResult, Revision, UpdateOptions } from "./stream-types.ts";
import type { Commit, UpdatedEntity } from "./update.ts";

type Folding<Event, State> = Pick<
  UpdateOptions<Event, State>,
  "fold" | "from" | "id" | "signal"
> & {
  readonly initial: State;
};

interface Source<Event> {
  /** Tells the entity from those of other keys and topics. */
  readonly name: string;
  read(options: ReadOptions): Promise<ReadResult<Event>>;
}

/** What a fold has done to a state that the program may pass as `from` again. */
type Fate = { readonly name: string } & (
  | { readonly kind: "restored" | "moved"; readonly revision: Revision }
  | { readonly kind: "unknown" }
);

/** Values of `initial` that a fold has changed, and that could not be restored. */
const changedInitials = new WeakSet<object>();
const fates = new WeakMap<object, Fate>();

/**
 * An entity during an update that brings its own fold, which may change states in place. Changes to
 * plain data are moved to a copy, so that each result keeps the state of its revision. An instance
 * of a class cannot be copied. It moves on, and `fates` remembers how far.
 */
export class EntityState<Event, State> implements UpdatedEntity<Event, State> {
  readonly keptBy: "caller" | undefined;
  readonly topicId = undefined;
  revision: Revision = "none";
  offset = -1;
  hasId: boolean | undefined = false;
  #state: State;
  readonly #source: Source<Event>;
  readonly #folding: Folding<Event, State>;
  /** Whether the state is fit for `revision`. It is not after a fold that cannot be undone. */
  #isSound = true;
  /** The state of `from` and its revision, if it has instances of classes. */
  #borrowed: { readonly state: State; revision: Revision | undefined } | undefined;

  /** Throws INVALID_REQUEST for a `from` without a revision. Call `release` at the end. */
  constructor(source: Source<Event>, folding: Folding<Event, State>) {
    const { initial, from } = folding;
    this.#source = source;
    this.#folding = folding;
    this.#state = initial;
    const revision = from && trueRevision(from, source.name);
    if (from === undefined || revision === undefined) return;
    this.keptBy = "caller";
    this.hasId = undefined;
    this.#moveTo(from.state, revision);
    if (isPlainData(from.state)) return;
    this.#borrowed = { state: from.state, revision };
    // An update through another stream object must not fold into it at the same time.
    fates.set(from.state as object, { name: source.name, kind: "unknown" });
  }

  state(): State {
    return this.#state;
  }

  async readOn(): Promise<void> {
    const { id, signal } = this.#folding;
    if (!this.#isSound) this.#reset();
    const known = this.revision;
    const from = known === "none" ? undefined : known + 1n;
    const { records, events, revision } = await this.#source.read({ from, signal });
    // The kept state is void when the entity was deleted, or its revision is not the log's.
    if (known !== "none" && records.length === 0 && revision !== known) {
      this.#reset();
      return await this.readOn();
    }
    if (known === "none" || events.length < records.length) this.#reset();
    this.#moveTo(events.length === 0 ? this.#state : await this.#fold(events), revision);
    this.offset = records.at(-1)?.position ?? this.offset;
    if (id === undefined) return;
    if (records.some((record) => record.header(MESSAGE_ID_HEADER) === String(id)))
      this.hasId = true;
  }

  async prepare({ stored: events }: EncodedEvents<Event>): Promise<Commit> {
    if (!isPlainData(this.#state) && !(await this.#failsOnLookalike(events))) {
      return async (offset) => this.#moveTo(await this.#fold(events), toPublicOffset(offset));
    }
    // After a failure on a lookalike, the real state decides, since the two may behave differently.
    const state = await this.#fold(events);
    return (offset) => this.#moveTo(state, toPublicOffset(offset));
  }

  /** Lets later updates start from the state of `from` again. */
  release(): void {
    const { state, revision } = this.#borrowed ?? {};
    if (revision === undefined) return;
    fates.set(state as object, { name: this.#source.name, kind: "moved", revision });
  }

  #moveTo(state: State, revision: Revision): void {
    this.#state = state;
    this.#isSound = true;
    this.revision = revision;
    this.offset = revision === "none" ? -1 : Number(revision);
    if (this.#borrowed && this.#borrowed.state === state) this.#borrowed.revision = revision;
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

  /** Tries the fold without touching the state, which a conflict would need again. */
  async #failsOnLookalike(events: readonly Event[]): Promise<boolean> {
    const trial = lookalikeOf({ state: this.#state, events });
    if (trial === undefined) return false;
    const { fold } = this.#folding;
    try {
      for (const event of trial.events) trial.state = await fold(trial.state, event);
      return false;
    } catch (error) {
      // A lookalike lacks private fields, so an error about those says nothing of the events.
      return !/private (member|field|method)|Receiver must be/.test(messageOf(error));
    }
  }

  /**
   * Returns the state after events. Other entities share `initial`, and earlier results share the
   * state, so changes to both are undone before any other code runs, unless the fold is
   * asynchronous.
   */
  async #fold(events: readonly Event[]): Promise<State> {
    const { initial, fold } = this.#folding;
    const before = this.#state;
    const initialGuard = new ChangeGuard(initial);
    const guard = new ChangeGuard(before);
    const sparingInitial = (state: State): State => {
      const moved = initialGuard.moveChanges(state);
      if (moved === undefined && state === initial) changedInitials.add(initial as object);
      return moved === undefined ? state : moved.result;
    };
    const isPlain = isPlainData(before);
    let state = before;
    let isInPlace = false;
    try {
      for (const event of events) {
        const next = fold(state, event);
        state = isPromiseLike(next) ? sparingInitial((await next) as State) : next;
        isInPlace ||= state === before;
      }
    } finally {
      const { isChanged } = guard;
      if (isPlain && isChanged) {
        state = (guard.moveChanges(state) ?? { result: state }).result;
        const { name } = this.#source;
        fates.set(before as object, { name, kind: "restored", revision: this.revision });
      } else if (!isPlain && (isChanged || isInPlace)) {
        this.#isSound = false;
        if (this.#borrowed) this.#borrowed.revision = undefined;
      }
      state = sparingInitial(state);
    }
    return state;
  }
}

/** The revision that the state of `from` really has; undefined if the events have to tell. */
function trueRevision(
  from: { readonly state: unknown; readonly revision: Revision | number },
  name: string,
): Revision | undefined {
  const given =
    from.revision === "none"
      ? from.revision
      : toPublicOffset(fromPublicOffset(from.revision, "from.revision"));
  const fate = fates.get(from.state as object);
  if (fate?.name !== name) return given;
  if (fate.kind === "unknown") return undefined;
  // A program may pair its old object with a new revision, expecting that the fold has changed it.
  if (fate.kind === "restored") return given === fate.revision ? given : undefined;
  if (given === "none" || fate.revision === "none") return given === "none" ? fate.revision : given;
  return given > fate.revision ? given : fate.revision;
}
