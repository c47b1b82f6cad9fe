import { once } from "node:events";
import type { Socket } from "node:net";
import { brokerId, machineTimers, silentLogger } from "@stratalog/base";
import { DEADLINES, testRandom } from "@stratalog/base/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { testHello } from "../testing/peer-link-contract.ts";
import { RecordingPeerHandler } from "../testing/recording-peer-handler.ts";
import { RIG_HOST } from "../testing/tcp-rig.ts";
import { TcpPeerLink } from "./tcp-peer-link.ts";

const [FIRST, SECOND] = [brokerId(1), brokerId(2)];
const PATIENCE = { timeout: DEADLINES.waitMs, interval: 5 };

/** Two connected links. Unless `isMember`, the second has not listed the first. */
async function startPair(isMember = true) {
  const [first, second] = await Promise.all(
    [FIRST, SECOND].map(async (id) => {
      const deps = { timers: machineTimers, random: testRandom, logger: silentLogger };
      const limits = { greetingCountMax: 8, handshakeTimeoutMs: DEADLINES.testMs };
      const link = new TcpPeerLink({ ...deps, limits, listen: { host: RIG_HOST, port: 0 } });
      onTestFinished(() => link.stop());
      link.setHello(testHello(id));
      const address = { host: RIG_HOST, ...(await link.start(new RecordingPeerHandler())) };
      link.setHello({ ...testHello(id), address });
      return { link, address };
    }),
  );
  first!.link.setPeers(new Map([[SECOND, second!.address]]));
  if (isMember) second!.link.setPeers(new Map([[FIRST, first!.address]]));
  await vi.waitUntil(() => first!.link.isUp(SECOND) && second!.link.isUp(FIRST), PATIENCE);
  return [first!.link, second!.link] as const;
}

test("a tunnel carries the description of its client, and then any bytes", async () => {
  const [entry, target] = await startPair();
  target.relayTunnels.serve((client) => (socket: Socket) => {
    socket.write(JSON.stringify(client));
    socket.pipe(socket);
  });
  const tunnel = await entry.relayTunnels.open(SECOND, { listener: "client" });
  let received = "";
  tunnel
    .on("data", (chunk) => (received += chunk))
    .resume()
    .write("STLP");
  await vi.waitUntil(() => received === '{"listener":"client"}STLP', PATIENCE);
  await Promise.all([once(tunnel, "close"), target.stop()]);
  await vi.waitUntil(() => !entry.isUp(SECOND), PATIENCE);
  await expect(entry.relayTunnels.open(SECOND, {})).rejects.toThrow(/it is down/);
});

test("a refusal has the target's reason", async () => {
  const [entry, target] = await startPair();
  target.relayTunnels.serve(() => "its listener is closed");
  await expect(entry.relayTunnels.open(SECOND, {})).rejects.toThrow("its listener is closed");
});

test("only members open and get tunnels", async () => {
  const [stranger, member] = await startPair(false);
  for (const link of [stranger, member]) link.relayTunnels.serve(() => () => {});
  await expect(stranger.relayTunnels.open(SECOND, {})).rejects.toThrow(/not connected to broker 1/);
  await expect(member.relayTunnels.open(FIRST, {})).rejects.toThrow(/it is down/);
});

test("many tunnels at once stay within the target's limit on handshakes", async () => {
  const [entry, target] = await startPair();
  target.relayTunnels.serve(() => () => {});
  const opening = Array.from({ length: 100 }, () => entry.relayTunnels.open(SECOND, {}));
  expect(await Promise.all(opening)).toHaveLength(100);
});
