import type { Socket } from "node:net";
import { type BrokerId, CodedError, messageOf, Semaphore, type Timers } from "@stratalog/base";
import { encodeHandshake } from "../core/handshake.ts";
import type { PeerAddress, PeerHello } from "../ports/peer-link.ts";
import { dialPeer } from "./dial-peer.ts";
import { type ReadHandshake, readHandshake } from "./read-handshake.ts";
import type { PeerTls, TcpLimits } from "./tcp-options.ts";

/** Why a broker refuses a tunnel, or the function that takes its socket. */
type Admission = string | ((socket: Socket) => void);

/** A member of the cluster whose control and bulk lanes are open. */
export interface LivePeer {
  readonly address: PeerAddress;
  readonly hello: PeerHello;
}

interface RelayTunnelsOptions {
  readonly limits: TcpLimits;
  readonly timers: Timers;
  readonly tls: PeerTls | undefined;
  readonly ownHello: () => PeerHello;
  readonly livePeer: (peer: BrokerId) => LivePeer | undefined;
  readonly memberCount: () => number;
}

/** Most handshakes with one broker at a time. */
const DIALS_MAX = 8;

/**
 * Connections between members that each carry the calls of one client, in the client's protocol.
 * A tunnel belongs to one run of a peer that is up, so the checks of that peer's hello, and the
 * pings on its control lane, cover the tunnel too.
 */
export class TcpRelayTunnels {
  readonly #options: RelayTunnelsOptions;
  readonly #sockets = new Map<BrokerId, Set<Socket>>();
  readonly #dials = new Map<BrokerId, Semaphore>();
  #admit = (_client: unknown): Admission => "it is starting";

  constructor(options: RelayTunnelsOptions) {
    this.#options = options;
  }

  get isEncrypted(): boolean {
    return this.#options.tls !== undefined;
  }

  /** Sets what decides about the tunnels that other brokers open. */
  serve(admit: (client: unknown) => Admission): void {
    this.#admit = admit;
  }

  /** Opens a tunnel, and describes its `client` as JSON. Rejects with BROKER_NOT_AVAILABLE. */
  async open(to: BrokerId, client: object): Promise<Socket> {
    try {
      this.#livePeer(to);
      return await this.#dialsTo(to).run(() => this.#dial(to, client));
    } catch (cause) {
      throw new CodedError("BROKER_NOT_AVAILABLE", messageOf(cause), { cause });
    }
  }

  /** Answers the hello of a tunnel that another broker has opened. */
  accept(socket: Socket, { brokerId, incarnation }: PeerHello, client: unknown): void {
    const isLive = this.#options.livePeer(brokerId)?.hello.incarnation === incarnation;
    const admission = isLive ? this.#admit(client) : `it is not connected to broker ${brokerId}`;
    if (typeof admission === "string") {
      socket.end(encodeHandshake({ type: "refusal", reason: admission }), () => socket.destroy());
      return;
    }
    this.#keep(brokerId, socket);
    socket.write(encodeHandshake({ type: "welcome", hello: this.#options.ownHello() }));
    afterWrites(socket, () => admission(socket));
  }

  /** Closes the tunnels to and from a broker that is down. */
  drop(peer: BrokerId): void {
    for (const socket of this.#sockets.get(peer) ?? []) socket.destroy();
    this.#sockets.delete(peer);
    this.#dials.delete(peer);
  }

  #livePeer(peer: BrokerId): LivePeer {
    const live = this.#options.livePeer(peer);
    if (live === undefined) throw new Error("it is down, or not connected yet");
    return live;
  }

  /**
   * A broker cannot tell the kind of a connection before its handshake. So the dialling brokers
   * together keep to half of its handshakes, and clients that reconnect at once cannot crowd out
   * Raft.
   */
  #dialsTo(peer: BrokerId): Semaphore {
    const { limits, memberCount } = this.#options;
    const share = Math.floor(limits.greetingCountMax / 2 / memberCount());
    return this.#dials.getOrInsertComputed(
      peer,
      () => new Semaphore(Math.max(1, Math.min(DIALS_MAX, share))),
    );
  }

  #dial(to: BrokerId, client: object): Promise<Socket> {
    const { timers, limits, tls, ownHello } = this.#options;
    const { address, hello } = this.#livePeer(to);
    const socket = dialPeer(address, tls, { type: "relay", hello: ownHello(), client });
    this.#keep(to, socket);
    const timer = timers.after(limits.handshakeTimeoutMs, () =>
      socket.destroy(new Error("it has not answered within peer.handshake.timeout.ms")),
    );
    return new Promise<Socket>((resolve, reject) => {
      socket.on("error", reject);
      socket.on("close", () => reject(new Error("it has closed the connection")));
      readHandshake(socket, (answer) => {
        const problem = problemOf(answer, hello);
        if (problem === undefined) afterWrites(socket, () => resolve(socket));
        else socket.destroy(new Error(problem));
      });
    }).finally(() => timer.cancel());
  }

  #keep(peer: BrokerId, socket: Socket): void {
    const sockets = this.#sockets.get(peer) ?? new Set();
    this.#sockets.set(peer, sockets.add(socket));
    socket.once("close", () => sockets.delete(socket));
  }
}

/** HTTP/2 writes past a socket's queue, and Node aborts the process if a TLS write is unfinished. */
function afterWrites(socket: Socket, handOver: () => void): void {
  socket.write("", () => {
    if (!socket.destroyed) handOver();
  });
}

function problemOf(answer: ReadHandshake, { incarnation }: PeerHello): string | undefined {
  if (answer.type === "malformed" || answer.type === "refusal") return answer.reason;
  const isSameRun = answer.type === "welcome" && answer.hello.incarnation === incarnation;
  return isSameRun ? undefined : "another process has answered at its address";
}
