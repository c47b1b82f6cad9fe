import { CodedError, decodeUtf8, type Random } from "@stratalog/base";
import { MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import { type BackoffLimits, backoffMs } from "../../core/backoff.ts";
import { fromPublicOffset, toPublicOffset } from "../../core/public-offset.ts";
import { publicResult } from "../../core/public-result.ts";
import type { Scope } from "../scope.ts";
import type * as Stream from "./stream-types.ts";

const ATTEMPTS = 100;
/** Writers that lost together must not come back together. */
const CONFLICT_BACKOFF: BackoffLimits = { firstMs: 2, maxMs: 100, factor: 1.5 };

/** What an update needs of its stream. */
interface Store<Event> {
  read(key: Uint8Array, options: Stream.ReadOptions): Promise<Stream.ReadResult<Event>>;
  append(
    key: Uint8Array,
    events: readonly Event[],
    options: Stream.AppendOptions<Event>,
  ): Promise<Stream.AppendResult>;
}

interface UpdateContext {
  readonly scope: Scope;
  readonly random: Random;
}

type Command<Event, State> = Stream.UpdateOptions<Event, State> & { readonly initial: State };

/** Runs the updates of a stream. Those of one key take turns, since all but one would conflict. */
export class Updates<Event> {
  readonly #store: Store<Event>;
  readonly #context: UpdateContext;
  /** Settles when the newest update of a key has ended. */
  readonly #newest = new Map<string, Promise<unknown>>();

  constructor(store: Store<Event>, context: UpdateContext) {
    this.#store = store;
    this.#context = context;
  }

  run<State>(
    key: Uint8Array,
    command: Command<Event, State>,
  ): Promise<Stream.UpdateResult<Event, State>> {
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
class Update<Event, State> {
  readonly #store: Store<Event>;
  readonly #context: UpdateContext;
  readonly #key: Uint8Array;
  readonly #command: Command<Event, State>;
  #state: State;
  #revision: Stream.Revision = "none";
  /** Whether a record that was read has the command's id. */
  #isKnown = false;

  constructor(
    store: Store<Event>,
    context: UpdateContext,
    key: Uint8Array,
    command: Command<Event, State>,
  ) {
    this.#store = store;
    this.#context = context;
    this.#key = key;
    this.#command = command;
    const { from = { state: command.initial, revision: "none" } } = command;
    this.#state = from.state;
    if (from.revision === "none") return;
    this.#revision = toPublicOffset(fromPublicOffset(from.revision, "from.revision"));
  }

  async run(): Promise<Stream.UpdateResult<Event, State>> {
    const { scope, random } = this.#context;
    const { attempts = ATTEMPTS, from, signal } = this.#command;
    let events = from === undefined ? undefined : await this.#decideOnKeptState();
    for (let attempt = 1; ; attempt++) {
      if (events === undefined) {
        await this.#readOn();
        events = this.#isKnown ? [] : await this.#decide();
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
  async #decideOnKeptState(): Promise<readonly Event[] | undefined> {
    const events = await this.#decide().catch(() => []);
    return events.length > 0 ? events : undefined;
  }

  async #decide(): Promise<readonly Event[]> {
    const events = (await this.#command.decide(this.#state)) ?? [];
    if (Array.isArray(events)) return events as readonly Event[];
    throw new CodedError("INVALID_REQUEST", "decide returns a list of events, or nothing");
  }

  /** Folds the events after the known revision. */
  async #readOn(): Promise<void> {
    const { initial, fold, id, signal } = this.#command;
    const known = this.#revision;
    const from = known === "none" ? undefined : known + 1n;
    const read = await this.#store.read(this.#key, { from, ...(signal && { signal }) });
    const { records, events, revision } = read;
    // The kept state is void when the entity was deleted, or its revision is not the log's.
    if (known !== "none" && records.length === 0 && revision !== known) {
      this.#revision = "none";
      return await this.#readOn();
    }
    const isAnew = known === "none" || events.length < records.length;
    this.#state = events.reduce(
      (state, event) => fold(state, event),
      isAnew ? initial : this.#state,
    );
    this.#revision = revision;
    if (id === undefined) return;
    this.#isKnown ||= records.some((record) => record.header(MESSAGE_ID_HEADER) === String(id));
  }

  async #append(events: readonly Event[]): Promise<void> {
    const { fold, id, headers, signal } = this.#command;
    const options = { expected: this.#revision, id, headers, ...(signal && { signal }) };
    const { revision, duplicate } = await this.#store.append(this.#key, events, options);
    if (duplicate) {
      await this.#readOn();
      this.#isKnown = true;
      return;
    }
    this.#state = events.reduce((state, event) => fold(state, event), this.#state);
    this.#revision = revision;
  }

  #result(events: readonly Event[]): Stream.UpdateResult<Event, State> {
    const duplicate = this.#isKnown;
    return publicResult({ state: this.#state, revision: this.#revision, events, duplicate });
  }
}
