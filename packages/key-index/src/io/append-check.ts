import { CodedError } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import { baseOffsetOf, producerIdOf, recordCountOf } from "@stratalog/record-batch";
import type { BatchPostings } from "../core/batch-postings.ts";
import { compareHashes, isMessageId, type KeyHash } from "../core/key-hash.ts";
import { isFlagged, offsetOfPosting, type Posting } from "../core/posting.ts";
import type { KeyedRequest, KeyRevision } from "../ports/partition-keys.ts";
import { KnownMessageIds, orNotReady, wrongRevision } from "./index-errors.ts";
import type { Lookup, Lookups } from "./posting-store.ts";
import type { ReplicaIndex } from "./replica-index.ts";

/**
 * An id has several postings only after aborted transactions, or if a Kafka producer repeated it.
 */
const ID_POSTINGS_MAX = 64;

/** Returns a key's revision, given its newest posting. */
export function revisionOf(newest: Posting | undefined): KeyRevision {
  return newest === undefined || isFlagged(newest) ? "none" : offsetOfPosting(newest);
}

/**
 * Checks that a batch's key is at the expected revision, and that its message ids are new.
 * `prepare` reads the disk first. `check` then adds what is in memory, and runs synchronously with
 * the proposal, so no other batch can get in between.
 */
export class AppendCheck {
  /** The offset of the newest record that caused a refusal. It may not be committed yet. */
  seenOffset = -1;
  readonly #state: PartContext["state"];
  readonly #index: ReplicaIndex;
  readonly #request: KeyedRequest;
  readonly #key: KeyHash | undefined;
  readonly #newestOfKey: Lookup | undefined;
  readonly #ids: Lookups;
  /** For each message id, the index of its record in the batch. */
  readonly #idRecordIndexes: readonly number[];
  /** The batches that contain transactional ids, or undefined where compaction has removed one. */
  readonly #batches = new Map<Posting, Uint8Array | undefined>();

  /**
   * Throws if the batch repeats a message id, or expects a revision without having exactly one key.
   */
  constructor(
    { state }: PartContext,
    index: ReplicaIndex,
    request: KeyedRequest,
    all: BatchPostings,
  ) {
    this.#state = state;
    this.#index = index;
    this.#request = request;
    const keys: KeyHash[] = [];
    const seen = new Set<string>();
    const ids = new Map<number, KeyHash>();
    for (let row = 0; row < all.count; row++) {
      const hash = all.hashAt(row);
      if (!isMessageId(hash)) keys.push(hash);
      else if (request.checksIds === true) {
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
    const key = request.expected === undefined ? undefined : onlyKey(keys, request.batch);
    this.#key = key;
    this.#newestOfKey = key && index.store.lookUp(key, this.#keySpan, 1);
    this.#ids = index.store.lookUpAll([...ids.values()], index.idSpan, ID_POSTINGS_MAX);
    this.#idRecordIndexes = [...ids.keys()];
  }

  /** Reads from the disk what `check` needs. Returns undefined if there is nothing to read. */
  prepare(): Promise<void> | undefined {
    const searches = [this.#newestOfKey, this.#ids].flatMap((one) => one?.ready ?? []);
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
    if (known.size > 0) throw new KnownMessageIds(this.#state.name, known);
    if (this.#newestOfKey === undefined) return;
    const [newest] = this.#newestOfKey.postings(this.#keySpan);
    const actual = revisionOf(newest);
    const { expected } = this.#request;
    if (expected === "some" ? actual !== "none" : actual === expected) return;
    if (newest !== undefined) this.seenOffset = offsetOfPosting(newest);
    throw wrongRevision(expected, actual);
  }

  /**
   * Throws if a conditional append's message ids were stored under another key. Otherwise the
   * writer would believe that its append was stored, at a revision that its key never had.
   */
  async checkSameKey({ offsets }: KnownMessageIds): Promise<void> {
    if (this.#key === undefined) return;
    const fromOffset = Math.max(...offsets.values());
    const span = { fromOffset, endOffset: fromOffset + 1 };
    const lookup = this.#index.store.lookUp(this.#key, span, 1);
    await orNotReady(this.#state.name, lookup.ready);
    if (lookup.postings(span).length > 0) return;
    const message = `another key has this message id, at offset ${fromOffset} of ${this.#state.name}`;
    throw new CodedError("MESSAGE_ID_CONFLICT", `${message}; nothing was stored`);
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
