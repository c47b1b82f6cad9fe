import { CodedError } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import { partitionOfKey, recordCountOf } from "@stratalog/record-batch";
import type { BatchPostings } from "../core/batch-postings.ts";
import { compareHashes, isOfKey, type KeyHash, MARKS_HASH } from "../core/key-hash.ts";
import { isFlagged, offsetOfPosting, type Posting } from "../core/posting.ts";
import type { KeyCondition, KeyedRequest, KeyRevision } from "../ports/partition-keys.ts";
import { IdCheck, type Original, type ScopeKeys } from "./id-check.ts";
import {
  FailedConditions,
  idOfOtherRecord,
  KnownMessageIds,
  orNotReady,
  wrongPartition,
} from "./index-errors.ts";
import type { IndexOptions } from "./index-options.ts";
import type { Lookups } from "./posting-store.ts";
import type { ReplicaIndex } from "./replica-index.ts";

/** Once a batch has so many pairs of an id and a key of its scope, further ids get no scope. */
const SCOPE_PAIRS_MAX = 16_384;

/** The replica that a batch is checked against. */
interface CheckedReplica extends Pick<IndexOptions, "inflate"> {
  readonly state: PartContext["state"];
  readonly index: ReplicaIndex;
}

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
  readonly #ids: IdCheck | undefined;
  /** The originals for which `check` has refused the batch. */
  #originals: readonly Original[] = [];

  /** Throws if the batch repeats a message, or has a condition that cannot be checked here. */
  constructor(replica: CheckedReplica, request: KeyedRequest, all: BatchPostings) {
    const { state, index } = replica;
    this.#state = state;
    this.#index = index;
    this.#request = request;
    this.#postings = all;
    const { batch, expected, conditions = [] } = request;
    this.#conditions =
      expected === undefined
        ? this.#hashed(conditions)
        : [{ hash: onlyKey(this.#recordKeys(), batch), expected }];
    const { messages } = all;
    if (messages.length > 0) {
      this.#ids = new IdCheck({ ...replica, batch, messages, scopes: this.#scopeKeys() });
    }
    if (this.#ids?.hasRepeat === true) {
      throw new CodedError(
        "MESSAGE_ID_CONFLICT",
        "two records of a batch have the same message id",
      );
    }
    const hashes = this.#conditions.map(({ hash }) => hash);
    this.#newestOfKeys = index.store.lookUpAll(hashes, this.#keySpan, 1);
  }

  /** Reads from the disk what `check` needs. Returns undefined if there is nothing to read. */
  prepare(): Promise<void> | undefined {
    const reads = [this.#newestOfKeys.ready, this.#ids?.prepare()].flatMap((one) => one ?? []);
    return reads.length === 0 ? undefined : Promise.all(reads).then(() => {});
  }

  /**
   * Throws if the batch must be refused. Message ids are checked first, because the retry of a
   * stored append no longer matches its expected revision.
   */
  check(): void {
    this.#originals = this.#ids?.find() ?? [];
    const known = new Map<number, number>();
    for (const { message, posting } of this.#originals) {
      known.set(message.recordIndex, offsetOfPosting(posting));
      this.seenOffset = Math.max(this.seenOffset, offsetOfPosting(posting));
    }
    const isDecided = known.size > 0 && this.#request.conditions === undefined;
    const failed = isDecided ? new Map<number, KeyRevision>() : this.#failedConditions();
    if (known.size > 0) throw new KnownMessageIds(this.#state.name, known, failed);
    const [first] = failed.keys();
    if (first !== undefined) throw new FailedConditions(this.#conditions[first]?.expected, failed);
  }

  /**
   * Confirms a refusal once its originals have committed. Throws another error where the writer
   * would otherwise take a record for stored that is not.
   */
  async confirmKnownIds(refusal: KnownMessageIds): Promise<void> {
    await orNotReady(this.#state.name, this.#ids?.confirm(this.#originals));
    await this.#checkSameErasure(refusal);
  }

  #scopeKeys(): ScopeKeys {
    const { hasher } = this.#index.rules;
    const byRecord = new Map<number, readonly KeyHash[]>();
    let pairCount = 0;
    for (const { recordIndexes, keys } of this.#request.idScopes ?? []) {
      const hashes = keys.map((key) => hasher.hash("key", key).slice());
      for (const recordIndex of recordIndexes) {
        if (pairCount < SCOPE_PAIRS_MAX) byRecord.set(recordIndex, hashes);
        pairCount += hashes.length;
      }
    }
    return byRecord;
  }

  #recordKeys(): readonly KeyHash[] {
    const all = this.#postings;
    return Array.from({ length: all.count }, (_, row) => all.hashAt(row)).filter(isOfKey);
  }

  /**
   * Throws if the batch is a single erasure mark, and its message id is not that of a mark of the
   * same key. The writer would take the original's offset for the receipt of its own erasure.
   */
  async #checkSameErasure({ offsets }: KnownMessageIds): Promise<void> {
    const [all, offset] = [this.#postings, offsets.get(0)];
    const isSingleMark = all.hasErasureMark && recordCountOf(this.#request.batch, 0) === 1;
    if (!isSingleMark || offset === undefined) return;
    for (const hash of [MARKS_HASH, ...this.#recordKeys()]) {
      if (!(await this.#hasPosting(hash, offset))) throw idOfOtherRecord(this.#state.name, offset);
    }
  }

  async #hasPosting(hash: KeyHash, offset: number): Promise<boolean> {
    const span = { fromOffset: offset, endOffset: offset + 1 };
    const lookup = this.#index.store.lookUp(hash, span, 1);
    await orNotReady(this.#state.name, lookup.ready);
    return lookup.postings(span).length > 0;
  }

  #failedConditions(): Map<number, KeyRevision> {
    this.#request.checkHistory?.();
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
}

function onlyKey(keys: readonly KeyHash[], batch: Uint8Array): KeyHash {
  const [first] = keys;
  const isOne = first !== undefined && keys.every((hash) => compareHashes(hash, first) === 0);
  if (isOne && keys.length === recordCountOf(batch, 0)) return first;
  const message = "an expected revision needs a topic with a key index, and records of one key";
  throw new CodedError("INVALID_REQUEST", message);
}
