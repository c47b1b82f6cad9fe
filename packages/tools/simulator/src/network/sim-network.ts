import { type BrokerId, present, type Random } from "@stratalog/base";
import type {
  Lane,
  LaneResult,
  PeerDownReason,
  PeerHello,
  PeerMessageKind,
} from "@stratalog/raft-host";
import type { SimKernel } from "../kernel/sim-kernel.ts";
import type { SimNode } from "../kernel/sim-node.ts";
import { SimConnection, type SimLane, type SimMessage } from "./sim-connection.ts";

export interface SimNetworkOptions {
  /** Minimum and maximum latency of a message. */
  readonly latencyMs?: readonly [minimum: number, maximum: number];
  /**
   * Bytes in flight per lane (an independent stream within a connection) above which `send` returns
   * `full`.
   */
  readonly laneBytesMax?: number;
  /** Silence after which a connection is given up. */
  readonly silentMs?: number;
  readonly redialMs?: number;
}

/** Gets every message when it is sent, for checks. */
export type WireTap = (from: BrokerId, to: BrokerId, kind: number, payload: Uint8Array) => void;

/**
 * May take a message off its connection, by returning true. `deliver` hands it to the process that
 * listens then, out of order and as often as it is called.
 */
export type Detour = (
  from: BrokerId,
  to: BrokerId,
  message: SimMessage,
  deliver: () => void,
) => boolean;

/** A process that listens on the network. */
export interface NetworkEndpoint {
  readonly node: SimNode;
  readonly broker: BrokerId;
  readonly hello: PeerHello;
  /** Whether this side dials the peer. */
  knows(peer: number): boolean;
  /** Why this side refuses a connection with this hello; undefined accepts it. */
  check(hello: PeerHello): string | undefined;
  handleUp(target: NetworkEndpoint): void;
  handleDown(peer: number, reason: PeerDownReason, problem?: string): void;
  handleDrained(peer: number, lane: Lane): void;
  handleMessage(from: BrokerId, lane: Lane, kind: PeerMessageKind, payload: Uint8Array): void;
}

/**
 * The network between simulated brokers. Connections behave like TCP: messages arrive in order per
 * lane, or the connection breaks. A cut path holds messages back until it is open again or the
 * silence has lasted too long.
 */
export class SimNetwork {
  readonly kernel: SimKernel;
  readonly #random: Random;
  readonly #latencyMs: readonly [number, number];
  readonly #laneBytesMax: number;
  readonly #silentMs: number;
  readonly #redialMs: number;
  readonly #links = new Map<number, NetworkEndpoint>();
  readonly #connections = new Map<string, SimConnection>();
  /** The cut paths, each with the time of its cut. */
  readonly #cuts = new Map<string, number>();
  tap: WireTap | undefined;
  detour: Detour | undefined;

  constructor(kernel: SimKernel, options: SimNetworkOptions = {}) {
    this.kernel = kernel;
    this.#random = kernel.random.fork("network");
    this.#latencyMs = options.latencyMs ?? [0.2, 3];
    this.#laneBytesMax = options.laneBytesMax ?? 8 * 1024 * 1024;
    this.#silentMs = options.silentMs ?? 3000;
    this.#redialMs = options.redialMs ?? 100;
  }

