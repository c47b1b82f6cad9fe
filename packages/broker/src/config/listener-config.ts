import { isLoopback } from "@stratalog/base";
import type { BrokerConfig, ListenerConfig, TlsConfig } from "./broker-config.ts";
import type { SettingValues } from "./settings.ts";

const PORT_BASES = { client: 9095, peer: 9093, http: 9644 } as const;

/** Listeners that support TLS. */
const TLS_LISTENERS = ["client", "external", "kafka", "kafka.external", "peer", "http"] as const;

/** Listeners that are closed unless their port is set. */
const OPTIONAL_LISTENERS = ["external", "kafka", "kafka.external"] as const;

/** Settings that make no sense for a closed listener. */
const NEED_A_PORT = [
  "advertised.host",
  "advertised.port",
  "advertised.base.port",
  "tls.cert.file",
] as const;

const PORT_MAX = 65_535;

type OptionalListener = (typeof OPTIONAL_LISTENERS)[number];

type TlsListener = (typeof TLS_LISTENERS)[number];

/** Listeners with an advertised address, and the side that connects to it. */
const ADVERTISED_LISTENERS = {
  client: "clients",
  external: "clients",
  kafka: "clients",
  "kafka.external": "clients",
  peer: "other brokers",
} as const;

type AdvertisedListener = keyof typeof ADVERTISED_LISTENERS;

/** Default port of broker `nodeId`. */
export function defaultPort(listener: keyof typeof PORT_BASES, nodeId: number): number {
  return PORT_BASES[listener] + 10 * nodeId;
}

/** All listeners as configured. */
export function listenersOf(values: SettingValues): BrokerConfig["listeners"] {
  const nodeId = values["node.id"];
  return {
    client: {
      ...placeOf(values, "client"),
      port: values["listeners.client.port"] ?? defaultPort("client", nodeId),
    },
    external: optionalListenerOf(values, "external"),
    kafka: optionalListenerOf(values, "kafka"),
    "kafka.external": optionalListenerOf(values, "kafka.external"),
    peer: {
      ...placeOf(values, "peer"),
      port: values["listeners.peer.port"] ?? defaultPort("peer", nodeId),
    },
    http: {
      host: values["listeners.http.host"],
      port: values["listeners.http.port"] ?? defaultPort("http", nodeId),
      advertisedHost: undefined,
      advertisedPort: undefined,
      tls: tlsOf(values, "http", undefined),
    },
  };
}

function optionalListenerOf(
  values: SettingValues,
  listener: OptionalListener,
): ListenerConfig | undefined {
  const port = values[`listeners.${listener}.port`];
  if (port === undefined) return undefined;
  const place = placeOf(values, listener);
  const base = values[`listeners.${listener}.advertised.base.port`];
  const advertisedPort = base === undefined ? place.advertisedPort : base + values["node.id"];
  return { ...place, port, advertisedPort };
}

/** Problems of the listeners, one line each. */
export function listenerProblems(values: SettingValues): string[] {
  const problems = TLS_LISTENERS.flatMap((listener) => tlsProblems(values, listener));
  for (const listener of OPTIONAL_LISTENERS) {
    problems.push(...basePortProblems(values, listener));
    if (values[`listeners.${listener}.port`] !== undefined) continue;
    const given = NEED_A_PORT.filter(
      (name) => values[`listeners.${listener}.${name}`] !== undefined,
    );
    if (given.length > 0) {
      problems.push(`listeners.${listener}.${given.join(", ")} needs listeners.${listener}.port`);
    }
  }
  const malformed = hostProblems(values);
  if (malformed.length > 0) return [...problems, ...malformed];
  problems.push(...addressProblems(values), ...brokerNamesProblems(values));
  if (values.insecure) return problems;
  const exposed = exposedListeners(listenersOf(values)).map(
    ({ name, host }) =>
      `listeners.${name}.host ${host} is reachable from outside and has no TLS; use ` +
      "127.0.0.1, configure its certificate, or set insecure: true (STRATALOG_INSECURE=true)",
  );
  return [...problems, ...exposed];
}

function basePortProblems(values: SettingValues, listener: OptionalListener): string[] {
  const prefix = `listeners.${listener}.advertised` as const;
  const base = values[`${prefix}.base.port`];
  if (base === undefined) return [];
  if (values[`${prefix}.port`] !== undefined) {
    return [`set either ${prefix}.port or ${prefix}.base.port`];
  }
  const port = base + values["node.id"];
  return port > PORT_MAX
    ? [`${prefix}.base.port and node.id give ${port}, which is not a valid port`]
    : [];
}

/** Listeners that are reachable from the network without encryption. */
export function exposedListeners(
  listeners: BrokerConfig["listeners"],
): readonly { readonly name: string; readonly host: string }[] {
  return Object.entries(listeners).flatMap(([name, listener]) => {
    // `Object.entries` loses the type: a value is a listener, or undefined when it is not open.
    const config: ListenerConfig | undefined = listener;
    if (config === undefined || config.tls !== undefined || isLoopback(config.host)) return [];
    return [{ name, host: config.host }];
  });
}

