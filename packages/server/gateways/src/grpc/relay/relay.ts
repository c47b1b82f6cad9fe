import type {
  ClientHttp2Stream,
  Http2Session,
  IncomingHttpHeaders,
  OutgoingHttpHeaders,
  ServerHttp2Stream,
} from "node:http2";
import { brokerId, messageOf, present } from "@stratalog/base";
import { STORED_LEVEL } from "@stratalog/metadata";
import { BROKER_HEADER, CLUSTER_HEADER } from "@stratalog/protocol";
import { checkFormed } from "@stratalog/services";
import type { ConnectionCounter } from "../../sockets/connection-counter.ts";
import type { ListenerTls } from "../../sockets/listener-tls.ts";
import { type CallEnvironment, failure } from "../call-environment.ts";
import type { ConnectionPrincipals } from "../connection-principals.ts";
import type { SessionLimits } from "../http2-sessions.ts";
import { checkCluster } from "../methods/cluster-identity.ts";
import { refuseStream } from "../refuse-calls.ts";
import { ClientTunnels, notRelayed } from "./client-tunnels.ts";
import { pipeCall } from "./pipe-call.ts";
import type { RelayTunnels } from "./relay-tunnels.ts";
import { clientRefusal, isRelayed, type RelayedClient } from "./relayed-client.ts";

/** A login holds for all brokers, so the entry serves it and opens no tunnel for a stranger. */
const LOG_IN_PATH = /^\/stratalog\.v1\.AccessService\/(?:Begin|Finish)LogIn$/;

/** How a listener relays. */
export interface RelayOptions {
  /** Undefined: the broker has no sockets to other brokers. */
  readonly tunnels: RelayTunnels | undefined;
  /** Undefined: only in a cluster that could relay from its first day. */
  readonly isEnabled: boolean | undefined;
  readonly tls: ListenerTls | undefined;
  readonly counter: ConnectionCounter;
  readonly limits: SessionLimits;
  readonly principals: ConnectionPrincipals;
}

/**
 * Passes the calls of one listener on to other brokers. This broker is then their "entry", and the
 * other one their "target". The target decides about them as if the client had connected to it.
 */
export class Relay {
  readonly #environment: CallEnvironment;
  readonly #options: RelayOptions;
  readonly #byConnection = new WeakMap<Http2Session, ClientTunnels>();

  constructor(environment: CallEnvironment, options: RelayOptions) {
    this.#environment = environment;
    this.#options = options;
  }

  /** Why this listener relays no calls; undefined when it does. */
  obstacle(): string | undefined {
    const { tunnels, tls } = this.#options;
    if (tunnels === undefined) return "this broker has no network connections to the others";
    if (tls === undefined || tunnels.isEncrypted) return this.#whyOff();
    return this.#whyOff() ?? "calls that arrive with TLS are relayed only if the peer port has TLS";
  }

  /** Why this listener refuses a client that another broker relays; undefined when it does not. */
  refusalOf(client: RelayedClient): string | undefined {
    const refusal = clientRefusal(client, this.#options.tls);
    return this.#whyOff() ?? (refusal && `its listener ${client.listener} ${refusal}`);
  }

  /** Relays or refuses a call that names another broker. Returns false for any other call. */
  takes(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): boolean {
    const named = headers[BROKER_HEADER];
    if (named === undefined || named === String(this.#environment.services.brokerId)) return false;
    if (LOG_IN_PATH.test(headers[":path"] ?? "")) return false;
    // Every error of the stream is followed by its "close" event.
    stream.on("error", () => {});
    this.#pipe(stream, headers, String(named)).catch((error: unknown) => {
      refuseStream(stream, failure(this.#environment, "relay", error).reason);
    });
    return true;
  }

  /** Begins a call at another broker for a known client. Rejects if nothing was sent. */
  async request(
    connection: Http2Session,
    target: number,
    headers: OutgoingHttpHeaders,
  ): Promise<ClientHttp2Stream> {
    const tunnel = await this.#tunnelsOf(connection, target).to(brokerId(target));
    try {
      return tunnel.request({ ...headers, [BROKER_HEADER]: target }, { endStream: false });
    } catch (error) {
      throw notRelayed(target, messageOf(error));
    }
  }

  async #pipe(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, named: string) {
    const { services, guards, metrics } = this.#environment;
    const connection = stream.session;
    if (connection === undefined) return;
    checkFormed(services.metadata);
    const cluster = headers[CLUSTER_HEADER];
    if (cluster !== undefined) checkCluster(services, String(cluster));
    const target = [...services.metadata.image.brokers.keys()].find((id) => String(id) === named);
    // Relayed calls also show whether the connection is shared. Quotas are left to the target.
    const users = this.#options.principals.of(connection);
    const caller = Promise.resolve(users.authenticate(headers.authorization ?? ""));
    const hasTunnel = target !== undefined && this.#byConnection.get(connection)?.has(target);
    // Only users may make the broker open connections. On an open tunnel the target refuses others.
    if (hasTunnel) caller.catch(() => {});
    else services.access.refuseStranger(await caller, "connect");
    if (target === undefined) throw notRelayed(named, "the cluster has no such broker");
    const onward = await this.request(connection, target, headers);
    if (stream.destroyed) return void onward.on("error", () => {}).destroy();
    this.#tunnelsOf(connection, target).passesGoaway = () => !users.isShared;
    const onRelayed = (sizeBytes: number): void => metrics.relayed(sizeBytes);
    pipeCall(stream, onward, { guard: guards.forStream(stream), onRelayed });
  }

  #tunnelsOf(connection: Http2Session, target: number): ClientTunnels {
    const { listener, calls, timers } = this.#environment;
    if (connection.destroyed) throw notRelayed(target, "the client's connection has closed");
    const obstacle = isRelayed(connection.socket) ? "a call is relayed only once" : this.obstacle();
    if (obstacle !== undefined) throw notRelayed(target, obstacle);
    let tunnels = this.#byConnection.get(connection);
    if (tunnels === undefined) {
      const { counter, limits } = this.#options;
      const deps = { listener, counter, calls, timers, limits };
      tunnels = new ClientTunnels(connection, {
        ...deps,
        tunnels: present(this.#options.tunnels, "tunnels"),
      });
      this.#byConnection.set(connection, tunnels);
    }
    return tunnels;
  }

  /** Relaying makes brokers behind a firewall reachable, so an upgrade must not turn it on. */
  #whyOff(): string | undefined {
    const { services, listener } = this.#environment;
    const { formedAtLevel = 0 } = services.metadata.image;
    const { isEnabled } = this.#options;
    const setting = `listeners.${listener}.relay`;
    if (isEnabled === false) return `${setting} is false on broker ${services.brokerId}`;
    if (isEnabled || formedAtLevel >= STORED_LEVEL.relay) return undefined;
    return `this cluster is older than relaying, so it relays calls only after you set ${setting} to true on every broker`;
  }
}
