import { cp, mkdtemp, rm } from "node:fs/promises";
import { connect } from "node:net";
import { once } from "node:events";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect as connectTls, createServer } from "node:tls";
import { type Logger, machineTimers, silentLogger } from "@stratalog/base";
import { runsOn, testRandom } from "@stratalog/base/testing";
import { TcpPeerLink } from "@stratalog/raft-host";
import { type TcpPeerLinkOptions } from "@stratalog/raft-host/testing";
import {
  decodeHandshake,
  encodeHandshake,
  peerLinkContract,
  RecordingPeerHandler,
  RIG_BROKERS,
  RIG_HOST,
  TcpRig,
  testHello,
} from "@stratalog/raft-host/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  canMakeCertificates,
  makeCertificates,
  pemOf,
  replaceBrokerCertificate,
} from "../../kit/clusters/certificates.ts";

const [FIRST, SECOND] = RIG_BROKERS;

/**
 * Both ends of every connection shake hands in this one process. If it is short of CPU time, a
 * timeout ends all handshakes together, and the redials then compete in the same way for ever.
 */
const NO_TIMEOUT_MS = 3_600_000;

let directory = "";
let strange = "";

async function until(condition: () => boolean): Promise<void> {
  await expect.poll(condition, { interval: 5 }).toBe(true);
}

function tlsOf(folder: string): NonNullable<TcpPeerLinkOptions["tls"]> {
  return {
    current: {
      cert: pemOf(folder, "broker.crt"),
      key: pemOf(folder, "broker.key"),
      ca: pemOf(folder, "ca.crt"),
      minVersion: "TLSv1.3",
    },
    requiresClientCertificate: true,
    onChange: () => () => {},
  };
}

function createLink(
  port: number,
  folder: string,
  host: string = RIG_HOST,
  { logger = silentLogger, handshakeTimeoutMs = NO_TIMEOUT_MS } = {},
): TcpPeerLink {
  return new TcpPeerLink({
    listen: { host, port },
    timers: machineTimers,
    random: testRandom,
    logger,
    tls: tlsOf(folder),
    limits: { redialMaxMs: 100, handshakeTimeoutMs },
  });
}

function rig(): TcpRig {
  return new TcpRig({ createLink: (port) => createLink(port, directory), until });
}

