import type { Socket } from "node:net";
import {
  type ConnectionInjector,
  Server,
  ServerCredentials,
  type ServerOptions,
} from "@grpc/grpc-js";
import { ReflectionService } from "@grpc/reflection";
import {
  afterPeriod,
  type Clock,
  type Logger,
  type Random,
  type Timer,
  type Timers,
} from "@stratalog/base";
import {
  deliveryMs,
  PROTOBUF_PACKAGE,
  reflectionDefinition,
  serverDefinition,
  type WireServiceName,
} from "@stratalog/protocol";
import { HealthImplementation } from "grpc-health-check";
import type { ClientPort } from "../client-port.ts";
import { bindListener } from "../sockets/bind-listener.ts";
import type { ConnectionBounds, ConnectionCounter } from "../sockets/connection-counter.ts";
import type { ListenerTls } from "../sockets/listener-tls.ts";
import { SocketAcceptor } from "../sockets/socket-acceptor.ts";
import { HTTP2_SETTINGS, hookHttp2, raiseWindows } from "./http2-window.ts";
import { Http2Sessions, type SessionLimits } from "./http2-sessions.ts";
import type { ServiceImplementations } from "./method-binding.ts";
import type { OpenCalls } from "./open-calls.ts";
import { refuseCalls } from "./refuse-calls.ts";
import type { GuardedCalls } from "./guarded-calls.ts";
import type { Relay } from "./relay/relay.ts";
import type { TunnelAdmission } from "./relay/relay-tunnels.ts";
import { markRelayed, type RelayedClient, withWholeChains } from "./relay/relayed-client.ts";
import { CALL_TIMEOUT_MS_MAX } from "./unary.ts";

/** Address and dependencies of a listener. */
export interface GrpcListenerOptions {
  /** Host name or address to bind. */
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  /** Default: no encryption. */
  readonly tls?: ListenerTls | undefined;
  readonly services: ServiceImplementations;
  readonly guards: GuardedCalls;
  readonly calls: OpenCalls;
  readonly counter: ConnectionCounter;
  readonly relay: Relay;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly limits: ListenerLimits;
}

/** Limits of one listener. The limits on memory are shared by all listeners. */
export interface ListenerLimits extends ConnectionBounds, SessionLimits {
  /** Concurrent calls on one connection. */
  readonly streamsPerConnection: number;
  /** Largest message from a client. */
  readonly messageBytes: number;
  /** Size of the headers of one call, as HTTP/2 counts it. */
  readonly headerBytes: number;
  /** Time for a refused client to make the call that gets the reason, with its TLS handshake. */
  readonly explainMs: number;
}

/** Default limits. */
export const LISTENER_LIMITS: ListenerLimits = {
  connections: 10_000,
  connectionsPerAddress: 5_000,
  handshakeMs: 5_000,
  ageMs: 86_400_000,
  ageGraceMs: CALL_TIMEOUT_MS_MAX,
  streamsPerConnection: 128,
  messageBytes: 16 * 1024 * 1024 + 64 * 1024,
  headerBytes: 16 * 1024,
  idleMs: 600_000,
  explainMs: 1_000,
  keepaliveMs: 20_000,
  keepaliveTimeoutMs: 20_000,
};

/** Interval of the check for slow clients. */
const SWEEP_MS = 1_000;
/** Checks between two log lines about slow clients. */
const SWEEPS_PER_LINE = 10;

/** Server options; each replaces a default of grpc-js that does not fit. */
function serverOptions(limits: ListenerLimits): ServerOptions {
  return {
    "grpc.max_receive_message_length": limits.messageBytes,
    "grpc.max_send_message_length": -1,
    "grpc.max_concurrent_streams": limits.streamsPerConnection,
    "grpc.enable_channelz": 0,
  };
}

/**
 * The gRPC port for clients: our services, health and reflection. It accepts sockets itself and
 * passes them to grpc-js, so that connections can be counted and bind errors are clear.
 */
export class GrpcListener implements ClientPort {
  readonly #options: GrpcListenerOptions;
  readonly #server: Server;
  readonly #health: HealthImplementation;
  readonly #counter: ConnectionCounter;
  readonly #sessions: Http2Sessions;
  readonly #sockets = new Set<Socket>();
  readonly #limits: ListenerLimits;
  #sweepTimer: Timer | undefined;
  #sweepsToLogLine = 0;
  #loggedStalledCount = 0;
  #injector: ConnectionInjector | undefined;
  #acceptor: SocketAcceptor | undefined;

