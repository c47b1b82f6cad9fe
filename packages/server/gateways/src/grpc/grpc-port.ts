import { type Logger, type Random, RefusalLog, type Time } from "@stratalog/base";
import type { ClientPort } from "../client-port.ts";
import type { ListenerTls } from "../sockets/listener-tls.ts";
import type { CallEnvironment, CallMetrics } from "./call-environment.ts";
import type { CallMemory } from "../sockets/call-memory.ts";
import { ConnectionCounter } from "../sockets/connection-counter.ts";
import { ConnectionPrincipals } from "./connection-principals.ts";
import { GrpcListener, LISTENER_LIMITS, type ListenerLimits } from "./grpc-listener.ts";
import { GuardedCalls } from "./guarded-calls.ts";
import { largeRequestChecks } from "./large-request-checks.ts";
import { bindMethods } from "./method-binding.ts";
import { contractMethods } from "./methods/contract-methods.ts";
import type { MethodEnvironment } from "./methods/method.ts";
import { OpenCalls } from "./open-calls.ts";
import { Relay } from "./relay/relay.ts";
import type { RelayTunnels } from "./relay/relay-tunnels.ts";

const TIMEOUT_MS_DEFAULT = 30_000;

/** Address, services and limits of a gRPC port. */
export interface GrpcPortOptions extends Omit<MethodEnvironment, "listener" | "relayObstacle"> {
  /**
   * Name of the listener as registered with the controller. Answers contain the brokers' addresses
   * on the listener of this name.
   */
  readonly name: string;
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  /** Default: no encryption. */
  readonly tls?: ListenerTls | undefined;
  /**
   * The real clock and timers, for timeouts of connections and calls. The services use `clock` and
   * `timers`, which a test may advance.
   */
  readonly steadyTime: Time;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: CallMetrics;
  /** Memory of calls, shared by all listeners of a broker. */
  readonly callMemory: CallMemory;
  /** The way to the other brokers. Default: calls are not relayed. */
  readonly relayTunnels?: RelayTunnels | undefined;
  /** Whether to relay calls. Default: only in a cluster that could do so from its first day. */
  readonly relays?: boolean | undefined;
  /** Overrides {@link LISTENER_LIMITS}. */
  readonly limits?: Partial<ListenerLimits>;
  /** Timeout of a unary call without a deadline. Default 30,000. */
  readonly requestTimeoutMs?: number;
  /** Most topics in one metadata request. Default 1,000. */
  readonly metadataTopics?: number;
}

/** Creates a gRPC listener with all services; `start` binds it. */
export function createGrpcPort(options: GrpcPortOptions): ClientPort {
  const { clock, timers } = options.steadyTime;
  const { name, logger, metrics, random, host, port, tls, services } = options;
  const limits = { ...LISTENER_LIMITS, ...options.limits };
  const guards: GuardedCalls = new GuardedCalls({
    clock,
    logger,
    memory: options.callMemory,
    messageBytes: limits.messageBytes,
    checkOf: (path) => checkOf(path),
  });
  const calls = new OpenCalls();
  const environment: CallEnvironment = {
    listener: name,
    clock,
    timers,
    services,
    logger,
    metrics,
    guards,
    calls,
    timeoutMs: options.requestTimeoutMs ?? TIMEOUT_MS_DEFAULT,
  };
  const principals = new ConnectionPrincipals(environment);
  const checkOf = largeRequestChecks(environment, principals);
  const counter = new ConnectionCounter(limits, new RefusalLog(logger, clock));
  const { relayTunnels: tunnels, relays: isEnabled } = options;
  const relay = new Relay(environment, { tunnels, isEnabled, tls, counter, limits, principals });
  const relayObstacle = (): string | undefined => relay.obstacle();
  const methods = contractMethods(
    { listener: name, clock: options.clock, timers: options.timers, services, relayObstacle },
    { metadataTopics: options.metadataTopics },
  );
  const listener = new GrpcListener({
    host,
    port,
    tls,
    services: bindMethods(environment, methods, { relay, principals, limits }),
    guards,
    calls,
    counter,
    relay,
    clock,
    timers,
    random,
    logger,
    limits,
  });
  metrics.watchConnections({
    open: () => listener.connectionCount,
    refused: () => listener.refusedConnectionCount,
  });
  return listener;
}
