import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";

/**
 * The setting `seeds` of broker 1, whose two peers drop every connection. Their ports stay bound,
 * so that no broker of another test can answer there.
 */
export async function absentSeeds(): Promise<Disposable & { readonly flag: string }> {
  const servers = [1, 2, 3].map(() =>
    createServer((socket) => socket.destroy()).listen(0, "127.0.0.1"),
  );
  await Promise.all(servers.map((server) => once(server, "listening")));
  // A server that listens on a port has an address with that port.
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  return {
    flag: `seeds=${ports.map((port, at) => `${at + 1}@127.0.0.1:${port}`).join()}`,
    [Symbol.dispose]: () => {
      for (const server of servers) server.close();
    },
  };
}
