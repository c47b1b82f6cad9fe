import { type BrokerId, CodedError } from "@stratalog/base";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import type { Drains, DrainView } from "../ports/drains.ts";

/** Longest drain. A forgotten one would otherwise leave the other brokers with all the work. */
const DURATION_MS_MAX = 24 * 60 * 60 * 1_000;

export interface DrainServiceOptions {
  readonly brokerId: BrokerId;
  readonly access: Access;
  readonly drains: Drains;
}

/**
 * Drains this broker for maintenance: it gives its leaderships away and takes none back. Throws
 * CodedErrors.
 */
export class DrainService {
  readonly #options: DrainServiceOptions;

  constructor(options: DrainServiceOptions) {
    this.#options = options;
  }

  /** `broker`: the broker that the caller means, which must be this one. */
  describe(broker: number, { principal }: Pick<Call, "principal">): DrainView {
    this.#options.access.demand(principal, "describeCluster");
    this.#checkBroker(broker);
    return this.#options.drains.describe();
  }

  /** Drains this broker for some time from now on; 0 ends it. */
  change(
    { broker, durationMs }: { readonly broker: number; readonly durationMs: number },
    { principal }: Pick<Call, "principal">,
  ): DrainView {
    this.#options.access.demand(principal, "manageCluster", "drain");
    this.#checkBroker(broker);
    if (!Number.isSafeInteger(durationMs) || durationMs < 0 || durationMs > DURATION_MS_MAX) {
      const message = `duration_ms: a broker is drained for 0 to ${DURATION_MS_MAX} ms`;
      throw new CodedError("INVALID_REQUEST", message);
    }
    return this.#options.drains.change(durationMs);
  }

  /** Refuses a request that was meant for another broker. */
  #checkBroker(broker: number): void {
    const { brokerId } = this.#options;
    if (broker === brokerId) return;
    const message = `broker_id: this is broker ${brokerId}, not ${broker}; only ${broker} can do this`;
    throw new CodedError("INVALID_REQUEST", message);
  }
}
