// What the SDK and `strata` say about certificates, and how a running client renews its own.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineClock, machineTimers, silentLogger } from "@stratalog/base";
import { type ClientTls, connect } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { followTls } from "../../../packages/cli/src/shared/tls-options.ts";
import { errorLine } from "../../../packages/cli/src/output/error-line.ts";
import { channelSecurity } from "../../../packages/client/src/grpc/client-tls.ts";
import { grpcTransport } from "../../../packages/client/src/grpc/grpc-connection.ts";
import { RenewedTls } from "../../../packages/client/src/grpc/renewed-tls.ts";
import { canMakeCertificates, tlsSettings } from "../../kit/clusters/certificates.ts";
import { DAY_MS, type Issued, issue, issueAuthority } from "../../kit/clusters/test-authority.ts";

let ours: Issued;
let theirs: Issued;

function temporaryFiles() {
  const folder = mkdtempSync(join(tmpdir(), "stratalog-sdk-tls-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const at = (name: string): string => join(folder, name);
  const write = (name: string, { cert, key }: Issued): void => {
    writeFileSync(at(`${name}.crt`), cert);
    writeFileSync(at(`${name}.key`), key);
  };
  return { folder, at, write };
}

async function start(shown: Issued, clientAuth: "none" | "required" = "required", brokers = 1) {
  const files = temporaryFiles();
  files.write("broker", shown);
  files.write("ca", ours);
  const settings = {
    ...tlsSettings("client", files.folder, clientAuth),
    ...(brokers > 1 && tlsSettings("peer", files.folder, "required")),
  };
  const cluster = await startTestCluster({ brokers, settings });
  onTestFinished(() => cluster.stop());
  return { ...files, cluster };
}

function clientOf(brokers: readonly string[], tls: ClientTls, options = {}) {
  const client = connect({ brokers, tls, logger: silentLogger, ...options });
  onTestFinished(() => client.close({ timeoutMs: 0 }).catch(() => {}));
  return client;
}

/** The errors of a call through the gRPC library, and of a stream without it. */
function errorsOf(address: string, tls: ClientTls) {
  const deps = { clock: machineClock, timers: machineTimers, logger: silentLogger };
  const connection = grpcTransport({ ...deps, security: channelSecurity(tls, deps) }).connect(
    address,
  );
  onTestFinished(() => connection.close());
  return Promise.all([
    connection
      .call("MetadataService", "getMetadata", {}, { timeoutMs: 20_000 })
      .catch((error) => error),
    new Promise((onEnd) => connection.open("FetchService", "consume", { onMessage() {}, onEnd })),
  ]);
}

describe.skipIf(!canMakeCertificates("the SDK's certificates"))("a client", () => {
  beforeAll(() => {
    ours = issueAuthority({ name: "ours" });
    theirs = issueAuthority({ name: "theirs" });
  });

  const valid = () => ({ by: ours });
  it.each([
    [
      "expired",
      () => ({ by: ours, days: [-9, -1] }),
      valid,
      /its certificate has expired.*Renew the broker's.*clock\.$/,
    ],
    [
      "not-yet-valid",
      () => ({ by: ours, days: [1, 9] }),
      valid,
      /is not valid yet.*clock right\?$/,
    ],
    [
      "wrong-name",
      () => ({ by: ours, hosts: "DNS:a.test" }),
      valid,
      /tls\.serverName.*--tls-server-name/,
    ],
    ["unknown-ca", () => ({ by: theirs }), valid, /its CA is unknown.*tls\.ca.*--tls-ca/],
    ["client-missing", valid, () => undefined, /requires a client certificate.*--tls-cert/],
    [
      "client-expired",
      valid,
      () => ({ by: ours, days: [-9, -1] }),
      /this client's certificate, which expired on/,
    ],
    ["client-refused", valid, () => ({ by: theirs }), /probably refuses this client's certificate/],
  ])("names the problem %s on calls and streams", async (certificateProblem, broker, own, line) => {
    const { addresses } = (await start(issue(broker()))).cluster;
    const subscription = own();
    const tls = { ca: ours.cert, ...(subscription && issue(subscription)) };
    // Programs of earlier releases know these failures by their subcodes.
    const hangsUp = ["client-expired", "client-refused"].includes(certificateProblem);
    const subcode = hangsUp ? "hung-up" : "untrusted-certificate";
    const expected = { details: { subcode, certificateProblem } };
    expect(await errorsOf(addresses[0], tls)).toMatchObject([expected, expected]);
    const error = await clientOf(addresses, tls)
      .admin()
      .listTopics()
      .catch((thrown) => thrown);
    expect(error).toMatchObject({ code: "BROKER_NOT_AVAILABLE", ...expected });
    expect(errorLine(error)).toMatch(line);
  });

  it("may have an expired certificate if the broker asks for none", async () => {
    const { addresses } = (await start(issue({ by: ours }), "none")).cluster;
    const { cert, key } = issue({ by: ours, days: [-9, -1] });
    for (const tls of [
      { cert, key },
      { cert: () => cert, key: async () => key },
    ]) {
      expect(
        await clientOf(addresses, { ca: ours.cert, ...tls })
          .admin()
          .listTopics(),
      ).toEqual([]);
    }
  });

  it.each([
    ["direct", "functions", (path: string) => () => readFileSync(path)],
    ["entry", "async functions", (path: string) => () => readFile(path)],
  ])("moves to another CA on the route %s with %s", async (route, _, reader) => {
    const { cluster, write, at } = await start(issue({ by: ours }), "required", 2);
    write("client", issue({ by: ours }));
    const tls = {
      ca: reader(at("ca.crt")),
      cert: reader(at("client.crt")),
      key: reader(at("client.key")),
    };
    const log = clientOf(cluster.addresses.slice(0, 1), tls, { route });
    await log.admin().createTopic({ name: "orders", partitions: 2 });
    const producer = log.producer();
    const send = () =>
      Promise.all(
        [0, 1].map((partition) => producer.send({ topic: "orders", partition, value: "v" })),
      );
    let count = 0;
    const consumer = log.consumer({ group: "billing", topics: ["orders"], fromBeginning: true });
    void consumer
      .run({
        handler: () => {
          count++;
        },
      })
      .catch(() => {});
    await send();
    await expect.poll(() => count).toBe(2);

    for (const id of cluster.brokerIds) await cluster.stopBroker(id);
    write("ca", theirs);
    for (const name of ["broker", "client"]) write(name, issue({ by: theirs }));
    await cluster.startAll();
    expect(await send()).toMatchObject([{ offset: 1n }, { offset: 1n }]);
    await expect.poll(() => count).toBeGreaterThanOrEqual(4);
    expect(await log.admin().listTopics()).toHaveLength(1);
  });

  it.each([
    [() => readFileSync("/no/such/file"), "the function tls.ca failed: ENOENT"],
    [() => Promise.reject(new Error("sealed")), "the function tls.ca failed: sealed"],
    [() => undefined, "tls.ca is not usable"],
    [() => "certs/ca.crt", "tls.ca is not usable"],
  ])("fails its first call when a function gives nothing usable (%#)", async (ca, text) => {
    const listing = clientOf(["127.0.0.1:1"], { ca }).admin().listTopics();
    await expect(listing).rejects.toMatchObject({
      code: "INVALID_CONFIG",
      message: expect.stringContaining(text),
    });
  });

  it("keeps a valid certificate while its functions fail or hang, and warns once of each cause", async () => {
    const [first, second] = [issue({ by: ours }), issue({ by: ours, days: [-1, 900] })];
    let [pair, nowMs, callCount] = [first, Date.now(), 0];
    const warnings: string[] = [];
    const tls = new RenewedTls(
      { ca: undefined, cert: () => (callCount++, pair.cert), key: () => pair.key },
      { wallMs: () => nowMs, monotonicMs: () => nowMs },
      { ...silentLogger, warn: (_, text) => warnings.push(text) },
    );
    const inUse = async () => (await tls.awaited()).certificate.toString();
    expect([await inUse(), await inUse(), callCount]).toEqual([first.cert, first.cert, 1]);
    const [hanging, expired] = [
      { ...first, key: new Promise(() => {}) },
      issue({ by: ours, days: [-9, -1] }),
    ];
    const empty = { cert: "", key: "" };
    for (pair of [{ ...first, cert: second.cert }, empty, empty, expired, hanging]) {
      nowMs += 1_000;
      expect(await inUse()).toBe(first.cert);
    }
    expect(warnings).toEqual(
      ["mismatch", "tls.cert is not usable", "tls.cert expired"].map((text) =>
        expect.stringContaining(text),
      ),
    );
    pair = { cert: Promise.resolve(second.cert), key: second.key };
    nowMs += 400 * DAY_MS;
    expect(await inUse()).toBe(second.cert);
  });

  it("of `strata` reads its files again", async () => {
    const { write, at } = temporaryFiles();
    write("own", ours);
    const tls = await followTls({ tlsCert: at("own.crt"), tlsKey: at("own.key") });
    write("own", theirs);
    expect({ cert: tls.cert(), key: tls.key() }).toEqual(theirs);
  });
});
