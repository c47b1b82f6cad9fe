// Follows docs/operations/on-call.md in real containers, with a real S3 server. That takes minutes,
// so it runs only with STRATALOG_REQUIRE=docker. Each test goes on with the cluster of the one before.
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { DEADLINES } from "@stratalog/base/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { needsS3Server, S3Server } from "../../kit/outside/s3-server.ts";
import { canRun } from "../../kit/skips.ts";
import { blocksUnder, ProductionReader } from "../../kit/compose/production-reader.ts";
import { standInHosts } from "../../kit/compose/stand-in-hosts.ts";
import { hasComposePlugin, testImage } from "../../kit/compose/test-image.ts";

const NAME = "the on-call procedures in containers";
const isPossible = hasComposePlugin(NAME) && canRun(needsS3Server(NAME));
const PATIENTLY = { interval: 3000 };
const NETWORK = `127.79.${process.pid % 256}`;
const RECORDS = ["a", "b", "c"];
const SMALL_DISK = "{ driver_opts: { type: tmpfs, device: tmpfs, o: size=200m } }";

/** A Compose network cannot reach this machine's loopback, so a service relays to a Unix socket. */
const relayService = (image: string, socket: string) => `services:
  s3:
    image: ${image}
    user: "0"
    init: true
    healthcheck: { disable: true }
    volumes: ["${socket}:/s3"]
    entrypoint: [node, -e, "net.createServer((c) => stream.pipeline(c, net.connect('/s3'), c, () => {})).listen(8333)"]
`;

const steps = (heading: string) => blocksUnder(heading, "docs/operations/on-call.md");

