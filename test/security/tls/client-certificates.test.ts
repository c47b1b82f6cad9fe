import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { verifiersOf } from "@stratalog/access/scram-client";
import { silentLogger } from "@stratalog/base";
import { type Broker, loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { connect } from "@stratalog/client";
import kafkajs from "kafkajs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  canMakeCertificates,
  makeCertificates,
  makeUserCertificate,
  pemOf,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";

let directory = "";
let broker: Broker;

/** A client's TLS with the certificate of this name, or with none. */
function shown(name?: string) {
  const own = name !== undefined && {
    cert: pemOf(directory, `${name}.crt`),
    key: pemOf(directory, `${name}.key`),
  };
  return { ca: pemOf(directory, "ca.crt"), ...own };
}

async function overGrpc(port: number | undefined, name?: string, requestTimeoutMs = 15_000) {
  await using client = connect({
    brokers: [`127.0.0.1:${port}`],
    tls: shown(name),
    requestTimeoutMs,
  });
  return await client.admin().listTopics();
}

async function overKafka(port: number | undefined, name?: string) {
  const options = {
    connectionTimeout: 15_000,
    retry: { retries: 0 },
    logLevel: kafkajs.logLevel.NOTHING,
  };
  const admin = new kafkajs.Kafka({
    brokers: [`127.0.0.1:${port}`],
    ssl: shown(name),
    ...options,
  }).admin();
  try {
    await admin.connect();
    return await admin.createTopics({
      topics: [{ topic: "orders", numPartitions: 1 }],
      validateOnly: true,
      waitForLeaders: false,
    });
  } finally {
    await admin.disconnect();
  }
}

function health(name?: string): Promise<number | undefined> {
  const request = { host: "127.0.0.1", port: broker.ports.http, path: "/healthz", agent: false };
  return new Promise((resolve, reject) => {
    get({ ...request, ...shown(name) }, (answer) => resolve(answer.resume().statusCode)).on(
      "error",
      reject,
    );
  });
}

describe.skipIf(!canMakeCertificates("certificates of users"))("optional certificates", () => {
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "stratalog-user-tls-"));
    const at = (name: string): string => join(directory, name);
    for (const folder of [directory, at("foreign")]) {
      makeCertificates(folder);
      makeUserCertificate(folder, "adm");
    }
    await writeFile(at("public.crt"), `${pemOf(directory, "ca.crt")}${rootCertificates[0]}`);
    await writeFile(
      at("admin.json"),
      JSON.stringify({ name: "adm", verifiers: await verifiersOf("password") }),
    );
    const listeners = (["client", "external", "kafka", "kafka.external", "http"] as const).flatMap(
      (name) => [
        `listeners.${name}.port=0`,
        ...Object.entries(tlsSettings(name, directory, "optional")).map((pair) => pair.join("=")),
        ...(name.endsWith("external") ? [`listeners.${name}.tls.ca.file=${at("public.crt")}`] : []),
      ],
    );
    const files = [
      `data.dir=${at("data")}`,
      `access.admin.file=${at("admin.json")}`,
      "wal.file.bytes=1048576",
    ];
    const config = loadBrokerConfig({
      flags: ["node.id=1", "listeners.peer.port=0", ...files, ...listeners],
    });
    broker = await startBroker(nodeEnvironment(config, { logger: silentLogger }), config);
    await broker.ready;
  });

  afterAll(async () => {
    await broker.stop();
    await rm(directory, { recursive: true });
  });

  it("name a user, and let clients without one connect to log in", async () => {
    expect(await overGrpc(broker.ports.client, "user-adm")).toEqual([]);
    expect(await overKafka(broker.ports.kafka, "user-adm")).toBe(true);
    await expect(overGrpc(broker.ports.client)).rejects.toThrow("requires authentication");
    await expect(overGrpc(broker.ports.client, "client")).rejects.toThrow("names no enabled user");
    expect(await health()).toBe(200);
  });

  it("end the connection when another authority signed them", async () => {
    await expect(overGrpc(broker.ports.client, "foreign/user-adm", 300)).rejects.toThrow();
    await expect(overKafka(broker.ports.kafka, "foreign/user-adm")).rejects.toThrow(/connection/i);
    await expect(health("foreign/user-adm")).rejects.toThrow();
  });

  it("name no user on a listener that trusts a public authority", async () => {
    await expect(overGrpc(broker.ports.external, "user-adm")).rejects.toThrow(
      "requires authentication",
    );
    await expect(overKafka(broker.ports["kafka.external"], "user-adm")).rejects.toThrow();
  });

  it.each([
    ["adm", "is there already"],
    ["a/CN=b", "no name for a user"],
    ["stratalog-broker", "reserved"],
  ])("are not made for %s: %s", (user, reason) => {
    expect(() => makeUserCertificate(directory, user)).toThrow(reason);
  });
});
