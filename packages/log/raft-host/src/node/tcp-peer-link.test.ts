import { connect, createServer, type Server, type Socket } from "node:net";
import { once } from "node:events";
import {
  brokerId,
  type LogFields,
  type Logger,
  machineTimers,
  silentLogger,
  type Timers,
} from "@stratalog/base";
import { DEADLINES, ManualTime, testRandom, until } from "@stratalog/base/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { MalformedMessageError } from "../core/malformed-message.ts";
import { decodeHandshake, encodeHandshake } from "../core/handshake.ts";
import { PEER_MESSAGE, type PeerHello } from "../ports/peer-link.ts";
import { peerLinkContract, testHello } from "../testing/peer-link-contract.ts";
import { RecordingPeerHandler } from "../testing/recording-peer-handler.ts";
import { RIG_BROKERS, RIG_HOST, TcpRig } from "../testing/tcp-rig.ts";
import type { TcpLimits } from "./tcp-options.ts";
import { TcpPeerLink } from "./tcp-peer-link.ts";

const [FIRST, SECOND] = RIG_BROKERS;

function createLink(
  port: number,
  limits: Partial<TcpLimits> = {},
  logger: Logger = silentLogger,
  timers: Timers = machineTimers,
): TcpPeerLink {
  return new TcpPeerLink({
    listen: { host: RIG_HOST, port },
    timers,
    random: testRandom,
    logger,
    limits: { redialMaxMs: 100, handshakeTimeoutMs: DEADLINES.testMs, ...limits },
  });
}

describe("TcpPeerLink fits the contract of a peer link:", () => {
  for (const claim of peerLinkContract(() => new TcpRig({ createLink, until })))
    it(claim.name, () => claim.run());
});

interface Lone {
  readonly link: TcpPeerLink;
  readonly handler: RecordingPeerHandler;
  readonly port: number;
}

async function startLone(
  limits: Partial<TcpLimits> = {},
  hello: PeerHello = testHello(FIRST),
): Promise<Lone> {
  const link = createLink(0, limits);
  const handler = new RecordingPeerHandler();
  link.setHello(hello);
  const { port } = await link.start(handler);
  return { link, handler, port };
}

async function stranger(port: number, bytes: Uint8Array): Promise<Socket> {
  const socket = connect({ host: RIG_HOST, port });
  await once(socket, "connect");
  socket.write(bytes);
  socket.resume();
  return socket;
}

const helloBytes = (hello: PeerHello): Uint8Array =>
  encodeHandshake({ type: "hello", lane: "bulk", hello });

