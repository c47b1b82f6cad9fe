import type { ServerDuplexStream } from "@grpc/grpc-js";
import { CodedError } from "@stratalog/base";
import {
  type ConsumeRequest,
  type ConsumeResponse,
  type Input,
  toWireError,
} from "@stratalog/protocol";
import { crcOfBlocks, endOffsetOf } from "@stratalog/record-batch";
import type { FakePartition } from "./fake-partition.ts";

interface Subscription {
  readonly id: number;
  readonly topic: string;
  readonly partition: number;
  readonly topicId: string | undefined;
  readonly readsBlocks: boolean;
  offset: number;
  isNew: boolean;
}

/** The broker that serves a consume stream. */
interface StreamBroker {
  readonly id: number;
  notLeader(partition: FakePartition): CodedError;
}

/** The topics that consume streams read, and the credit that they share. */
export interface FakeTopics {
  readonly topics: ReadonlyMap<string, readonly FakePartition[]>;
  readonly topicIds: ReadonlyMap<string, string>;
  grantedBytes: number;
  blockOf(batch: Uint8Array, readsBlocks: boolean): Uint8Array | undefined;
  blocksCrcOf(batch: Uint8Array): number | undefined;
}

/** The broker's side of one consume stream: pushes one batch at a time, within the credit. */
export class FakeConsumer {
  readonly #broker: StreamBroker;
  readonly #cluster: FakeTopics;
  readonly #call: ServerDuplexStream<ConsumeRequest, Input<ConsumeResponse>>;
  readonly #subscriptions = new Map<number, Subscription>();
  #creditBytes = 0;

  constructor(
    broker: StreamBroker,
    cluster: FakeTopics,
    call: ServerDuplexStream<ConsumeRequest, Input<ConsumeResponse>>,
  ) {
    this.#broker = broker;
    this.#cluster = cluster;
    this.#call = call;
    call.on("error", () => this.#subscriptions.clear());
    call.on("end", () => call.end());
    call.on("data", (message: ConsumeRequest) => this.#onMessage(message));
  }

  /** Pushes the available batches. */
  push(): void {
    for (const subscription of this.#subscriptions.values()) this.#pushOne(subscription);
  }

  #onMessage(message: ConsumeRequest): void {
    for (const wanted of message.subscribe?.partitions ?? []) {
      const { subscription: id, topic, partition, topicId, offset, readsBlocks } = wanted;
      const subscription = { id, topic, partition, topicId, offset, readsBlocks, isNew: true };
      this.#subscriptions.set(id, subscription);
    }
    for (const id of message.unsubscribe?.subscriptions ?? []) this.#subscriptions.delete(id);
    if (message.credit !== undefined) {
      this.#creditBytes += message.credit.bytes;
      this.#cluster.grantedBytes += message.credit.bytes;
    }
    this.push();
  }

  #pushOne(subscription: Subscription): void {
    const { topic, partition, id } = subscription;
    const log = this.#cluster.topics.get(topic)?.[partition];
    const refusal = this.#refusal(subscription, log);
    if (refusal !== undefined || log === undefined) {
      this.#subscriptions.delete(id);
      const error = toWireError(refusal ?? new CodedError("INTERNAL", "no log"));
      this.#call.write({ pushes: [{ subscription: id, error }] });
      return;
    }
    const { end: highWatermark, start: logStartOffset, tombstonesRemovedBelow } = log;
    const logState = { highWatermark, logStartOffset, tombstonesRemovedBelow, leaderEpoch: 1 };
    for (const batch of log.read(subscription.offset)) {
      if (this.#creditBytes <= 0) return;
      this.#creditBytes -= batch.length;
      this.#cluster.grantedBytes -= batch.length;
      subscription.offset = endOffsetOf(batch, 0);
      subscription.isNew = false;
      const nextOffset = subscription.offset;
      const block = this.#cluster.blockOf(batch, subscription.readsBlocks);
      const blocksCrc = block && (this.#cluster.blocksCrcOf(batch) ?? crcOfBlocks([block]));
      const content = block
        ? { blocks: [block], plainBytes: batch.length, blocksCrc }
        : { batches: [batch] };
      this.#call.write({ pushes: [{ subscription: id, ...content, nextOffset, ...logState }] });
    }
    if (!subscription.isNew) return;
    subscription.isNew = false;
    const nextOffset = subscription.offset;
    this.#call.write({ pushes: [{ subscription: id, nextOffset, ...logState }] });
  }

  #refusal(subscription: Subscription, log: FakePartition | undefined): CodedError | undefined {
    const { topic, topicId } = subscription;
    if (log === undefined || topicId !== this.#cluster.topicIds.get(topic)) {
      return new CodedError("UNKNOWN_TOPIC_OR_PARTITION", `no ${topic}`);
    }
    if (log.leader !== this.#broker.id) return this.#broker.notLeader(log);
    if (subscription.offset < log.start || subscription.offset > log.end) {
      return new CodedError("OFFSET_OUT_OF_RANGE", "outside", {
        details: { logStartOffset: log.start, endOffset: log.end },
      });
    }
    return undefined;
  }
}
