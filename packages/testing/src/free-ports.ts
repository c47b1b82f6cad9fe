import { createServer } from "node:net";

/** Address on which test clusters listen. */
export const LOOPBACK = "127.0.0.1";

/**
 * The search stays below the ports that operating systems give to outgoing connections. Such a
 * connection could otherwise take a port before the broker binds it.
 */
export const FIRST_PORT = 10_000;
export const PORT_COUNT = 22_000;
/** Processes with consecutive ids start this many ports apart, so that they seldom collide. */
const PORTS_PER_PROCESS = 1_307;

let nextIndex = (process.pid * PORTS_PER_PROCESS) % PORT_COUNT;

/** @internal Moves the search, for a test runner that gives each of its workers a range. */
export function startPortSearchAt(index: number): void {
  nextIndex = index % PORT_COUNT;
}

/** Distinct free ports. Brokers need each other's ports before they start. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  for (let tries = 0; ports.length < count && tries < PORT_COUNT; tries++) {
    const port = FIRST_PORT + nextIndex;
    nextIndex = (nextIndex + 1) % PORT_COUNT;
    if (await isFree(port)) ports.push(port);
  }
  if (ports.length < count) throw new Error(`no ${count} free ports on ${LOOPBACK}`);
  return ports;
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ host: LOOPBACK, port, exclusive: true }, () => {
      server.close(() => resolve(true));
    });
  });
}
