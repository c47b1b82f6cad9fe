import { once } from "node:events";
import { type AddressInfo, connect, type Socket } from "node:net";
import { type LogFields, machineClock, RefusalLog, silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { ConnectionCounter } from "./connection-counter.ts";
import type { ListenerTls } from "./listener-tls.ts";
import { HANDSHAKES_MAX, SocketAcceptor } from "./socket-acceptor.ts";

/** Without a certificate no handshake succeeds, but it begins. */
const TLS: ListenerTls = {
  current: {},
  clientAuth: "none",
  trustsPublicAuthorities: false,
  onChange: () => () => {},
};

it("turns one more away while HANDSHAKES_MAX have not ended", async () => {
  const bounds = { connections: 1_000, connectionsPerAddress: 1_000 };
  const lines: LogFields[] = [];
  const logger = { ...silentLogger, warn: (fields: LogFields) => lines.push(fields) };
  const counter = new ConnectionCounter(bounds, new RefusalLog(logger, machineClock));
  const admit = vi.spyOn(counter, "admit");
  const acceptor = new SocketAcceptor({
    tls: TLS,
    handshakeTimeoutMs: DEADLINES.testMs,
    protocol: "h2",
    counter,
    accept: () => {},
  });
  onTestFinished(() => acceptor.close());
  acceptor.server.listen(0, "127.0.0.1");
  await once(acceptor.server, "listening");
  const { port } = acceptor.server.address() as AddressInfo;
  const dial = async (): Promise<Socket> => {
    const socket = connect(port, "127.0.0.1").resume();
    socket.on("error", () => {});
    await once(socket, "connect");
    return socket;
  };
  const closed = (socket: Socket): Promise<unknown> =>
    socket.closed ? Promise.resolve() : once(socket, "close");

  const silent: Socket[] = [];
  for (let count = 0; count < HANDSHAKES_MAX; count++) silent.push(await dial());
  await closed(await dial());
  expect(admit).toHaveBeenCalledTimes(HANDSHAKES_MAX);
  expect(silent.filter((socket) => socket.closed)).toHaveLength(0);
  expect(lines).toMatchObject([
    { address: "127.0.0.1", reason: "256 TLS handshakes are under way" },
  ]);

  silent[0]?.destroy();
  const dialAndCount = () => dial().then(() => admit.mock.calls.length);
  await expect.poll(dialAndCount).toBe(HANDSHAKES_MAX + 1);
});
