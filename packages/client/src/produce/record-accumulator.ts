import { hasPartition, type KnownTopic } from "../connection/core/metadata-cache.ts";
import type { PartitionQueue } from "./core/partition-queue.ts";
import type { SendResult } from "../core/send-result.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Scope } from "../runtime/scope.ts";
import type { AbortableWait } from "./abortable-wait.ts";
import { AdmissionQueue, type AdmissionTask } from "./admission-queue.ts";
import { BatchFiller, type FillerOptions } from "./batch-filler.ts";
import type { BatchResults } from "./batch-results.ts";
import type { BufferMemory } from "./buffer-memory.ts";
import { handled } from "./field-encoding.ts";
import {
  checkFitsOneBatch,
  copyRecord,
  emptyInput,
  type EncodedRecord,
  encodeRecord,
  type ProducerRecord,
  type RecordContent,
  type RecordEncoding,
  type ReusedInput,
} from "./producer-record.ts";
import type { AtomicAppend, EnqueueOptions, SendBatch } from "./producer-requests.ts";
import { TextScratch } from "./text-scratch.ts";
import { type FoundTopic, type Destination, TopicFinder } from "./topic-finder.ts";
import { TurnClock } from "./turn-clock.ts";

export interface AccumulatorOptions extends FillerOptions {
  readonly scope: Scope;
  /** Called when the last waiting record was accepted or refused. */
  readonly onNoneWaiting: () => void;
}

/** The part of the encoding that belongs to a producer, and moves with it between pipelines. */
export type ProducerEncoding = Pick<RecordEncoding<unknown, unknown>, "key" | "value">;

interface KeptRecord extends EncodedRecord {
  /** The machine's time at the call, if the record's timestamp waits for a check of that clock. */
  uncheckedWallMs?: number;
}

/** A record that waits, in memory of its own; a promise while its serde has not answered. */
type Kept = KeptRecord | Promise<KeptRecord>;

/**
 * Encodes records into the open batches of their partitions, in the order of the calls. Records
 * wait while their topic is unknown, the clock is being checked, the buffer is full or their serde
 * has not answered.
 */
export class RecordAccumulator {
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #memory: BufferMemory;
  #encoding: RecordEncoding<unknown, unknown>;
  /** Serdes that are running. One may use another producer, which must not take this pipeline. */
  #encodingCount = 0;
  readonly #scratch = new TextScratch();
  #input = emptyInput();
  readonly #admission: AdmissionQueue;
  readonly #finder: TopicFinder;
  readonly #time: TurnClock;
  readonly #filler: BatchFiller;
  /** Waits for memory last at least until this time, so that none runs out behind a long list. */
  #listsDueMs = 0;

  constructor(options: AccumulatorOptions) {
    this.#cluster = options.cluster;
    this.#scope = options.scope;
    this.#memory = options.memory;
    this.#finder = new TopicFinder(options.cluster, options.scope);
    this.#admission = new AdmissionQueue(options.onNoneWaiting);
    this.#time = new TurnClock(options.cluster.environment.clock, options.cluster.time);
    this.#filler = new BatchFiller(options, this.#time);
    const text = (each: string): Uint8Array => this.#scratch.encode(each);
    this.#encoding = { key: undefined, value: undefined, text, time: this.#time };
  }

  /** Whether no record is being encoded or waits for its batch. */
  get isIdle(): boolean {
    return this.#encodingCount === 0 && this.#admission.isEmpty;
  }

  /** Sets the serdes for the records that follow. */
  encodeWith(encoding: ProducerEncoding): void {
    this.#encoding = { ...this.#encoding, ...encoding };
  }

