// Vitest runs this before each test file that has its own process. A port looks free until its broker
// has started, and again while it is down, so each file owns a range, by listening on its first port.
// VITEST_POOL_ID cannot choose the range: after the first group of files, two workers can share one.
import { createServer } from "node:net";
import { availableParallelism } from "node:os";
import {
  FIRST_PORT,
  LOOPBACK,
  PORT_COUNT,
  startPortSearchAt,
} from "../../../packages/testing/src/free-ports.ts";

/** Enough for the workers of two runs. */
const RANGE_COUNT = Math.max(22, 4 * availableParallelism());

function claim(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy()).unref();
    server.once("error", () => resolve(false));
    server.listen({ host: LOOPBACK, port, exclusive: true }, () => resolve(true));
  });
}

// The first choice varies, because a program of an earlier file may still be calling its ports.
for (let range = process.pid; range < process.pid + RANGE_COUNT; range++) {
  const index = (range % RANGE_COUNT) * Math.floor(PORT_COUNT / RANGE_COUNT);
  startPortSearchAt(index);
  if (await claim(FIRST_PORT + index)) break;
}
