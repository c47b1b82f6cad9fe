import { CodedError } from "@stratalog/base";
import type { ClusterDescription } from "@stratalog/client";
import { settingsYaml } from "../output/settings-yaml.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { type FormatOptions, useClient } from "../shared/client-command.ts";
import { askArchiveSettings } from "./archive-settings.ts";
import { bracketed, isLocalOnly, listenAddress } from "./host-address.ts";

/** Distance between the ports of two brokers on one machine. */
const PORT_STEP = 10;

/** A listener of a present broker, at its advertised address. */
interface Listener {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly brokerId: number;
}

/** Options of `strata cluster add`. */
export interface AddOptions extends FormatOptions {
  readonly host: string;
  readonly data?: string;
  readonly rack?: string;
  readonly machine?: string;
}

/** Runs `strata cluster add`. */
export async function runAdd(id: number, options: AddOptions, context: CliContext): Promise<void> {
  const { output } = context;
  const { cluster, archive } = await useClient(options, async (client) => {
    const admin = client.admin();
    const described = await admin.describeCluster({ signal: context.signal });
    return {
      cluster: described,
      archive: await askArchiveSettings(admin, described, context.signal),
    };
  });
  const settings = { ...newBrokerSettings(cluster, { ...options, id }), ...archive.settings };
  if (options.output === "json") output.line(JSON.stringify(settings, undefined, 2));
  else output.line(`# Broker ${id} of cluster ${cluster.clusterId}\n${settingsYaml(settings)}`);
  if (!isLocalOnly(options.host)) {
    output.note(
      "Add the settings that the other brokers share, including those for TLS and access.",
    );
  }
  for (const note of archive.notes) output.note(note);
  for (const name of ["external", "kafka.external"]) {
    const host = settings[`listeners.${name}.advertised.host`];
    if (typeof host !== "string" || host === options.host) continue;
    const port = Number(settings[`listeners.${name}.port`]);
    output.note(`Publish the port ${port} of the ${name} listener as ${bracketed(host)}:${port}.`);
  }
  if (cluster.removedBrokers?.includes(id) === true) {
    output.note(`Broker ${id} was decommissioned. It needs an empty data directory.`);
  }
  if (options.rack === undefined && cluster.brokers.some(({ rack }) => rack !== "")) {
    output.note("The other brokers have racks. Use --rack to set one for this broker.");
  }
  output.note("Start the broker with this file: strata broker --config FILE");
}

/**
 * The settings of a broker that joins. It gets every listener that another broker has, because a
 * client reaches leaders only through the listener of the same name.
 */
export function newBrokerSettings(
  cluster: Pick<ClusterDescription, "brokers" | "removedBrokers">,
  broker: Pick<AddOptions, "host" | "data" | "rack" | "machine"> & { readonly id: number },
): Readonly<Record<string, unknown>> {
  const { id, host, data, rack, machine } = broker;
  checkUnused(cluster, id);
  const listeners = cluster.brokers.flatMap(({ brokerId, isControllerVoter, listeners = [] }) =>
    listeners.map((listener) => ({ ...listener, brokerId, isControllerVoter })),
  );
  // The new broker finds the cluster through its seeds: the controller voters' peer listeners.
  const seeds = listeners.filter(
    ({ name, isControllerVoter }) => name === "peer" && isControllerVoter,
  );
  if (seeds.length === 0) {
    const message = "no voter of the controller has registered: check `strata cluster health`";
    throw new CodedError("BROKER_NOT_AVAILABLE", message);
  }
  const apart = seeds.find((seed) => isLocalOnly(seed.host) !== isLocalOnly(host));
  if (apart !== undefined) {
    throw new CodedError(
      "INVALID_REQUEST",
      `broker ${apart.brokerId} at ${apart.host} and one at ${host} could not reach each other: ` +
        "change --host, or that broker's listeners.peer.host",
    );
  }
  const settings: Record<string, unknown> = {
    "node.id": id,
    "data.dir": data ?? (isLocalOnly(host) ? `broker-${id}` : "/var/lib/stratalog"),
    seeds: seeds.map((seed) => `${seed.brokerId}@${bracketed(seed.host)}:${seed.port}`),
    ...(rack !== undefined && { rack }),
    ...(machine !== undefined && { machine }),
  };
  // On a machine that already has a broker, the new one needs other ports.
  const sharesHost = isLocalOnly(host) || listeners.some((listener) => listener.host === host);
  // The map keeps one existing listener of each name, from whose port the new one is derived.
  for (const { name, port, brokerId } of new Map(
    listeners.map((each) => [each.name, each]),
  ).values()) {
    if (isLocalOnly(host)) settings[`listeners.${name}.host`] = host;
    else {
      settings[`listeners.${name}.host`] = listenAddress(host);
      settings[`listeners.${name}.advertised.host`] = host;
    }
    settings[`listeners.${name}.port`] = sharesHost ? port + PORT_STEP * (id - brokerId) : port;
    const published = publishedAddress(listeners, name, id);
    if (published === undefined) continue;
    settings[`listeners.${name}.advertised.host`] = published.host;
    settings[`listeners.${name}.port`] = published.port;
  }
  return settings;
}

/**
 * Where clients reach an external listener of a new broker, if the present brokers publish theirs
 * on one host that is none of their own, as containers do. The port continues their series.
 */
function publishedAddress(
  listeners: readonly Listener[],
  name: string,
  id: number,
): { readonly host: string; readonly port: number } | undefined {
  const named = listeners
    .filter((each) => each.name === name)
    .toSorted((a, b) => b.brokerId - a.brokerId);
  const [last, previous] = named;
  if (last === undefined || !name.endsWith("external")) return undefined;
  const { host } = last;
  // The host of a single broker may be its own public name.
  const isShared =
    previous === undefined ? isLocalOnly(host) : named.every((each) => each.host === host);
  const isOwn = listeners.some((each) => each.name === "peer" && each.host === host);
  if (!isShared || isOwn) return undefined;
  const step =
    previous === undefined
      ? PORT_STEP
      : Math.round((last.port - previous.port) / (last.brokerId - previous.brokerId));
  return { host, port: last.port + step * (id - last.brokerId) };
}

function checkUnused(
  { brokers, removedBrokers = [] }: Pick<ClusterDescription, "brokers" | "removedBrokers">,
  id: number,
): void {
  const members = brokers.map(({ brokerId }) => brokerId);
  if (!members.includes(id)) return;
  const free = Math.max(...members, ...removedBrokers) + 1;
  const message =
    `broker ${id} already exists: use id ${free}, or run \`strata cluster replace ${id}\` ` +
    "if its disk is lost";
  throw new CodedError("INVALID_REQUEST", message, { details: { isTaken: true } });
}
