import { CodedError, SUBCODE } from "@stratalog/base";
import {
  checkLeader,
  type PartContext,
  type PartitionService,
  type ProduceRequest,
  type ProduceResult,
} from "@stratalog/partition";
import { BATCH_HEADER_BYTES, belongsToTransaction, recordCountOf } from "@stratalog/record-batch";
import type { BatchPostings } from "../core/batch-postings.ts";
import type { IndexSettings } from "../core/index-settings.ts";
import { KeyHasher } from "../core/key-hash.ts";
import type { KeyedRequest } from "../ports/partition-keys.ts";
import { AppendCheck } from "./append-check.ts";
import {
  indexNotReady,
  KnownMessageIds,
  markNotAccepted,
  orNotReady,
  wrongPartition,
} from "./index-errors.ts";
import type { IndexOptions } from "./index-options.ts";
import { postingsOf } from "./open-postings.ts";
import type { ReplicaIndex } from "./replica-index.ts";

/** A batch that is ready for its partition. */
interface Prepared {
  readonly request: ProduceRequest;
  readonly appendCheck?: AppendCheck | undefined;
}

/** The topic's current settings, and the index if it is open. */
interface CurrentIndex {
  readonly settings: IndexSettings;
  readonly index: ReplicaIndex | undefined;
}

/** Used when no index is open. The postings are then discarded, so the seed does not matter. */
const UNSEEDED_HASHER = new KeyHasher([0, 0]);

type Replica = Pick<PartitionService, "produce" | "onAvailable">;

/**
 * Appends batches to a partition that has an index. Each batch is decoded once, to check its keys'
 * partition, its conditions and its message ids, and to index it. Batches wait for
 * decompression or the disk concurrently, but reach the partition in order. A refused batch is
 * passed on too, because the partition tracks its sequence number and recognises it if it is a
 * retry.
 */
export class KeyedAppends {
  readonly #context: PartContext;
  readonly #options: IndexOptions;
  readonly #replica: Replica;
  readonly #current: () => CurrentIndex;
  /** Resolves when the last waiting batch has reached the partition. */
  #lastQueued: Promise<void> | undefined;

  constructor(
    context: PartContext,
    options: IndexOptions,
    replica: Replica,
    current: () => CurrentIndex,
  ) {
    this.#context = context;
    this.#options = options;
    this.#replica = replica;
    this.#current = current;
  }

