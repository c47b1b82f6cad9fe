import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import {
  afterPeriod,
  type Clock,
  type Jitter,
  jitteredMs,
  type LogFields,
  type Logger,
  type Random,
  RefusalLog,
  type Time,
  type Timer,
  type Timers,
} from "@stratalog/base";
import { type Principal, type Services } from "@stratalog/services";
import type { ClientPort } from "../client-port.ts";
import { bindListener } from "../sockets/bind-listener.ts";
import { CallGuard } from "../sockets/call-guard.ts";
import type { CallMemory } from "../sockets/call-memory.ts";
import { certificatePrincipal } from "../sockets/certificate-principal.ts";
import { type ConnectionBounds, ConnectionCounter } from "../sockets/connection-counter.ts";
import type { ListenerTls } from "../sockets/listener-tls.ts";
import { SocketAcceptor } from "../sockets/socket-acceptor.ts";
import type { KafkaClient } from "./handler.ts";
import { kafkaHandlers } from "./handlers.ts";
import { KafkaConnection } from "./kafka-connection.ts";
import type { KafkaEnvironment, KafkaMetrics } from "./kafka-environment.ts";
import { clientAddress } from "../sockets/client-address.ts";
import type { KafkaSettings } from "./kafka-settings.ts";

/** Metrics of a listener for Kafka's clients. */
export interface KafkaPortMetrics extends KafkaMetrics {
  watchConnections(read: { readonly open: () => number; readonly refused: () => number }): void;
}

/** Limits of one listener. */
interface KafkaPortLimits extends ConnectionBounds {
  readonly handshakeMs: number;
  /** Age at which a connection is closed between two requests, varied by up to a tenth; 0: none. */
  readonly ageMs: number;
  /** Time without a request after which a connection is closed. */
  readonly idleMs: number;
  /** Time without traffic after which the network is probed. */
  readonly keepaliveMs: number;
  /** Largest request. */
  readonly messageBytes: number;
}

/** Address, services and limits of a port for Kafka's clients. */
export interface KafkaPortOptions extends KafkaSettings {
  /** Name of the listener as registered with the controller. */
  readonly name: string;
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  /** Default: no encryption. */
  readonly tls?: ListenerTls | undefined;
  /** Time of the broker's state; a test may move it. */
  readonly clock: Clock;
  readonly timers: Timers;
  /** Time for connections and requests, which always follows the machine. */
  readonly steadyTime: Time;
  readonly random: Random;
  readonly services: Services;
  readonly logger: Logger;
  readonly metrics: KafkaPortMetrics;
  readonly callMemory: CallMemory;
  readonly limits: KafkaPortLimits;
  readonly requestTimeoutMs: number;
}

/** Interval of the check for slow and for old connections. */
const SWEEP_MS = 1_000;
/** A client chooses its id, and a refusal may quote its names. */
const LOGGED_CHARACTERS_MAX = 500;
/** Spreads the ends of connections that were opened together. */
const AGE_JITTER: Jitter = { below: 0.1, above: 0.1 };

/** The port for Kafka's clients: Kafka's protocol over the same services as gRPC. */
export class KafkaPort implements ClientPort {
  readonly #options: KafkaPortOptions;
  readonly #environment: KafkaEnvironment;
  readonly #refusals: RefusalLog;
  readonly #counter: ConnectionCounter;
  /** Open connections, each with the time at which it reaches its age limit. */
  readonly #connections = new Map<KafkaConnection, number>();
  readonly #sockets = new Set<Socket>();
  #acceptor: SocketAcceptor | undefined;
  #sweepTimer: Timer | undefined;

