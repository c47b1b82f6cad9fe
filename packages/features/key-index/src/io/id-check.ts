import { CodedError } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import { baseOffsetOf, producerIdOf } from "@stratalog/record-batch";
import type { BatchMessage } from "../core/batch-postings.ts";
import { compareHashes, idUnderKey, type KeyHash, NO_KEY_HASH } from "../core/key-hash.ts";
import { isFlagged, offsetOfPosting, type Posting } from "../core/posting.ts";
import type { KeyedRequest } from "../ports/partition-keys.ts";
import { indexNotReady } from "./index-errors.ts";
import type { IndexOptions } from "./index-options.ts";
import type { Lookups } from "./posting-store.ts";
import type { ReplicaIndex } from "./replica-index.ts";

/** A message has several postings only after aborted transactions, or if it was copied. */
const KEYED_POSTINGS_MAX = 64;
/** Copies under many keys can share a bare id, and the record of each posting must be read. */
const BARE_POSTINGS_MAX = 4_096;
const READ_BYTES = 1024 * 1024;

/** The keys besides its own under which a record's id counts, by the record's index. */
export type ScopeKeys = ReadonlyMap<number, readonly KeyHash[]>;

/**
 * How the key of an earlier record with the same id relates to a message. If there are several such
 * records, the first kind in this list decides.
 */
const MATCHES = ["own", "unread", "scope", "other", "removed"] as const;

/** An earlier record with the id of a message. */
export interface Original {
  readonly message: BatchMessage;
  readonly posting: Posting;
  readonly match: (typeof MATCHES)[number];
}

interface IdCheckOptions extends Pick<IndexOptions, "inflate"> {
  readonly state: PartContext["state"];
  readonly index: ReplicaIndex;
  readonly batch: KeyedRequest["batch"];
  readonly messages: readonly BatchMessage[];
  readonly scopes: ScopeKeys;
}

/**
 * Finds the originals of a batch's messages. A posting of an id under its key proves a repeat by
 * itself. A bare id, which an earlier release has filed, tells only where to read the key.
 */
export class IdCheck {
  /** Whether two records of the batch count as the same message. Nothing is looked up then. */
  readonly hasRepeat: boolean;
  readonly #options: IdCheckOptions;
  /** The messages in their order, and then their ids under the keys of their scopes. */
  readonly #keyed: Lookups | undefined;
  /** For a message's place in the list, the further places of its id in `#keyed`. */
  readonly #scopePlaces = new Map<number, number[]>();
  readonly #bare: Lookups | undefined;
  /** For each message, the place of its id in `#bare`. */
  readonly #barePlaces: readonly number[] = [];
  /** The keys of the originals that were read, by offset. Undefined where the record is gone. */
  readonly #keys = new Map<number, KeyHash | undefined>();
  /** The batches that contain transactional ids, or undefined where compaction has removed one. */
  readonly #batches = new Map<Posting, Uint8Array | undefined>();

  constructor(options: IdCheckOptions) {
    this.#options = options;
    const { index, messages } = options;
    const { store, bareIdSpan } = index;
    const [keyed, bare] = [new DistinctHashes(), new DistinctHashes()];
    const hasBareIds = bareIdSpan.fromOffset < bareIdSpan.endOffset;
    if (hasBareIds) this.#barePlaces = messages.map(({ id }) => bare.placeOf(id));
    for (const { id, key } of messages) keyed.placeOf(idUnderKey(id, key));
    this.hasRepeat = keyed.all.length < messages.length;
    if (this.hasRepeat) return;
    if (hasBareIds) this.#bare = store.lookUpAll(bare.all, bareIdSpan, BARE_POSTINGS_MAX);
    for (const [at, { id, recordIndex }] of messages.entries()) {
      const keys = options.scopes.get(recordIndex);
      const places = keys?.map((key) => keyed.placeOf(idUnderKey(id, key)));
      if (places !== undefined) this.#scopePlaces.set(at, places);
    }
    this.#keyed = store.lookUpAll(keyed.all, index.idSpan, KEYED_POSTINGS_MAX);
  }

  /** Reads from the disk what `find` needs. Returns undefined if there is nothing to read. */
  prepare(): Promise<void> | undefined {
    const searches = [this.#keyed, this.#bare].flatMap((one) => one?.ready ?? []);
    if (searches.length === 0) return this.#readOriginals();
    return Promise.all(searches).then(() => this.#readOriginals());
  }

  /**
   * The original of each message that has one. An original that has arrived since `prepare` may be
   * "unread". Throws if one is in another producer's open transaction.
   */
  find(): readonly Original[] {
    return this.#options.messages.flatMap((_message, at) => {
      const candidates = this.#candidatesOf(at).sort(
        (a, b) => MATCHES.indexOf(a.match) - MATCHES.indexOf(b.match) || a.posting - b.posting,
      );
      return candidates.find((one) => counts(one) && this.#isInForce(one.posting)) ?? [];
    });
  }

