import { present } from "@stratalog/base";
import type { RecordWaiter } from "../../core/batch-waiters.ts";
import { hasPartition, type KnownTopic } from "../../core/metadata-cache.ts";
import type { PartitionQueue } from "../../core/partition-queue.ts";
import type { Cluster } from "../cluster.ts";
import type { Scope } from "../scope.ts";
import { warnOnce } from "../warn-once.ts";
import type { AbortableWait } from "./abortable-wait.ts";
import { AdmissionQueue } from "./admission-queue.ts";
import type { BatchResults } from "./batch-results.ts";
import type { BufferMemory } from "./buffer-memory.ts";
import { handled } from "./field-encoding.ts";
import type { ProducerOptions, ProducerSettings } from "./producer-options.ts";
import {
  checkFitsOneBatch,
  copyRecord,
  emptyInput,
  type EncodedRecord,
  encodeRecord,
  type ProducerRecord,
  RECORDS_CHECKED,
  type RecordContent,
  type RecordEncoding,
  type ReusedInput,
} from "./producer-record.ts";
import type { AtomicAppend, SendBatch } from "./producer-requests.ts";
import { ProducerTopic } from "./producer-topic.ts";
import type { Sender } from "./sender.ts";
import { TextScratch } from "./text-scratch.ts";
import { type Finding, type Place, TopicFinder } from "./topic-finder.ts";
import { TurnClock } from "./turn-clock.ts";

export interface AccumulatorOptions<Key, Value> {
  readonly cluster: Cluster;
  readonly scope: Scope;
  readonly settings: ProducerSettings;
  readonly serdes: Pick<ProducerOptions<Key, Value>, "key" | "value">;
  readonly memory: BufferMemory;
  readonly sender: Pick<Sender, "prepare" | "markDirty">;
}

/** A record that waits, in memory of its own; a promise while its serde has not answered. */
type Kept = EncodedRecord | Promise<EncodedRecord>;

/**
 * Encodes records into the open batches of their partitions, in the order of the calls. Records
 * wait while their topic is unknown, the buffer is full or their serde has not answered.
 */
export class RecordAccumulator<Key, Value> {
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #settings: ProducerSettings;
  readonly #memory: BufferMemory;
  readonly #sender: AccumulatorOptions<Key, Value>["sender"];
  readonly #encoding: RecordEncoding<Key, Value>;
  readonly #scratch = new TextScratch();
  #input = emptyInput();
  readonly #admission = new AdmissionQueue();
  readonly #finder: TopicFinder;
  readonly #time: TurnClock;
  readonly #topics = new Map<string, ProducerTopic>();
  /** Waits for memory last at least until this time, so that none runs out behind a long list. */
  #listsDueMs = 0;

  constructor(options: AccumulatorOptions<Key, Value>) {
    this.#cluster = options.cluster;
    this.#scope = options.scope;
    this.#settings = options.settings;
    this.#memory = options.memory;
    this.#sender = options.sender;
    this.#finder = new TopicFinder(options.cluster, options.scope);
    const { key, value } = options.serdes;
    this.#time = new TurnClock(options.cluster.environment.clock);
    const text = (each: string): Uint8Array => this.#scratch.encode(each);
    const warn = (each: string): void => warnOnce(options.cluster.environment.logger, {}, each);
    this.#encoding = { checksLeft: RECORDS_CHECKED, key, value, text, warn, time: this.#time };
  }