describe("TcpPeerLink with unknown peers", () => {
  it("closes a connection with a foreign protocol", async () => {
    const { link, handler, port } = await startLone();
    for (const text of ["GET / HTTP/1.1\r\n\r\n", "\x16\x03\x01\x02", "\0".repeat(100)]) {
      const socket = await stranger(port, Buffer.from(text, "latin1"));
      await once(socket, "close");
    }
    expect(handler.events).toEqual([]);
    await link.stop();
  });

  it("closes a connection that is silent until the handshake timeout", async () => {
    const { link, port } = await startLone({ handshakeTimeoutMs: 30 });
    const socket = await stranger(port, new Uint8Array(0));
    await once(socket, "close");
    await link.stop();
  });

  it("keeps no more than the allowed number of silent connections", async () => {
    const { link, port } = await startLone({ greetingCountMax: 3 });
    const sockets: Socket[] = [];
    for (let i = 0; i < 8; i++) sockets.push(await stranger(port, new Uint8Array(0)));
    await until(() => sockets.filter((socket) => socket.closed).length === 5);
    for (const socket of sockets) socket.destroy();
    await link.stop();
  });

  it("closes a peer's connection after an absurd length, an unknown kind or a bad message", async () => {
    const { link, handler, port } = await startLone();
    const hello = helloBytes(testHello(SECOND));
    for (const tail of [
      [0xff, 0xff, 0xff, 0xff],
      [0, 0, 0, 1, 77],
    ]) {
      const socket = await stranger(port, new Uint8Array([...hello, ...tail]));
      await once(socket, "close");
    }
    handler.messageError = new MalformedMessageError("planted");
    const message = [0, 0, 0, 2, PEER_MESSAGE.raft, 5];
    const socket = await stranger(port, new Uint8Array([...hello, ...message, ...message]));
    await once(socket, "close");
    expect(handler.messages("bulk")).toEqual([new Uint8Array([5])]);
    expect(Buffer.isBuffer(handler.messages("bulk")[0])).toBe(false);
    await link.stop();
  });

  it("refuses another cluster, another protocol and its own broker id with a reason", async () => {
    const { link, port } = await startLone();
    const hellos = [
      { ...testHello(SECOND), clusterId: "other" },
      { ...testHello(SECOND), protocolVersion: 2 },
      testHello(FIRST),
    ];
    for (const hello of hellos) {
      const socket = connect({ host: RIG_HOST, port });
      socket.write(helloBytes(hello));
      const [answer] = (await once(socket, "data")) as [Buffer];
      expect(answer.toString("latin1")).toMatch(/cluster|protocol|taken/);
      await once(socket, "close");
    }
    await link.stop();
  });

  it("shows each side the other's hello when their clusters differ", async () => {
    const first = await startLone();
    const other = { ...testHello(SECOND), clusterId: "other" };
    const second = await startLone({}, other);
    second.link.setPeers(new Map([[FIRST, { host: RIG_HOST, port: first.port }]]));
    await until(() => second.handler.downReasons().includes("rejected"));
    expect(first.handler.hellos.map((hello) => hello.clusterId)).toContain("other");
    expect(second.handler.hellos.map((hello) => hello.clusterId)).toContain("cluster");
    expect(first.link.isUp(SECOND) || second.link.isUp(FIRST)).toBe(false);
    await first.link.stop();
    await second.link.stop();
  });

  it("logs one warning while others refuse it for the same reason", async () => {
    const others = [await startLone(), await startLone({}, testHello(brokerId(3)))];
    for (const { handler } of others) handler.refusal = "broker 2 has another directory";
    const problems: unknown[] = [];
    const logger = { ...silentLogger, warn: (fields: LogFields) => void problems.push(fields) };
    const link = createLink(0, {}, logger);
    link.setHello(testHello(SECOND));
    const handler = new RecordingPeerHandler();
    await link.start(handler);
    const [first, third] = others.map(({ port }) => ({ host: RIG_HOST, port }));
    link.setPeers(
      new Map([
        [FIRST, first!],
        [brokerId(3), third!],
      ]),
    );
    // A refusal carries the hello of the refusing side.
    await until(() => handler.hellos.length >= 12);
    expect(problems).toMatchObject([{ problem: "broker 2 has another directory" }]);
    await Promise.all([link, ...others.map((each) => each.link)].map((each) => each.stop()));
  });

  it("names the port that is in use", async () => {
    const { link, port } = await startLone();
    const second = createLink(port);
    second.setHello(testHello(SECOND));
    await expect(second.start(new RecordingPeerHandler())).rejects.toMatchObject({
      code: "ADDRESS_IN_USE",
    });
    await link.stop();
  });
});

/** Accepts connections, answers the handshake, and then neither sends nor reads. */
async function startMute(hello: PeerHello): Promise<{ server: Server; port: number }> {
  const server = createServer((socket) => {
    socket.on("error", () => socket.destroy());
    socket.once("data", () => {
      socket.write(encodeHandshake({ type: "welcome", hello }));
      socket.pause();
    });
  }).listen(0, RIG_HOST);
  await once(server, "listening");
  const address = server.address();
  return { server, port: typeof address === "object" && address !== null ? address.port : 0 };
}

