import { CodedError, present } from "@stratalog/base";
import { toPublicOffset } from "../core/public-offset.ts";
import { withOrigin } from "../core/public-result.ts";
import type { SendResult } from "../core/send-result.ts";
import { bytes } from "../core/serdes/serde.ts";
import { findErasureMark } from "./erasure-mark.ts";
import type { EncodedEvents } from "./event-codec.ts";
import { conflictError, isConflict, meets } from "./expected-revision.ts";
import { keyName } from "./keyed-mutex.ts";
import { readKey } from "../fetch/read-key.ts";
import type { StreamDependencies } from "./stream-dependencies.ts";
import { type Folded, revisionAt } from "./stream-states.ts";
import type { WrittenEntity } from "./stream-transaction-types.ts";
import { conditionOf, type DraftEntity, type TransactionDraft } from "./transaction-draft.ts";

/** How one run of a transaction has ended, unless it failed for good. */
export type DraftOutcome =
  | { readonly conflict: CodedError; readonly topic: string; readonly keys: readonly Uint8Array[] }
  | {
      readonly written: readonly WrittenEntity[];
      readonly duplicate: boolean;
      /** If nothing was written: the newest record that the run has seen. */
      readonly seen?: SendResult;
      /** If entities were erased: their marks, and those of their snapshots. */
      readonly marks?: readonly SendResult[];
    };

type Records = EncodedEvents<unknown>["records"];

const NOTHING: DraftOutcome = { written: [], duplicate: false };
const SERDES = { key: bytes, value: bytes };

/** Stores a draft. If it has failed or writes nothing, checks that it has seen the current states. */
export async function endTransaction(
  draft: TransactionDraft,
  signal: AbortSignal | undefined,
): Promise<DraftOutcome> {
  const stream = draft.topic === undefined ? undefined : draft.calls[0]?.stream;
  const ending = stream && (await new TransactionEnding(draft, stream, signal).run());
  if (ending === undefined && draft.failure !== undefined) throw draft.failure.error;
  return ending ?? NOTHING;
}

class TransactionEnding {
  readonly #draft: TransactionDraft;
  readonly #stream: StreamDependencies;
  readonly #signal: AbortSignal | undefined;
  readonly #entities: readonly DraftEntity[];
  /** The offset of the newest record that the checks have read. */
  #seenOffset = -1;
  /** For a duplicate: the offset of the first record that has one of its ids. */
  #idOffset = Infinity;

  constructor(
    draft: TransactionDraft,
    stream: StreamDependencies,
    signal: AbortSignal | undefined,
  ) {
    this.#draft = draft;
    this.#stream = stream;
    this.#signal = signal;
    this.#entities = [...draft.entities.values()];
  }