  /** Adds a record to its batch. Returns a promise if the record has to wait for that. */
  add(
    record: ProducerRecord<Key, Value>,
    waiter: RecordWaiter | undefined,
    wait: AbortableWait | undefined,
  ): void | Promise<void> {
    const { topic, partition } = record;
    const input = this.#encode(record);
    const known = this.#cluster.cache.topic(topic);
    const mayEnter = this.#memory.hasRoom && !this.#admission.hasWaiting(topic);
    if (known !== undefined && mayEnter && takes(known, record) && !(input instanceof Promise)) {
      this.#append(known, input, partition, waiter);
      wait?.markTaken();
      return;
    }
    const place = { topic, partition, idWindow: hasId(record), wait };
    const admitted = this.#admit(topic, place, this.#keep(input), (found, kept) => {
      this.#append(found, kept, partition, waiter);
    });
    return wait === undefined ? admitted : wait.race(admitted);
  }

  /**
   * Adds a list of records, which `results` counts. Returns a promise if some have to wait. They
   * wait as one, so no later record of their topic passes any of them.
   */
  addAll(
    { topic, records: given }: SendBatch<Key, Value>,
    results: BatchResults,
    wait: AbortableWait | undefined,
  ): void | Promise<void> {
    const known = this.#finder.cached({ topic, wait });
    const promised =
      known !== undefined && !this.#admission.hasWaiting(topic)
        ? this.#appendWhilePossible(known, given, results, wait)
        : undefined;
    if (results.tag === given.length) return;
    // The caller may use its list again.
    const records = [...given];
    const nextPlace = (record = records[results.tag] ?? {}): Place => {
      return { topic, partition: record.partition, idWindow: hasId(record), wait };
    };
    /** The record at `results.tag`, if its encoding has begun. */
    let next: Kept | undefined =
      promised ?? this.#keep(this.#encode(records[results.tag] as RecordContent<Key, Value>));
    const admitted = this.#inTurn(topic, nextPlace(), async (firstFinding, dueMs) => {
      let finding: Finding | undefined = firstFinding;
      while (results.tag < records.length) {
        const place = nextPlace();
        const input = next instanceof Promise ? await this.#scope.race(next, wait?.signal) : next;
        await this.#whenReady(place, finding ?? this.#finder.find(place), dueMs, (found) => {
          if (input !== undefined) {
            this.#append(found, input, place.partition, results);
            results.tag++;
          }
          next = this.#appendWhilePossible(found, records, results, wait);
          this.#listsDueMs = this.#memory.dueMs();
        });
        finding = undefined;
      }
    });
    return wait === undefined ? admitted : wait.race(admitted);
  }

  /** Adds records as one batch, which `results` counts. */
  addAtomic(
    { topic, partition, records, condition }: AtomicAppend<Key, Value>,
    results: BatchResults,
    wait: AbortableWait | undefined,
  ): Promise<void> {
    const kept = allKept(records.map((record) => this.#keep(this.#encode(record))));
    const needs = { idWindow: records.some(hasId), keyIndex: condition.revision !== undefined };
    const place = { topic, partition, ...needs, wait };
    // Uses the admission queue, under its own name, because `flush` and `close` wait for it.
    return this.#admit(`${topic}/${partition}`, place, kept, (known, inputs) => {
      const own = this.#topic(known);
      const { queue, release } =
        condition.offset === undefined
          ? own.keyQueue(known, present(inputs[0]?.key, "the key of an append"))
          : { queue: own.offsetQueue(known, partition), release: undefined };
      const nowMs = this.#cluster.environment.clock.monotonicMs();
      for (const input of inputs) {
        this.#memory.take(queue.append(input, nowMs, results).grownBytes);
        results.tag++;
      }
      if (needs.idWindow) queue.noteId();
      const batch = present(queue.closeOpen(condition), "the batch of an append");
      if (release !== undefined) batch.settledListeners.push(release);
      this.#sender.prepare(queue, batch);
      this.#sender.markDirty(queue);
    });
  }

  /** Resolves when every record that waits now was accepted or refused. */
  idle(): Promise<void> {
    return this.#admission.idle();
  }

  onBatchClosed(queue: PartitionQueue): void {
    this.#topics.get(queue.topic)?.onBatchClosed(queue.partition);
  }

  /** Called when a turn of the event loop is over. */
  onTurn(): void {
    this.#time.expire();
    // The input would keep the caller's last value in memory.
    this.#input = emptyInput();
  }

  /**
   * Appends the records from `results.tag` on, until one needs memory, newer metadata or its serde.
   * In the last case returns that record's promise.
   */
  #appendWhilePossible(
    known: KnownTopic,
    records: SendBatch<Key, Value>["records"],
    results: BatchResults,
    wait: AbortableWait | undefined,
  ): Promise<EncodedRecord> | undefined {
    const topic = this.#topic(known);
    let promised: Promise<EncodedRecord> | undefined;
    while (results.tag < records.length && this.#memory.hasRoom) {
      const record = records[results.tag] as (typeof records)[number];
      if (!takes(known, record)) break;
      const input = this.#encode(record);
      if (input instanceof Promise) {
        promised = input;
        break;
      }
      const queue = topic.queueFor(known, input.key ?? input.id, record.partition);
      this.#appendTo(queue, known, input, results);
      results.tag++;
    }
    if (results.tag > 0) wait?.markTaken();
    return promised;
  }

  /** Encodes a record into scratch memory, which the next record overwrites, or promises it. */
  #encode(record: RecordContent<Key, Value>): ReusedInput | Promise<EncodedRecord> {
    const input = this.#input;
    this.#time.update();
    this.#scratch.reset();
    try {
      const promised = encodeRecord(record, this.#encoding, input);
      if (promised !== undefined) this.#time.expire();
      return promised ?? input;
    } catch (error) {
      // Without a buffered record no turn ends with `onTurn`, so the time must expire here.
      this.#time.expire();
      throw error;
    }
  }

  /** Gives a record its own memory, because the caller may change its buffers while it waits. */
  #keep(input: ReusedInput | Promise<EncodedRecord>): Kept {
    this.#time.expire();
    return input instanceof Promise ? input : copyRecord(input);
  }

  /** Calls `take` in its turn, once the content is there, the topic is found and there is room. */
  #admit<Content>(
    queueName: string,
    place: Place,
    content: Content | Promise<Content>,
    take: (known: KnownTopic, content: Content) => void,
  ): Promise<void> {
    return this.#inTurn(queueName, place, (finding, dueMs) => {
      const whenReady = (ready: Content): void | Promise<void> =>
        this.#whenReady(place, finding, dueMs, (known) => take(known, ready));
      if (!(content instanceof Promise)) return whenReady(content);
      return this.#scope.race(content, place.wait?.signal).then(whenReady);
    });
  }

  /**
   * Runs `task` after the earlier records under `queueName` are buffered. The timeouts for topic
   * and room start now, not at the front of the queue.
   */
  #inTurn(
    queueName: string,
    place: Place,
    task: (finding: Finding, dueMs: number) => void | Promise<void>,
  ): Promise<void> {
    // Checked first, so that a refused record starts no metadata request.
    this.#admission.check();
    const dueMs = this.#memory.dueMs();
    const finding = this.#finder.find(place);
    return this.#admission.admit(queueName, () => task(finding, dueMs));
  }

  /** Calls `take` once the topic is found and there is room; without a promise if that is now. */
  #whenReady(
    place: Place,
    finding: Finding,
    dueMs: number,
    take: (known: KnownTopic) => void,
  ): void | Promise<void> {
    const { wait } = place;
    const enter = (known: KnownTopic): void => {
      // After close nothing is sent, so the record must be rejected here.
      this.#scope.check(wait?.signal);
      this.#time.update();
      take(known);
      wait?.markTaken();
    };
    const cached = this.#finder.cached(place);
    if (cached !== undefined && this.#memory.hasRoom) return enter(cached);
    return Promise.resolve(finding).then(async (known) => {
      while (!this.#memory.hasRoom) {
        await this.#memory.waitForRoom(wait?.signal, Math.max(dueMs, this.#listsDueMs));
      }
      enter(this.#finder.cached(place) ?? known);
    });
  }

  #append(
    known: KnownTopic,
    input: EncodedRecord,
    partition: number | undefined,
    waiter: RecordWaiter | undefined,
  ): void {
    const queue = this.#topic(known).queueFor(known, input.key ?? input.id, partition);
    this.#appendTo(queue, known, input, waiter);
  }

  #appendTo(
    queue: PartitionQueue,
    known: KnownTopic,
    input: EncodedRecord,
    waiter: RecordWaiter | undefined,
  ): void {
    this.#memory.take(
      queue.tryExtend(input, waiter) ?? this.#openBatch(queue, known, input, waiter),
    );
    if (input.id !== null) queue.noteId();
    this.#sender.markDirty(queue);
  }

  /** Adds a record to a new batch. Returns the bytes that it takes. */
  #openBatch(
    queue: PartitionQueue,
    known: KnownTopic,
    input: EncodedRecord,
    waiter: RecordWaiter | undefined,
  ): number {
    const { monotonicMs: nowMs } = this.#time;
    this.#cluster.refreshIfOld(known, nowMs);
    const { grownBytes, closed } = queue.append(input, nowMs, waiter);
    if (closed !== undefined) {
      this.#sender.prepare(queue, closed);
      this.onBatchClosed(queue);
    }
    return grownBytes;
  }

  #topic({ name }: KnownTopic): ProducerTopic {
    let topic = this.#topics.get(name);
    if (topic === undefined) {
      topic = new ProducerTopic(name, this.#cluster, this.#settings);
      this.#topics.set(name, topic);
    }
    return topic;
  }
}

function hasId({ id }: RecordContent): boolean {
  return id !== undefined && id !== null;
}

/** `meetsNeeds` without an object for each record. */
function takes(known: KnownTopic, record: Omit<ProducerRecord, "topic">): boolean {
  return hasPartition(known, record.partition ?? 0) && (known.hasIdWindow || !hasId(record));
}

/** The records of a conditional append, checked at once unless a serde makes them wait. */
function allKept(
  kept: readonly Kept[],
): readonly EncodedRecord[] | Promise<readonly EncodedRecord[]> {
  const checked = (inputs: readonly EncodedRecord[]): readonly EncodedRecord[] => {
    checkFitsOneBatch(inputs);
    return inputs;
  };
  if (kept.every((each): each is EncodedRecord => !(each instanceof Promise))) return checked(kept);
  return handled(Promise.all(kept.map(async (each) => await each)).then(checked));
}