/** Counts the pings of each lane, and answers them unless the lane is muted. */
async function startAnswering(hello: PeerHello) {
  const pingCounts = { control: 0, bulk: 0, copy: 0 };
  const muted = new Set<string>();
  const sockets = new Map<string, Socket>();
  const server = createServer((socket) => {
    socket.on("error", () => socket.destroy());
    socket.once("data", (bytes: Uint8Array) => {
      const decoding = decodeHandshake(bytes);
      if (decoding.kind !== "handshake" || decoding.handshake.type !== "hello") return;
      const { lane } = decoding.handshake;
      sockets.set(lane, socket);
      socket.write(encodeHandshake({ type: "welcome", hello }));
      socket.on("data", () => {
        pingCounts[lane]++;
        if (!muted.has(lane)) socket.write("pong");
      });
    });
  }).listen(0, RIG_HOST);
  await once(server, "listening");
  onTestFinished(() => void server.close());
  const address = server.address();
  const port = typeof address === "object" && address !== null ? address.port : 0;
  return { port, pingCounts, muted, sockets };
}

/** A link that is connected to an answering peer, and pings only when the test says so. */
async function startPinging(silentPingCount: number) {
  const peer = await startAnswering(testHello(SECOND));
  const [time, pingMs] = [new ManualTime(), 500];
  const link = createLink(0, { pingMs, silentPingCount }, silentLogger, time.withRealTurns());
  const handler = new RecordingPeerHandler();
  link.setHello(testHello(FIRST));
  await link.start(handler);
  onTestFinished(() => link.stop());
  link.setPeers(new Map([[SECOND, { host: RIG_HOST, port: peer.port }]]));
  await until(() => link.isUp(SECOND));
  /** Each ping waits for the one before it to arrive, so the control lane is never silent. */
  const ping = async (count: number): Promise<void> => {
    for (let round = 0; round < count && link.isUp(SECOND); round++) {
      const before = peer.pingCounts.control;
      time.advance(pingMs);
      await until(() => peer.pingCounts.control > before || !link.isUp(SECOND));
    }
  };
  return { peer, link, handler, ping };
}

describe("TcpPeerLink and silence", () => {
  it("reports a peer that stops answering as silent, not as refused", async () => {
    const mute = await startMute(testHello(SECOND));
    const { link, handler } = await startLone({ pingMs: 10, silentPingCount: 3 });
    link.setPeers(new Map([[SECOND, { host: RIG_HOST, port: mute.port }]]));
    await until(() => handler.downReasons().length > 0);
    expect(handler.downReasons()[0]).toBe("silent");
    await link.stop();
    mute.server.close();
  });

  it("notices a bulk lane that stops answering while nothing uses it", async () => {
    const { peer, handler, ping } = await startPinging(20);
    await ping(30);
    expect(handler.downReasons()).toEqual([]);
    expect(peer.pingCounts.bulk).toBeLessThan(peer.pingCounts.control / 2);
    peer.muted.add("bulk");
    await ping(60);
    await until(() => handler.downReasons().length > 0);
    expect(handler.downReasons()[0]).toBe("silent");
  });

  it("waits for a peer on a slow line while many bytes are in flight", async () => {
    const { peer, link, handler, ping } = await startPinging(6);
    const bulk = peer.sockets.get("bulk")!.pause();
    // The kernel's buffers hold only a part of this message.
    const message = new Uint8Array(48 * 1024 * 1024);
    expect(link.send(SECOND, "bulk", PEER_MESSAGE.raft, [message])).toBe("sent");
    await ping(20);
    bulk.resume();
    await until(() => bulk.bytesRead >= message.length || handler.downReasons().length > 0);
    expect(handler.downReasons()).toEqual([]);
  });

  it("does not accept another broker in the peer's place", async () => {
    const mute = await startMute(testHello(brokerId(3)));
    const { link, handler } = await startLone();
    link.setPeers(new Map([[SECOND, { host: RIG_HOST, port: mute.port }]]));
    await until(() => handler.downReasons().length > 0);
    expect(handler.downReasons()[0]).toBe("rejected");
    await link.stop();
    mute.server.close();
  });
});
