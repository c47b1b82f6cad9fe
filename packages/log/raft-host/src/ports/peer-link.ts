import type { BrokerId, FeatureLevels } from "@stratalog/base";

/**
 * A lane is one of the connections to a peer. control: small and urgent messages (votes,
 * heartbeats, acknowledgements, calls); bulk: appends and snapshots; copy: segments for a new
 * replica. No lane waits for another.
 *
 * The copy lane is connected only while it is used, and may lose messages although the peer stays
 * up.
 */
export type Lane = "control" | "bulk" | "copy";

/** The lanes that are connected while a peer is up. */
export const LANES: readonly Lane[] = ["control", "bulk"];

/** First byte of every peer message. */
export const PEER_MESSAGE = {
  raft: 1,
  request: 2,
  response: 3,
  gossip: 4,
} as const;

export type PeerMessageKind = (typeof PEER_MESSAGE)[keyof typeof PEER_MESSAGE];

/**
 * sent: handed to the connection; full: the lane is over its byte budget and did not take the
 * message; down: no connection.
 */
export type LaneResult = "sent" | "full" | "down";

/** Why a peer went down. `refused` proves that its process is dead; `silent` proves nothing. */
export type PeerDownReason = "closed" | "refused" | "silent" | "rejected";

/**
 * What each side sends about itself when a connection opens. Both sides check it before they read
 * any other byte.
 */
export interface PeerHello {
  readonly protocolVersion: number;
  /** Absent until the cluster has formed. */
  readonly clusterId: string | undefined;
  readonly brokerId: BrokerId;
  readonly directoryId: string;
  /**
   * Present when this data directory has replaced a lost one under the same broker id. The broker's
   * replicas with a lower replica epoch were in an earlier directory.
   */
  readonly firstEpoch?: number | undefined;
  /** A UUID drawn at each start of the process. */
  readonly incarnation: string;
  /**
   * Where the sender listens. A receiver whose `setPeers` lacks the sender needs this to answer.
   */
  readonly address?: PeerAddress | undefined;
  /** The feature levels that its build supports; absent: {@link FIRST_FEATURE_LEVELS}. */
  readonly featureLevels?: FeatureLevels | undefined;
  /** The last start of each controller voter in its metadata; absent when it has no metadata yet. */
  readonly registeredStarts?: readonly RegisteredStart[] | undefined;
  /** How far the data directory came in its last runs, oldest first. */
  readonly earlierRuns?: readonly DirectoryRun[] | undefined;
  /** Incarnations that the sender refuses, because they show less than they had confirmed to it. */
  readonly rolledBack?: readonly string[] | undefined;
}

/** Most items in `earlierRuns` and in `rolledBack`: a hello has a limited size. */
export const HELLO_RUNS_MAX = 4;

/** One run of a broker's process on a data directory. */
export interface DirectoryRun {
  readonly incarnation: string;
  /** The last batch of the write-ahead log that the directory has from this run. */
  readonly lastBatch: number;
}

/** One start of a broker that the cluster's metadata contain. */
export interface RegisteredStart {
  readonly brokerId: BrokerId;
  /** UUID that was drawn at this start. */
  readonly incarnation: string;
}

/**
 * Receives the events of a peer link. All calls are made on the event loop, one at a time, in order
 * per peer and lane.
 */
export interface PeerHandler {
  /** `payload` belongs to the receiver; the link reuses it only if it is given back. */
  onMessage(from: BrokerId, lane: Lane, kind: PeerMessageKind, payload: Uint8Array): void;
  onPeerUp(peer: BrokerId, hello: PeerHello): void;
  /** `problem` is the reason of a failed handshake, in words. */
  onPeerDown(peer: BrokerId, reason: PeerDownReason, problem?: string): void;
  /** The lane returned `full` and has room again. */
  onDrained(peer: BrokerId, lane: Lane): void;
  /**
   * Returns why a connection is refused, or undefined to accept it. The other side gets the reason.
   */
  checkHello(hello: PeerHello): string | undefined;
}

/** Where a peer listens. */
export interface PeerAddress {
  readonly host: string;
  readonly port: number;
}

/** Reusable memory for the messages of the copy lane. */
export interface CopyMemory {
  /** Uninitialised memory for one part of one message. The link takes it back once it is sent. */
  take(sizeBytes: number): Uint8Array;
  /** Returns the memory of a received message by any view of it. No view may be used afterwards. */
  giveBack(view: Uint8Array): void;
}

/**
 * Messages between brokers. Delivery is at most once, and in order per lane while a connection is
 * open. The link redials by itself. Parts are not copied: the caller must not change them after
 * `send`.
 */
export interface PeerLink {
  /** Absent when the link reuses no memory. */
  readonly copyMemory?: CopyMemory;
  /** Starts to listen. Resolves with the port in use; port 0 takes a free one. */
  start(handler: PeerHandler): Promise<{ readonly port: number }>;
  stop(): Promise<void>;
  /**
   * Sets the peers to keep connections to. Call it again when brokers join, leave or move: the
   * hellos of connected peers are then checked again. Other brokers may connect too. While they are
   * connected, they are answered at the address in their hello.
   */
  setPeers(peers: ReadonlyMap<BrokerId, PeerAddress>): void;
  /** Sets this side's hello. Call it again once the cluster id is known. */
  setHello(hello: PeerHello): void;
  send(to: BrokerId, lane: Lane, kind: PeerMessageKind, parts: readonly Uint8Array[]): LaneResult;
  isUp(peer: BrokerId): boolean;
}
