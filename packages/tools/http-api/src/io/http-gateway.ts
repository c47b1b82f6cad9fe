import { backgroundTimers, type Logger, machineClock, type Time } from "@stratalog/base";
import { connect, type ConnectOptions, type PemSource } from "@stratalog/client";
import type { ListenerTls } from "@stratalog/gateways";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { unavailable } from "../core/problem.ts";
import { GatewayListener } from "./gateway-listener.ts";
import { GatewayMetrics } from "./gateway-metrics.ts";
import { MemoryBudget, REQUEST_BYTES } from "./memory-budget.ts";
import { RequestHandler } from "./request-handler.ts";
import { TokenClients } from "./token-clients.ts";

/** Docker kills a container 10 s after it has asked it to stop. */
const STOP_MS = 7_000;
/** Connections beyond those that the budget has room for, so that health checks get through. */
const SPARE_CONNECTIONS = 1_024;
/** The port keeps the process alive, and nothing else should once that is closed. */
const TIME: Time = { clock: machineClock, timers: backgroundTimers };

/** The options of `startHttpGateway`. */
export interface HttpGatewayOptions {
  /** How to reach the cluster. There is no login, because each request brings its own. */
  readonly cluster: Pick<ConnectOptions<PemSource>, "brokers" | "tls" | "route" | "rack" | "now">;
  /** Allows callers' tokens to go without TLS to brokers on other hosts. Default: false. */
  readonly sendsPlainTokens?: boolean | undefined;
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  /** The names, besides those of loopback, under which a cluster without access control is served. */
  readonly hosts?: readonly string[] | undefined;
  /** Refuses callers without a token while the cluster is in mode `open`. Default: false. */
  readonly guardsOpenCluster?: boolean | undefined;
  /** Default: no encryption. */
  readonly tls?: ListenerTls | undefined;
  /** The size of the memory budget. Default: 512 MiB. */
  readonly memoryBytes?: number | undefined;
  readonly logger: Logger;
}

/** A gateway that is listening. */
export interface HttpGateway extends AsyncDisposable {
  readonly port: number;
  /** Its address, such as "http://127.0.0.1:9640". */
  readonly url: string;
  /** Answers waits at once, ends streams, and gives writes a few seconds to finish. */
  stop(): Promise<void>;
}

/** Starts a gateway, whether its cluster is up or not. Rejects if it cannot listen. */
export async function startHttpGateway(options: HttpGatewayOptions): Promise<HttpGateway> {
  const { cluster, host, tls, logger, memoryBytes = GATEWAY_LIMITS.memoryBytes } = options;
  // Wrong addresses and certificates fail the start, and not each request.
  await connectAs(undefined, options).close();
  const memory = new MemoryBudget(memoryBytes, TIME.timers);
  const clients = new TokenClients((token) => connectAs(token, options), TIME, memory.spare);
  const metrics = new GatewayMetrics({
    openRequests: () => listener.openCount,
    clients: () => clients.count,
    memoryUsedBytes: () => memory.usedBytes,
    memoryKeptBytes: () => memory.spare.usedBytes,
    memoryLimitBytes: memoryBytes,
  });
  const handler = new RequestHandler({
    clients,
    memory,
    metrics,
    hosts: options.hosts?.map((name) => name.toLowerCase()) ?? [],
    // Without a token, the brokers would take a caller for the certificate's user.
    needsToken: typeof cluster.tls === "object" && Boolean(cluster.tls.cert),
    guardsOpenCluster: options.guardsOpenCluster === true,
    logger,
    clock: TIME.clock,
  });
  const listener: GatewayListener = new GatewayListener({
    host,
    port: options.port,
    tls,
    connectionsMax: Math.floor(memoryBytes / REQUEST_BYTES) + SPARE_CONNECTIONS,
    handle: (exchange) => handler.handle(exchange),
    logger,
    time: TIME,
  });
  let stopping: Promise<void> | undefined;
  const stop = (): Promise<void> => (stopping ??= stopGateway(listener, clients));
  const port = await listener.start().catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  const url = `${tls ? "https" : "http"}://${host.includes(":") ? `[${host}]` : host}:${port}`;
  return { port, url, stop, [Symbol.asyncDispose]: stop };
}

function connectAs(token: string | undefined, options: HttpGatewayOptions) {
  const { cluster, logger, sendsPlainTokens: insecure = false } = options;
  const auth = token === undefined ? {} : { auth: { token, insecure } };
  return connect({ ...cluster, ...auth, clientId: "strata-http", logger });
}

async function stopGateway(listener: GatewayListener, clients: TokenClients): Promise<void> {
  const reason = unavailable("the gateway is stopping: try again");
  const drained = listener.drain(reason);
  await within(STOP_MS, drained);
  // The writes that are left fail, and their callers learn that the outcome is unknown.
  await clients.close(reason);
  await within(500, drained);
  listener.closeConnections();
  await drained;
}

function within(limitMs: number, work: Promise<void>): Promise<void> {
  return new Promise((resolve) => {
    const timer = TIME.timers.after(limitMs, resolve);
    void work.then(() => resolve(timer.cancel()));
  });
}