  /** Adds a record to its batch. Returns a promise if the record has to wait for that. */
  add(
    record: ProducerRecord,
    options: EnqueueOptions | undefined,
    wait: AbortableWait | undefined,
  ): void | Promise<void> {
    const { topic, partition } = record;
    this.#time.beginCall();
    const input = this.#encode(record, topic);
    const known = this.#readyTopic(record);
    if (known !== undefined && !(input instanceof Promise)) {
      this.#filler.append(known, input, partition, options);
      wait?.markTaken();
      return;
    }
    const place = { topic, partition, idWindow: hasId(record), wait };
    const admitted = this.#admit(topic, place, this.#keep(input, record), (found, kept) => {
      this.#filler.append(found, this.#stamped(kept), partition, options);
    });
    return wait === undefined ? admitted : wait.race(admitted);
  }

  /** Adds a record to its batch, and promises its outcome. */
  send(record: ProducerRecord, wait: AbortableWait | undefined): Promise<SendResult> {
    const { topic, partition } = record;
    this.#time.beginCall();
    const input = this.#encode(record, topic);
    const known = this.#readyTopic(record);
    if (known === undefined || input instanceof Promise) {
      const place = { topic, partition, idWindow: hasId(record), wait };
      return this.#sendLater(place, this.#keep(input, record));
    }
    const sends = this.#filler.appendSend(known, input, partition);
    wait?.markTaken();
    return sends.promise();
  }

  /**
   * Adds a list of records, which `results` counts. Returns a promise if some have to wait. They
   * wait as one, so no later record of their topic passes any of them.
   */
  addAll(
    { topic, records: given }: SendBatch<unknown, unknown>,
    results: BatchResults,
    wait: AbortableWait | undefined,
  ): void | Promise<void> {
    this.#time.beginCall();
    const known = this.#finder.cached({ topic, wait });
    const promised =
      known !== undefined && !this.#admission.hasWaiting(topic)
        ? this.#appendWhilePossible(known, given, results, wait)
        : undefined;
    if (results.tag === given.length) return;
    // The caller may use its list again.
    const records = [...given];
    const nextPlace = (
      record: Partial<Omit<ProducerRecord, "topic">> = records[results.tag] ?? {},
    ): Destination => {
      return { topic, partition: record.partition, idWindow: hasId(record), wait };
    };
    /** The record at `results.tag`, if its encoding has begun. */
    let next: Kept | undefined =
      promised ?? this.#encodeToKeep(records[results.tag] as RecordContent, topic);
    const { finding: firstFinding, dueMs } = this.#beginWait(nextPlace());
    const task = async (): Promise<void> => {
      let finding: FoundTopic | undefined = firstFinding;
      while (results.tag < records.length) {
        const place = nextPlace();
        const input = next instanceof Promise ? await this.#scope.race(next, wait?.signal) : next;
        await this.#whenReady(place, finding ?? this.#finder.find(place), dueMs, (found) => {
          if (input !== undefined) {
            this.#filler.append(found, this.#stamped(input), place.partition, { waiter: results });
            results.tag++;
          }
          next = this.#appendWhilePossible(found, records, results, wait);
          this.#listsDueMs = this.#memory.dueMs();
        });
        finding = undefined;
      }
    };
    const admitted = this.#admission.admit(topic, task, wait?.signal);
    return wait === undefined ? admitted : wait.race(admitted);
  }

  /** Adds records to one batch, and promises their places. */
  addAtomic(
    append: AtomicAppend<unknown, unknown>,
    wait: AbortableWait | undefined,
  ): Promise<readonly SendResult[]> {
    const { topic, partition, records, condition } = append;
    this.#time.beginCall();
    const kept = allKept(records.map((record) => this.#encodeToKeep(record, topic)));
    const severalKeys = condition.keys !== undefined;
    const keyIndex = severalKeys || condition.revision !== undefined;
    const [idWindow, erasure] = [records.some(hasId), append.erases === true];
    const place = { topic, partition, idWindow, keyIndex, severalKeys, erasure, wait };
    const outcome = Promise.withResolvers<readonly SendResult[]>();
    const task = this.#taskFor(place, kept, (known, inputs) => {
      const stamped = inputs.map((input) => this.#stamped(input));
      this.#filler.appendAtomic(known, stamped, append, outcome);
    });
    // Uses the admission queue, under its own name, because `flush` and `close` wait for it.
    this.#admission.add(`${topic}/${partition}`, { task, outcome }, place.wait?.signal);
    return outcome.promise;
  }

  /** Resolves when every record that waits now was accepted or refused. */
  idle(): Promise<void> {
    return this.#admission.idle();
  }

  moveOn(queue: PartitionQueue): void {
    this.#filler.moveOn(queue);
  }

  checkPlaces(known: KnownTopic): boolean {
    return this.#filler.checkPlaces(known);
  }

  /** Called when a turn of the event loop is over. */
  onTurn(): void {
    this.#time.expire();
    // The input would keep the caller's last value in memory.
    this.#input = emptyInput();
  }

  /** The record's topic, if neither metadata, the clock, memory nor earlier records make it wait. */
  #readyTopic(record: ProducerRecord): KnownTopic | undefined {
    const { topic } = record;
    const known = this.#cluster.cache.topic(topic);
    const mayEnter =
      this.#time.isChecked && this.#memory.hasRoom && !this.#admission.hasWaiting(topic);
    return known !== undefined && mayEnter && takes(known, record) ? known : undefined;
  }

  #sendLater(place: Destination, kept: Kept): Promise<SendResult> {
    const outcome = Promise.withResolvers<SendResult>();
    const task = this.#taskFor(place, kept, (known, input) => {
      this.#filler.appendSend(known, this.#stamped(input), place.partition).forward(outcome);
    });
    this.#admission.add(place.topic, { task, outcome }, place.wait?.signal);
    return outcome.promise;
  }

  /**
   * Appends the records from `results.tag` on, until one needs memory, newer metadata or its serde.
   * In the last case returns that record's promise.
   */
  #appendWhilePossible(
    known: KnownTopic,
    records: SendBatch<unknown, unknown>["records"],
    results: BatchResults,
    wait: AbortableWait | undefined,
  ): Promise<EncodedRecord> | undefined {
    const topic = this.#filler.topic(known);
    let promised: Promise<EncodedRecord> | undefined;
    while (results.tag < records.length && this.#memory.hasRoom) {
      const record = records[results.tag] as (typeof records)[number];
      if (!takes(known, record)) break;
      const input = this.#encode(record, known.name);
      if (input instanceof Promise) {
        promised = input;
        break;
      }
      const queue = topic.queueFor(known, input.key ?? input.id, record.partition);
      this.#filler.appendTo(queue, known, input, results);
      if (record.partition !== undefined) queue.open?.noteNamed();
      results.tag++;
    }
    if (results.tag > 0) wait?.markTaken();
    return promised;
  }

  /** Encodes a record into scratch memory, which the next record overwrites, or promises it. */
  #encode(record: RecordContent, topic: string): ReusedInput | Promise<EncodedRecord> {
    const input = this.#input;
    this.#time.update();
    this.#scratch.reset();
    this.#encodingCount++;
    try {
      const promised = encodeRecord(record, this.#encoding, input, topic);
      if (promised !== undefined) this.#time.expire();
      return promised ?? input;
    } catch (error) {
      // Without a buffered record no turn ends with `onTurn`, so the time must expire here.
      this.#time.expire();
      throw error;
    } finally {
      this.#encodingCount--;
    }
  }

  #encodeToKeep(record: RecordContent, topic: string): Kept {
    return this.#keep(this.#encode(record, topic), record);
  }

  /** Gives a record its own memory, because the caller may change its buffers while it waits. */
  #keep(input: ReusedInput | Promise<EncodedRecord>, { timestamp }: RecordContent): Kept {
    this.#time.expire();
    const kept = input instanceof Promise ? input : copyRecord(input);
    if (this.#time.isChecked || timestamp !== undefined) return kept;
    const unchecked = { uncheckedWallMs: this.#time.ownWallMs };
    if (!(kept instanceof Promise)) return Object.assign(kept, unchecked);
    return handled(kept.then((record) => Object.assign(record, unchecked)));
  }

  /** A record that has waited, with the time of its call by the clock as it was checked meanwhile. */
  #stamped(record: KeptRecord): EncodedRecord {
    if (record.uncheckedWallMs === undefined) return record;
    return Object.assign(record, {
      timestampMs: this.#cluster.time.stampOf(record.uncheckedWallMs),
    });
  }

  /** Calls `take` in order, once the content is there, the topic is found and there is room. */
  #admit<Content>(
    queueName: string,
    place: Destination,
    content: Content | Promise<Content>,
    take: (known: KnownTopic, content: Content) => void,
  ): Promise<void> {
    return this.#admission.admit(
      queueName,
      this.#taskFor(place, content, take),
      place.wait?.signal,
    );
  }

  #taskFor<Content>(
    place: Destination,
    content: Content | Promise<Content>,
    take: (known: KnownTopic, content: Content) => void,
  ): AdmissionTask {
    const { finding, dueMs } = this.#beginWait(place);
    return () => {
      const whenReady = (ready: Content): void | Promise<void> =>
        this.#whenReady(place, finding, dueMs, (known) => take(known, ready));
      if (!(content instanceof Promise)) return whenReady(content);
      return this.#scope.race(content, place.wait?.signal).then(whenReady);
    };
  }

  /** The timeouts for topic and room start now, not at the front of the queue. */
  #beginWait(place: Destination): { readonly finding: FoundTopic; readonly dueMs: number } {
    // Checked first, so that a refused record starts no metadata request.
    this.#admission.check();
    return { dueMs: this.#memory.dueMs(), finding: this.#finder.find(place) };
  }

  /** Calls `take` once the topic is found and there is room; without a promise if that is now. */
  #whenReady(
    place: Destination,
    finding: FoundTopic,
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
}

function hasId({ id }: Pick<RecordContent, "id">): boolean {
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
