import { present, type Random } from "@stratalog/base";
import { BatchWaiters, type ProduceBatch, BatchSequencer } from "@stratalog/client/testing";
import { BatchBuilder, patchProducer } from "@stratalog/record-batch";
import { baseTimestampOf } from "@stratalog/record-batch/testing";
import { sparsePauseMs } from "../members/sparse-load.ts";
import { must } from "../raft/violation.ts";
import { ClientConnection, type ProduceAnswer } from "./client-connection.ts";
import type { PartitionCluster } from "./partition-cluster.ts";
import type { PartitionMember } from "./partition-process.ts";
import { timestampOf } from "./record-ledger.ts";

const WAITING_BATCHES_MAX = 8;
const RECORDS_MAX = 3;
const VALUE_BYTES_MAX = 150;
const RETRY_MS = 100;
const BETWEEN_BREAKS_MS_MAX = 700;
/** Long enough for retention and restarts between a batch and its retry. */
const CUT_OFF_MS = 4000;
/** Size of each simulated producer's range of producer ids. A new identity takes the next id. */
const IDENTITIES_MAX = 100_000;

/**
 * A producer with the client's real `BatchSequencer`: the queue of one partition's batches, which
 * decides their order and sequence numbers. Only its connection to the broker is simulated.
 */
export class SimProducer {
  readonly #cluster: PartitionCluster;
  readonly #number: number;
  readonly #random: Random;
  readonly #sequencer = new BatchSequencer({ isIdempotent: true, maxInFlight: 5 });
  readonly #connections = new Map<PartitionMember, ClientConnection>();
  /** Adds batches one by one with pauses, instead of keeping the sequencer full. */
  readonly #isSparse: boolean;
  #batchCount = 0;
  #identityCount = 0;
  #isFinishing = false;
  #cutOffUntilMs = 0;

  constructor(cluster: PartitionCluster, number: number, isSparse: boolean) {
    this.#isSparse = isSparse;
    this.#cluster = cluster;
    this.#number = number;
    this.#random = cluster.kernel.random.fork(`producer ${number}`);
  }

  /** Whether every sent batch is acknowledged, after `finish`. */
  get isDone(): boolean {
    return this.#isFinishing && this.#sequencer.batchCount === 0;
  }

  start(): void {
    if (this.#isSparse) this.#addSometimes();
    this.#pumpRegularly();
    this.#breakSometimes();
  }

  /** Sends one more batch, and then only unacknowledged ones. */
  finish(): void {
    this.#addBatch();
    this.#isFinishing = true;
  }

  #pumpRegularly(): void {
    this.#pump();
    this.#cluster.kernel.schedule(20 + this.#random.below(100), () => this.#pumpRegularly());
  }

