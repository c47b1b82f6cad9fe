// What the log says about clients that fail at TLS, on the ports for gRPC, Kafka and operators.
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { connect as connectPlain } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ConnectionOptions, connect } from "node:tls";
import { type LogFields, type Logger, silentLogger } from "@stratalog/base";
import { type Broker, loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import {
  canMakeCertificates,
  makeCertificates,
  pemOf,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";

const LISTENERS = ["client", "kafka", "kafka.external", "http", "external"] as const;
type Listener = (typeof LISTENERS)[number];

let folder = "";
let broker: Broker | undefined;
let ports: readonly number[] = [];
const lines: LogFields[] = [];
const logger: Logger = {
  ...silentLogger,
  warn: (fields) => "address" in fields && lines.push(fields),
  child: () => logger,
};

function addressOf(listener: Listener) {
  return { host: "127.0.0.1", port: ports[LISTENERS.indexOf(listener)] ?? 0 };
}

function certificateOf(owner: "ours" | "theirs"): ConnectionOptions {
  const directory = join(folder, owner);
  return { cert: pemOf(directory, "client.crt"), key: pemOf(directory, "client.key") };
}

function dial(listener: Listener, options: ConnectionOptions) {
  const ca = pemOf(join(folder, "ours"), "ca.crt");
  return connect({ ...addressOf(listener), ca, ...options })
    .on("error", () => {})
    .resume();
}

async function expectLine(reason: string): Promise<void> {
  await expect
    .poll(() => lines.splice(0))
    .toMatchObject([{ address: "127.0.0.1", reason: expect.stringContaining(reason) }]);
}

describe.skipIf(!canMakeCertificates("refused handshakes"))("ports with TLS", () => {
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), "stratalog-handshakes-"));
    for (const owner of ["ours", "theirs"]) makeCertificates(join(folder, owner));
    ports = await freePorts(LISTENERS.length);
    const settings = {
      "node.id": 1,
      "data.dir": join(folder, "data"),
      "listeners.peer.port": 0,
      "listeners.kafka.external.tls.min.version": "TLSv1.3",
      ...tlsSettings("client", join(folder, "ours"), "required"),
      ...tlsSettings("kafka", join(folder, "ours"), "required"),
      ...tlsSettings("kafka.external", join(folder, "ours"), "required"),
      ...tlsSettings("http", join(folder, "ours"), "optional"),
      ...Object.fromEntries(
        LISTENERS.map((name) => [`listeners.${name}.port`, addressOf(name).port]),
      ),
    };
    const flags = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
    const config = loadBrokerConfig({ flags });
    broker = await startBroker(nodeEnvironment(config, { logger }), config);
    // The Kafka ports refuse connections until the broker has metadata.
    await broker.ready;
  });

  beforeEach(() => void lines.splice(0));

  afterAll(async () => {
    await broker?.stop();
    await rm(folder, { recursive: true, force: true });
  });

  it("take TLS 1.2 from Kafka's clients, with modern ciphers and no renegotiation", async () => {
    const old = { ...certificateOf("ours"), maxVersion: "TLSv1.2" } as const;
    const socket = dial("kafka", old);
    await once(socket, "secureConnect");
    expect(socket.getProtocol()).toBe("TLSv1.2");
    socket.renegotiate({}, () => {});
    expect(String(await once(socket, "error"))).toMatch(/no renegotiation/i);
    socket.destroy();
    dial("kafka", { ...old, ciphers: "ECDHE+SHA256:ECDHE+SHA1:kRSA" });
    await expectLine("no shared cipher");
    const modern = dial("kafka", certificateOf("ours"));
    await once(modern, "secureConnect");
    expect(modern.getProtocol()).toBe("TLSv1.3");
    modern.end();
    await once(modern, "close");
  });

  it.each(["client", "kafka.external", "http"] as const)(
    "say which version %s needs",
    async (listener) => {
      dial(listener, { ...certificateOf("ours"), maxVersion: "TLSv1.2" });
      await expectLine("the port needs TLSv1.3");
    },
  );

  it.each(["client", "kafka", "http"] as const)(
    "name a foreign certificate and a client without TLS on %s, and no health check",
    async (listener) => {
      await once(connectPlain(addressOf(listener)).end().resume(), "close");
      dial(listener, certificateOf("theirs"));
      await expectLine("certificate is not accepted: ");
      connectPlain(addressOf(listener))
        .on("error", () => {})
        .end("\0\0\0\x0a\0\x12\0\0\0\0\0\0\0\0")
        .resume();
      await expectLine("does not use TLS");
    },
  );

  it("name a missing certificate, and a client that distrusts the broker", async () => {
    dial("kafka", {});
    await expectLine("needs a client certificate");
    dial("http", { ca: pemOf(join(folder, "theirs"), "ca.crt") });
    await expectLine("may not trust the broker's certificate");
  });

  it("name a client of the gRPC port that speaks something else", async () => {
    dial("client", certificateOf("ours"));
    await expectLine("does not offer h2");
    dial("external", {});
    await expectLine("something other than gRPC");
  });
});
