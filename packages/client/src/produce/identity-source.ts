import { CodedError, makeRoom } from "@stratalog/base";
import type { PartitionQueue } from "./core/partition-queue.ts";
import type { ProducerIdentity } from "./core/produce-batch.ts";
import type { Cluster } from "../connection/cluster.ts";

const NAMES_MAX = 10_000;

/**
 * Requests producer ids. Partition queues of the same kind share one id. A queue that has to
 * restart its sequence numbers gets an id of its own.
 */
export class IdentitySource {
  /** Why the latest attempt got no id. A batch may time out before the request does. */
  failure: CodedError | undefined;
  readonly #cluster: Cluster;
  readonly #shared = new Map<string, Promise<ProducerIdentity>>();
  /** By topic id, the name under which this producer first wrote to a topic. */
  readonly #names = new Map<string, string>();
  readonly #awaiting = new Set<PartitionQueue>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /**
   * Gives a queue's sequencer the identity that it needs, and then calls `onEnd`. Does nothing
   * while an earlier request for the queue runs.
   */
  provide(queue: PartitionQueue, onEnd: (failure?: CodedError) => void): void {
    if (this.#awaiting.has(queue)) return;
    this.#awaiting.add(queue);
    const { sequencer } = queue;
    const request = sequencer.identity === undefined ? this.#first(queue.kind) : this.#fresh();
    request.then(
      (identity) => {
        this.#awaiting.delete(queue);
        if (sequencer.needsIdentity) sequencer.setIdentity(identity);
        onEnd();
      },
      (error: unknown) => {
        this.#awaiting.delete(queue);
        onEnd(CodedError.from(error));
      },
    );
  }

  /**
   * Notes which topic a queue writes to. One that was restored under another name still has the
   * sequence numbers of the old name's queue, and would take this queue's batches for repeats.
   */
  onTopic(queue: PartitionQueue, topicId: string): void {
    const name = this.#names.get(topicId);
    if (name === undefined) {
      makeRoom(this.#names, NAMES_MAX);
      this.#names.set(topicId, queue.topic);
    } else if (name !== queue.topic) {
      this.renew();
      queue.sequencer.retireIdentity();
    }
  }

  /** Makes new queues take ids that no earlier queue has used. */
  renew(): void {
    this.#shared.clear();
  }

  /** The first identity of all queues of a kind. */
  #first(kind: string): Promise<ProducerIdentity> {
    let identity = this.#shared.get(kind);
    if (identity === undefined) {
      identity = this.#fresh();
      this.#shared.set(kind, identity);
      // After a failed request the next caller tries again.
      identity.catch(() => this.#shared.delete(kind));
    }
    return identity;
  }

  /** A new identity. */
  async #fresh(): Promise<ProducerIdentity> {
    const { producerId, producerEpoch } = await this.#cluster.callAny({
      service: "AdminService",
      method: "initProducerId",
      request: {},
      // An id whose answer was lost is never used, so the request may be repeated.
      effect: "read",
      onFailure: (error) => {
        this.failure = error;
      },
    });
    this.failure = undefined;
    return { producerId, producerEpoch };
  }
}
