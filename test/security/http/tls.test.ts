// The HTTP gateway with TLS on both sides. Its client certificate names an administrator.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { verifiersOf } from "@stratalog/access/scram-client";
import { silentLogger } from "@stratalog/base";
import { type Broker, loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { connect } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  canMakeCertificates,
  makeCertificates,
  makeUserCertificate,
  pemOf,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";
import { grants } from "../../kit/clusters/enforced-cluster.ts";
import { GatewayProcess } from "../../kit/http/gateway-process.ts";
import { eventsUntil, HttpCaller } from "../../kit/http/http-caller.ts";
import { strata } from "../../kit/strata/strata-process.ts";

const RECORDS = "/v1/topics/shop/records";

let directory = "";
let broker: Broker;
let brokers: string;
let reader: string;
const at = (name: string): string => join(directory, name);
const clusterFlags = () => ["--brokers", brokers, "--tls-ca", at("ca.crt")];

describe.skipIf(!canMakeCertificates("the HTTP gateway with TLS"))("the gateway", () => {
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "stratalog-http-tls-"));
    makeCertificates(directory);
    makeUserCertificate(directory, "adm");
    const admin = { name: "adm", verifiers: await verifiersOf("password") };
    await writeFile(at("admin.json"), JSON.stringify(admin));
    const settings = {
      "node.id": 1,
      "listeners.peer.port": 0,
      "listeners.client.port": 0,
      "listeners.http.port": 0,
      "data.dir": at("data"),
      "access.admin.file": at("admin.json"),
      "wal.file.bytes": 1_048_576,
      ...tlsSettings("client", directory, "optional"),
    };
    const config = loadBrokerConfig({
      flags: Object.entries(settings).map((pair) => pair.join("=")),
    });
    broker = await startBroker(nodeEnvironment(config, { logger: silentLogger }), config);
    await broker.ready;
    brokers = `127.0.0.1:${broker.ports.client}`;
    const [ca, cert, key] = ["ca.crt", "user-adm.crt", "user-adm.key"].map((name) =>
      pemOf(directory, name),
    );
    await using root = connect({ brokers: [brokers], tls: { ca, cert, key } });
    await root.admin().createTopic({ name: "shop", partitions: 1 });
    await root.access().createUser({ name: "reader", grants: grants("read topic shop") });
    reader = (await root.access().createToken({ user: "reader" })).token;
  });

  afterAll(async () => {
    await broker.stop();
    await rm(directory, { recursive: true });
  });

  it("serves HTTPS, and no plain HTTP", async () => {
    const listening = ["--listen-cert", at("broker.crt"), "--listen-key", at("broker.key")];
    await using gateway = await GatewayProcess.start([...clusterFlags(), ...listening]);
    gateway.ca = pemOf(directory, "ca.crt");
    expect(await gateway.call(RECORDS, { token: reader })).toMatchObject({ status: 200 });
    await expect(new HttpCaller(gateway.port).call("/healthz")).rejects.toThrow();
    const stream = gateway.follow(RECORDS, { token: reader });
    await eventsUntil(stream, "caughtUp");
    expect(await gateway.stop()).toBe(0);
    expect(await eventsUntil(stream)).toEqual([]);
  });

  it("does not listen on every address without TLS, unless it is told to", async () => {
    const { code, stderr } = await strata([
      "http",
      ...clusterFlags(),
      "--host",
      "0.0.0.0",
      "--port",
      "0",
    ]);
    expect([code, stderr]).toEqual([2, expect.stringContaining("--insecure")]);
  });

  it.each(["flag", "profile", "variable"])(
    "lends no caller the client certificate of a %s",
    async (source) => {
      const [tlsCert, tlsKey] = [at("user-adm.crt"), at("user-adm.key")];
      const profiles = { own: { brokers, tlsCa: at("ca.crt"), tlsCert, tlsKey } };
      await mkdir(at("stratalog"), { recursive: true });
      await writeFile(at("stratalog/profiles.json"), JSON.stringify({ current: "own", profiles }));
      const { flags = [], env } = {
        flag: { flags: [...clusterFlags(), "--tls-cert", tlsCert, "--tls-key", tlsKey] },
        profile: { env: { XDG_CONFIG_HOME: directory } },
        variable: {
          flags: clusterFlags(),
          env: { STRATALOG_TLS_CERT: tlsCert, STRATALOG_TLS_KEY: tlsKey },
        },
      }[source];
      await using gateway = await GatewayProcess.start(flags, { env });
      const statusWith = async (token?: string, body?: string) =>
        (await gateway.call(RECORDS, { token, body })).status;
      expect(await statusWith()).toBe(401);
      // Brokers ignore a token that has not the form of theirs, and then go by the certificate.
      expect(await statusWith("foreign")).toBe(401);
      expect([await statusWith(reader), await statusWith(reader, "1")]).toEqual([200, 403]);
      expect(gateway.log.includes("is not used")).toBe(source !== "flag");
    },
  );
});
