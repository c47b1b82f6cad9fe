import { CodedError } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import { baseOffsetOf, partitionOfKey, producerIdOf, recordCountOf } from "@stratalog/record-batch";
import type { BatchPostings } from "../core/batch-postings.ts";
import { compareHashes, isMessageId, isOfKey, type KeyHash, MARKS_HASH } from "../core/key-hash.ts";
import { isFlagged, offsetOfPosting, type Posting } from "../core/posting.ts";
import type { KeyCondition, KeyedRequest, KeyRevision } from "../ports/partition-keys.ts";
import {
  FailedConditions,
  idOfOtherKey,
  idOfOtherRecord,
  KnownMessageIds,
  orNotReady,
  wrongPartition,
} from "./index-errors.ts";
import type { Lookups } from "./posting-store.ts";
import type { ReplicaIndex } from "./replica-index.ts";

/**
 * An id has several postings only after aborted transactions, or if a Kafka producer repeated it.
 */
const ID_POSTINGS_MAX = 64;

interface HashedCondition extends Pick<KeyCondition, "expected"> {
  readonly hash: KeyHash;
}

/** Returns a key's revision, given its newest posting. */
export function revisionOf(newest: Posting | undefined): KeyRevision {
  return newest === undefined || isFlagged(newest) ? "none" : offsetOfPosting(newest);
}

/**
 * Checks that keys are at their expected revisions, and that a batch's message ids are new.
 * `prepare` reads the disk first. `check` then adds what is in memory, and runs synchronously with
 * the proposal, so no other batch can get in between.
 */
export class AppendCheck {
  /** The offset of the newest record that caused a refusal. It may not be committed yet. */
  seenOffset = -1;
  readonly #state: PartContext["state"];
  readonly #index: ReplicaIndex;
  readonly #request: KeyedRequest;
  readonly #postings: BatchPostings;
  readonly #conditions: readonly HashedCondition[];
  readonly #newestOfKeys: Lookups;
  readonly #ids: Lookups;
  /** For each message id, the index of its record in the batch. */
  readonly #idRecordIndexes: readonly number[];
  /** The batches that contain transactional ids, or undefined where compaction has removed one. */
  readonly #batches = new Map<Posting, Uint8Array | undefined>();

  /** Throws if the batch repeats a message id, or has a condition that cannot be checked here. */
  constructor(
    { state }: PartContext,
    index: ReplicaIndex,
    request: KeyedRequest,
    all: BatchPostings,
  ) {
    this.#state = state;
    this.#index = index;
    this.#request = request;
    this.#postings = all;
    const { expected, conditions = [] } = request;
    const keys: KeyHash[] = [];
    const seen = new Set<string>();
    const ids = new Map<number, KeyHash>();
    for (let row = 0; row < all.count; row++) {
      const hash = all.hashAt(row);
      if (isOfKey(hash)) keys.push(hash);
      else if (request.checksIds === true && isMessageId(hash)) {
        ids.set(offsetOfPosting(all.postings[row] as Posting), hash);
        seen.add(hash.join());
      }
    }
    if (seen.size < ids.size) {
      throw new CodedError(
        "MESSAGE_ID_CONFLICT",
        "two records of a batch have the same message id",
      );
    }
    this.#conditions =
      expected === undefined
        ? this.#hashed(conditions)
        : [{ hash: onlyKey(keys, request.batch), expected }];
    const hashes = this.#conditions.map(({ hash }) => hash);
    this.#newestOfKeys = index.store.lookUpAll(hashes, this.#keySpan, 1);
    this.#ids = index.store.lookUpAll([...ids.values()], index.idSpan, ID_POSTINGS_MAX);
    this.#idRecordIndexes = [...ids.keys()];
  }

