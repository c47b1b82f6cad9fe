import { present } from "@stratalog/base";
import { MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import { type AppendListener, KeyAppend } from "./core/key-append.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import type { OpenBatch, Recipient } from "./core/open-batch.ts";
import type { PartitionQueue } from "./core/partition-queue.ts";
import type { Cluster } from "../connection/cluster.ts";
import { forwardedMark } from "../core/read-marks.ts";
import { BatchResults } from "./batch-results.ts";
import type { BatchSends } from "./batch-sends.ts";
import type { BufferMemory } from "./buffer-memory.ts";
import { moveMisplacedRecords } from "./misplaced-records.ts";
import type { ProducerSettings } from "./producer-options.ts";
import type { EncodedRecord } from "./producer-record.ts";
import type { AtomicAppend, EnqueueOptions } from "./producer-requests.ts";
import { ProducerTopic } from "./producer-topic.ts";
import type { Sender } from "./sender.ts";
import type { TurnClock } from "./turn-clock.ts";

/** What the filler needs of its producer. */
export interface FillerOptions {
  readonly cluster: Cluster;
  readonly settings: ProducerSettings;
  readonly memory: BufferMemory;
  readonly sender: Pick<Sender, "prepare" | "markDirty" | "identities">;
}

/** A topic is forgotten when it has got no record between two checks that are this far apart. */
export const UNUSED_TOPIC_MS = 10 * 60_000;

type AtomicCall = Omit<AtomicAppend<unknown, unknown>, "records">;

/** Writes records that need not wait any more into the open batches of their partitions. */
export class BatchFiller {
  readonly #cluster: Cluster;
  readonly #settings: ProducerSettings;
  readonly #memory: BufferMemory;
  readonly #sender: FillerOptions["sender"];
  readonly #time: TurnClock;
  readonly #topics = new Map<string, ProducerTopic>();
  readonly #withCopies = new WeakSet<OpenBatch>();
  #checkedMs = Number.NEGATIVE_INFINITY;

  constructor(options: FillerOptions, time: TurnClock) {
    this.#cluster = options.cluster;
    this.#settings = options.settings;
    this.#memory = options.memory;
    this.#sender = options.sender;
    this.#time = time;
  }

  moveOn(queue: PartitionQueue): void {
    this.#topics.get(queue.topic)?.moveOn(queue.partition);
  }

  /** Whether a topic's records are in the right queues. If not, it moves them as soon as it can. */
  checkPlaces(known: KnownTopic): boolean {
    const topic = this.#topics.get(known.name);
    if (topic?.isMisplacedIn(known) !== true) return true;
    moveMisplacedRecords({ topic, known, memory: this.#memory, sender: this.#sender });
    return false;
  }

  /** Adds a record to the queue that its key or partition chooses. */
  append(
    known: KnownTopic,
    input: EncodedRecord,
    partition: number | undefined,
    options: EnqueueOptions | undefined,
  ): void {
    const queue = this.topic(known).queueFor(known, input.key ?? input.id, partition);
    const { open } = queue;
    if (
      options?.batchPerTimestamp === true &&
      open &&
      open.firstTimestampMs !== input.timestampMs
    ) {
      this.#sender.prepare(queue, present(queue.closeOpen(), "the open batch"));
    }
    this.appendTo(queue, known, input, options?.waiter);
    if (partition !== undefined) queue.open?.noteNamed();
  }

  /** The same for the record of a `send`, whose promise the caller must take from the result. */
  appendSend(known: KnownTopic, input: EncodedRecord, partition: number | undefined): BatchSends {
    const topic = this.topic(known);
    const queue = topic.queueFor(known, input.key ?? input.id, partition);
    this.appendTo(queue, known, input, topic.newSends);
    if (partition !== undefined) queue.open?.noteNamed();
    // No other function is a recipient.
    return queue.open?.sharedWaiter as BatchSends;
  }

  appendTo(
    queue: PartitionQueue,
    known: KnownTopic,
    input: EncodedRecord,
    recipient: Recipient,
  ): void {
    refuseReadMark(known, input);
    if (known.hasIdWindow) return this.#appendInWindow(queue, known, input, recipient);
    this.#append(queue, known, input, recipient);
  }

  /** Adds records that must stay in one batch. */
  appendAtomic(
    known: KnownTopic,
    inputs: readonly EncodedRecord[],
    call: AtomicCall,
    outcome: AppendListener,
  ): void {
    for (const input of inputs) refuseReadMark(known, input);
    const records = inputs.map((input) => this.#withoutForwardedId(known, input));
    if (call.condition.offset === undefined)
      return this.#appendToKeys(known, records, call, outcome);
    const queue = this.topic(known).offsetQueue(known, call.partition);
    const results = new BatchResults(known.name, records.length, true);
    for (const record of records) {
      this.#memory.take(queue.append(record, this.#time.monotonicMs, results).grownBytes);
      if (record.id !== null) queue.noteId();
      results.tag++;
    }
    this.#sender.prepare(queue, present(queue.closeOpen(call.condition), "the batch of an append"));
    this.#sender.markDirty(queue);
    results.settled.then(
      (places) => outcome.resolve(places),
      (error: unknown) => outcome.reject(error),
    );
  }

  #appendToKeys(
    known: KnownTopic,
    records: readonly EncodedRecord[],
    call: AtomicCall,
    outcome: AppendListener,
  ): void {
    const { keys, revision: expected } = call.condition;
    const key = present(records[0]?.key, "the key of an append");
    const options = {
      topic: known.name,
      origin: call.origin,
      conditions: keys ?? (expected === undefined ? [] : [{ key, expected }]),
      hasSeveralKeys: keys !== undefined,
    };
    const append = new KeyAppend(records, options, outcome);
    const { monotonicMs: nowMs } = this.#time;
    // A producer that only appends must learn that the index has become ready.
    this.#cluster.refreshIfOld(known, nowMs);
    // Without a ready index, one append's wait for it or for a transaction would hold up the others.
    const goesAlone = call.isProbe === true || call.erases === true;
    const mayShare = known.keyIndex === "ready" && !goesAlone;
    const queues = this.topic(known).keyQueues(known, key);
    const { queue, grownBytes } = queues.add({ append, records }, mayShare, nowMs);
    this.#memory.take(grownBytes);
    this.#sender.markDirty(queue);
  }

  /**
   * The record without an id that came with forwarded headers. It is another record's id, and would
   * make this record or a later one look like a duplicate.
   */
  #withoutForwardedId({ hasIdWindow }: KnownTopic, input: EncodedRecord): EncodedRecord {
    if (!hasIdWindow || input.keepsIdHeader || !hasOnlyIdHeader(input)) return input;
    return {
      ...input,
      headers: input.headers?.filter(({ key }) => key !== MESSAGE_ID_HEADER) ?? [],
    };
  }

  /** Brokers check all id headers of a batch or none, so copies and records with ids share none. */
  #appendInWindow(
    queue: PartitionQueue,
    known: KnownTopic,
    given: EncodedRecord,
    recipient: Recipient,
  ): void {
    const input = this.#withoutForwardedId(known, given);
    const isCopy = hasOnlyIdHeader(input);
    const { open } = queue;
    if (open && (isCopy ? open.hasIds : input.id !== null && this.#withCopies.has(open))) {
      this.#sender.prepare(queue, present(queue.closeOpen(), "the open batch"));
    }
    this.#append(queue, known, input, recipient);
    if (isCopy) this.#withCopies.add(present(queue.open, "the open batch"));
  }

  #append(
    queue: PartitionQueue,
    known: KnownTopic,
    input: EncodedRecord,
    recipient: Recipient,
  ): void {
    this.#memory.take(
      queue.tryExtend(input, recipient) ?? this.#openBatch(queue, known, input, recipient),
    );
    if (input.id !== null) queue.noteId();
    this.#sender.markDirty(queue);
  }

  /** Adds a record to a new batch. Returns the bytes that it takes. */
  #openBatch(
    queue: PartitionQueue,
    known: KnownTopic,
    input: EncodedRecord,
    recipient: Recipient,
  ): number {
    const { monotonicMs: nowMs } = this.#time;
    this.#cluster.refreshIfOld(known, nowMs);
    const { grownBytes, closed, wasFull } = queue.append(input, nowMs, recipient);
    if (closed !== undefined) this.#sender.prepare(queue, closed);
    if (wasFull) this.moveOn(queue);
    return grownBytes;
  }

  topic({ name }: KnownTopic): ProducerTopic {
    let topic = this.#topics.get(name);
    if (topic === undefined) {
      this.#forgetUnusedTopics();
      topic = new ProducerTopic(name, this.#cluster, this.#settings);
      this.#topics.set(name, topic);
    }
    topic.wasUsed = true;
    return topic;
  }

  /** A producer never learns that a topic was deleted, unless it sends to that topic again. */
  #forgetUnusedTopics(): void {
    const nowMs = this.#cluster.environment.clock.monotonicMs();
    // Transactions keep their producer id, so their sequence numbers must go on.
    if (this.#settings.gate !== undefined || nowMs - this.#checkedMs < UNUSED_TOPIC_MS) return;
    this.#checkedMs = nowMs;
    for (const topic of this.#topics.values()) {
      if (!topic.wasUsed && topic.isEmpty) {
        this.#topics.delete(topic.name);
        // Its next records start at sequence number 0, and would be duplicates under the same id.
        this.#sender.identities.renew();
      }
      topic.wasUsed = false;
    }
  }
}

/** Whether a record has the header of a message id, but no id of its own. */
function hasOnlyIdHeader({ id, headers }: EncodedRecord): boolean {
  return id === null && headers?.some(({ key }) => key === MESSAGE_ID_HEADER) === true;
}

/** Without a key index a mark is a plain tombstone, so copies to such topics go on. */
function refuseReadMark(known: KnownTopic, { hasReadMark, key, value }: EncodedRecord): void {
  if (hasReadMark !== true || known.keyIndex === "off") return;
  if (key !== null && value === null) throw forwardedMark(known.name);
}
