// Follows docs/operations/production.md in real containers. That takes minutes, so it runs only with
// STRATALOG_REQUIRE=docker. STRATALOG_IMAGE names an image that is there already.
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { request } from "node:https";
import { createServer } from "node:net";
import { connect as connectTls } from "node:tls";
import { DEADLINES } from "@stratalog/base/testing";
import { Kafka, logLevel } from "kafkajs";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { blocksUnder, ProductionReader } from "../../kit/compose/production-reader.ts";
import { standInHosts } from "../../kit/compose/stand-in-hosts.ts";
import { hasComposePlugin, testImage } from "../../kit/compose/test-image.ts";

const MINUTES_MS = 60_000;
const FIRST_RECORD = '{"amount":3}';
/** Loopback addresses of this run, on which the page's ports are free. */
const NETWORK = `127.78.${process.pid % 256}`;

const hasCompose = hasComposePlugin("the guide to production in containers");

function hostAndPort(address: string) {
  const [host = "", port] = address.split(":");
  return { host, port: Number(port) };
}

/** Waits until every address shows the certificate that the deployment has now. */
async function expectCertificate(reader: ProductionReader, addresses: readonly string[]) {
  const { fingerprint256 } = new X509Certificate(reader.text("broker/tls.crt"));
  for (const address of addresses) {
    const shown = async () => {
      const socket = connectTls({ ...hostAndPort(address), ca: reader.text("ca.crt") });
      await once(socket, "secureConnect");
      const certificate = socket.getPeerCertificate();
      socket.destroy();
      return certificate.fingerprint256;
    };
    await expect.poll(shown).toBe(fingerprint256);
  }
}

async function statusOf(reader: ProductionReader, address: string, line: string) {
  const [method, path] = line.split(" ");
  const headers = { "content-type": "application/json", "stratalog-console": "1" };
  const options = { ...hostAndPort(address), method, path, headers, ca: reader.text("ca.crt") };
  const call = request({ ...options, agent: false }).end(method === "POST" ? "{}" : undefined);
  const [response] = await once(call, "response");
  return response.resume().statusCode;
}

async function sendAsKafkaClient(reader: ProductionReader, address: string, user?: string) {
  const password = user && reader.text(`secrets/${user}.password`).trim();
  const producer = new Kafka({
    brokers: [address],
    ssl: { ca: reader.text("ca.crt") },
    ...(user && { sasl: { mechanism: "scram-sha-512", username: user, password } }),
    ...(user === undefined && { retry: { retries: 0 } }),
    connectionTimeout: MINUTES_MS,
    logLevel: logLevel.NOTHING,
  }).producer();
  try {
    await producer.connect();
    await producer.send({ topic: "orders", messages: [{ value: "kafka" }] });
  } finally {
    await producer.disconnect();
  }
}

async function expectAnonymousRefused(
  reader: ProductionReader,
  { sdk, kafka, http }: Readonly<Record<"sdk" | "kafka" | "http", string>>,
) {
  await using client = reader.connect([sdk]);
  await expect(client.admin().describeCluster()).rejects.toMatchObject({
    code: "AUTHENTICATION_FAILED",
  });
  await expect(sendAsKafkaClient(reader, kafka)).rejects.toThrow(/auth|Closed connection/i);
  const lines = ["GET /healthz", "GET /readyz", "GET /", "GET /metrics", "POST /api/v1/calls"];
  const statuses = await Promise.all(lines.map((line) => statusOf(reader, http, line)));
  // The console's page is only its login form.
  expect(statuses).toEqual([200, 200, 200, 401, 401]);
}