  constructor(options: GrpcListenerOptions) {
    this.#options = options;
    this.#limits = options.limits;
    const interceptors = [options.guards.interceptor];
    this.#server = new Server({ ...serverOptions(this.#limits), interceptors });
    for (const [name, implementation] of Object.entries(options.services)) {
      // By its type the record has service names as keys.
      this.#server.addService(serverDefinition(name as WireServiceName), implementation);
    }
    this.#health = new HealthImplementation();
    this.#health.addToServer(this.#server);
    new ReflectionService(reflectionDefinition()).addToServer(this.#server);
    this.#counter = options.counter;
    this.#sessions = new Http2Sessions({
      limits: this.#limits,
      counter: this.#counter,
      clock: options.clock,
      timers: options.timers,
      random: options.random,
      drain: (session, why) => options.calls.drainConnection(session, why),
      windowBytes: HTTP2_SETTINGS.connectionWindowBytes,
    });
    this.setServing(false);
  }

  get connectionCount(): number {
    return this.#counter.openCount;
  }

  get refusedConnectionCount(): number {
    return this.#counter.refusedCount;
  }

  /** Calls that were ended because their clients were too slow. */
  get stalledCallCount(): number {
    return this.#options.guards.memory.stalledCount;
  }

  /** Sets the health status of the server and of each service. */
  setServing(isServing: boolean): void {
    const status = isServing ? "SERVING" : "NOT_SERVING";
    this.#health.setStatus("", status);
    for (const name of Object.keys(this.#options.services)) {
      this.#health.setStatus(`${PROTOBUF_PACKAGE}.${name}`, status);
    }
  }

  /**
   * Binds and resolves with the port. Rejects with ADDRESS_IN_USE, or with INVALID_CONFIG for a
   * host that cannot be bound.
   */
  async start(): Promise<number> {
    const headerListBytes = this.#limits.headerBytes;
    const hasWindows = raiseWindows(this.#server, { ...HTTP2_SETTINGS, headerListBytes });
    // The acceptor handles TLS, because its certificates can change while it listens.
    this.#injector = this.#server.createConnectionInjector(ServerCredentials.createInsecure());
    const seesSessions = hookHttp2(this.#server, {
      onSession: (session) => this.#sessions.add(session),
      takesStream: (stream, headers) => this.#options.relay.takes(stream, headers),
    });
    if (!hasWindows || !seesSessions) {
      this.#options.logger.warn(
        {},
        "with this version of grpc-js, HTTP/2 windows stay at 64 KiB, and connections may get no " +
          "keepalive, time limits or relay: install the version that Stratalog depends on",
      );
    }
    const acceptor = new SocketAcceptor({
      tls: withWholeChains(this.#options.tls),
      handshakeTimeoutMs: this.#limits.handshakeMs,
      protocol: "h2",
      counter: this.#counter,
      accept: (socket) => this.#accept(socket),
      explain: refuseCalls,
      explainMs: this.#limits.explainMs,
    });
    this.#acceptor = acceptor;
    this.#scheduleSweep();
    return await bindListener(acceptor.server, this.#options);
  }

  /**
   * Refuses new connections, lets calls end for `graceMs`, then closes the rest. Resolves when all
   * are closed.
   */
  async stop(graceMs: number): Promise<void> {
    this.setServing(false);
    const acceptor = this.#acceptor;
    if (acceptor === undefined) return;
    this.#acceptor = undefined;
    this.#sweepTimer?.cancel();
    const closed = acceptor.close();
    this.#options.calls.drain();
    const timer = this.#options.timers.after(graceMs, () => this.#forceClose());
    await new Promise<void>((resolve) => {
      this.#server.tryShutdown(() => resolve());
    });
    // `tryShutdown` may call back while closing connections still have running calls.
    await this.#sessions.closed();
    timer.cancel();
    this.#forceClose();
    await closed;
  }

  /** Decides about a client that another broker relays to this listener. */
  admitRelayed(client: RelayedClient): TunnelAdmission {
    const { relay, tls } = this.#options;
    const acceptor = this.#acceptor;
    if (acceptor === undefined) return `its listener ${client.listener} is closed`;
    const adopt = (tunnel: Socket): void => {
      markRelayed(tunnel, client, tls);
      acceptor.adopt(tunnel);
    };
    return relay.refusalOf(client) ?? adopt;
  }

  #accept(socket: Socket): void {
    if (socket.destroyed) return;
    this.#sockets.add(socket);
    // grpc-js reports a broken connection through its calls, but an `error` event without a
    // listener would end the process.
    socket.on("error", (error) => {
      this.#options.logger.debug({ err: error }, "a client's connection broke");
    });
    socket.once("close", () => this.#sockets.delete(socket));
    socket.once("finish", () => this.#linger(socket));
    this.#injector?.injectConnection(socket);
  }

  /**
   * After a graceful close, Node waits without a limit for the client to close its side. The
   * session is destroyed by then, so neither the keepalive nor the idle time would end the wait.
   */
  #linger(socket: Socket): void {
    const lingerMs = this.#limits.keepaliveTimeoutMs + deliveryMs(socket.bytesWritten);
    const timer = this.#options.timers.after(lingerMs, () => socket.destroy());
    socket.once("close", () => timer.cancel());
  }

  #scheduleSweep(): void {
    this.#sweepTimer = afterPeriod(this.#options.timers, SWEEP_MS, () => {
      this.#options.guards.memory.endStalled();
      this.#logStalled();
      this.#scheduleSweep();
    });
  }

  /** Logs one line for all slow calls since the last line. */
  #logStalled(): void {
    if (this.#sweepsToLogLine-- > 0) return;
    const slowCalls = this.stalledCallCount - this.#loggedStalledCount;
    if (slowCalls === 0) return;
    this.#sweepsToLogLine = SWEEPS_PER_LINE;
    this.#loggedStalledCount += slowCalls;
    this.#options.logger.warn(
      { slowCalls, open: this.connectionCount },
      "calls were ended because their clients were too slow; see connection.stalled.timeout.ms",
    );
  }

  #forceClose(): void {
    this.#server.forceShutdown();
    for (const socket of this.#sockets) socket.destroy();
  }
}
