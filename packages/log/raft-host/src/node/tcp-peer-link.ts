import type { Socket } from "node:net";
import {
  afterPeriod,
  assert,
  type BrokerId,
  CodedError,
  machineClock,
  present,
  RefusalLog,
  type Timer,
} from "@stratalog/base";
import {
  type Lane,
  LANES,
  type PeerAddress,
  type PeerHandler,
  type PeerHello,
  type PeerLink,
  type PeerMessageKind,
  type LaneResult,
} from "../ports/peer-link.ts";
import { BlockPool } from "./block-pool.ts";
import { UnlistedPeers } from "./unlisted-peers.ts";
import { IncomingConnection, type IncomingEvents } from "./incoming-connection.ts";
import { OutgoingPeer, type OutgoingPeerEvents } from "./outgoing-peer.ts";
import { createPeerServer, type PeerServer } from "./peer-server.ts";
import { DEFAULT_TCP_LIMITS, type TcpLimits, type TcpPeerLinkOptions } from "./tcp-options.ts";
import { type LivePeer, TcpRelayTunnels } from "./tcp-relay-tunnels.ts";

/** A refused peer dials again for as long as it runs. */
const WARNING_REPEAT_MS = 60_000;

/**
 * Peer messages over framed TCP. Each broker dials every peer with one connection per lane (class
 * of traffic) and sends on those; it only reads the connections that it accepted. A connected
 * broker that is not in `setPeers` is "unlisted", and is dialled at the address in its hello. No
 * input on a connection can throw out of this class: foreign or malformed bytes close the
 * connection that they came on.
 */
export class TcpPeerLink implements PeerLink {
  readonly copyMemory = new BlockPool();
  readonly relayTunnels: TcpRelayTunnels;
  readonly #options: TcpPeerLinkOptions;
  readonly #limits: TcpLimits;
  readonly #unlisted: UnlistedPeers;
  readonly #warnings: RefusalLog;
  readonly #listener: PeerServer;
  readonly #outgoing = new Map<BrokerId, OutgoingPeer>();
  readonly #incoming = new Set<IncomingConnection>();
  readonly #incomingByLane = new Map<string, IncomingConnection>();
  #handler: PeerHandler | undefined;
  #hello: PeerHello | undefined;
  #addresses: ReadonlyMap<BrokerId, PeerAddress> = new Map();
  #pingTimer: Timer | undefined;
  #state: "new" | "started" | "stopped" = "new";

