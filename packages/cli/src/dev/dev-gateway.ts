import { appendFileSync } from "node:fs";
import { type Logger, messageOf } from "@stratalog/base";
import { type BrokerConfig, createPinoLogger, LogOutput } from "@stratalog/broker";
import { GATEWAY_PORT, type HttpGateway, startHttpGateway } from "@stratalog/http-api";
import { bracketed } from "../cluster/host-address.ts";
import { rotateLog } from "../dev-cluster/broker-process.ts";
import type { DevCluster } from "../dev-cluster/dev-cluster.ts";
import { LOOPBACK } from "../dev-cluster/dev-directory.ts";
import type { Output } from "../output/output.ts";
import type { DevCommandOptions } from "./dev-options.ts";

/** What the gateway of a development cluster depends on. */
export interface DevGatewayInput {
  readonly cluster: DevCluster;
  readonly options: DevCommandOptions;
  /** The brokers' listener for the SDK. The gateway listens on the same host. */
  readonly listener: BrokerConfig["listeners"]["client"];
  /** Another cluster has claimed the default ports. */
  readonly avoidsUsualPorts: boolean;
}

/**
 * Starts the gateway in this process, and records its address in the cluster's plan. If it cannot
 * start, this says why and resolves to undefined, because the brokers are of use without it.
 */
export async function startDevGateway(
  { cluster, options, listener, avoidsUsualPorts }: DevGatewayInput,
  output: Output,
): Promise<HttpGateway | undefined> {
  if (listener.tls !== undefined) {
    output.note("The HTTP API is off, because the brokers use TLS. Run `strata http` for it.");
    return undefined;
  }
  const host = /^[0:.]+$/.test(listener.host) ? LOOPBACK : listener.host;
  const common = {
    cluster: {
      brokers: cluster.plan.brokers.map(({ clientPort }) => `${bracketed(host)}:${clientPort}`),
    },
    // The brokers are on this machine, whichever name they advertise.
    sendsPlainTokens: true,
    host: listener.host,
    hosts: [host, ...options.allowHost].map(bracketed),
    logger: await fileLogger(cluster.directory.gatewayLogPath),
  };
  const wanted = options.httpPort ?? GATEWAY_PORT;
  // As for a broker, the second choice is the port of the previous start, and the third is any.
  const ports = [...new Set([wanted, cluster.plan.gateway?.port ?? 0, 0])].filter(
    (port) => !avoidsUsualPorts || port !== GATEWAY_PORT || port === options.httpPort,
  );
  let reason = "another `strata dev` has the usual ports";
  for (const port of ports) {
    const gateway = await startHttpGateway({ ...common, port }).catch((error: unknown) => {
      if (port === wanted || port === 0) reason = messageOf(error);
    });
    if (gateway === undefined) continue;
    await cluster.recordGateway({ host, port: gateway.port });
    if (port !== wanted) output.note(`The HTTP API is not on port ${wanted}: ${reason}.`);
    return gateway;
  }
  output.note(`The HTTP API is off: ${reason}.`);
  return undefined;
}

/** Only warnings are logged, which are rare, so the file does not stay open. */
async function fileLogger(path: string): Promise<Logger> {
  await rotateLog(path).catch(() => {});
  const output = new LogOutput((bytes) => {
    try {
      appendFileSync(path, bytes);
    } catch {
      // Trying again would keep the process alive after its directory was deleted.
    }
    return bytes.length;
  });
  return createPinoLogger({ level: "warn", output });
}