  get #hasRoom(): boolean {
    return !this.#isFinishing && this.#sequencer.batchCount < WAITING_BATCHES_MAX;
  }

  #addSometimes(): void {
    this.#cluster.kernel.schedule(sparsePauseMs(this.#random), () => {
      if (this.#hasRoom) this.#addBatch();
      this.#addSometimes();
    });
  }

  #breakSometimes(): void {
    this.#cluster.kernel.schedule(this.#random.fraction() * BETWEEN_BREAKS_MS_MAX, () => {
      if (this.#isFinishing) return;
      if (this.#random.below(6) === 0) this.#cutOff();
      else this.#connections.get(this.#anyMember())?.break();
      this.#breakSometimes();
    });
  }

  /** Cuts the producer off from all brokers for a while. */
  #cutOff(): void {
    const { kernel } = this.#cluster;
    this.#cutOffUntilMs = kernel.monotonicMs() + this.#random.fraction() * CUT_OFF_MS;
    kernel.note(`producer ${this.#number} is cut off`);
    for (const connection of this.#connections.values()) connection.break();
  }

  /** Refills the sequencer and sends every batch that it releases. */
  #pump(): void {
    const { kernel, leader } = this.#cluster;
    if (kernel.monotonicMs() < this.#cutOffUntilMs) return;
    const sequencer = this.#sequencer;
    // Once no batch is in flight, makes the failed batches ready to be sent again.
    sequencer.settle();
    if (sequencer.needsIdentity) {
      const producerId = this.#number * IDENTITIES_MAX + this.#identityCount++;
      sequencer.setIdentity({ producerId, producerEpoch: 0 });
      kernel.note(`identity ${producerId}`);
    }
    while (!this.#isSparse && this.#hasRoom) this.#addBatch();
    // Sparse load is meant to leave the group idle at times, which constant retries would prevent.
    // A steady producer keeps sending, and so also tests members that do not lead.
    if (this.#isSparse && leader === undefined) return;
    // A client's knowledge of the leader may be old.
    const isMistaken = leader === undefined || this.#random.below(20) === 0;
    const target = isMistaken ? this.#anyMember() : leader;
    const next = (): ProduceBatch | undefined => sequencer.nextToSend(kernel.monotonicMs());
    for (let batch = next(); batch !== undefined; batch = next()) this.#send(batch, target);
  }

  #addBatch(): void {
    // The timestamp is the batch's id, not a time: it encodes the producer and the batch number.
    const timestampMs = timestampOf({ producer: this.#number, number: this.#batchCount++ });
    const builder = new BatchBuilder({ producerId: 0, producerEpoch: 0, baseSequence: 0 });
    const recordCount = 1 + this.#random.below(RECORDS_MAX);
    for (let record = 0; record < recordCount; record++) {
      const value = this.#random.bytes(this.#random.below(VALUE_BYTES_MAX));
      builder.append({ key: null, value, timestampMs, ...this.#cluster.compaction?.nextUpdate() });
    }
    this.#sequencer.add({
      bytes: builder.build(),
      recordCount,
      bufferedBytes: 0,
      createdMs: this.#cluster.kernel.monotonicMs(),
      condition: undefined,
      hasIds: false,
      waiters: new BatchWaiters(),
      settledListeners: [],
      sequence: this.#sequencer.takeSequence(recordCount),
      phase: "ready",
      mayBeStored: false,
      hasStray: false,
      attempts: 0,
      sentMs: 0,
      lastError: undefined,
    });
  }

  #send(batch: ProduceBatch, target: PartitionMember): void {
    // The broker changes and keeps its batch; a retry starts from the producer's own bytes.
    const bytes = batch.bytes.slice();
    const identity = present(this.#sequencer.identity, "identity");
    patchProducer(bytes, { ...identity, baseSequence: batch.sequence });
    const timestampMs = baseTimestampOf(bytes, 0);
    const { producerId } = identity;
    this.#cluster.kernel.note(
      `send ${timestampMs} as ${producerId}/${batch.sequence} to ${target.id}`,
    );
    this.#connection(target).produce(bytes, (answer) => {
      this.#handleAnswer(batch, timestampMs, answer);
    });
  }

  #handleAnswer(batch: ProduceBatch, timestampMs: number, answer: ProduceAnswer): void {
    const { kernel, records } = this.#cluster;
    if (answer.ok) {
      kernel.note(`acknowledged ${timestampMs} at ${answer.baseOffset}`);
      this.#sequencer.onStored(batch);
      records.acknowledge(timestampMs, answer.baseOffset);
    } else {
      const { error } = answer;
      kernel.note(`failed ${timestampMs} ${error.code}`);
      const verdict = this.#sequencer.onRefused(batch, error);
      // Both verdicts send the batch again. "follow": it was refused because an earlier one failed.
      must(
        verdict === "retry" || verdict === "follow",
        `no good batch is refused: ${timestampMs}: ${error.message}`,
      );
      this.#sequencer.retryAtMs = kernel.monotonicMs() + this.#random.below(RETRY_MS);
    }
    kernel.schedule(this.#random.below(5), () => this.#pump());
  }

  #connection(member: PartitionMember): ClientConnection {
    const known = this.#connections.get(member);
    if (known?.isOpen === true) return known;
    known?.break();
    const connection = new ClientConnection(this.#cluster.kernel, this.#random, member);
    this.#connections.set(member, connection);
    return connection;
  }

  #anyMember(): PartitionMember {
    const { members } = this.#cluster;
    return present(members[this.#random.below(members.length)], "member");
  }
}