  /** A process starts to listen. */
  attach(link: NetworkEndpoint): void {
    const self = link.node.id;
    this.#links.set(self, link);
    // Brokers that were dialling it before connect now, without waiting for their next attempt.
    for (const other of this.#links.values()) if (other !== link) this.dial(other.node.id, self);
  }

  /** A process is gone: the connected brokers detect it. */
  detach(link: NetworkEndpoint): void {
    const self = link.node.id;
    if (this.#links.get(self) === link) this.#links.delete(self);
    for (const connection of this.#connections.values()) {
      if (connection.from === self) connection.break();
      else if (connection.to === self && connection.state === "up") this.#reportDeath(connection);
    }
  }

  /** Cuts the path from one broker to another. */
  cut(from: number, to: number): void {
    const key = keyOf(from, to);
    if (this.#cuts.has(key)) return;
    const cutAtMs = this.kernel.monotonicMs();
    this.#cuts.set(key, cutAtMs);
    this.kernel.schedule(this.#silentMs, () => {
      if (this.#cuts.get(key) !== cutAtMs) return;
      this.#end(this.#connection(from, to), "silent");
      this.#end(this.#connection(to, from), "silent");
    });
  }

  /** Opens all paths again; messages that were held back go first. */
  heal(): void {
    this.#cuts.clear();
    for (const connection of this.#connections.values()) {
      const held = connection.held;
      connection.held = [];
      for (const lane of held) this.#arriveLater(connection, lane);
    }
  }

  /** Breaks the connection that `from` dialled to `to`; messages in flight are lost. */
  breakConnection(from: number, to: number): void {
    this.#end(this.#connection(from, to), "closed");
  }

  /** Ends the connections with brokers whose hello `link` no longer accepts. */
  checkAgain(link: NetworkEndpoint): void {
    const self = link.node.id;
    for (const [id, peer] of this.#links) {
      const isConnected = this.isUp(self, id) || this.isUp(id, self);
      if (!isConnected || link.check(peer.hello) === undefined) continue;
      this.breakConnection(self, id);
      this.breakConnection(id, self);
    }
  }

  isCut(from: number, to: number): boolean {
    return this.#cuts.has(keyOf(from, to));
  }

  isUp(from: number, to: number): boolean {
    return this.#connection(from, to).state === "up";
  }

  send(from: NetworkEndpoint, to: BrokerId, message: SimMessage): LaneResult {
    const connection = this.#connection(from.node.id, to);
    if (connection.state === "down") return "down";
    const deliver = (): void => this.#deliver(from.broker, to, message);
    if (this.detour?.(from.broker, to, message, deliver) === true) return "sent";
    const lane = connection.lane(message.lane);
    const bytes = message.payload.length;
    if (lane.bytesInFlight >= this.#laneBytesMax) {
      lane.isBlocked = true;
      return "full";
    }
    lane.bytesInFlight += bytes;
    lane.messages.push(message);
    this.tap?.(from.broker, to, message.kind, message.payload);
    if (this.#isCut(connection)) connection.held.push(lane);
    else this.#arriveLater(connection, lane);
    return "sent";
  }

  /** Tries to connect, repeatedly while both ends know each other. */
  dial(from: number, to: number): void {
    const link = this.#links.get(from);
    const connection = this.#connection(from, to);
    if (link === undefined || !link.knows(to) || connection.state === "up") return;
    const attempt = ++connection.attempt;
    link.node.schedule(this.#latency() * 2, () => {
      if (connection.attempt === attempt && connection.state === "down") {
        this.#finishDial(link, connection);
      }
    });
  }

  #finishDial(link: NetworkEndpoint, connection: SimConnection): void {
    const target = this.#links.get(connection.to);
    const isReachable =
      !this.#isCut(connection) && !this.#cuts.has(keyOf(connection.to, connection.from));
    if (isReachable && target !== undefined && target.node.state === "running") {
      const [refusal, ownRefusal] = [target.check(link.hello), link.check(target.hello)];
      if (refusal === undefined && ownRefusal === undefined) {
        const isUnlisted = !target.knows(connection.from);
        connection.open();
        link.handleUp(target);
        // The target did not know the dialling broker, so it dials back only now.
        if (isUnlisted) this.dial(connection.to, connection.from);
        return;
      }
      // As over TCP, the dialling side reports its own objection first.
      link.handleDown(connection.to, "rejected", ownRefusal ?? refusal);
    } else if (isReachable && target === undefined) {
      link.handleDown(connection.to, "refused");
    }
    // A paused or unreachable peer does not answer at all.
    this.#redial(link, connection);
  }

  #redial(link: NetworkEndpoint, connection: SimConnection): void {
    const { attempt } = connection;
    link.node.schedule(this.#redialMs, () => {
      if (connection.attempt === attempt) this.dial(connection.from, connection.to);
    });
  }

  /** Ends a connection. The dialling side gets the reason and dials again. */
  #end(connection: SimConnection, reason: PeerDownReason): void {
    if (connection.state === "down") return;
    connection.break();
    const link = this.#links.get(connection.from);
    if (link === undefined) return;
    const { epoch } = connection;
    link.node.schedule(this.#latency(), () => {
      if (connection.epoch !== epoch) return;
      link.handleDown(connection.to, reason);
      this.dial(connection.from, connection.to);
    });
  }

  /**
   * The dialled process died, and its operating system closes the connection. If the path back is
   * cut, the dialling side notices only after `silentMs`.
   */
  #reportDeath(connection: SimConnection): void {
    if (!this.#cuts.has(keyOf(connection.to, connection.from))) {
      this.#end(connection, "closed");
      return;
    }
    const { epoch } = connection;
    this.kernel.schedule(this.#silentMs, () => {
      if (connection.epoch === epoch) this.#end(connection, "silent");
    });
  }

  #arriveLater(connection: SimConnection, lane: SimLane): void {
    const nowMs = this.kernel.monotonicMs();
    // A message arrives strictly after the previous one of its lane, whatever latency it draws.
    lane.lastArrivalMs = Math.max(lane.lastArrivalMs + 0.000_1, nowMs + this.#latency());
    const { epoch } = connection;
    this.kernel.schedule(lane.lastArrivalMs - nowMs, () => {
      if (connection.epoch !== epoch) return;
      if (this.#isCut(connection)) connection.held.push(lane);
      else this.#arrive(connection, present(lane.messages.shift(), "a message in flight"));
    });
  }

  #arrive(connection: SimConnection, message: SimMessage): void {
    const { lane, payload } = message;
    const state = connection.lane(lane);
    state.bytesInFlight -= payload.length;
    if (state.isBlocked && state.bytesInFlight <= this.#laneBytesMax / 2) {
      state.isBlocked = false;
      this.#links.get(connection.from)?.handleDrained(connection.to, lane);
    }
    const from = this.#links.get(connection.from)?.broker;
    if (from !== undefined) this.#deliver(from, connection.to, message);
  }

  #deliver(from: BrokerId, to: number, { lane, kind, payload }: SimMessage): void {
    // Only peers of this network send, so every kind is one of theirs.
    this.#links.get(to)?.handleMessage(from, lane, kind as PeerMessageKind, payload);
  }

  #isCut({ from, to }: SimConnection): boolean {
    return this.#cuts.has(keyOf(from, to));
  }

  #connection(from: number, to: number): SimConnection {
    const key = keyOf(from, to);
    return this.#connections.getOrInsertComputed(key, () => new SimConnection(from, to));
  }

  #latency(): number {
    const [minimum, maximum] = this.#latencyMs;
    return minimum + this.#random.fraction() * (maximum - minimum);
  }
}

function keyOf(from: number, to: number): string {
  return `${from} ${to}`;
}