  constructor(options: KafkaPortOptions) {
    this.#options = options;
    this.#refusals = new RefusalLog(options.logger, options.steadyTime.clock);
    this.#counter = new ConnectionCounter(options.limits, this.#refusals);
    const handlers = kafkaHandlers(options);
    this.#environment = {
      listener: options.name,
      isEncrypted: options.tls !== undefined,
      handlers: new Map(handlers.map((handler) => [handler.api.key, handler])),
      services: options.services,
      clock: options.clock,
      timers: options.timers,
      steadyTime: options.steadyTime,
      logger: options.logger,
      metrics: options.metrics,
      requestBytesMax: options.limits.messageBytes,
      timeoutMs: options.requestTimeoutMs,
      refuse: (client, reason) => this.#logDisconnect(client, reason),
      logRefusal: (client, refusal) =>
        this.#log(client, { ...refusal }, "a request of a Kafka client was refused"),
    };
    options.metrics.watchConnections({
      open: () => this.connectionCount,
      refused: () => this.refusedConnectionCount,
    });
  }

  get connectionCount(): number {
    return this.#counter.openCount;
  }

  get refusedConnectionCount(): number {
    return this.#counter.refusedCount;
  }

  /** Kafka's protocol has no health checks. */
  setServing(): void {}

  async start(): Promise<number> {
    const { tls, limits } = this.#options;
    this.#acceptor = new SocketAcceptor({
      tls,
      handshakeTimeoutMs: limits.handshakeMs,
      protocol: undefined,
      counter: this.#counter,
      accept: (socket) => this.#accept(socket),
    });
    this.#scheduleSweep();
    return await bindListener(this.#acceptor.server, this.#options);
  }

  async stop(graceMs: number): Promise<void> {
    const acceptor = this.#acceptor;
    if (acceptor === undefined) return;
    this.#acceptor = undefined;
    this.#sweepTimer?.cancel();
    const closed = acceptor.close();
    for (const connection of this.#connections.keys()) connection.drain();
    const timer = this.#options.steadyTime.timers.after(graceMs, () => {
      for (const socket of this.#sockets) socket.destroy();
    });
    await closed;
    timer.cancel();
  }

  #accept(socket: Socket): void {
    if (socket.destroyed) return;
    const { callMemory, limits, random, steadyTime, logger } = this.#options;
    const { clock } = steadyTime;
    this.#sockets.add(socket);
    socket.on("error", (error) => logger.debug({ err: error }, "a client's connection broke"));
    socket.setKeepAlive(true, limits.keepaliveMs);
    const guard = new CallGuard({
      clock,
      total: callMemory.total,
      connection: callMemory.ofConnection(socket),
      reset: () => socket.destroy(),
    });
    callMemory.add(guard);
    const connection = new KafkaConnection({
      socket,
      principal: principalOf(socket, this.#environment),
      guard,
      environment: this.#environment,
    });
    const forget = this.#options.services.clients.add(connection.client);
    const ageMs =
      limits.ageMs === 0 ? Number.POSITIVE_INFINITY : jitteredMs(limits.ageMs, AGE_JITTER, random);
    this.#connections.set(connection, clock.monotonicMs() + ageMs);
    socket.once("close", () => {
      forget();
      callMemory.delete(guard);
      this.#connections.delete(connection);
      this.#sockets.delete(socket);
    });
  }

  #scheduleSweep(): void {
    const { steadyTime, callMemory, limits } = this.#options;
    this.#sweepTimer = afterPeriod(steadyTime.timers, SWEEP_MS, () => {
      callMemory.endStalled();
      const nowMs = steadyTime.clock.monotonicMs();
      // Unused and old connections are closed only between requests, so that no request fails.
      for (const [connection, oldAtMs] of this.#connections) {
        const isUnused = nowMs - connection.lastRequestMs >= limits.idleMs;
        if (connection.isIdle && (isUnused || nowMs >= oldAtMs)) connection.drain();
      }
      this.#scheduleSweep();
    });
  }

  #logDisconnect(client: KafkaClient, reason: string): void {
    this.#counter.countRefused();
    this.#log(client, { reason }, "a client of the Kafka port was disconnected");
  }

  #log(
    client: KafkaClient,
    fields: LogFields & { readonly reason: string },
    message: string,
  ): void {
    const { address, software } = client;
    const clientId = client.clientId.slice(0, LOGGED_CHARACTERS_MAX);
    const reason = fields.reason.slice(0, LOGGED_CHARACTERS_MAX);
    this.#refusals.warn(
      `${address} ${reason}`,
      { address, clientId, software, ...fields, reason },
      message,
    );
  }
}

function principalOf(socket: Socket, { services, listener }: KafkaEnvironment): Principal {
  const certificate =
    socket instanceof TLSSocket && socket.authorized ? socket.getPeerCertificate() : undefined;
  const peer = clientAddress(socket);
  return certificatePrincipal(services, certificate, { peer, listener });
}