  /** Reads from the disk what `check` needs. Returns undefined if there is nothing to read. */
  prepare(): Promise<void> | undefined {
    const searches = [this.#newestOfKeys, this.#ids].flatMap((one) => one.ready ?? []);
    if (searches.length === 0 && this.#transactionalIds().length === 0) return undefined;
    return Promise.all(searches).then(() => this.#readBatches());
  }

  /**
   * Throws if the batch must be refused. Message ids are checked first, because the retry of a
   * stored append no longer matches its expected revision.
   */
  check(): void {
    const known = new Map<number, number>();
    const { idSpan } = this.#index;
    for (const [at, place] of this.#idRecordIndexes.entries()) {
      const first = this.#ids.postings(at, idSpan).findLast((one) => this.#makesDuplicate(one));
      if (first === undefined) continue;
      known.set(place, offsetOfPosting(first));
      this.seenOffset = Math.max(this.seenOffset, offsetOfPosting(first));
    }
    const isDecided = known.size > 0 && this.#request.conditions === undefined;
    const failed = isDecided ? new Map<number, KeyRevision>() : this.#failedConditions();
    if (known.size > 0) throw new KnownMessageIds(this.#state.name, known, failed);
    const [first] = failed.keys();
    if (first !== undefined) throw new FailedConditions(this.#conditions[first]?.expected, failed);
  }

  /**
   * Looks for message ids of conditional appends that were stored under another key. Their writer
   * would believe that its append was stored, at a revision that its key never had. They are noted
   * in the refusal of a batch with a list of conditions. For any other batch, this throws.
   */
  async checkSameKey({ offsets, ofOtherKeys }: KnownMessageIds): Promise<void> {
    if (this.#conditions.length === 0) return;
    const { name } = this.#state;
    const newestByKey = this.#newestDuplicates(offsets);
    for (const { hash } of this.#conditions) {
      const newest = newestByKey.get(hash.join());
      if (newest === undefined || (await this.#hasPosting(hash, newest.offset))) continue;
      if (this.#request.conditions === undefined) throw idOfOtherKey(name, newest.offset);
      ofOtherKeys.add(newest.recordIndex);
    }
  }

  /**
   * Throws if the batch is a single erasure mark, and its message id is not that of a mark of the
   * same key. The writer would take the original's offset for the receipt of its own erasure.
   */
  async checkSameErasure({ offsets }: KnownMessageIds): Promise<void> {
    const [all, offset] = [this.#postings, offsets.get(0)];
    const isSingleMark = all.hasErasureMark && recordCountOf(this.#request.batch, 0) === 1;
    if (!isSingleMark || offset === undefined) return;
    const hashes = Array.from({ length: all.count }, (_, row) => all.hashAt(row));
    for (const hash of [MARKS_HASH, ...hashes.filter(isOfKey)]) {
      if (!(await this.#hasPosting(hash, offset))) throw idOfOtherRecord(this.#state.name, offset);
    }
  }

  async #hasPosting(hash: KeyHash, offset: number): Promise<boolean> {
    const span = { fromOffset: offset, endOffset: offset + 1 };
    const lookup = this.#index.store.lookUp(hash, span, 1);
    await orNotReady(this.#state.name, lookup.ready);
    return lookup.postings(span).length > 0;
  }

  /** For each key of the batch, the duplicate whose original is the newest. */
  #newestDuplicates(offsets: KnownMessageIds["offsets"]) {
    const all = this.#postings;
    const byKey = new Map<string, { recordIndex: number; offset: number }>();
    for (let row = 0; row < all.count; row++) {
      const recordIndex = offsetOfPosting(all.postings[row] as Posting);
      const offset = offsets.get(recordIndex);
      if (offset === undefined || !isOfKey(all.hashAt(row))) continue;
      const key = all.hashAt(row).join();
      if (offset > (byKey.get(key)?.offset ?? -1)) byKey.set(key, { recordIndex, offset });
    }
    return byKey;
  }

  #failedConditions(): Map<number, KeyRevision> {
    const failed = new Map<number, KeyRevision>();
    const span = this.#keySpan;
    for (const [at, { expected }] of this.#conditions.entries()) {
      const [newest] = this.#newestOfKeys.postings(at, span);
      const actual = revisionOf(newest);
      if (expected === "some" ? actual !== "none" : actual === expected) continue;
      failed.set(at, actual);
      if (newest !== undefined)
        this.seenOffset = Math.max(this.seenOffset, offsetOfPosting(newest));
    }
    return failed;
  }

  /** Throws for a key that this index does not cover, which would seem to have no records. */
  #hashed(conditions: readonly KeyCondition[]): readonly HashedCondition[] {
    const { hasher, partition, settings } = this.#index.rules;
    const { partitionCount } = settings;
    if (conditions.length > 0 && settings.keys === "off") {
      throw new CodedError("INVALID_REQUEST", "conditions need a topic with a key index");
    }
    const hashed = conditions.map(({ key, expected }) => {
      const rightPartition = partitionOfKey(key, partitionCount);
      if (rightPartition === partition) return { hash: hasher.hash("key", key).slice(), expected };
      const batch = { partition, partitionCount, misplacedCount: 0 };
      throw wrongPartition(this.#state.name, { key, rightPartition }, batch);
    });
    const sorted = hashed.map(({ hash }) => hash).toSorted(compareHashes);
    if (sorted.some((hash, at) => at > 0 && compareHashes(hash, sorted[at - 1] as KeyHash) === 0)) {
      throw new CodedError("INVALID_REQUEST", "two conditions of a batch have the same key");
    }
    return hashed;
  }

  get #keySpan() {
    return { fromOffset: this.#state.log.logStartOffset, endOffset: Infinity };
  }

  #transactionalIds(): readonly Posting[] {
    const { idSpan } = this.#index;
    return this.#idRecordIndexes.flatMap((_place, at) =>
      this.#ids.postings(at, idSpan).filter(isFlagged),
    );
  }

  async #readBatches(): Promise<void> {
    const { log, highWatermark: endOffset } = this.#state;
    for (const posting of this.#transactionalIds()) {
      const fromOffset = offsetOfPosting(posting);
      if (fromOffset >= endOffset) continue;
      const read = await log.readBatches({ fromOffset, endOffset, maxBytes: 1 });
      const [batch] = read.kind === "batches" ? read.batches : [];
      this.#batches.set(posting, batch && baseOffsetOf(batch, 0) <= fromOffset ? batch : undefined);
    }
  }

  /**
   * Whether an earlier record with the same id makes this one a duplicate. It does if it is
   * committed, or if it is in the same transaction as this batch. Throws if it is in another open
   * transaction.
   */
  #makesDuplicate(posting: Posting): boolean {
    if (!isFlagged(posting)) return true;
    const { transactions, name } = this.#state;
    if (this.#batches.has(posting)) {
      const batch = this.#batches.get(posting);
      if (batch === undefined || transactions.isAborted(batch)) return false;
      const producerId = producerIdOf(batch, 0);
      const openOffset = transactions.find(producerId)?.firstOffset ?? Infinity;
      if (openOffset > offsetOfPosting(posting)) return true;
      if (producerId === producerIdOf(this.#request.batch, 0)) return true;
    }
    const message = `an open transaction in ${name} has a message id of this batch; retry`;
    throw new CodedError("CONCURRENT_TRANSACTIONS", message);
  }
}

function onlyKey(keys: readonly KeyHash[], batch: Uint8Array): KeyHash {
  const [first] = keys;
  const isOne = first !== undefined && keys.every((hash) => compareHashes(hash, first) === 0);
  if (isOne && keys.length === recordCountOf(batch, 0)) return first;
  const message = "an expected revision needs a topic with a key index, and records of one key";
  throw new CodedError("INVALID_REQUEST", message);
}