/** Finds hosts of open listeners that are none, such as an entry of Kafka's `advertised.listeners`. */
function hostProblems(values: SettingValues): string[] {
  // `Object.entries` loses the types of the keys and values.
  const listeners = Object.entries(listenersOf(values)) as [string, ListenerConfig | undefined][];
  return listeners.flatMap(([name, listener]) =>
    Object.entries({ "": listener?.host, "advertised.": listener?.advertisedHost })
      .filter(([, host]) => host !== undefined && !isHost(host))
      .map(
        ([kind, host]) =>
          `listeners.${name}.${kind}host is ${JSON.stringify(host)}; it must be one host name or IP ` +
          `address, without scheme or variable, and the port belongs in listeners.${name}.${kind}port`,
      ),
  );
}

function isHost(text: string): boolean {
  // An IPv6 address may have brackets and a zone.
  const address = text.replace(/^\[(.*)\]$/, "$1").replace(/%[\w.-]+$/, "");
  const isIpv6 = /^[\da-f:.]+$/i.test(address) && URL.canParse(`http://[${address}]`);
  return isIpv6 || isWildcard(text) || /^[\p{L}\p{M}\p{N}_.-]+$/u.test(text);
}

/**
 * Finds advertised hosts to which no client can connect. A wildcard address can be bound but not
 * connected to.
 */
function addressProblems(values: SettingValues): string[] {
  // `Object.entries` loses the key type of the constant.
  const told = Object.entries(ADVERTISED_LISTENERS) as readonly (readonly [
    AdvertisedListener,
    string,
  ])[];
  return told.flatMap(([listener, others]) => {
    const isOptional = OPTIONAL_LISTENERS.some((optional) => optional === listener);
    const isOpen = !isOptional || values[`listeners.${listener}.port`] !== undefined;
    const name = `listeners.${listener}.advertised.host` as const;
    const advertised = values[name];
    const host = values[`listeners.${listener}.host`];
    if (!isOpen || !isWildcard(advertised ?? host)) return [];
    return [
      `${advertised === undefined ? `listeners.${listener}.host ${host}` : `${name} ${advertised}`} ` +
        `stands for every address of this machine, and ${others} would be told to connect to it; ` +
        `set ${name} to the name or address by which they reach this broker`,
    ];
  });
}

/** The address for others to connect to: the configured one, else the bound one. */
export function advertised(
  listener: ListenerConfig,
  boundPort: number,
): { readonly host: string; readonly port: number } {
  return {
    host: listener.advertisedHost ?? listener.host,
    port: listener.advertisedPort ?? boundPort,
  };
}

/** Whether a host stands for every address of the machine. */
export function isWildcard(host: string): boolean {
  return /^(?:\[?[0:.]+\]?|\*)$/.test(host);
}

function tlsProblems(values: SettingValues, listener: TlsListener): string[] {
  const prefix = `listeners.${listener}.tls` as const;
  const cert = values[`${prefix}.cert.file`];
  const key = values[`${prefix}.key.file`];
  const ca = values[`${prefix}.ca.file`];
  if ((cert === undefined) !== (key === undefined)) {
    return [`${prefix}.cert.file and ${prefix}.key.file belong together: set both`];
  }
  if (cert === undefined) {
    return ca === undefined ? [] : [`${prefix}.ca.file needs ${prefix}.cert.file`];
  }
  const asksForCertificates = values[`${prefix}.client.auth`] !== "none";
  if (ca === undefined && (asksForCertificates || listener === "peer")) {
    return [`${prefix}.ca.file is missing: it says whose certificates are accepted`];
  }
  return [];
}

function brokerNamesProblems(values: SettingValues): string[] {
  const isChecked = tlsOf(values, "peer", undefined)?.clientAuth === "required";
  if (isChecked || brokerNamesOf(values) === undefined) return [];
  return ["listeners.peer.tls.broker.names needs TLS on that listener, with client.auth: required"];
}

function brokerNamesOf(values: SettingValues): readonly string[] | undefined {
  const names = values["listeners.peer.tls.broker.names"]?.split(",");
  return names?.map((name) => name.trim()).filter((name) => name !== "");
}

/** Everything of a listener but its port, whose default differs between listeners. */
function placeOf(
  values: SettingValues,
  listener: AdvertisedListener,
): Omit<ListenerConfig, "port"> {
  const host = values[`listeners.${listener}.host`];
  const pattern = values[`listeners.${listener}.advertised.host`];
  const advertisedHost = pattern?.replaceAll("{id}", String(values["node.id"]));
  return {
    host,
    advertisedHost,
    advertisedPort: values[`listeners.${listener}.advertised.port`],
    tls: tlsOf(values, listener, advertisedHost ?? host),
    ...((listener === "client" || listener === "external") && {
      relays: values[`listeners.${listener}.relay`],
    }),
  };
}

function tlsOf(
  values: SettingValues,
  listener: TlsListener,
  advertisedHost: string | undefined,
): TlsConfig | undefined {
  const certFile = values[`listeners.${listener}.tls.cert.file`];
  const keyFile = values[`listeners.${listener}.tls.key.file`];
  if (certFile === undefined || keyFile === undefined) return undefined;
  return {
    certFile,
    keyFile,
    caFile: values[`listeners.${listener}.tls.ca.file`],
    clientAuth: values[`listeners.${listener}.tls.client.auth`],
    ...(listener !== "peer" && {
      minVersion: values[`listeners.${listener}.tls.min.version`],
    }),
    ...(listener === "peer" && { brokerNames: brokerNamesOf(values) }),
    advertisedHost,
  };
}
