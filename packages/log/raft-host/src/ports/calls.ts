import type { BrokerId, SleepSignal } from "@stratalog/base";
import type { Lane } from "./peer-link.ts";

/** Answers the calls of one method. A rejection is sent back as a CodedError. */
export type CallHandler = (from: BrokerId, body: Uint8Array) => Promise<Uint8Array>;

/** Who may call a method. A guest is a connected broker that is not a member of the cluster. */
export type Callers = "members" | "members-and-guests";

export interface CallOptions {
  readonly timeoutMs: number;
  readonly signal?: SleepSignal;
}

/**
 * Requests between brokers as bytes; `declareCall` gives them types. Rejections are CodedErrors.
 */
export interface Calls {
  call(peer: BrokerId, method: string, body: Uint8Array, options: CallOptions): Promise<Uint8Array>;
  /** Sets the handler of a method; once per method. */
  handle(
    method: string,
    callers: Callers,
    handler: CallHandler,
    options?: { readonly lane: Lane },
  ): void;
  /** Throws a retriable error for a guest: a broker that is neither a seed nor registered. */
  demandMember(broker: BrokerId): void;
}
