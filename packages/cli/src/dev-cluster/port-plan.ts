import { createServer } from "node:net";
import { CodedError } from "@stratalog/base";
import { type BrokerPlan, type ClusterPlan, LOOPBACK } from "./dev-directory.ts";

/**
 * Default ports of a broker, 10 apart from the next broker's. Broker 1 gets 9092, where Kafka's
 * clients expect it.
 */
export function usualPorts(id: number): Required<BrokerPlan> {
  return {
    id,
    clientPort: 9095 + 10 * id,
    kafkaPort: 9082 + 10 * id,
    peerPort: 9093 + 10 * id,
    httpPort: 9644 + 10 * id,
  };
}

/** Lies between the default ports, and is none of them. */
const CLAIM_PORT = 9_653;

/**
 * Claims the default ports until this process ends; false when another `strata dev` has them. A
 * port looks free while its broker starts or is down, so two clusters would otherwise both take it.
 */
export function claimUsualPorts(claimPort = CLAIM_PORT): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy()).unref();
    server.on("error", () => resolve(false));
    server.listen({ host: LOOPBACK, port: claimPort, exclusive: true }, () => resolve(true));
  });
}

/**
 * Binds a port on loopback briefly. Resolves to its number, or to undefined when it is taken; 0
 * stands for any port.
 */
function tryPort(port: number): Promise<number | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(undefined));
    server.listen({ host: LOOPBACK, port, exclusive: true }, () => {
      const address = server.address();
      const bound = typeof address === "object" && address !== null ? address.port : port;
      server.close(() => resolve(bound));
    });
  });
}

/** The first free port of `wanted`, else any free one. Adds the port to `taken`. */
async function freePort(wanted: readonly number[], taken: Set<number>): Promise<number> {
  // With 0 the system chooses. It may choose a port of `taken`, so it gets several tries.
  for (const candidate of [...wanted, 0, 0, 0, 0]) {
    const port = taken.has(candidate) ? undefined : await tryPort(candidate);
    if (port !== undefined && !taken.has(port)) {
      taken.add(port);
      return port;
    }
  }
  throw new CodedError("ADDRESS_IN_USE", `no free port on ${LOOPBACK} instead of ${wanted[0]}`);
}

/**
 * A plan in which every port is free. When a port is in use, the second choice is the port of the
 * previous start (`before`), which clients may still know. The ports of `avoided` count as in use.
 */
export async function withFreePorts(
  brokers: readonly BrokerPlan[],
  before: readonly BrokerPlan[] = [],
  avoided: readonly Required<BrokerPlan>[] = [],
): Promise<ClusterPlan> {
  const taken = new Set(
    avoided.flatMap((one) => [one.clientPort, one.kafkaPort, one.peerPort, one.httpPort]),
  );
  const free: BrokerPlan[] = [];
  for (const broker of brokers) {
    const last = before.find(({ id }) => id === broker.id) ?? broker;
    free.push({
      id: broker.id,
      clientPort: await freePort([broker.clientPort, last.clientPort], taken),
      kafkaPort: await freePort([kafkaPortOf(broker), kafkaPortOf(last)], taken),
      peerPort: await freePort([broker.peerPort, last.peerPort], taken),
      httpPort: await freePort([broker.httpPort, last.httpPort], taken),
    });
  }
  return { version: 1, brokers: free };
}

/** Directories of the first release name no port for Kafka's clients. */
function kafkaPortOf({ id, kafkaPort }: BrokerPlan): number {
  return kafkaPort ?? usualPorts(id).kafkaPort;
}

/** Describes the default ports that were taken and their replacements; undefined when none was. */
export function describeMovedPorts(
  { brokers }: ClusterPlan,
  chosen: Partial<BrokerPlan> = {},
): string | undefined {
  const moved = brokers.flatMap((broker) => {
    const usual = { ...usualPorts(broker.id), ...chosen };
    return (["clientPort", "kafkaPort", "peerPort", "httpPort"] as const)
      .filter((name) => broker[name] !== undefined && broker[name] !== usual[name])
      .map((name) => `${usual[name]} (now ${broker[name]})`);
  });
  if (moved.length === 0) return undefined;
  const ports = moved.length === 1 ? "port" : "ports";
  return `Other programs are using the usual ${ports} ${moved.join(", ")}.`;
}
