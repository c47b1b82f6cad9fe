import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { machineTimers, silentLogger } from "@stratalog/base";
import { DEADLINES, testRandom } from "@stratalog/base/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { decodeHandshake, encodeHandshake } from "../core/handshake.ts";
import { type Lane, PEER_MESSAGE } from "../ports/peer-link.ts";
import { testHello } from "../testing/peer-link-contract.ts";
import { RecordingPeerHandler } from "../testing/recording-peer-handler.ts";
import { RIG_BROKERS, RIG_HOST } from "../testing/tcp-rig.ts";
import { TcpPeerLink } from "./tcp-peer-link.ts";

const [FIRST, SECOND] = RIG_BROKERS;
const PATIENCE = { timeout: DEADLINES.waitMs, interval: 2 };

test("the copy lane is dialled by its first message, and closes when idle while the peer stays up", async () => {
  const open = new Map<Socket, Lane>();
  const dialled: Lane[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => {}).on("close", () => open.delete(socket));
    socket.on("data", (bytes) => {
      const decoding = decodeHandshake(bytes);
      if (decoding.kind !== "handshake" || decoding.handshake.type !== "hello") return;
      open.set(socket, decoding.handshake.lane);
      dialled.push(decoding.handshake.lane);
      socket.write(encodeHandshake({ type: "welcome", hello: testHello(SECOND) }));
    });
  }).listen(0, RIG_HOST);
  await once(server, "listening");
  const link = new TcpPeerLink({
    listen: { host: RIG_HOST, port: 0 },
    timers: machineTimers,
    random: testRandom,
    logger: silentLogger,
    limits: {
      handshakeTimeoutMs: DEADLINES.testMs,
      pingMs: 2,
      idlePingCount: 50,
      silentPingCount: Number.POSITIVE_INFINITY,
    },
  });
  onTestFinished(() => link.stop().then(() => void server.close()));
  const handler = new RecordingPeerHandler();
  const { port } = server.address() as AddressInfo;
  link.setHello(testHello(FIRST));
  link.setPeers(new Map([[SECOND, { host: RIG_HOST, port }]]));
  await link.start(handler);
  await vi.waitUntil(() => link.isUp(SECOND), PATIENCE);
  for (const count of [3, 4]) {
    expect(link.send(SECOND, "copy", PEER_MESSAGE.response, [])).toBe("sent");
    await vi.waitUntil(() => dialled.length === count && open.size === 2, PATIENCE);
  }
  expect(dialled.slice(2)).toEqual(["copy", "copy"]);
  expect(handler.events.map(({ type }) => type)).toEqual(["up"]);
});
