import type { Server } from "node:http";

/**
 * Stops an HTTP server, and gives its running requests `graceMs` to finish. `server.close` alone
 * would wait for as long as a proxy keeps using a connection, or a response keeps streaming.
 */
export async function stopServer(server: Server, graceMs: number): Promise<void> {
  server.prependListener("request", (_request, response) => {
    response.setHeader("Connection", "close");
  });
  const timer = setTimeout(() => server.closeAllConnections(), graceMs);
  await new Promise((resolve) => server.close(resolve));
  clearTimeout(timer);
}
