import { type ClientHttp2Session, connect, type Http2Session } from "node:http2";
import type { Socket } from "node:net";
import { type BrokerId, CodedError, messageOf, SUBCODE, type Timers } from "@stratalog/base";
import { keepAlive } from "@stratalog/protocol";
import type { ConnectionCounter } from "../../sockets/connection-counter.ts";
import type { SessionLimits } from "../http2-sessions.ts";
import type { OpenCalls } from "../open-calls.ts";
import type { RelayTunnels } from "./relay-tunnels.ts";
import { describeClient, type RelayedClient } from "./relayed-client.ts";

/** The most that a target sends on one stream before the entry has passed it on. */
export const TUNNEL_WINDOW_BYTES = 1024 * 1024;
const TUNNEL_CONNECTION_WINDOW_BYTES = 8 * 1024 * 1024;

/** What the tunnels of all connections of a listener share. */
export interface TunnelDependencies {
  readonly listener: string;
  readonly tunnels: RelayTunnels;
  readonly counter: ConnectionCounter;
  readonly calls: OpenCalls;
  readonly timers: Timers;
  readonly limits: SessionLimits;
}

/** The error of a call that was not sent to its broker. */
export function notRelayed(target: number | string, reason: string): CodedError {
  return new CodedError("BROKER_NOT_AVAILABLE", `cannot relay to broker ${target}: ${reason}`, {
    details: { subcode: SUBCODE.notRelayed },
  });
}

/**
 * The tunnels of one client connection, one for each target. A target therefore sees one connection
 * of this client, and applies its limits to that.
 */
export class ClientTunnels {
  readonly #connection: Http2Session;
  readonly #deps: TunnelDependencies;
  readonly #client: RelayedClient;
  readonly #byTarget = new Map<BrokerId, Promise<ClientHttp2Session>>();
  readonly #open = new Set<ClientHttp2Session>();
  /** A client that names its broker expects that broker's GOAWAY, but other users do not. */
  passesGoaway = (): boolean => false;

  constructor(connection: Http2Session, deps: TunnelDependencies) {
    this.#connection = connection;
    this.#deps = deps;
    this.#client = describeClient(connection.socket, deps.listener);
    // A target ends the streams of a closing tunnel after it has answered their started work.
    const end = (): void => this.#open.forEach((tunnel) => tunnel.close());
    const forget = deps.calls.add({ connection, end });
    connection.once("close", () => {
      forget();
      for (const tunnel of this.#open) tunnel.destroy();
    });
  }

  has(target: BrokerId): boolean {
    return this.#byTarget.has(target);
  }

  /** A tunnel that takes calls. Rejects with the error of `notRelayed`. */
  async to(target: BrokerId): Promise<ClientHttp2Session> {
    const known = this.#byTarget.get(target);
    const opening = known ?? this.#dial(target);
    this.#byTarget.set(target, opening);
    const forget = (): void => {
      if (this.#byTarget.get(target) === opening) this.#byTarget.delete(target);
    };
    const tunnel = await opening.catch((error: unknown) => {
      forget();
      throw notRelayed(target, messageOf(error));
    });
    if (known === undefined || !(tunnel.closed || tunnel.destroyed)) return tunnel;
    forget();
    return await this.to(target);
  }

  async #dial(target: BrokerId): Promise<ClientHttp2Session> {
    const { tunnels, counter, calls } = this.#deps;
    const release = counter.takeDescriptor();
    const socket = await tunnels.open(target, this.#client).catch((error: unknown) => {
      release();
      throw error;
    });
    socket.once("close", release);
    if (!this.#connection.destroyed && !calls.isDraining) return this.#start(socket);
    socket.destroy();
    throw new Error("the broker that relays is closing the connection");
  }

  #start(socket: Socket): ClientHttp2Session {
    const { timers, limits } = this.#deps;
    const tunnel = connect("http://broker", {
      createConnection: () => socket,
      // Large frames reach the entry's code in fewer pieces.
      settings: { initialWindowSize: TUNNEL_WINDOW_BYTES, maxFrameSize: TUNNEL_WINDOW_BYTES },
      // The windows and the guard of each call bound the memory.
      maxSessionMemory: Number.MAX_SAFE_INTEGER,
    });
    this.#open.add(tunnel);
    tunnel.setLocalWindowSize(TUNNEL_CONNECTION_WINDOW_BYTES);
    // The client's pings end at the entry, so the entry watches the rest of the way.
    const { keepaliveMs: silentMs, keepaliveTimeoutMs: answerMs } = limits;
    const stopWatching = keepAlive(tunnel, socket, { timers, silentMs, answerMs });
    tunnel.once("goaway", () => {
      if (this.passesGoaway()) this.#connection.close();
    });
    tunnel.once("close", () => {
      stopWatching();
      this.#open.delete(tunnel);
      socket.destroy();
    });
    // The calls of the tunnel report the error.
    return tunnel.on("error", () => {});
  }
}