  /**
   * Reads the unread originals, which must have committed by now. If one turns out to be none, the
   * batch was refused needlessly, and the error tells its writer to send it again.
   */
  async confirm(originals: readonly Original[]): Promise<void> {
    await this.#readKeys(originals);
    const read = originals.map((one) =>
      one.match === "unread" ? this.#byRecord(one.message, one.posting) : one,
    );
    if (read.every((one) => one.match !== "unread" && counts(one))) return;
    throw indexNotReady(this.#options.state.name);
  }

  #candidatesOf(at: number): Original[] {
    const { index, messages } = this.#options;
    const { idSpan, bareIdSpan, rules } = index;
    const message = messages[at] as BatchMessage;
    const found: Original[] = [];
    for (const posting of this.#bare?.postings(this.#barePlaces[at] as number, bareIdSpan) ?? []) {
      found.push(this.#byRecord(message, posting));
    }
    for (const place of this.#scopePlaces.get(at)?.concat(at) ?? [at]) {
      for (const posting of this.#keyed?.postings(place, idSpan) ?? []) {
        // An erased record keeps its posting, but not in an index that was rebuilt since.
        if (rules.settings.erasesInWindow) found.push(this.#byRecord(message, posting));
        else found.push({ message, posting, match: place === at ? "own" : "scope" });
      }
    }
    return found;
  }

  #byRecord(message: BatchMessage, posting: Posting): Original {
    const offset = offsetOfPosting(posting);
    const key = this.#keys.get(offset);
    if (key === undefined) {
      return { message, posting, match: this.#keys.has(offset) ? "removed" : "unread" };
    }
    const isKey = (hash: KeyHash): boolean => compareHashes(hash, key) === 0;
    if (isKey(message.key)) return { message, posting, match: "own" };
    const isInScope = this.#options.scopes.get(message.recordIndex)?.some(isKey) === true;
    return { message, posting, match: isInScope ? "scope" : "other" };
  }

  #readOriginals(): Promise<void> | undefined {
    const unclear = this.#options.messages
      .flatMap((_message, at) => this.#candidatesOf(at))
      .filter(({ match, posting }) => match === "unread" || isFlagged(posting));
    if (unclear.length === 0) return undefined;
    return this.#readKeys(unclear).then(() => this.#readBatches(unclear));
  }

  async #readKeys(originals: readonly Original[]): Promise<void> {
    const { state, index, inflate } = this.#options;
    const unread = originals.filter(({ match }) => match === "unread");
    const offsets = [...new Set(unread.map(({ posting }) => offsetOfPosting(posting)))]
      .filter((offset) => offset < state.highWatermark)
      .sort((a, b) => a - b);
    while (offsets.length > 0) {
      const read = await state.log.readRecords({ offsets, maxBytes: READ_BYTES, inflate });
      for (const offset of offsets.splice(0, read.count)) this.#keys.set(offset, undefined);
      for (const { offset, keyLength, bytes } of read.records) {
        const key = keyLength < 0 ? undefined : bytes.subarray(0, keyLength);
        this.#keys.set(offset, key ? index.rules.hasher.hash("key", key).slice() : NO_KEY_HASH);
      }
    }
  }

  async #readBatches(originals: readonly Original[]): Promise<void> {
    const { log, highWatermark: endOffset } = this.#options.state;
    for (const posting of new Set(originals.map((one) => one.posting).filter(isFlagged))) {
      const fromOffset = offsetOfPosting(posting);
      if (fromOffset >= endOffset) continue;
      const read = await log.readBatches({ fromOffset, endOffset, maxBytes: 1 });
      const [batch] = read.kind === "batches" ? read.batches : [];
      this.#batches.set(posting, batch && baseOffsetOf(batch, 0) <= fromOffset ? batch : undefined);
    }
  }

  /**
   * Whether a record is in no transaction, in a committed one, or in that of this batch. Throws if
   * it is in another open transaction.
   */
  #isInForce(posting: Posting): boolean {
    if (!isFlagged(posting)) return true;
    const { transactions, name } = this.#options.state;
    if (this.#batches.has(posting)) {
      const batch = this.#batches.get(posting);
      if (batch === undefined || transactions.isAborted(batch)) return false;
      const producerId = producerIdOf(batch, 0);
      const openOffset = transactions.find(producerId)?.firstOffset ?? Infinity;
      if (openOffset > offsetOfPosting(posting)) return true;
      if (producerId === producerIdOf(this.#options.batch, 0)) return true;
    }
    const message = `an open transaction in ${name} has a message id of this batch; retry`;
    throw new CodedError("CONCURRENT_TRANSACTIONS", message);
  }
}

/** Whether the earlier record is the same message, or may turn out to be. */
function counts({ match }: Original): boolean {
  return match !== "removed" && match !== "other";
}

/** A list for `lookUpAll`, which takes each hash only once. */
class DistinctHashes {
  readonly all: KeyHash[] = [];
  /** By a part of the hash, or by the next free number. A string for each hash would cost more. */
  readonly #places = new Map<number, number>();

  placeOf(hash: KeyHash): number {
    for (let slot = (hash[0] as number) >>> 2; ; slot++) {
      const place = this.#places.get(slot) ?? this.all.push(hash) - 1;
      this.#places.set(slot, place);
      if (compareHashes(this.all[place] as KeyHash, hash) === 0) return place;
    }
  }
}
