import { CodedError, present } from "@stratalog/base";
import { takeOptions } from "../core/options/option-check.ts";
import { refuseFurtherOptions } from "../core/options/call-options.ts";
import type { Cluster } from "../connection/cluster.ts";
import { handled } from "../produce/field-encoding.ts";
import { appendOf, expectedOf } from "./append-request.ts";
import { asErasureMark, checkEverStored } from "./erasure-mark.ts";
import type { EncodedEvents } from "./event-codec.ts";
import { stricterOf, conflictError, type Expected } from "./expected-revision.ts";
import type { Precedence } from "./precedence.ts";
import { streamKey } from "../fetch/read-key.ts";
import { TX_APPEND_OPTIONS, TX_DELETE_OPTIONS, TX_UPDATE_OPTIONS } from "./stream-options.ts";
import { type StreamDependencies, statesOf } from "./stream-dependencies.ts";
import type { Folded, Step, StreamStates, TopicIdentity } from "./stream-states.ts";
import type { StreamTransaction } from "./stream-transaction-types.ts";
import type { AppendOptions, CommandOptions, DeleteOptions, StreamKey } from "./stream-types.ts";
import { keyName, KeyedMutex } from "./keyed-mutex.ts";
import { eventsOf } from "./update.ts";

type Records = EncodedEvents<unknown>["records"];

/** What a stream's fold has made of an entity, with the first `count` of its new records. */
interface Reading extends Step<unknown> {
  readonly count: number;
}

/** An entity in a transaction. */
export interface DraftEntity {
  readonly givenKey: StreamKey;
  readonly key: Uint8Array;
  /** The streams through which it was used. */
  readonly streams: Set<StreamDependencies>;
  /** All are about the revision before the transaction. */
  readonly conditions: Set<Expected>;
  /** The stored states that commands have started from. */
  readonly bases: Map<StreamStates<unknown, unknown>, Folded>;
  /** A deletion voids these. */
  readonly readings: Map<StreamStates<unknown, unknown>, Reading>;
  readonly records: Records[number][];
  /** The number of `records` up to and including the last tombstone. */
  deletedCount: number;
  /** The last of `records` that is an erasure mark. */
  mark?: Records[number] | undefined;
}

/** One call of `tx`. */
interface DraftCall {
  readonly stream: StreamDependencies;
  readonly entity: DraftEntity;
  ids: readonly string[];
  records: Records;
}

interface DraftOptions {
  /** Whether a command may start from a cached state without reading. */
  readonly mayUseCache: boolean;
  readonly precedence: Precedence;
  readonly signal: AbortSignal | undefined;
}

const NEEDS = { severalKeys: true, keyIndex: true } as const;

/** Collects what one run of a transaction's function reads and writes. It stores nothing. */
export class TransactionDraft {
  readonly calls: DraftCall[] = [];
  readonly entities = new Map<string, DraftEntity>();
  /** The topic, once it has proved fit for a transaction. */
  topic: TopicIdentity | undefined;
  hasUsedCache = false;
  failure: { readonly error: unknown } | undefined;
  readonly #cluster: Cluster;
  readonly #options: DraftOptions;
  readonly #mutex: KeyedMutex;
  #runningUpdates = 0;
  #hasEnded = false;

  constructor(cluster: Cluster, options: DraftOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#mutex = new KeyedMutex(cluster.scope);
  }