  constructor(options: TcpPeerLinkOptions) {
    this.#options = options;
    this.#limits = { ...DEFAULT_TCP_LIMITS, ...options.limits };
    this.#unlisted = new UnlistedPeers(this.#limits.unlistedCountMax);
    const { tls, logger } = options;
    this.#warnings = new RefusalLog(logger, machineClock, WARNING_REPEAT_MS);
    this.relayTunnels = new TcpRelayTunnels({
      limits: this.#limits,
      timers: options.timers,
      tls,
      ownHello: () => present(this.#hello, "hello"),
      livePeer: (peer) => this.#liveMember(peer),
      memberCount: () => this.#addresses.size,
    });
    const { handshakeTimeoutMs, greetingCountMax: handshakeCountMax } = this.#limits;
    this.#listener = createPeerServer({
      tls,
      timers: options.timers,
      warnings: this.#warnings,
      handshakeTimeoutMs,
      handshakeCountMax,
      accept: (socket, refusal) => this.#accept(socket, refusal),
    });
  }

  async start(handler: PeerHandler): Promise<{ readonly port: number }> {
    assert(this.#state === "new", () => `start of a peer link that is ${this.#state}`);
    assert(this.#hello !== undefined, "setHello comes before start");
    this.#handler = handler;
    this.#state = "started";
    const port = await this.#listen();
    this.#dialPeers();
    this.#schedulePing();
    return { port };
  }

  async stop(): Promise<void> {
    if (this.#state !== "started") {
      this.#state = "stopped";
      this.#listener.stop();
      return;
    }
    this.#state = "stopped";
    this.#pingTimer?.cancel();
    for (const peer of this.#outgoing.values()) peer.stop();
    for (const peer of this.#outgoing.keys()) this.relayTunnels.drop(peer);
    this.#outgoing.clear();
    for (const connection of this.#incoming) connection.close();
    this.#listener.stop();
    const { server } = this.#listener;
    if (!server.listening) return;
    await new Promise<void>((resolve) => {
      server.close(() => resolve());
    });
  }

  setPeers(peers: ReadonlyMap<BrokerId, PeerAddress>): void {
    this.#addresses = new Map(peers);
    for (const peer of peers.keys()) this.#unlisted.forget(peer);
    this.#dialPeers();
    this.#checkAgain();
  }

  setHello(hello: PeerHello): void {
    this.#hello = hello;
  }

  send(to: BrokerId, lane: Lane, kind: PeerMessageKind, parts: readonly Uint8Array[]): LaneResult {
    return this.#outgoing.get(to)?.send(lane, kind, parts) ?? "down";
  }

  isUp(peer: BrokerId): boolean {
    return this.#outgoing.get(peer)?.isUp ?? false;
  }

  #liveMember(peer: BrokerId): LivePeer | undefined {
    const { address, liveHello: hello } = this.#outgoing.get(peer) ?? {};
    return this.#addresses.has(peer) && address && hello ? { address, hello } : undefined;
  }

  #listen(): Promise<number> {
    const { host, port } = this.#options.listen;
    const { server } = this.#listener;
    return new Promise((resolve, reject) => {
      server.once("error", (error) => {
        reject(listenError(error, host, port));
      });
      server.listen({ host, port }, () => {
        server.removeAllListeners("error");
        server.on("error", (error) => {
          // The process may be out of file descriptors: the listener continues and accepts again
          // later.
          this.#options.logger.warn({ reason: error.message }, "peer listener failed to accept");
        });
        const address = server.address();
        resolve(typeof address === "object" && address !== null ? address.port : port);
      });
    });
  }

  /**
   * Opens and closes connections until they match the known addresses, once the link has started.
   */
  #dialPeers(): void {
    if (this.#state !== "started") return;
    const self = present(this.#hello, "hello").brokerId;
    const addresses = new Map([...this.#unlisted.addresses(), ...this.#addresses]);
    for (const [peer, connection] of this.#outgoing) {
      const wanted = addresses.get(peer);
      const { host, port } = connection.address;
      if (wanted?.host === host && wanted.port === port) continue;
      const wasUp = connection.isUp;
      connection.stop();
      this.#outgoing.delete(peer);
      this.relayTunnels.drop(peer);
      if (wasUp) this.#handler?.onPeerDown(peer, "closed");
    }
    for (const [peer, address] of addresses) {
      if (peer === self || this.#outgoing.has(peer)) continue;
      const { timers, random, logger, tls } = this.#options;
      const shared = { peer, address, limits: this.#limits, timers, random, logger, tls };
      const connection = new OutgoingPeer({
        ...shared,
        copyMemory: this.copyMemory,
        warnings: this.#warnings,
        events: this.#outgoingEvents(),
      });
      this.#outgoing.set(peer, connection);
      connection.dialNow();
    }
  }

  #outgoingEvents(): OutgoingPeerEvents {
    const handler = present(this.#handler, "peer handler");
    return {
      onUp: (peer, hello) => handler.onPeerUp(peer, hello),
      onDown: (peer, reason, problem) => {
        this.relayTunnels.drop(peer);
        handler.onPeerDown(peer, reason, problem);
      },
      onDrained: (peer, lane) => handler.onDrained(peer, lane),
      checkHello: (hello) => this.#checkHello(hello),
      hello: () => present(this.#hello, "hello"),
    };
  }

  #checkHello(hello: PeerHello): string | undefined {
    const own = present(this.#hello, "hello");
    if (hello.protocolVersion !== own.protocolVersion) {
      return `peer protocol ${hello.protocolVersion}, this broker speaks ${own.protocolVersion}`;
    }
    if (hello.brokerId === own.brokerId) return `broker id ${own.brokerId} is taken by this broker`;
    // The handler gets every hello of a known protocol version, since its reason for a refusal is
    // the most precise.
    const problem = present(this.#handler, "peer handler").checkHello(hello);
    if (problem !== undefined) return problem;
    const [theirs, ours] = [hello.clusterId, own.clusterId];
    if (theirs !== undefined && ours !== undefined && theirs !== ours) {
      return `cluster ${theirs}, this broker belongs to ${ours}`;
    }
    return undefined;
  }

  /** Checks the connected peers again: the metadata may have changed since they were accepted. */
  #checkAgain(): void {
    if (this.#state !== "started") return;
    for (const peer of this.#outgoing.values()) peer.checkAgain();
    for (const connection of this.#incoming) {
      const { hello } = connection;
      if (hello !== undefined && this.#checkHello(hello) !== undefined) connection.close();
    }
  }

  /**
   * Returns a refusal if another process is connected under the same broker id. Two brokers with
   * copies of one data directory would otherwise disconnect each other without end. A restart is
   * not refused for long: the old process's connections are closed, or time out after a few pings.
   */
  #checkDuplicate({ brokerId: id, incarnation }: PeerHello): string | undefined {
    const peer = this.#outgoing.get(id);
    const live = peer?.liveHello;
    if (peer === undefined || live === undefined) return undefined;
    if (live.incarnation === incarnation) return undefined;
    const { host, port } = peer.address;
    const problem =
      `broker ${id} runs already, at ${host}:${port}: of two brokers with copies of one data ` +
      "directory only one may run";
    this.#warnings.warn(problem, { peer: id, host, port }, problem);
    return problem;
  }

  #accept(socket: Socket, refusal: string | undefined): void {
    const { timers, logger } = this.#options;
    if (this.#state !== "started" || this.#greetingCount() >= this.#limits.greetingCountMax) {
      socket.on("error", (error) => logger.debug({ reason: error.message }, "refused peer failed"));
      if (this.#state === "started") {
        const message =
          "a peer connection was refused: too many handshakes; see peer.max.handshakes";
        this.#warnings.warn(message, { address: socket.remoteAddress }, message);
      }
      socket.destroy();
      return;
    }
    const limits = this.#limits;
    const events = this.#incomingEvents();
    const shared = { socket, refusal, limits, timers, logger, events, warnings: this.#warnings };
    this.#incoming.add(new IncomingConnection({ ...shared, copyMemory: this.copyMemory }));
  }

  /** Accepted connections whose handshake is incomplete. */
  #greetingCount(): number {
    let count = 0;
    for (const connection of this.#incoming) if (connection.isGreeting) count++;
    return count;
  }

  #incomingEvents(): IncomingEvents {
    const handler = present(this.#handler, "peer handler");
    return {
      onHello: (connection, lane, hello) => {
        const refusal =
          this.#checkHello(hello) ?? this.#checkDuplicate(hello) ?? this.#maybeAdmit(hello);
        // Read after the check, which may have put its finding into the hello.
        const own = present(this.#hello, "hello");
        if (refusal !== undefined) return { hello: own, refusal };
        const key = laneKey(hello.brokerId, lane);
        // A peer that dials again has given up its old connection, which may be half open here.
        this.#incomingByLane.get(key)?.close();
        this.#incomingByLane.set(key, connection);
        this.#outgoing.get(hello.brokerId)?.dialNow();
        return { hello: own, refusal };
      },
      onRelay: (socket, hello, client) => this.relayTunnels.accept(socket, hello, client),
      onMessage: (from, lane, kind, payload) => handler.onMessage(from, lane, kind, payload),
      onClosed: (connection) => {
        this.#incoming.delete(connection);
        for (const [key, open] of this.#incomingByLane) {
          if (open === connection) this.#incomingByLane.delete(key);
        }
        this.#maybeForget(connection.peer);
      },
    };
  }

  /** Accepts a broker that is not in `setPeers`; returns why not when it is refused. */
  #maybeAdmit(hello: PeerHello): string | undefined {
    if (this.#addresses.has(hello.brokerId)) return undefined;
    // An unreachable broker must not keep its id from a successor. It may be dead, with a
    // connection that stays half open here for hours.
    if (!this.isUp(hello.brokerId)) this.#unlisted.forget(hello.brokerId);
    const refusal = this.#unlisted.admit(hello);
    if (refusal === undefined) this.#dialPeers();
    return refusal;
  }

  /** Forgets an unlisted peer when its last connection has closed; it is not dialled any more. */
  #maybeForget(peer: BrokerId | undefined): void {
    if (peer === undefined || LANES.some((lane) => this.#incomingByLane.has(laneKey(peer, lane)))) {
      return;
    }
    if (this.#unlisted.forget(peer)) this.#dialPeers();
  }

  #schedulePing(): void {
    this.#pingTimer = afterPeriod(this.#options.timers, this.#limits.pingMs, () => {
      for (const peer of this.#outgoing.values()) peer.ping();
      this.#schedulePing();
    });
  }
}

function laneKey(peer: BrokerId, lane: Lane): string {
  return `${peer} ${lane}`;
}

function listenError(error: Error, host: string, port: number): CodedError {
  const code = "code" in error ? error.code : undefined;
  if (code === "EADDRINUSE") {
    const message = `peer port ${port} on ${host} is taken; stop the other process or choose a port`;
    return new CodedError("ADDRESS_IN_USE", message, { cause: error, details: { host, port } });
  }
  const message = `cannot listen for peers on ${host}:${port}: ${error.message}`;
  return new CodedError("INVALID_CONFIG", message, { cause: error, details: { host, port } });
}
