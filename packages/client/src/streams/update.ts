import { CodedError, messageOf } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/record-batch";
import { type BackoffLimits, backoffMs } from "../connection/core/backoff.ts";
import { toPublicOffset } from "../core/public-offset.ts";
import { type SendResult, withPlace } from "../core/send-result.ts";
import {
  conflictError,
  type Expected,
  isConflict,
  isDeletedMeanwhile,
  meets,
} from "./expected-revision.ts";
import type { EncodedEvents } from "./event-codec.ts";
import type { Precedence } from "./precedence.ts";
import type { StreamDependencies } from "./stream-dependencies.ts";
import type { TopicIdentity } from "./stream-states.ts";
import type * as Stream from "./stream-types.ts";

/** The default of `attempts`. */
export const ATTEMPTS = 100;
/** Writers that lost together must not come back together. */
export const CONFLICT_BACKOFF: BackoffLimits = { firstMs: 2, maxMs: 100, factor: 1.5 };

/** An entity's state during one update. */
export interface UpdatedEntity<Event, State> {
  /** Where the state before the first read comes from; undefined if there is none. */
  readonly keptBy: "caller" | "stream" | undefined;
  readonly revision: Stream.Revision;
  /** The offset of the newest record that was seen, or -1. */
  readonly offset: number;
  /** The topic that the state was folded from, if it is known. */
  readonly readIn: TopicIdentity | undefined;
  /** Whether a stored event has the command's id; undefined if only the broker can tell. */
  readonly hasId: boolean | undefined;
  state(): State | Promise<State>;
  /** Folds the events after the known revision. */
  readOn(): Promise<void>;
  /** Folds new events now if it can, and returns the function to call once they are stored. */
  prepare(events: EncodedEvents<Event>): Promise<Commit>;
}

/** Takes the offset of the last event. */
export type Commit = (offset: number) => void | Promise<void>;

/** The checked arguments of `update`. */
export interface Command<Input, State> {
  readonly key: Uint8Array;
  readonly expected: Expected;
  readonly options: Stream.CommandOptions<Input, State>;
}

/** Events that the serde and the fold have accepted. */
interface Decided<Event, Input> {
  readonly events: readonly Input[];
  readonly encoded: EncodedEvents<Event>;
  readonly commit: Commit;
}

/** The events that `decide` has returned. Throws INVALID_REQUEST. */
export function eventsOf<Input>(decision: readonly Input[] | undefined | void): readonly Input[] {
  const events = decision ?? [];
  if (Array.isArray(events)) return events as readonly Input[];
  throw new CodedError("INVALID_REQUEST", "decide must return a list of events, or nothing");
}

/** One command on one entity: read, decide, append, and again after a conflict. */
export class Update<Event, Input, State> {
  readonly #stream: StreamDependencies<Event, Input, State>;
  readonly #command: Command<Input, State>;
  readonly #entity: UpdatedEntity<Event, State>;
  #isDuplicate = false;

  constructor(
    stream: StreamDependencies<Event, Input, State>,
    command: Command<Input, State>,
    entity: UpdatedEntity<Event, State>,
  ) {
    this.#stream = stream;
    this.#command = command;
    this.#entity = entity;
  }