  /** Resolves with undefined if the draft's failure stands. */
  async run(): Promise<DraftOutcome | undefined> {
    const { calls, failure } = this.#draft;
    if (failure !== undefined || calls.every(({ records }) => records.length === 0)) {
      const conflicts = await Promise.all(this.#entities.map((one) => this.#conflictOf(one)));
      // A repeat may be refused only because the original was stored.
      if (await this.#isRepeat()) return await this.#asDuplicate();
      const conflict = conflicts.find((found) => found !== undefined);
      const changed = this.#entities.filter((_entity, at) => conflicts[at] !== undefined);
      if (conflict !== undefined) return this.#lostOn(changed, conflict);
      return failure === undefined ? await this.#unchanged() : undefined;
    }
    const hasIdleId = calls.some(({ ids, records }) => ids.length > 0 && records.length === 0);
    if (hasIdleId && (await this.#isRepeat())) return await this.#asDuplicate();
    try {
      return await this.#store();
    } catch (error) {
      if (isConflict(error)) {
        const places = String(error.details["failedConditions"]).split(",");
        const conditions = this.#conditions();
        const failed = places.flatMap((at) => conditions[Number(at)] ?? []);
        return this.#lostOn(failed, error);
      }
      const isOthersId = CodedError.is(error) && error.code === "MESSAGE_ID_CONFLICT";
      if (isOthersId && (await this.#isRepeat())) return await this.#asDuplicate();
      throw error;
    }
  }

  async #unchanged(): Promise<DraftOutcome> {
    const { name: topic, origin } = await this.#currentTopic();
    const seen = { topic, partition: 0, offset: toPublicOffset(this.#seenOffset), origin };
    return { written: [], duplicate: false, seen };
  }

  #currentTopic() {
    return this.#stream.cluster.topic(this.#stream.topic, this.#signal);
  }

  #lostOn(entities: readonly Pick<DraftEntity, "key">[], conflict: CodedError): DraftOutcome {
    return { conflict, topic: this.#stream.topic, keys: entities.map(({ key }) => key) };
  }

  #conditions() {
    return this.#entities.flatMap((entity) => {
      const expected = conditionOf(entity);
      return expected === undefined ? [] : [{ key: entity.key, expected }];
    });
  }

  async #store(): Promise<DraftOutcome> {
    const { calls, topic: readIn } = this.#draft;
    const given = calls.flatMap((call) => call.records);
    const records = withEachIdOnce(given, this.#firstId);
    const conditions = this.#conditions();
    const { appender, topic } = this.#stream;
    const erased = this.#erased;
    const snapshotTopics = erased.length === 0 ? [] : await this.#findSnapshotTopics();
    const append = { records, conditions, origin: readIn?.origin, erases: erased.length > 0 };
    const storing = appender.appendToKeys(append, { signal: this.#signal });
    const [{ duplicate, places }, ofSnapshots] = await Promise.all([
      storing,
      this.#eraseSnapshots(Promise.resolve(snapshotTopics), storing),
      this.#forgetDeleted(storing),
    ]);
    if (duplicate) {
      this.#idOffset = lowestOffset(places);
      return await this.#asDuplicate();
    }
    const offsets = new Map<unknown, unknown>(given.map((one, at) => [one, places[at]?.offset]));
    const offsetOf = (record: unknown): number => Number(present(offsets.get(record), "an offset"));
    for (const call of calls) {
      if (call.records.length > 0) call.stream.states?.distrust(call.entity.key);
    }
    const changed = this.#entities.filter((entity) => entity.records.length > 0);
    const written = changed.map(({ key, givenKey, readings, records: own, deletedCount }) => {
      const [live, last] = [own.slice(deletedCount), offsetOf(own.at(-1))];
      for (const [states, { base, packed, count }] of readings) {
        if (count < own.length || live.length === 0) continue;
        const span = { records: live, firstOffset: offsetOf(live[0]), offset: last };
        states.advance(key, base, { ...span, packed });
      }
      const offset = toPublicOffset(last);
      const revision = live.length === 0 ? ("none" as const) : offset;
      return withOrigin({ key: givenKey, revision, topic, partition: 0, offset }, readIn?.origin);
    });
    if (erased.length === 0) return { written, duplicate: false };
    const marks = erased.map(({ mark }) => places[given.findIndex((one) => one === mark)]);
    const own = marks.map((place) => present(place, "the place of a mark"));
    return { written, duplicate: false, marks: [...own, ...ofSnapshots] };
  }

  get #erased(): readonly DraftEntity[] {
    return this.#entities.filter(({ mark }) => mark !== undefined);
  }

  #findSnapshotTopics(): Promise<readonly string[]> {
    const erased = this.#erased;
    const erasers = erased.flatMap(({ streams }) => [...streams].map(({ eraser }) => eraser));
    const { key } = present(erased[0], "an erased entity");
    return this.#stream.eraser.findTopics(key, this.#signal, erasers);
  }

  /** Erases the snapshots and drops the states of erased entities, once `marked` resolves. */
  async #eraseSnapshots(topics: Promise<readonly string[]>, marked: Promise<unknown>) {
    const erased = this.#erased;
    if (erased.length === 0) return [];
    const dropped = marked.finally(() => {
      for (const { key, streams } of erased) for (const { states } of streams) states?.drop(key);
    });
    const keys = erased.map(({ key }) => key);
    return await this.#stream.eraser.erase(keys, topics, dropped);
  }

  /** Drops the states and snapshots of deleted entities, in each stream that was used for them. */
  #forgetDeleted(storing: Promise<unknown>): Promise<unknown> {
    const deleted = this.#entities.filter(({ deletedCount, mark }) => deletedCount > 0 && !mark);
    const forgotten = deleted.flatMap(({ key, streams }) =>
      [...streams].flatMap(({ states }) => states?.forget(key, storing) ?? []),
    );
    return Promise.all(forgotten);
  }

  /** If no entity has changed since it was read, all reads were true at one moment. */
  async #conflictOf({ key, conditions, bases }: DraftEntity): Promise<CodedError | undefined> {
    if (conditions.size === 0) return undefined;
    let revision: bigint | number | "none" | undefined;
    for (const [states, base] of bases) {
      const { folded } = await states.load(key, { signal: this.#signal });
      revision = revisionAt(folded);
      this.#seenOffset = Math.max(this.#seenOffset, folded.offset);
      if (hasSameEvents(base, folded)) continue;
      return conflictError(revision, base.history?.lastOffset ?? "none", key);
    }
    const actual = revision ?? (await this.#newest(key)).revision;
    const unmet = [...conditions].find((expected) => !meets(actual, expected));
    return unmet === undefined ? undefined : conflictError(actual, unmet, key);
  }

  /** The first id may have been stored with another entity's event; see `withEachIdOnce`. */
  async #isRepeat(): Promise<boolean> {
    const first = this.#firstId;
    if (first === undefined) return false;
    const find = ({ key }: DraftEntity, id: string) =>
      this.#stream.appender.findId(key, id, this.#signal);
    const originals = await Promise.all([
      ...this.#entities.map((entity) => find(entity, first)),
      ...this.#draft.calls.flatMap(({ entity, ids }) =>
        ids.filter((id) => id !== first).map((id) => find(entity, id)),
      ),
    ]);
    this.#idOffset = lowestOffset(originals.filter((original) => original !== undefined));
    return this.#idOffset < Infinity;
  }

  /** The original may have events that this run did not get to, so a wait needs the log's end. */
  async #asDuplicate(): Promise<DraftOutcome> {
    const { topic } = this.#stream;
    const written = this.#entities.map(async ({ key, givenKey }) => {
      const page = await this.#newest(key);
      const revision = page.revision === "none" ? page.revision : toPublicOffset(page.revision);
      const offset = toPublicOffset(page.endOffset - 1);
      const { origin } = await this.#currentTopic();
      return withOrigin({ key: givenKey, revision, topic, partition: 0, offset }, origin);
    });
    const outcome = { written: await Promise.all(written), duplicate: true };
    return this.#erased.length === 0
      ? outcome
      : { ...outcome, marks: await this.#marksOfOriginal() };
  }

  /** The original may have failed before it marked the snapshots, so a repeat marks them again. */
  async #marksOfOriginal(): Promise<readonly SendResult[]> {
    const erased = this.#erased;
    const idOffset = this.#idOffset;
    const found = await Promise.all(
      erased.map(({ key }) => findErasureMark(this.#stream, { key, idOffset }, this.#signal)),
    );
    // An original that erased less must not be confirmed in the name of this call.
    if (found.includes(undefined)) return [];
    const own = found.filter((place) => place !== undefined);
    return [...own, ...(await this.#eraseSnapshots(this.#findSnapshotTopics(), Promise.resolve()))];
  }

  async #newest(key: Uint8Array) {
    const { cluster, topic } = this.#stream;
    const query = { topic, key, backwards: true, maxRecords: 1, signal: this.#signal };
    const page = await readKey(cluster, { ...query, serdes: SERDES });
    this.#seenOffset = Math.max(this.#seenOffset, page.records[0]?.position ?? -1);
    return page;
  }

  get #firstId(): string | undefined {
    return this.#draft.calls.find(({ ids }) => ids.length > 0)?.ids[0];
  }
}

/**
 * An id stands for the whole transaction, so several calls may name it. Each of their keys stores
 * it, because a repeat may share only one of them. If the calls with ids have no events, another
 * event carries the first id, or a repeat would be stored again.
 */
function withEachIdOnce(records: Records, firstId: string | undefined): Records {
  if (firstId === undefined) return records;
  const seen = new Set<unknown>();
  const once = records.map((record) => {
    const { id, ...rest } = record;
    if (id === undefined) return rest;
    const name = JSON.stringify([keyName(present(record.key, "a key")), id]);
    if (seen.has(name)) return rest;
    seen.add(name);
    return record;
  });
  return seen.size > 0 ? once : once.with(0, { ...present(once[0], "a record"), id: firstId });
}

function lowestOffset(places: readonly SendResult[]): number {
  return places.reduce((lowest, { offset }) => Math.min(lowest, Number(offset)), Infinity);
}

function hasSameEvents({ history: one }: Folded, { history: other }: Folded): boolean {
  const fields = ["origin", "lastOffset", "count", "checksum"] as const;
  return fields.every((field) => one?.[field] === other?.[field]);
}