  /** Resolves when `work` and its calls have ended. It never rejects, but sets `failure`. */
  async collect<Result>(
    work: (tx: StreamTransaction) => Result | PromiseLike<Result>,
  ): Promise<Result | undefined> {
    const update = this.#guarded(this.#update.bind(this));
    const rejecting: typeof update = async (...call) => await update(...call);
    const tx = {
      update: (...call: Parameters<typeof update>) =>
        // Until the end, the transaction reports a failure that `work` does not await.
        this.#hasEnded ? rejecting(...call) : handled(rejecting(...call)),
      append: this.#guarded(this.#append.bind(this)),
      delete: this.#guarded(this.#delete.bind(this)),
      expect: this.#guarded(this.#expect.bind(this)),
    };
    let result: Result | undefined;
    try {
      // The types of events and states only have to agree within each call.
      result = await work(tx as StreamTransaction);
      // The code that awaits such an update may have further writes, which would be left out.
      if (this.#runningUpdates > 0) throw refusal("await each tx.update; nothing was stored");
    } catch (error) {
      this.failure = { error };
    }
    this.#hasEnded = true;
    await this.#mutex.idle();
    return result;
  }

  #update(stream: unknown, key: StreamKey, given: CommandOptions<unknown, unknown>, more?: object) {
    refuseFurtherOptions("tx.update", more);
    const options = { ...takeOptions(TX_UPDATE_OPTIONS, given) };
    const expected = expectedOf(given);
    const call = this.#begin(stream, key);
    if (options.id !== undefined) call.ids = [options.id];
    this.#runningUpdates++;
    const decided = this.#queueStep(call, () => this.#decide(call, expected, options));
    return decided.finally(() => this.#runningUpdates--);
  }

  #append(
    stream: unknown,
    key: StreamKey,
    events: readonly unknown[],
    given: AppendOptions<unknown> = {},
  ): void {
    const options = takeOptions(TX_APPEND_OPTIONS, given);
    const expected = expectedOf(given);
    const call = this.#begin(stream, key);
    call.ids = idsIn(options);
    const encode = async () => await call.stream.appender.encode(call.entity.key, events, options);
    const encoding = handled(encode());
    void this.#queueStep(call, async () => {
      requireForWrite(call.entity, expected);
      addRecords(call, (await encoding).records);
    });
  }

  #delete(stream: unknown, key: StreamKey, given: DeleteOptions = {}): void {
    const options = takeOptions(TX_DELETE_OPTIONS, given);
    const expected = expectedOf(given);
    const call = this.#begin(stream, key);
    const { entity } = call;
    const { records: tombstones } = appendOf(entity.key, [null], options, () => null);
    const records = options.erase === true ? tombstones.map(asErasureMark) : tombstones;
    if (options.erase === true) entity.mark = records[0];
    call.ids = idsIn(options);
    const expectsUsedKey = options.erase === true && !("expected" in given);
    void this.#queueStep(call, async () => {
      if (expectsUsedKey && entity.records.length === 0) {
        await checkEverStored(call.stream, entity.key, this.#options.signal);
      }
      requireForWrite(entity, expected);
      addRecords(call, records);
      entity.deletedCount = entity.records.length;
      entity.readings.clear();
    });
  }

  #expect(stream: unknown, key: StreamKey, revision: bigint | number | "none" | "some"): void {
    const expected = expectedOf({ expected: revision });
    const call = this.#begin(stream, key);
    void this.#queueStep(call, () => addCondition(call.entity, expected));
  }

  async #decide(call: DraftCall, expected: Expected, options: CommandOptions<unknown, unknown>) {
    const { stream, entity } = call;
    const { key, readings, deletedCount } = entity;
    const states = statesOf(stream, "tx.update");
    let reading = readings.get(states) ?? (await this.#read(states, entity));
    requireForWrite(entity, expected);
    // Earlier events may come from a stream with another serde, and a fold may keep their objects.
    const decode = async (from: number, to?: number): Promise<EncodedEvents<unknown>> => {
      const records = entity.records.slice(from, to);
      return { records, stored: await stream.appender.decode(records) };
    };
    const fold = async ({ records, stored }: EncodedEvents<unknown>): Promise<void> => {
      const count = reading.count + records.length;
      const added = { records, stored, sinceBase: () => decode(deletedCount, count) };
      reading = { ...(await states.next(key, reading, added, this.#options.signal)), count };
      readings.set(states, reading);
    };
    if (reading.count < entity.records.length) await fold(await decode(reading.count));
    const events = eventsOf(await options.decide(await reading.state.take()));
    if (events.length > 0) {
      const { id, headers } = options;
      const encoded = await stream.appender.encode(key, events, { id, headers });
      await fold(encoded);
      addRecords(call, encoded.records);
    }
    return { state: await reading.state.take(), events };
  }

  async #read(states: StreamStates<unknown, unknown>, entity: DraftEntity): Promise<Reading> {
    if (entity.deletedCount > 0) {
      // What a deleted entity was before does not matter, so it needs no read and no condition.
      return { ...states.blank(present(this.topic, "the topic")), count: entity.deletedCount };
    }
    const { mayUseCache, signal } = this.#options;
    const recent = mayUseCache ? states.recent(entity.key) : undefined;
    this.hasUsedCache ||= recent !== undefined;
    const reading = { ...(recent ?? (await states.current(entity.key, signal))), count: 0 };
    entity.bases.set(states, reading.base);
    entity.readings.set(states, reading);
    addCondition(entity, reading.base.history?.lastOffset ?? "none");
    return reading;
  }

  /** Notes a call at once, so that the events are stored in the order of the calls. */
  #begin(given: unknown, givenKey: StreamKey): DraftCall {
    const stream = (given as { readonly parts?: StreamDependencies } | undefined)?.parts;
    if (stream?.cluster !== this.#cluster) {
      throw refusal("the first argument of each call of tx must be a stream of the same client");
    }
    stream.scope.check(this.#options.signal);
    const topic = this.calls[0]?.stream.topic ?? stream.topic;
    if (stream.topic !== topic) {
      const reason = "only a write to one partition is atomic, so keep these entities in one topic";
      throw refusal(`${topic} and ${stream.topic} are different topics; ${reason}`);
    }
    const key = streamKey(givenKey);
    const name = keyName(key);
    const entity = this.entities.getOrInsertComputed(name, () => ({
      givenKey,
      // The caller may use the key's buffer again.
      key: Buffer.from(name, "latin1"),
      streams: new Set(),
      conditions: new Set(),
      bases: new Map(),
      readings: new Map(),
      records: [],
      deletedCount: 0,
    }));
    entity.streams.add(stream);
    const call = { stream, entity, ids: [], records: [] };
    this.calls.push(call);
    return call;
  }

  #queueStep<Result>(call: DraftCall, step: () => Result | Promise<Result>): Promise<Result> {
    return this.#mutex.run(keyName(call.entity.key), async () => {
      try {
        const known = await this.#cluster.topicWith(call.stream.topic, NEEDS, this.#options.signal);
        this.topic ??= known;
        await this.#options.precedence.giveWay(known.name, call.entity.key);
        return await step();
      } catch (error) {
        this.failure ??= { error };
        throw error;
      }
    });
  }

  #guarded<Call extends unknown[], Result>(method: (...call: Call) => Result) {
    return (...call: Call): Result => {
      try {
        if (this.#hasEnded) throw refusal("tx was used after its function had returned");
        return method(...call);
      } catch (error) {
        this.failure ??= { error };
        throw error;
      }
    };
  }
}

