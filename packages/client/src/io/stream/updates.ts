import { CodedError, decodeUtf8, type Random } from "@stratalog/base";
import { MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import { type BackoffLimits, backoffMs } from "../../core/backoff.ts";
import { publicResult } from "../../core/public-result.ts";
import type { Scope } from "../scope.ts";
import { EntityState } from "./entity-state.ts";
import type * as Stream from "./stream-types.ts";

const ATTEMPTS = 100;
/** Writers that lost together must not come back together. */
const CONFLICT_BACKOFF: BackoffLimits = { firstMs: 2, maxMs: 100, factor: 1.5 };

/** What an update needs of its stream. */
interface Store<Event, Input> {
  read(key: Uint8Array, options: Stream.ReadOptions): Promise<Stream.ReadResult<Event>>;
  append(
    key: Uint8Array,
    events: readonly Input[],
    options: Stream.AppendOptions<Input>,
  ): Promise<Appended<Event>>;
  /** Whether the topic's window has a message id for this key. It stores nothing. */
  hasId(key: Uint8Array, id: string, signal: AbortSignal | undefined): Promise<boolean>;
}

/** An append with its events as a reader gets them. */
export interface Appended<Event> extends Stream.AppendResult {
  readonly stored: readonly Event[];
}

interface UpdateContext {
  readonly scope: Scope;
  readonly random: Random;
}

type Command<Event, Input, State> = Stream.UpdateOptions<Event, State, State, Input> & {
  readonly initial: State;
};

/** Runs the updates of a stream. Those of one key take turns, since all but one would conflict. */
export class Updates<Event, Input = Event> {
  readonly #store: Store<Event, Input>;
  readonly #context: UpdateContext;
  /** Settles when the newest update of a key has ended. */
  readonly #newest = new Map<string, Promise<unknown>>();

  constructor(store: Store<Event, Input>, context: UpdateContext) {
    this.#store = store;
    this.#context = context;
  }

  run<State>(
    key: Uint8Array,
    command: Command<Event, Input, State>,
  ): Promise<Stream.UpdateResult<Input, State>> {
    const name = decodeUtf8(key);
    const start = () => new Update(this.#store, this.#context, key, command).run();
    const earlier = this.#newest.get(name);
    const result = earlier
      ? this.#context.scope.race(earlier, command.signal).then(start)
      : start();
    const ended: Promise<unknown> = Promise.allSettled([earlier, result]).then(() => {
      if (this.#newest.get(name) === ended) this.#newest.delete(name);
    });
    this.#newest.set(name, ended);
    return result;
  }

  /** Resolves when the updates that have been called so far have ended. */
  async idle(): Promise<void> {
    await Promise.all(this.#newest.values());
  }
}

/** One command on one entity: read, decide, append, and again after a conflict. */
class Update<Event, Input, State> {
  readonly #store: Store<Event, Input>;
  readonly #context: UpdateContext;
  readonly #key: Uint8Array;
  readonly #command: Command<Event, Input, State>;
  readonly #entity: EntityState<Event, State>;
  /** Whether a record that was read has the command's id. */
  #isKnown = false;

  constructor(
    store: Store<Event, Input>,
    context: UpdateContext,
    key: Uint8Array,
    command: Command<Event, Input, State>,
  ) {
    this.#store = store;
    this.#context = context;
    this.#key = key;
    this.#command = command;
    this.#entity = new EntityState(command);
  }

  async run(): Promise<Stream.UpdateResult<Input, State>> {
    const { scope, random } = this.#context;
    const { attempts = ATTEMPTS, from, signal } = this.#command;
    let events = from === undefined ? undefined : await this.#decideOnKeptState();
    for (let attempt = 1; ; attempt++) {
      if (events === undefined) {
        await this.#readOn();
        events = this.#isKnown ? [] : await this.#decideUnlessRepeat();
      }
      try {
        if (events.length > 0) await this.#append(events);
        return this.#result(this.#isKnown ? [] : events);
      } catch (error) {
        const isConflict = CodedError.is(error) && error.code === "WRONG_EXPECTED_REVISION";
        if (!isConflict || error.outcomeUnknown || attempt >= attempts) throw error;
      }
      events = undefined;
      if (attempt > 1) await scope.sleep(backoffMs(CONFLICT_BACKOFF, attempt - 1, random), signal);
    }
  }

  /**
   * Saves the read, because the append checks the revision. Nothing would check a refusal or a
   * decision to do nothing, so those give undefined, and are made again on the present state.
   */
  async #decideOnKeptState(): Promise<readonly Input[] | undefined> {
    const events = await this.#decide().catch(() => []);
    return events.length > 0 ? events : undefined;
  }

  /**
   * A kept state may already have the command's events, whose id is then in no record that was read.
   * An append would find it out, but a refusal or a decision to do nothing makes none.
   */
  async #decideUnlessRepeat(): Promise<readonly Input[]> {
    const decision = this.#decide();
    const events = await decision.catch(() => []);
    const { id, from, signal } = this.#command;
    if (events.length === 0 && id !== undefined && from !== undefined) {
      this.#isKnown = await this.#store.hasId(this.#key, id, signal);
    }
    if (!this.#isKnown) return await decision;
    // The first call may have been stored after the read.
    await this.#readOn();
    return [];
  }

  async #decide(): Promise<readonly Input[]> {
    const events = (await this.#command.decide(this.#entity.state)) ?? [];
    if (Array.isArray(events)) return events as readonly Input[];
    throw new CodedError("INVALID_REQUEST", "decide must return a list of events, or nothing");
  }

  /** Folds the events after the known revision. */
  async #readOn(): Promise<void> {
    const { id, signal } = this.#command;
    const entity = this.#entity;
    const known = entity.revision;
    const from = known === "none" ? undefined : known + 1n;
    const read = await this.#store.read(this.#key, { from, ...(signal && { signal }) });
    const { records, events, revision } = read;
    // The kept state is void when the entity was deleted, or its revision is not the log's.
    if (known !== "none" && records.length === 0 && revision !== known) {
      entity.reset();
      return await this.#readOn();
    }
    if (known === "none" || events.length < records.length) entity.reset();
    await entity.apply(events, revision);
    if (id === undefined) return;
    this.#isKnown ||= records.some((record) => record.header(MESSAGE_ID_HEADER) === String(id));
  }

  async #append(events: readonly Input[]): Promise<void> {
    const { id, headers, signal } = this.#command;
    const options = { expected: this.#entity.revision, id, headers, ...(signal && { signal }) };
    const { revision, duplicate, stored } = await this.#store.append(this.#key, events, options);
    if (duplicate) {
      await this.#readOn();
      this.#isKnown = true;
      return;
    }
    await this.#entity.apply(stored, revision);
  }

  #result(events: readonly Input[]): Stream.UpdateResult<Input, State> {
    const { state, revision } = this.#entity;
    return publicResult({ state, revision, events, duplicate: this.#isKnown });
  }
}