describe.skipIf(!canMakeCertificates("peer links over TLS"))("TcpPeerLink over TLS", () => {
  beforeAll(async () => {
    const folder = await mkdtemp(join(tmpdir(), "stratalog-peer-tls-"));
    directory = join(folder, "ours");
    strange = join(folder, "theirs");
    makeCertificates(directory);
    makeCertificates(strange);
  });

  afterAll(() => rm(join(directory, ".."), { recursive: true, force: true }));

  for (const claim of peerLinkContract(rig)) it(claim.name, () => claim.run());

  it("hears nobody whose certificate another authority signed", async () => {
    const [first, second] = [createLink(0, directory), createLink(0, strange)];
    const [heard, refused] = [new RecordingPeerHandler(), new RecordingPeerHandler()];
    first.setHello(testHello(FIRST));
    second.setHello(testHello(SECOND));
    const { port } = await first.start(heard);
    second.setPeers(new Map([[FIRST, { host: RIG_HOST, port }]]));
    await second.start(refused);
    await until(() => refused.events.some((event) => event.type === "down"));
    expect(heard.events).toEqual([]);
    expect(second.isUp(FIRST)).toBe(false);
    await first.stop();
    await second.stop();
  });

  it.runIf(runsOn("Linux", "127.0.0.2"))(
    "answers a broker that it was not told of only where its certificate says that it is",
    async () => {
      // The certificates name 127.0.0.1 and not 127.0.0.2.
      for (const [host, isAnswered] of [
        [RIG_HOST, true],
        ["127.0.0.2", false],
      ] as const) {
        const [first, second] = [createLink(0, directory), createLink(0, directory, host)];
        const [heard, guest] = [new RecordingPeerHandler(), new RecordingPeerHandler()];
        first.setHello(testHello(FIRST));
        second.setHello(testHello(SECOND));
        const { port } = await first.start(heard);
        const listening = await second.start(guest);
        second.setHello({ ...testHello(SECOND), address: { host, port: listening.port } });
        second.setPeers(new Map([[FIRST, { host: RIG_HOST, port }]]));
        await until(() => heard.events.length > 0 && second.isUp(FIRST));
        expect(first.isUp(SECOND)).toBe(isAnswered);
        expect(heard.downReasons()).toEqual(isAnswered ? [] : ["rejected"]);
        await first.stop();
        await second.stop();
      }
    },
  );

  it.each([
    ["for servers alone", { purposes: "serverAuth" }, /INVALID_PURPOSE.*serverAuth and clientAuth/],
    ["for clients alone", { purposes: "clientAuth" }, /INVALID_PURPOSE.*serverAuth and clientAuth/],
    ["that has expired", { days: 0 }, /CERT_HAS_EXPIRED.*a clock is wrong/],
  ])("tells both sides why a certificate %s is refused", async (_name, changes, reason) => {
    const folder = join(directory, "../refused");
    await cp(directory, folder, { recursive: true });
    replaceBrokerCertificate(folder, changes);
    const said: Record<"accepting" | "dialling", string[]> = { accepting: [], dialling: [] };
    const loggerOf = (side: keyof typeof said): Logger => ({
      ...silentLogger,
      warn: (fields) => void said[side].push(JSON.stringify(fields)),
    });
    const first = createLink(0, directory, RIG_HOST, { logger: loggerOf("accepting") });
    const second = createLink(0, folder, RIG_HOST, { logger: loggerOf("dialling") });
    first.setHello(testHello(FIRST));
    second.setHello(testHello(SECOND));
    const { port } = await first.start(new RecordingPeerHandler());
    second.setPeers(new Map([[FIRST, { host: RIG_HOST, port }]]));
    await second.start(new RecordingPeerHandler());
    await until(() => said.accepting.length > 0 && said.dialling.length > 0);
    expect(said.accepting).toEqual([expect.stringMatching(reason)]);
    expect(said.dialling).toEqual([expect.stringMatching(reason)]);
    await first.stop();
    await second.stop();
  });

  it("refuses whoever shows no certificate, also when it resumes a session", async () => {
    const link = createLink(0, directory);
    link.setHello(testHello(FIRST));
    const heard = new RecordingPeerHandler();
    const { port } = await link.start(heard);
    const hello = encodeHandshake({ type: "hello", lane: "control", hello: testHello(SECOND) });
    let session: Buffer | undefined;
    for (const isResumed of [false, true]) {
      const socket = connectTls({ host: RIG_HOST, port, ca: pemOf(directory, "ca.crt"), session });
      socket.once("session", (next) => (session = next));
      socket.once("secureConnect", () => socket.write(hello));
      const [answer] = (await once(socket, "data")) as [Buffer];
      expect(socket.isSessionReused()).toBe(isResumed);
      expect(decodeHandshake(answer)).toMatchObject({
        // Not who this broker is: the other side is a stranger.
        handshake: { type: "refusal", reason: "certificate refused: no certificate was presented" },
      });
      expect(answer.toString()).not.toContain("directoryId");
      socket.destroy();
    }
    expect(heard.events).toEqual([]);
    await link.stop();
  });

  it.each([
    ["stratalog-broker", "welcome"],
    ["localhost", "welcome"],
    ["stratalog", "refusal"],
  ])("with the broker name %s answers a broker's certificate by a %s", async (name, type) => {
    const tls = { ...tlsOf(directory), brokerNames: ["other", name] };
    const deps = { timers: machineTimers, random: testRandom, logger: silentLogger };
    const link = new TcpPeerLink({
      ...deps,
      listen: { host: RIG_HOST, port: 0 },
      tls,
      limits: { handshakeTimeoutMs: NO_TIMEOUT_MS },
    });
    link.setHello(testHello(FIRST));
    const { port } = await link.start(new RecordingPeerHandler());
    const socket = connectTls({ host: RIG_HOST, port, ...tls.current });
    socket.write(encodeHandshake({ type: "hello", lane: "control", hello: testHello(SECOND) }));
    const [answer] = (await once(socket, "data")) as [Buffer];
    socket.destroy();
    await link.stop();
    expect(decodeHandshake(answer)).toMatchObject({ handshake: { type } });
  });

  it("names the host that it dials to whoever routes by it, and no address", async () => {
    const names: unknown[] = [];
    const options = { cert: pemOf(directory, "broker.crt"), key: pemOf(directory, "broker.key") };
    const router = createServer(options, (socket) => {
      names.push("servername" in socket ? socket.servername : undefined);
      socket.destroy();
    });
    router.on("tlsClientError", () => {});
    router.listen(0, RIG_HOST);
    await once(router, "listening");
    const address = router.address();
    const port = typeof address === "object" ? (address?.port ?? 0) : 0;
    const link = createLink(0, directory);
    link.setHello(testHello(FIRST));
    await link.start(new RecordingPeerHandler());
    for (const [host, servername] of [
      ["localhost", "localhost"],
      [RIG_HOST, false],
    ] as const) {
      names.length = 0;
      link.setPeers(new Map([[SECOND, { host, port }]]));
      await until(() => names.includes(servername));
    }
    await link.stop();
    router.close();
  });

  it("and a link without TLS both say that they disagree", async () => {
    const sides = await Promise.all(
      [tlsOf(directory), undefined].map(async (tls, at) => {
        const logged: unknown[] = [];
        const logger = { ...silentLogger, warn: (fields: object) => logged.push(fields) };
        const listen = { host: RIG_HOST, port: 0 };
        const link = new TcpPeerLink({
          listen,
          timers: machineTimers,
          random: testRandom,
          logger,
          tls,
          limits: { handshakeTimeoutMs: NO_TIMEOUT_MS },
        });
        const problems = new Set<string | undefined>();
        const handler = new RecordingPeerHandler();
        handler.onPeerDown = (_peer, _reason, problem?: string) => void problems.add(problem);
        link.setHello(testHello(RIG_BROKERS[at]));
        return { link, logged, problems, port: (await link.start(handler)).port };
      }),
    );
    for (const [at, { link }] of sides.entries()) {
      link.setPeers(new Map([[RIG_BROKERS[1 - at], { host: RIG_HOST, port: sides[1 - at].port }]]));
    }
    await until(() => sides.every(({ problems }) => problems.size > 0));
    for (const { link, logged, problems } of sides) {
      await link.stop();
      expect([...problems]).toEqual([expect.stringContaining("one broker uses TLS")]);
      expect(logged.length).toBeGreaterThan(0);
      for (const fields of logged) expect(JSON.stringify(fields)).toContain("one broker uses TLS");
    }
  });

  it("closes a connection that does not shake hands, and stops with one open", async () => {
    const link = createLink(0, directory, RIG_HOST, { handshakeTimeoutMs: 500 });
    link.setHello(testHello(FIRST));
    const { port } = await link.start(new RecordingPeerHandler());
    const silent = connect({ host: RIG_HOST, port });
    await once(silent, "close");
    const open = connect({ host: RIG_HOST, port });
    await once(open, "connect");
    open.on("error", () => {});
    await link.stop();
    expect(silent.destroyed).toBe(true);
    open.destroy();
  });
});