function idsIn({ id, ids = [] }: Pick<AppendOptions<never>, "id" | "ids">): readonly string[] {
  return id === undefined ? ids : [id];
}

function addRecords(call: DraftCall, records: Records): void {
  call.records = records;
  for (const record of records) call.entity.records.push(record);
}

/** For a write, the transaction's earlier events and deletions decide whether an entity exists. */
function requireForWrite(entity: DraftEntity, expected: Expected): void {
  const { records, deletedCount, key } = entity;
  if (records.length === 0 || typeof expected === "number") return addCondition(entity, expected);
  const actual = records.length > deletedCount ? "some" : "none";
  if (expected !== undefined && expected !== actual) throw conflictError(actual, expected, key);
}

/** Throws WRONG_EXPECTED_REVISION if no revision could meet all conditions. */
function addCondition(entity: DraftEntity, expected: Expected): void {
  if (expected === undefined) return;
  entity.conditions.add(expected);
  conditionOf(entity);
}

/** The one condition that stands for all of an entity. */
export function conditionOf({ conditions, key }: DraftEntity): Expected {
  return [...conditions].reduce((one, other) => stricterOf(one, other, key), undefined);
}

function refusal(problem: string): CodedError {
  return new CodedError("INVALID_REQUEST", `updateStreams: ${problem}`);
}