  /** `index` is undefined when the topic has none, or it could not be opened. */
  produce(
    request: KeyedRequest,
    index: ReplicaIndex | undefined | Promise<ReplicaIndex | undefined>,
  ): Promise<ProduceResult> {
    const refuse = (error: unknown): Prepared => ({
      request: { ...request, refusal: CodedError.from(error) },
    });
    let prepared: Prepared | Promise<Prepared>;
    try {
      prepared = andThen(index, (opened) => this.#prepare(request, opened));
    } catch (error) {
      prepared = refuse(error);
    }
    if (prepared instanceof Promise) prepared = prepared.catch(refuse);
    else if (this.#lastQueued === undefined) return this.#send(prepared);
    return new Promise((resolve) => {
      const queued = Promise.all([prepared, this.#lastQueued]).then(([ready]) => {
        if (this.#lastQueued === queued) this.#lastQueued = undefined;
        resolve(this.#send(ready));
      });
      this.#lastQueued = queued;
    });
  }

  #prepare(request: KeyedRequest, index: ReplicaIndex | undefined): Prepared | Promise<Prepared> {
    const { name, partition } = this.#context.state;
    const { batch } = request;
    if (batch.length < BATCH_HEADER_BYTES) return { request };
    if (index === undefined && needsAppendCheck(request)) throw indexNotReady(name);
    // Check partitions even without an open index, because a later rebuild does not check them.
    const rules = index?.rules ?? {
      settings: this.#current().settings,
      partition,
      hasher: UNSEEDED_HASHER,
    };
    const hasKeys = rules.settings.keys !== "off";
    if (index === undefined && !hasKeys) return { request };
    if (hasKeys && belongsToTransaction(batch, 0)) {
      throw new CodedError(
        "INVALID_REQUEST",
        `${name} has a key index, and does not accept transactions`,
        // The subcode tells a transform that its input record is not to blame.
        { details: { subcode: SUBCODE.settingMissing } },
      );
    }
    const scanRules = request.checksIds === true ? { ...rules, listsMessages: true } : rules;
    return andThen(postingsOf(batch, scanRules, this.#options.inflate), (postings) => {
      if (postings === undefined) {
        throw new CodedError("CORRUPT_BATCH", `${name}: the records of the batch are malformed`);
      }
      if (postings.hasErasureMark) {
        if (request.checkErasure === undefined) throw markNotAccepted(name);
        request.checkErasure();
      }
      const { misplaced, misplacedCount } = postings;
      if (misplaced === undefined)
        return index ? this.#guarded(request, index, postings) : { request };
      const { partitionCount } = rules.settings;
      throw wrongPartition(name, misplaced, { partition, partitionCount, misplacedCount });
    });
  }

  #guarded(request: KeyedRequest, index: ReplicaIndex, postings: BatchPostings) {
    const { state } = this.#context;
    const { batch } = request;
    const { term } = state.replication;
    const checkReady = (): void => {
      const isAtEnd = index.store.endOffset === state.replication.nextOffset;
      const isSame = this.#current().index === index && state.replication.term === term;
      if (!isAtEnd || !isSame) throw indexNotReady(state.name);
    };
    if (needsAppendCheck(request)) checkReady();
    const appendCheck = needsAppendCheck(request)
      ? new AppendCheck({ state, index, inflate: this.#options.inflate }, request, postings)
      : undefined;
    const guard = {
      check: (): void => {
        if (appendCheck === undefined) return;
        checkReady();
        appendCheck.check();
      },
      onProposed: (fromOffset: number): void => {
        const span = { fromOffset, endOffset: fromOffset + recordCountOf(batch, 0) };
        if (this.#current().index === index)
          index.follower.onProposed(postings, span, batch.length);
      },
    };
    const reading = orNotReady(state.name, appendCheck?.prepare());
    return andThen(reading, (): Prepared => ({ request: { ...request, guard }, appendCheck }));
  }

  #send({ request, appendCheck }: Prepared): Promise<ProduceResult> {
    const { term } = this.#context.state.replication;
    const result = this.#replica.produce(request);
    if (appendCheck === undefined) return result;
    return result.catch(async (error: unknown) => {
      if (appendCheck.seenOffset >= 0) await this.#committed(appendCheck.seenOffset, term, request);
      if (error instanceof KnownMessageIds) await appendCheck.confirmKnownIds(error);
      throw error;
    });
  }

  /**
   * Waits until `offset` is committed. A refusal must not reveal a record that may still be lost.
   */
  #committed(offset: number, term: number, { timeoutMs }: ProduceRequest): Promise<void> {
    const { state, deadlines } = this.#context;
    return new Promise((resolve, reject) => {
      const end = (error?: unknown): void => {
        stopListening();
        deadlines.remove(deadline);
        if (error === undefined) resolve();
        else reject(CodedError.from(error));
      };
      const check = (): void => {
        try {
          checkLeader(state, undefined);
          if (state.replication.term !== term) throw indexNotReady(state.name);
          if (state.highWatermark > offset) end();
        } catch (error) {
          end(error);
        }
      };
      const stopListening = this.#replica.onAvailable(check);
      const deadline = deadlines.add(timeoutMs, () => {
        const message = `no majority of ${state.name} has answered for ${timeoutMs} ms`;
        end(new CodedError("NOT_ENOUGH_REPLICAS", message));
      });
      check();
    });
  }
}

/** Whether a batch can only be stored after a look at the index. */
export function needsAppendCheck({ expected, conditions, checksIds }: KeyedRequest): boolean {
  return expected !== undefined || conditions !== undefined || checksIds === true;
}

/** Like `then`, but calls `next` synchronously if the value is not a promise. */
function andThen<T, U>(value: T | Promise<T>, next: (value: T) => U | Promise<U>): U | Promise<U> {
  return value instanceof Promise ? value.then(next) : next(value);
}
