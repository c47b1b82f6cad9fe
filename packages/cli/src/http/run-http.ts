import { formatBytes, isLoopback, type Logger, machineTime } from "@stratalog/base";
import { createPinoLogger, TlsFiles } from "@stratalog/broker";
import type { ListenerTls } from "@stratalog/gateways";
import {
  GATEWAY_LIMITS,
  GATEWAY_PORT,
  type HttpGatewayOptions,
  startHttpGateway,
} from "@stratalog/http-api";
import { informHealthCheckOfGateway } from "../broker/inform-health-check.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { type ConnectionOptions, selectedCluster } from "../shared/client-command.ts";
import { followTls } from "../shared/tls-options.ts";
import { whenStopAsked } from "../shared/when-aborted.ts";

/** Options of `strata http`. */
export interface HttpCommandOptions extends ConnectionOptions {
  readonly host: string;
  readonly port?: number;
  readonly listenCert?: string;
  readonly listenKey?: string;
  readonly insecure?: boolean;
  readonly allowHost: readonly string[];
  readonly memory?: number;
  /** Whether the client certificate is on the command line, and not in a variable. */
  readonly isCertificateTyped: boolean;
}

/** Runs `strata http` until it is asked to stop. `refuse` ends it for a wrong command line. */
export async function runHttp(
  options: HttpCommandOptions,
  context: CliContext,
  refuse: (text: string) => never,
): Promise<void> {
  const problem = problemWith(options);
  if (problem !== undefined) refuse(`error: ${problem}`);
  context.outliveTerminal();
  const stopAsked = whenStopAsked(context);
  const logger = createPinoLogger({ level: "info" });
  const reach = await clusterOf(options, logger);
  const { host, port = GATEWAY_PORT, allowHost, memory } = options;
  const tls = listenerTlsOf(options, logger);
  await using gateway = await startHttpGateway({
    ...reach,
    host,
    port,
    tls,
    hosts: allowHost.map((name) => (name.includes(":") ? `[${name}]` : name)),
    guardsOpenCluster: options.insecure !== true && !isLoopback(host),
    memoryBytes: memory,
    logger,
  });
  await informHealthCheckOfGateway({ host, port: gateway.port, hasTls: tls !== undefined }, logger);
  if (tls === undefined && !isLoopback(host)) {
    logger.warn({ host }, "the gateway has no TLS, so the network can read tokens and records");
  }
  logger.info({ url: gateway.url, brokers: reach.cluster.brokers }, "the gateway is listening");
  await stopAsked;
  logger.info({}, "the gateway is stopping");
}

function problemWith(options: HttpCommandOptions): string | undefined {
  const { host, listenCert, listenKey, insecure, memory = Infinity } = options;
  if ((listenCert === undefined) !== (listenKey === undefined)) {
    return "pass both --listen-cert and --listen-key";
  }
  if (listenCert === undefined && insecure !== true && !isLoopback(host)) {
    return (
      `on ${host} the network could read tokens and records: pass --listen-cert and ` +
      "--listen-key, or --insecure behind a proxy that has TLS"
    );
  }
  const { memoryBytesMin } = GATEWAY_LIMITS;
  if (memory < memoryBytesMin) return `--memory must be at least ${formatBytes(memoryBytesMin)}`;
  return undefined;
}

/** A certificate is a credential, which an operator's profile or shell must not lend to callers. */
async function clusterOf(
  options: HttpCommandOptions,
  logger: Logger,
): Promise<Pick<HttpGatewayOptions, "cluster" | "sendsPlainTokens">> {
  const { profile, brokers } = await selectedCluster(options);
  const given = { ...profile, ...options };
  const { tlsCert, tlsKey } = options.isCertificateTyped ? options : ({} as ConnectionOptions);
  const hasCertificate = given.tlsCert !== undefined;
  if (hasCertificate && tlsCert === undefined) {
    const advice = "pass --tls-cert and --tls-key if the brokers need one";
    logger.warn({}, `the client certificate of a profile or a variable is not used: ${advice}`);
  }
  const tls = await followTls({ ...given, tls: given.tls || hasCertificate, tlsCert, tlsKey });
  const cluster = { brokers, route: given.route, ...(tls && { tls }) };
  return { cluster, sendsPlainTokens: given.authInsecure };
}

function listenerTlsOf(options: HttpCommandOptions, logger: Logger): ListenerTls | undefined {
  const { listenCert: certFile, listenKey: keyFile } = options;
  if (certFile === undefined || keyFile === undefined) return undefined;
  // Many senders of webhooks, and some load balancers, have no TLS 1.3.
  const rules = { clientAuth: "none", minVersion: "TLSv1.2" } as const;
  const config = { certFile, keyFile, caFile: undefined, advertisedHost: undefined, ...rules };
  return new TlsFiles(machineTime, logger).open(config, { isPeer: false });
}