  async run(precedence?: Precedence): Promise<Stream.UpdateResult<Input, State>> {
    const { scope, cluster, topic } = this.#stream;
    const { attempts = ATTEMPTS, signal } = this.#command.options;
    const { keptBy } = this.#entity;
    // A kept state saves the read, because the append checks its revision. Nothing would check a
    // refusal or a decision to do nothing, so those are made again on the present state.
    let decided = keptBy && (await this.#decide().catch(() => undefined));
    // A stale cache must not use up one of the caller's attempts.
    for (let attempt = decided && keptBy === "stream" ? 0 : 1; ; attempt++) {
      try {
        decided ??= await this.#decideOnPresentState();
        return await (decided === undefined ? this.#unchanged() : this.#append(decided));
      } catch (error) {
        // Any other conflict before the append is about `expected`, or was thrown by `decide`.
        const hasLost = decided === undefined ? isDeletedMeanwhile(error) : isConflict(error);
        if (!hasLost || attempt >= attempts) throw error;
      }
      decided = undefined;
      const { random } = cluster.environment;
      if (attempt > 1) await scope.sleep(backoffMs(CONFLICT_BACKOFF, attempt - 1, random), signal);
      if (attempt > 0) await precedence?.claim(topic, [this.#command.key]);
    }
  }

  /** An append finds out that a command is a repeat. One that appends nothing has to ask. */
  async #decideOnPresentState(): Promise<Decided<Event, Input> | undefined> {
    const { key, options } = this.#command;
    const entity = this.#entity;
    await entity.readOn();
    this.#isDuplicate = entity.hasId === true;
    if (this.#isDuplicate) return undefined;
    const decision = this.#decide();
    const decided = await decision.catch(() => undefined);
    if (decided === undefined && options.id !== undefined && entity.hasId === undefined) {
      const original = await this.#stream.appender.findId(key, options.id, options.signal);
      this.#isDuplicate = original !== undefined;
    }
    if (!this.#isDuplicate) return await decision;
    // The first call may have been stored after the read.
    await entity.readOn();
    return undefined;
  }

  async #decide(): Promise<Decided<Event, Input> | undefined> {
    const { key, expected, options } = this.#command;
    const entity = this.#entity;
    if (!meets(entity.revision, expected)) throw conflictError(entity.revision, expected, key);
    const events = eventsOf(await options.decide(await entity.state()));
    if (events.length === 0) return undefined;
    const { id, headers, signal } = options;
    const { appender, scope } = this.#stream;
    scope.check(signal);
    const encoding = appender.encode(key, events, { id, headers });
    const encoded = encoding instanceof Promise ? await scope.race(encoding, signal) : encoding;
    return { events, encoded, commit: await entity.prepare(encoded) };
  }

  async #append({ events, encoded, commit }: Decided<Event, Input>) {
    const { revision, readIn } = this.#entity;
    const condition = { revision: revision === "none" ? revision : Number(revision) };
    const append = { records: encoded.records, condition, origin: readIn?.origin };
    const { signal } = this.#command.options;
    const stored = await this.#stream.appender.appendEncoded(append, { signal });
    this.#isDuplicate = stored.duplicate === true;
    await (this.#isDuplicate ? this.#entity.readOn() : commitStored(commit, Number(stored.offset)));
    return await this.#result(this.#isDuplicate ? [] : events, stored);
  }

  async #unchanged(): Promise<Stream.UpdateResult<Input, State>> {
    const { key, options } = this.#command;
    const { leaders } = await this.#stream.cluster.topic(this.#stream.topic, options.signal);
    return await this.#result([], { partition: partitionOfKey(key, leaders.length) });
  }

  async #result(events: readonly Input[], place: Pick<SendResult, "partition" | "origin">) {
    const { revision, offset, readIn } = this.#entity;
    const [{ partition }, { origin }] = [place, readIn ?? place];
    return withPlace(
      { state: await this.#entity.state(), revision, events, duplicate: this.#isDuplicate },
      { topic: this.#stream.topic, partition, offset: toPublicOffset(offset), origin },
    );
  }
}

/** A fold's own error would look like a refusal of the command, although its events are stored. */
async function commitStored(commit: Commit, revision: number): Promise<void> {
  try {
    await commit(revision);
  } catch (cause) {
    const message =
      `update: the events are stored, but fold then threw (${messageOf(cause)}); ` +
      "do not repeat the command, and correct the fold so that it accepts them";
    const details = { stored: true, revision };
    throw new CodedError("INVALID_REQUEST", message, { cause, details, outcomeUnknown: true });
  }
}