describe.skipIf(!hasCompose)("the guide to production", () => {
  let image = "";

  beforeAll(async () => {
    image = await testImage();
  }, DEADLINES.longTestMs);

  it(
    "works on one machine, for a user who has only the image and is not root",
    async () => {
      const address = `${NETWORK}.9`;
      const at = (first: number) => [0, 1, 2].map((index) => `${address}:${first + index}`);
      const [brokers, kafka, http] = [at(9095), at(9092), at(9644)];
      const reader = new ProductionReader(`machine-${process.pid}`, image, [
        [/init compose machine-\d+/g, `$& --address ${address}`],
        [/\["log-1.*\]/g, JSON.stringify(brokers)],
      ]);
      const next = `stratalog:next-${process.pid}`;
      onTestFinished(async () => {
        await reader.attempt(`docker compose -p ${reader.name} down -v; docker rmi ${next}`, "/");
        reader.remove();
      });
      reader.prelude = blocksUnder("What you need")[1]!;
      if (process.getuid?.() === 0) {
        await reader.run("chown -R 4321 .", reader.home);
        reader.prelude += "id() { echo 4321; }";
      }

      await reader.run(blocksUnder("On one machine")[0]!, reader.home);
      await reader.run(blocksUnder("2. Create topics and users")[0]!);
      expect(await reader.runApplication()).toBe("stored at offset 0\n");
      await sendAsKafkaClient(reader, kafka[0]!, "shop");

      const published = await reader.run("docker compose ps -q | xargs -n 1 docker port");
      expect(published.match(/\S+$/gm)?.toSorted()).toEqual([...kafka, ...brokers, ...http]);
      for (const [index, sdk] of brokers.entries()) {
        await expectAnonymousRefused(reader, { sdk, kafka: kafka[index]!, http: http[index]! });
      }

      const sent = await reader.sendDuring(brokers, async () => {
        await reader.run(blocksUnder("Renewing the certificate")[0]!);
        await expectCertificate(reader, [...brokers, ...kafka, ...http]);
        await reader.run(blocksUnder("Changing a setting")[0]!);
        await reader.run(`docker tag ${image} ${next}`);
        reader.edit("compose.yaml", (text) => text.replace(image, next));
        await reader.run(blocksUnder("Upgrading")[0]!);
      });
      const images = "docker compose ps -q | xargs docker inspect -f '{{.Config.Image}}'";
      expect(await reader.run(images)).toBe(`${next}\n`.repeat(3));

      reader.edit("stratalog.yaml", (text) => text.replace(/^topics:$/m, "$&\n  - name: later"));
      reader.edit("compose.yaml", (text) => text.replace(next, image));
      const preview = /docker compose run .* apply/.exec(reader.text("compose.yaml"))?.[0];
      expect(await reader.run(`${preview} --dry-run`)).toContain("later");
      expect(await reader.run("strata topic list")).not.toContain("later");
      expect(await reader.run(`${preview} topic list`)).toContain("orders");
      expect(await reader.run(images)).toBe(`${next}\n`.repeat(3));

      // An application with its own user id waits for `apply`, as the comment in compose.yaml tells.
      const application = `image: ${image}
    user: "5678:5678"
    entrypoint: [sleep, infinity]
    healthcheck: { disable: true }
    init: true
    depends_on: { apply: { condition: service_completed_successfully } }`;
      reader.edit("compose.yaml", (text) =>
        text
          .replace(/^ +profiles: .*\n/m, "")
          .replaceAll(/^ {2}# (?=shop:| )/gm, "  ")
          .replace("image: my-shop", application),
      );
      await reader.run("docker compose down && docker compose up -d --wait");
      expect(
        await reader.run("docker compose exec -T shop cat /cluster/secrets/shop.password"),
      ).toBe(reader.text("secrets/shop.password"));
      expect(await reader.records()).toEqual([FIRST_RECORD, "kafka", ...sent].toSorted());
      await using admin = reader.connect(brokers, "admin");
      expect((await admin.admin().describeTopic("later")).partitions).toHaveLength(3);
    },
    DEADLINES.longTestMs,
  );

  it(
    "works across hosts, survives the loss of one, and takes a fourth",
    async () => {
      const hosts = [1, 2, 3, 4].map((id) => `${NETWORK}.${id}`);
      const brokers = hosts.slice(0, 3).map((host) => `${host}:9095`);
      const reader = new ProductionReader(`hosts-${process.pid}`, image, [
        [/\blog-(\d)/g, `${NETWORK}.$1`],
      ]);
      reader.prelude += `\nPATH="${standInHosts(reader.home, hosts)}:$PATH"`;
      const on = (id: number, command: string) =>
        `ssh log-${id} 'cd ${reader.name}-broker && docker compose ${command}'`;
      onTestFinished(async () => {
        await Promise.all([1, 2, 3, 4].map((id) => reader.attempt(on(id, "down -v -t 0"), "/")));
        reader.remove();
      });

      await reader.run(blocksUnder("On three machines")[0]!, reader.home);
      await reader.run(blocksUnder("2. Create topics and users")[0]!);
      expect(await reader.runApplication()).toBe("stored at offset 0\n");
      for (const host of hosts.slice(0, 3)) {
        const [sdk, kafka, http] = [`${host}:9095`, `${host}:9092`, `${host}:9644`];
        await expectAnonymousRefused(reader, { sdk, kafka, http });
      }
      await once(
        connectTls({ host: hosts[0], port: 9093, ca: reader.text("ca.crt") }).resume(),
        "close",
      );
      await expect.poll(() => reader.run(on(1, "logs"))).toContain("no certificate was presented");

      const sent = await reader.sendDuring(brokers, async () => {
        await reader.run(blocksUnder("Renewing the certificate").join(""));
        await expectCertificate(reader, brokers);

        // This setting passes the check, but the first broker finds the port taken.
        await using taken = createServer().listen(9999, hosts[0]);
        await once(taken, "listening");
        const settings = reader.text("broker/broker.yaml");
        reader.edit("broker/broker.yaml", (text) => `${text}listeners.kafka.port: 9999\n`);
        const failed = await reader.attempt("WAIT_SECONDS=30 ./cluster.sh restart");
        expect(failed.stderr).toContain(`${hosts[0]} did not become healthy`);
        expect(failed.stdout).not.toContain(hosts[1]);
        reader.edit("broker/broker.yaml", () => settings);
        await reader.run("./cluster.sh recreate log-1");
        await reader.run(blocksUnder("Changing a setting")[0]!);

        await reader.run(on(2, "kill"));
        await reader.run("echo without-2 | strata produce orders");
        expect(await reader.records()).toContain(FIRST_RECORD);
        await reader.run("./cluster.sh start");

        const status = await reader.run(blocksUnder("Adding a host")[0]!);
        expect(status).toMatch(new RegExp(`^ +4 +${hosts[3]}:9095 `, "m"));
      });
      expect(await reader.records()).toEqual([FIRST_RECORD, "without-2", ...sent].toSorted());
    },
    DEADLINES.longTestMs,
  );
});
