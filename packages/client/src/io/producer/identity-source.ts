import type { ProducerIdentity } from "../../core/produce-batch.ts";
import type { Cluster } from "../cluster.ts";

/**
 * Requests producer ids. A lane is the send queue of one partition; its kind is "plain", or
 * "conditional" for appends with an expected offset. Lanes of the same kind share one id. A lane
 * that has to restart its sequence numbers gets an id of its own.
 */
export class IdentitySource {
  readonly #cluster: Cluster;
  readonly #shared = new Map<string, Promise<ProducerIdentity>>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** The first identity of all lanes of a kind. */
  shared(kind: string): Promise<ProducerIdentity> {
    let identity = this.#shared.get(kind);
    if (identity === undefined) {
      identity = this.fresh();
      this.#shared.set(kind, identity);
      // After a failed request the next caller tries again.
      identity.catch(() => this.#shared.delete(kind));
    }
    return identity;
  }

  /** A new identity. */
  async fresh(): Promise<ProducerIdentity> {
    const { producerId, producerEpoch } = await this.#cluster.callAny({
      service: "AdminService",
      method: "initProducerId",
      request: {},
      // An id whose answer was lost is never used, so the request may be repeated.
      effect: "read",
    });
    return { producerId, producerEpoch };
  }
}