describe.skipIf(!isPossible).each(["machine", "hosts"])(
  "on call (%s)",
  { timeout: DEADLINES.longTestMs },
  (form) => {
    const hasHosts = form === "hosts";
    const name = `on-call-${form}-${process.pid}`;
    const brokers = [`${NETWORK}.1:9095`];
    let image: string;
    let reader: ProductionReader;
    let s3: S3Server;
    const relay = createServer((client) =>
      pipeline(client, connect(Number(new URL(s3.endpoint).port), "127.0.0.1"), client, () => {}),
    );

    const health = async () => (await reader.attempt("strata cluster health 2>&1")).stdout;
    const loseDisk = (id: number) =>
      hasHosts
        ? `ssh log-${id} 'cd ${name}-broker && docker compose down -v -t 0 && rm -r "$PWD"'`
        : `docker compose down -v -t 0 log-${id}`;

    async function writeDeployment() {
      const where = hasHosts
        ? `--hosts log-1,log-2,log-3 --backup-endpoint ${s3.endpoint}`
        : `--address ${NETWORK}.1 --backup-endpoint http://s3:8333`;
      const backup = `--backup s3://${s3.bucket}/backup --backup-keys-file ${s3.keysFile}`;
      await reader.run(
        `rm -rf ${name}; strata init compose production ${where} ${backup}`,
        reader.home,
      );
      // Nothing here reads the engine's health checks.
      reader.edit("compose.yaml", (text) => text.replace("interval: 10s", "interval: 1h"));
      if (hasHosts) return;
      const service = relayService(image, join(reader.home, "s3"));
      writeFileSync(join(reader.directory, "compose.override.yaml"), service);
      await reader.run("docker compose up -d s3");
    }

    /** Waits until a restore would bring back the records of `orders`, and resolves to its plan. */
    async function backedUp() {
      const store = `--from s3://${s3.bucket}/backup --endpoint ${s3.endpoint} --keys-file ${s3.keysFile}`;
      const plan = async () =>
        (await reader.attempt(`strata cluster restore ../plan ${store} 2>&1`)).stdout;
      await expect.poll(plan, PATIENTLY).toMatch(/^orders\/0 +0 to 2 /m);
      return plan();
    }

    async function expectWhole() {
      expect(await reader.run("strata cluster health --wait 120 2>&1")).not.toContain(
        "one replica",
      );
      expect(await reader.records()).toEqual(RECORDS);
    }

    beforeAll(async () => {
      [image, s3] = await Promise.all([testImage(), S3Server.start()]);
      reader = new ProductionReader(name, image, [
        [/\blog-(\d)/g, hasHosts ? `${NETWORK}.$1` : "broker-$1"],
      ]);
      const hosts = [1, 2, 3, 4].map((id) => `${NETWORK}.${id}`);
      reader.prelude += `\nPATH="${standInHosts(reader.home, hosts)}:$PATH"`;
      relay.listen(join(reader.home, "s3"));
      await writeDeployment();
      reader.edit("compose.yaml", (text) =>
        text.replace(/^volumes:\n[^]*/m, (all) => all.replaceAll(/^ .*:$/gm, `$& ${SMALL_DISK}`)),
      );
      reader.edit("broker/broker.yaml", (text) => `${text}disk.reserve.bytes: 48MiB\n`);
      await reader.run(`./cluster.sh start
      strata apply stratalog.yaml
      strata topic alter orders --set remote.upload.interval.ms=1000
      printf '%s\\n' ${RECORDS.join(" ")} | strata produce orders --partition 0`);
    }, DEADLINES.longTestMs);

    afterAll(async () => {
      const removals = hasHosts ? [1, 2, 3, 4].map(loseDisk) : ["docker compose down -v -t 0"];
      for (const removal of removals) await reader.attempt(removal);
      relay.close();
      await s3.stop();
      reader.remove();
    }, DEADLINES.longTestMs);

    it("takes the first steps", async () => {
      expect(await reader.run(steps("First steps")[0]!)).toMatch(/^healthy\nbroker/m);
    });

    it("frees a full disk", async () => {
      // Brokers would make room by dropping their copies of archived records.
      await reader.run(
        "strata topic create clicks --set deletion.protection=true --set remote.storage.enable=false",
      );
      await using client = reader.connect(brokers, "admin");
      await using producer = client.producer({ deliveryTimeoutMs: 30_000 });
      const record = { topic: "clicks", value: randomBytes(512 * 1024) };
      const fill = async () => {
        for (let count = 0; count < 800; count++) await producer.send(record);
      };
      await expect(fill()).rejects.toThrow(/full/i);
      await reader.run(steps("A full disk")[0]!);
      await reader.run("echo again | strata produce clicks");
    });

    it("brings back a deleted topic", async () => {
      await backedUp();
      const restore = steps("A deleted topic")[0]!.replaceAll(
        /\d{4}-\S+Z/g,
        new Date().toISOString(),
      );
      await reader.run(`strata topic alter orders --set deletion.protection=false
      strata topic delete orders --yes`);
      await reader.run(restore);
      await expectWhole();
    });

    it("replaces a lost CA key", async () => {
      const old = reader.text("ca.crt");
      await reader.run(`rm -r ca\n${steps("A lost CA key").join("strata cluster health\n")}`);
      for (const path of ["ca.crt", "broker/ca.crt"])
        reader.edit(path, (text) => text.replace(old, ""));
      await reader.run("./cluster.sh copy");
      await expectWhole();
    });

    it("restores the whole cluster, after a new deployment has refused to form an empty one", async () => {
      const [plan = "", restore = "", takeOver = ""] = steps("Restoring the whole cluster");
      expect((await reader.attempt(plan)).stderr).toContain("is running");
      const id = /of cluster (\S+)/.exec(await backedUp())?.[1];
      const loseAll = [1, 2, 3].map(loseDisk).join("\n");
      await reader.run(loseAll);
      await writeDeployment();
      expect(await reader.run(plan)).toContain("orders/0");
      expect((await reader.attempt("./cluster.sh start")).stderr).toContain(`cluster (${id})`);
      await reader.run(`./cluster.sh stop\n${restore}`);
      // There is no terminal to answer the command's question.
      const takenOver = await reader.run(`${takeOver.trimEnd()} --yes`);
      expect(takenOver).toContain(`may delete the objects of ${id}`);
      await expectWhole();
    });

    it("replaces lost passwords", async () => {
      const [service = "", administrator = ""] = steps("A lost password");
      await reader.run(`rm -r secrets\n${administrator}${service}`);
      await reader.run("strata topic list --user shop --password-file secrets/shop.password");
    });

    it("fills an empty disk, also that of the broker that was restored", async () => {
      await reader.run(loseDisk(1));
      await expect
        .poll(health, PATIENTLY)
        .toMatch(/is fenced[^]*no other broker can take the replica/);
      expect((await reader.attempt("./cluster.sh start")).stderr).toMatch(
        /refuses[^]*cluster replace 1/,
      );
      await reader.run(steps("An empty disk")[0]!.replaceAll("2", "1"));
      await expectWhole();
    });

    if (hasHosts) {
      it("replaces a lost host", async () => {
        await reader.run(`${loseDisk(2)}\nrm -r ../homes/log-2\n${steps("A lost host")[0]}`);
        reader.edit("broker/broker.yaml", (text) =>
          text.replace(`2@${NETWORK}.2`, `4@${NETWORK}.4`),
        );
        await reader.run("./cluster.sh restart log-4");
        await expectWhole();
      });
    }
  },
);
