import type { BrokerConfig, ConsoleConfig } from "./broker-config.ts";
import { isLoopback, isWildcard, listenersOf } from "./listener-config.ts";
import type { SettingValues } from "./settings.ts";

/** The web console as configured; undefined when it is off. */
export function consoleConfigOf(values: SettingValues): ConsoleConfig | undefined {
  const { "console.mode": mode, "console.url": url, "console.hosts": names = "" } = values;
  const listeners = listenersOf(values);
  if (mode === "off" || (mode === "auto" && !opensNothing(listeners))) return undefined;
  const hosts = [
    ...names.split(",").map((name) => name.trim()),
    urlHost(listeners.http.host),
    url === undefined ? "" : new URL(url).hostname,
  ];
  return {
    isReadOnly: mode === "read-only",
    url,
    hosts: hosts.filter((host) => host !== "").map((host) => host.toLowerCase()),
  };
}

/** Problems of the console's settings, one line each. */
export function consoleProblems({ "console.url": url }: SettingValues): string[] {
  if (url === undefined || (/^https?:\/\//.test(url) && URL.canParse(url))) return [];
  return ["console.url must be an address that begins with http:// or https://"];
}

/** Where browsers reach the console; undefined when it is off or its address is not known. */
export function consoleUrlOf(config: BrokerConfig, boundPort: number): string | undefined {
  const { host, tls } = config.listeners.http;
  if (config.webConsole === undefined) return undefined;
  const bound = `${tls === undefined ? "http" : "https"}://${urlHost(host)}:${boundPort}/`;
  return config.webConsole.url ?? (isWildcard(host) ? undefined : bound);
}

/** Whether every user of the console could reach the same data through the client port. */
function opensNothing({ http, client }: BrokerConfig["listeners"]): boolean {
  const skipsCertificate =
    client.tls?.clientAuth === "required" && http.tls?.clientAuth !== "required";
  return isLoopback(http.host) && !skipsCertificate;
}

/** A bound host as it stands in a URL; empty for a wildcard. */
function urlHost(host: string): string {
  if (isWildcard(host)) return "";
  return host.includes(":") ? `[${host}]` : host;
}
