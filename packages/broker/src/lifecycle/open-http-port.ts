import type { HttpAuthenticator } from "@stratalog/gateways";
import type { BrokerConsole } from "../http/broker-console.ts";
import { type BrokerHealth, brokerPages } from "../http/broker-pages.ts";
import type { BrokerDependencies } from "./broker-dependencies.ts";

/** Opens the port for operators, and resolves with its number. */
export async function openHttpPort(
  deps: Pick<BrokerDependencies, "environment" | "config" | "metrics" | "stops">,
  health: BrokerHealth,
  webConsole: BrokerConsole,
  authenticator: HttpAuthenticator,
): Promise<number> {
  const { environment, config, metrics, stops } = deps;
  const { host, port, tls } = config.listeners.http;
  stops.add("metrics", environment.measureProcess(metrics));
  const listener = environment.openHttpPort({
    host,
    port,
    tls,
    pages: { ...brokerPages(health, metrics), ...webConsole.pages },
    authenticator,
    site: webConsole.site,
    logger: environment.logger.child({ part: "http" }),
    connectionsMax: config.limits.httpConnections,
  });
  const bound = await listener.start();
  stops.add("http port", () => listener.stop());
  return bound;
}
