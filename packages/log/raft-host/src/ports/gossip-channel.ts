import type { BrokerId } from "@stratalog/base";

/** Handles one gossip message. */
export type GossipHandler = (from: BrokerId, body: Uint8Array) => void;

/**
 * Messages to all connected brokers, best effort: one may be lost, and none is repeated. A topic
 * here is a kind of message, such as "drained".
 */
export interface GossipChannel {
  broadcast(topic: string, body: Uint8Array): void;
  /** Sets the handler of a topic; once per topic. */
  on(topic: string, handler: GossipHandler): void;
}

/** Gossip that can also go to a single broker. */
export interface DirectGossipChannel extends GossipChannel {
  tell(peer: BrokerId, topic: string, body: Uint8Array): void;
}
