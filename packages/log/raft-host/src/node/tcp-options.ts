import type { SecureContextOptions } from "node:tls";
import type { Logger, Random, Timers } from "@stratalog/base";

/** Limits and intervals of a TCP peer link. */
export interface TcpLimits {
  /**
   * A link has three lanes (connections) to each peer: control, bulk and copy. These limit the
   * bytes of each that the kernel has not taken yet. Beyond the limit `send` returns `full`.
   */
  readonly controlBytesMax: number;
  readonly bulkBytesMax: number;
  readonly copyBytesMax: number;
  /** Largest message, kind and payload together. */
  readonly messageBytesMax: number;
  /** Received messages of the whole process that V8 does not count as a reason to collect. */
  readonly uncountedBytesMax: number;
  /** Time limit of a connection's handshake. */
  readonly handshakeTimeoutMs: number;
  /**
   * Pause before the second redial. It doubles up to the maximum. The first redial is immediate.
   */
  readonly redialMinMs: number;
  readonly redialMaxMs: number;
  /** Interval of pings on the control lane, and on other lanes while they are in use. */
  readonly pingMs: number;
  /** Unanswered pings after which the peer counts as silent. */
  readonly silentPingCount: number;
  /** Pings without a message after which the copy lane is closed. */
  readonly idlePingCount: number;
  /** Accepted connections that may be in their handshake at one time. */
  readonly greetingCountMax: number;
  /**
   * Most connected brokers that the link's `setPeers` has not listed, such as joining ones. They
   * are dialled at the address from their handshake.
   */
  readonly unlistedCountMax: number;
}

export const DEFAULT_TCP_LIMITS: TcpLimits = {
  controlBytesMax: 4 * 1024 * 1024,
  bulkBytesMax: 8 * 1024 * 1024,
  copyBytesMax: 64 * 1024 * 1024,
  messageBytesMax: 64 * 1024 * 1024,
  uncountedBytesMax: 64 * 1024 * 1024,
  handshakeTimeoutMs: 2000,
  redialMinMs: 50,
  redialMaxMs: 1000,
  pingMs: 500,
  silentPingCount: 6,
  idlePingCount: 120,
  greetingCountMax: 64,
  unlistedCountMax: 16,
};

/** Encryption of a peer link: this broker's certificate and the authorities that it trusts. */
export interface PeerTls {
  /** Certificate, key and authorities. A new connection uses the current ones. */
  readonly current: SecureContextOptions;
  /** Whether a dialling peer must present a certificate of those authorities. */
  readonly requiresClientCertificate: boolean;
  /** That certificate must have one of these as its common name or a DNS name. Default: any. */
  readonly brokerNames?: readonly string[] | undefined;
  /** Calls back when `current` has changed; returns a function that stops this. */
  onChange(callback: () => void): () => void;
}

export interface TcpPeerLinkOptions {
  /** Where to listen for the other brokers. Port 0 takes a free one. */
  readonly listen: { readonly host: string; readonly port: number };
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Default: connections are not encrypted. */
  readonly tls?: PeerTls | undefined;
  /** Defaults to {@link DEFAULT_TCP_LIMITS}. */
  readonly limits?: Partial<TcpLimits>;
}
