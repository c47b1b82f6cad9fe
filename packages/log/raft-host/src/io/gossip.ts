import {
  assert,
  type BrokerId,
  ByteReader,
  ByteWriter,
  decodeUtf8Strict,
  encodeUtf8,
} from "@stratalog/base";
import { MalformedMessageError } from "../core/malformed-message.ts";
import type { DirectGossipChannel, GossipHandler } from "../ports/gossip-channel.ts";
import { PEER_MESSAGE, type PeerLink } from "../ports/peer-link.ts";

/** Messages to every connected broker, best effort: a message may be lost. It is never repeated. */
export class Gossip implements DirectGossipChannel {
  readonly #link: PeerLink;
  readonly #peers: () => Iterable<BrokerId>;
  readonly #handlers = new Map<string, GossipHandler>();

  /** `peers` returns the brokers that are up. */
  constructor(link: PeerLink, peers: () => Iterable<BrokerId>) {
    this.#link = link;
    this.#peers = peers;
  }

  /** Sets the handler of a topic. */
  on(topic: string, handler: GossipHandler): void {
    assert(!this.#handlers.has(topic), () => `two handlers of gossip about ${topic}`);
    this.#handlers.set(topic, handler);
  }

  /** Sends to every broker that is up. */
  broadcast(topic: string, body: Uint8Array): void {
    for (const peer of this.#peers()) this.tell(peer, topic, body);
  }

  /** Sends to one broker. */
  tell(peer: BrokerId, topic: string, body: Uint8Array): void {
    const head = new ByteWriter(32).block(encodeUtf8(topic)).finish();
    // Best effort: a message that the link refuses is lost.
    this.#link.send(peer, "control", PEER_MESSAGE.gossip, [head, body]);
  }

  /** Delivers a message. Throws MalformedMessageError for any other bytes. */
  handleMessage(from: BrokerId, payload: Uint8Array): void {
    const reader = new ByteReader(payload);
    const topic = decodeUtf8Strict(reader.block());
    if (!reader.ok || topic === undefined) throw new MalformedMessageError("gossip of a peer");
    this.#handlers.get(topic)?.(from, reader.bytes(reader.remaining));
  }
}
