import { type BrokerId, type Logger, type Timers, unreachable } from "@stratalog/base";
import {
  type Lane,
  PEER_MESSAGE,
  type PeerAddress,
  type PeerDownReason,
  type PeerHello,
  type PeerLink,
  type PeerMessageKind,
} from "../ports/peer-link.ts";
import { Gossip } from "./gossip.ts";
import { PeerCalls } from "./peer-calls.ts";

export interface PeerHubOptions {
  readonly self: BrokerId;
  readonly link: PeerLink;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Number of this process's first call, see {@link PeerCalls}. Default 0. */
  readonly firstCorrelation?: number;
  /**
   * Returns why a peer is refused, or undefined to accept it. The link itself checks protocol,
   * cluster and broker id.
   */
  readonly checkHello?: (hello: PeerHello) => string | undefined;
  /**
   * Whether `broker` is a known member of the cluster. Others are guests: their Raft messages and
   * gossip are dropped, and they may call only the methods that allow it. Default: all are members.
   */
  readonly isMember?: (broker: BrokerId) => boolean;
}

/** The methods of a Raft host that peers use. A lane is one of the connections to a peer. */
export interface RaftEndpoint {
  handlePeerMessage(from: BrokerId, lane: Lane, payload: Uint8Array): void;
  onPeerUp(peer: BrokerId): void;
  onPeerDown(peer: BrokerId, reason: PeerDownReason): void;
  /** A lane that was full accepts messages again. */
  onDrained(peer: BrokerId, lane: Lane): void;
}

/** Gets the connects and disconnects of peers. */
export interface PeerListener {
  onPeerUp?(peer: BrokerId, hello: PeerHello): void;
  onPeerDown?(peer: BrokerId, reason: PeerDownReason): void;
}

/** Owns a broker's peer link. Hands its messages to the Raft host, to calls and to gossip. */
export class PeerHub {
  readonly link: PeerLink;
  readonly calls: PeerCalls;
  readonly gossip: Gossip;
  readonly #options: PeerHubOptions;
  readonly #up = new Map<BrokerId, PeerHello>();
  /** Peers whose last handshake failed, with the reason. */
  readonly #rejected = new Map<BrokerId, string>();
  readonly #listeners = new Set<PeerListener>();
  #raft: RaftEndpoint | undefined;

  constructor(options: PeerHubOptions) {
    this.#options = options;
    this.link = options.link;
    this.calls = new PeerCalls(options);
    this.gossip = new Gossip(options.link, () => this.#up.keys());
  }

  /** Sets the receiver of Raft messages. Messages that arrive before this call are dropped. */
  attach(raft: RaftEndpoint): void {
    this.#raft = raft;
  }

  /** Adds a listener; returns a function that removes it. */
  listen(listener: PeerListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The peers that are up, each with its hello: what it said about itself in the handshake. */
  peersUp(): ReadonlyMap<BrokerId, PeerHello> {
    return this.#up;
  }

  /** Whether the last handshake with a peer failed because one side refused the other. */
  isRejected(peer: BrokerId): boolean {
    return this.#rejected.has(peer);
  }

  /** Why handshakes fail, each reason once. */
  rejections(): readonly string[] {
    return [...new Set(this.#rejected.values())];
  }

  setPeers(peers: ReadonlyMap<BrokerId, PeerAddress>): void {
    this.link.setPeers(peers);
  }

  start(): Promise<{ readonly port: number }> {
    return this.link.start({
      onMessage: (from, lane, kind, payload) => this.#deliver(from, lane, kind, payload),
      onPeerUp: (peer, hello) => this.#handleUp(peer, hello),
      onPeerDown: (peer, reason, problem) => this.#handleDown(peer, reason, problem),
      onDrained: (peer, lane) => this.#raft?.onDrained(peer, lane),
      checkHello: (hello) => this.#options.checkHello?.(hello),
    });
  }

  async stop(): Promise<void> {
    this.calls.close();
    await this.link.stop();
  }

  #deliver(from: BrokerId, lane: Lane, kind: PeerMessageKind, payload: Uint8Array): void {
    switch (kind) {
      case PEER_MESSAGE.raft:
        // Dropping is safe even if the sender has just joined: Raft repeats lost messages.
        if (this.#options.isMember?.(from) === false) return;
        this.#raft?.handlePeerMessage(from, lane, payload);
        return;
      case PEER_MESSAGE.request:
        this.calls.handleRequest(from, payload);
        return;
      case PEER_MESSAGE.response:
        this.calls.handleResponse(from, payload);
        return;
      case PEER_MESSAGE.gossip:
        if (this.#options.isMember?.(from) === false) return;
        this.gossip.handleMessage(from, payload);
        return;
      default:
        unreachable(kind, "peer message");
    }
  }

  #handleUp(peer: BrokerId, hello: PeerHello): void {
    this.#options.logger.info({ peer, incarnation: hello.incarnation }, "peer up");
    this.#up.set(peer, hello);
    this.#rejected.delete(peer);
    this.#raft?.onPeerUp(peer);
    for (const listener of this.#listeners) listener.onPeerUp?.(peer, hello);
  }

  #handleDown(peer: BrokerId, reason: PeerDownReason, problem?: string): void {
    this.#options.logger.info({ peer, reason }, "peer down");
    this.#up.delete(peer);
    if (reason === "rejected") {
      this.#rejected.set(peer, problem ?? `broker ${peer} and this one refuse each other`);
    } else {
      this.#rejected.delete(peer);
    }
    this.calls.handlePeerDown(peer);
    this.#raft?.onPeerDown(peer, reason);
    for (const listener of this.#listeners) listener.onPeerDown?.(peer, reason);
  }
}
