import { isLoopback } from "@stratalog/base";
import { registryUrlProblem } from "@stratalog/schemas/http";
import type { BrokerConfig, ConsoleConfig } from "./broker-config.ts";
import { isWildcard, listenersOf } from "./listener-config.ts";
import type { SettingValues } from "./settings.ts";

const REGISTRY_URL = "console.schema.registry.url";

/** The web console as configured; undefined when it is off. */
export function consoleConfigOf(values: SettingValues): ConsoleConfig | undefined {
  const { "console.mode": mode, "console.url": url, "console.hosts": names = "" } = values;
  const listeners = listenersOf(values);
  if (mode === "off" || (mode === "auto" && !suitsAuto(listeners))) return undefined;
  const hosts = [
    ...names.split(",").map((name) => name.trim()),
    urlHost(listeners.http.host),
    url === undefined ? "" : new URL(url).hostname,
  ];
  return {
    requiresAccessControl: mode === "auto" && !isLoopback(listeners.http.host),
    isReadOnly: mode === "read-only",
    clusterName: values["console.cluster.name"],
    url,
    hosts: hosts.filter((host) => host !== "").map((host) => host.toLowerCase()),
    schemaRegistry: schemaRegistryOf(values),
  };
}

function schemaRegistryOf(values: SettingValues): ConsoleConfig["schemaRegistry"] {
  const {
    "console.schema.registry.url": url,
    "console.schema.registry.auth.file": authFile,
    "console.schema.registry.ca.file": caFile,
  } = values;
  return url === undefined ? undefined : { url, authFile, caFile };
}

/** Problems of the console's settings, one line each. */
export function consoleProblems(values: SettingValues): string[] {
  const { "console.url": url } = values;
  const problems = registryProblems(values);
  if (url === undefined || (/^https?:\/\//.test(url) && URL.canParse(url))) return problems;
  return ["console.url must be an address that begins with http:// or https://", ...problems];
}

function registryProblems(values: SettingValues): string[] {
  const url = values[REGISTRY_URL];
  if (url === undefined) {
    return (["console.schema.registry.auth.file", "console.schema.registry.ca.file"] as const)
      .filter((name) => values[name] !== undefined)
      .map((name) => `${name} needs ${REGISTRY_URL}`);
  }
  const problem = registryUrlProblem(url);
  return problem === undefined ? [] : [`${REGISTRY_URL} ${problem}`];
}

/** Entries of `console.hosts` that no request can match, one line each. */
export function consoleWarnings({ "console.hosts": names = "" }: SettingValues): string[] {
  const rule = "console.hosts takes names without scheme, port or *";
  return names
    .split(",")
    .map((name) => name.trim())
    .filter((name) => !/^(?:\[[\da-f:.]+\]|[\w.-]*)$/i.test(name))
    .map((name) => `${rule}, so "${name}" will never match a request`);
}

/** Where browsers reach the console; undefined when it is off or its address is not known. */
export function consoleUrlOf(config: BrokerConfig, boundPort: number): string | undefined {
  const { host, tls } = config.listeners.http;
  if (config.webConsole === undefined) return undefined;
  const bound = `${tls === undefined ? "http" : "https"}://${urlHost(host)}:${boundPort}/`;
  return config.webConsole.url ?? (isWildcard(host) ? undefined : bound);
}

/**
 * Whether `auto` may serve the console. It must be no way around the certificates that clients have
 * to show. Beyond loopback it needs TLS, because tokens and the login page cross the network.
 */
function suitsAuto({ http, peer: _peer, ...forClients }: BrokerConfig["listeners"]): boolean {
  if (http.tls?.clientAuth === "required") return true;
  if (isLoopback(http.host)) return forClients.client.tls?.clientAuth !== "required";
  const ports = Object.values(forClients);
  return http.tls !== undefined && ports.every((port) => port?.tls?.clientAuth !== "required");
}

/** A bound host as it stands in a URL; empty for a wildcard. */
function urlHost(host: string): string {
  if (isWildcard(host)) return "";
  return host.includes(":") ? `[${host}]` : host;
}
