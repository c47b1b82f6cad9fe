import type { BrokerId } from "@stratalog/base";
import type { Callers } from "@stratalog/raft-host";

/**
 * Requests between brokers, implemented by `PeerCalls` of raft-host. Rejections are CodedErrors.
 */
export interface Calls {
  call(
    peer: BrokerId,
    method: string,
    body: Uint8Array,
    options: { readonly timeoutMs: number },
  ): Promise<Uint8Array>;
  /** Sets the handler of a method; once per method. */
  handle(
    method: string,
    callers: Callers,
    handler: (from: BrokerId, body: Uint8Array) => Promise<Uint8Array>,
  ): void;
  /** Throws a retriable error for a guest: a broker that is neither a seed nor registered. */
  demandMember(broker: BrokerId): void;
}
