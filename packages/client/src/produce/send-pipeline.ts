import type { CodedError } from "@stratalog/base";
import type { Cut, PartitionQueue } from "./core/partition-queue.ts";
import type { ProduceBatch } from "./core/produce-batch.ts";
import type { Cluster } from "../connection/cluster.ts";
import { Scope } from "../runtime/scope.ts";
import { BufferMemory } from "./buffer-memory.ts";
import {
  type ProducerSettings,
  producerSettings,
  type SendGate,
  type SendSettings,
} from "./producer-options.ts";
import { type ProducerEncoding, RecordAccumulator } from "./record-accumulator.ts";
import { Sender } from "./sender.ts";

/** The producer whose records a pipeline carries. */
export interface PipelineOwner {
  readonly encoding: ProducerEncoding;
  /** A record has failed, and no promise reports that. */
  onFailure(error: CodedError): void;
}

/** How a pipeline is set up. */
export interface PipelineOptions {
  readonly settings: SendSettings;
  /** The pipeline closes with this scope. */
  readonly parent: Scope;
  readonly gate?: SendGate;
  /** Called when the pipeline may have become idle. */
  readonly onIdle?: () => void;
}

/**
 * Everything that sending needs: buffers, partition queues, producer ids and streams. A pipeline
 * carries the records of one producer at a time. Once it is idle, another may take it over.
 */
export class SendPipeline {
  readonly accumulator: RecordAccumulator;
  readonly #scope: Scope;
  readonly #settings: ProducerSettings;
  readonly #memory: BufferMemory;
  readonly #sender: Sender;
  readonly #telemetry: Cluster["telemetry"];
  readonly #onIdle: (() => void) | undefined;
  #owner: PipelineOwner | undefined;

  constructor(cluster: Cluster, { settings, parent, gate, onIdle }: PipelineOptions) {
    const { environment } = cluster;
    const scope = new Scope("producer", environment.timers, parent);
    this.#scope = scope;
    this.#onIdle = onIdle;
    this.#telemetry = cluster.telemetry;
    this.#settings = producerSettings(settings, {
      moveOn: (queue) => this.accumulator.moveOn(queue),
      gate,
    });
    const { maxBufferBytes: limitBytes, maxBlockMs } = settings;
    const obstacle = (): CodedError | undefined => this.#sender.obstacle;
    this.#memory = new BufferMemory({ limitBytes, maxBlockMs, environment, scope, obstacle });
    this.#sender = new Sender(cluster, {
      settings: this.#settings,
      scope,
      listener: {
        onStored: (queue, batch, baseOffset) => this.#onStored(queue, batch, baseOffset),
        onGivenUp: (_queue, batch, error) => this.#onGivenUp(batch, error),
        onSplit: (batch, parts) => this.#onSplit(batch, parts),
        onCut: (queue, batch, cut) => this.#onCut(queue, batch, cut),
        checkPlaces: (known) => this.accumulator.checkPlaces(known),
        onTurn: () => this.accumulator.onTurn(),
      },
    });
    this.accumulator = new RecordAccumulator({
      cluster,
      scope,
      settings: this.#settings,
      memory: this.#memory,
      sender: this.#sender,
      onNoneWaiting: () => this.#noteIdle(),
    });
    scope.onClose(() => this.#sender.stop(scope.closedError()));
  }

  /** Undefined once the pipeline is released or closed. */
  get owner(): PipelineOwner | undefined {
    return this.#owner;
  }

  /** Bytes of records that are not stored yet. */
  get bufferedBytes(): number {
    return this.#memory.usedBytes;
  }

  /** Whether every record that it was given has an outcome. */
  get isIdle(): boolean {
    return this.#memory.usedBytes === 0 && this.accumulator.isIdle;
  }

  get isClosed(): boolean {
    return this.#scope.isClosed;
  }

  /** Gives a new or idle pipeline to a producer. */
  assign(owner: PipelineOwner): void {
    this.#owner = owner;
    this.accumulator.encodeWith(owner.encoding);
  }

  /** Resolves when the records that the present owner has sent so far have an outcome. */
  async drain(): Promise<void> {
    const owner = this.#owner;
    await this.accumulator.idle();
    if (this.#owner === owner) await this.#sender.drain();
  }

  /**
   * Ends the owner's use. An idle pipeline keeps its producer ids for the next owner, but no stream
   * or timer, which would keep the process running. Any other gives up its records and closes.
   */
  async release(): Promise<void> {
    if (!this.isIdle) {
      this.#scope.close();
      await this.accumulator.idle();
    } else if (!this.isClosed) this.#sender.stop(this.#scope.closedError());
    this.#owner = undefined;
  }

  /** Closes an idle pipeline. */
  close(): void {
    this.#scope.close();
    this.#owner = undefined;
  }

  #noteIdle(): void {
    if (this.#memory.usedBytes === 0) this.#onIdle?.();
  }

  #onStored(queue: PartitionQueue, batch: ProduceBatch, baseOffset: number): void {
    this.#memory.giveBack(batch.bufferedBytes);
    // The buffer of a retried batch is not reused: an earlier send may still be reading it.
    if (batch.attempts === 1) this.#settings.buffers.giveBack(batch.bytes);
    batch.waiters.reportStored({ partition: queue.partition, origin: batch.origin }, baseOffset);
    this.#onSettled(batch);
  }

  #onSplit(batch: ProduceBatch, parts: readonly ProduceBatch[]): void {
    for (const { bufferedBytes } of parts) this.#memory.take(bufferedBytes);
    this.#memory.giveBack(batch.bufferedBytes);
  }

  #onCut(queue: PartitionQueue, batch: ProduceBatch, cut: Cut): void {
    const where = { partition: queue.partition, origin: batch.origin };
    for (const { waiter, offset, tag } of cut.duplicates)
      waiter?.onStored(where, offset, tag, true);
    for (const { waiter, tag, recordCount, error } of cut.failures) {
      // The rest of the batch carries its attempts on, and they are counted once.
      const attempts = recordCount === batch.recordCount ? batch.attempts : 1;
      this.#telemetry.givenUp(queue, { ...batch, recordCount, attempts }, error);
      if (waiter === undefined || waiter.isPartial === true) this.#owner?.onFailure(error);
      waiter?.onFailed(error, tag);
    }
    this.#onSettled(batch);
  }

  #onGivenUp(batch: ProduceBatch, error: CodedError): void {
    this.#memory.giveBack(batch.bufferedBytes);
    if (!batch.waiters.isComplete) this.#owner?.onFailure(error);
    batch.waiters.reportFailed(error);
    this.#onSettled(batch);
  }

  #onSettled(batch: ProduceBatch): void {
    for (const listener of batch.settledListeners) listener();
    this.#noteIdle();
  }
}
