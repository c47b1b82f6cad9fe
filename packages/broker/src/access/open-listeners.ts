import { isLoopback, isLoopbackUrl } from "@stratalog/base";
import type { BrokerConfig, ListenerConfig, TlsConfig } from "../config/broker-config.ts";
import type { Environment } from "../environment.ts";
import { hasPublicAuthority } from "../node/authorities.ts";

/**
 * The listeners that admit anyone from another machine while the mode is `open`, each with its
 * host. Empty with `insecure: true`. The callers' addresses cannot decide this, because a proxy
 * makes every caller look local.
 */
export function openListeners(
  environment: Pick<Environment, "readTextFile">,
  { listeners, webConsole, insecure }: BrokerConfig,
): readonly string[] {
  if (insecure) return [];
  const needsCertificate = (tls: TlsConfig | undefined): boolean =>
    tls?.clientAuth === "required" &&
    tls.caFile !== undefined &&
    !hasPublicAuthority(environment.readTextFile(tls.caFile, "a TLS file"));
  // `Object.entries` loses the types of the values.
  const all = Object.entries(listeners) as [string, ListenerConfig | undefined][];
  return all.flatMap(([name, listener]) => {
    if (listener === undefined) return [];
    const { host, advertisedHost = host, tls } = listener;
    // The console's names are to the HTTP port what an advertised host is to the others.
    const consoleHosts = name === "http" ? (webConsole?.hosts ?? []) : [];
    const outside =
      [host, advertisedHost].find((each) => !isLoopback(each)) ??
      consoleHosts.find((hostname) => !isLoopbackUrl({ hostname }));
    return outside === undefined || needsCertificate(tls) ? [] : [`listeners.${name} (${outside})`];
  });
}
