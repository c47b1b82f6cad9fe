// Follows docs/operations/turning-on-tls.md on three brokers, under a running application. Only the
// hosts, ports and directories are replaced.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect } from "@stratalog/client";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { expect, it } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { RunningApplication } from "../../kit/loads/running-application.ts";
import { codeOf, commandsOf } from "../../kit/repository/told-commands.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const PAGE = "docs/operations/turning-on-tls.md";
const [SECOND_PORT, PEER_PORT, FIRST_PORT] = codeOf(PAGE, "yaml");

async function succeed(line: string, env = {}): Promise<void> {
  const { code, stdout, stderr } = await runStrata(line, env);
  expect(code, `strata ${line}\n${stdout}${stderr}`).toBe(0);
}

const logOf = ({ logPath }) => readFileSync(logPath, "utf8");

async function sendWithKafka(brokers: string[], ssl): Promise<void> {
  const kafka = new Kafka({
    connectionTimeout: DEADLINES.waitMs,
    brokers,
    ssl,
    logLevel: logLevel.NOTHING,
  });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic: "from-kafka", messages: [{ value: "paid" }] });
  await producer.disconnect();
}

it("a running cluster gets TLS as the page says, and no send fails", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 3, servesKafka: true });
  const { brokers, directory } = cluster;
  const files = join(directory, "production");
  await succeed(`init compose ${files} --hosts log-1,log-2,log-3`, {
    XDG_CONFIG_HOME: directory,
  });
  const caFile = join(files, "ca.crt");
  const tls = { ca: readFileSync(caFile) };
  const ports = await freePorts(6);
  const external = ports.slice(0, 3).map((port) => `127.0.0.1:${port}`);
  const kafkaExternal = ports.slice(3).map((port) => `127.0.0.1:${port}`);

  function addSettings(printed: string): void {
    for (const [at, { plan }] of brokers.entries()) {
      const lines = printed
        .replaceAll(/0\.0\.0\.0|"log-\{id\}"/g, "127.0.0.1")
        .replace(/: 9096$/m, `: ${ports[at]}`)
        .replace(/: 9094$/m, `: ${ports[3 + at]}`)
        .replaceAll("/etc/stratalog", join(files, "broker"))
        .split("\n");
      const entries = lines.filter(Boolean).map((line) => line.split(": "));
      Object.assign(plan.settings, Object.fromEntries(entries));
    }
  }

  const [printedCheck] = commandsOf(PAGE);
  const checkWithTls = printedCheck.replace("log-1:9096", external[0]).replace("ca.crt", caFile);
  const isHealthy = () => succeed(checkWithTls.replace("strata ", ""));

  async function restartInTurn(change = (_broker) => {}): Promise<void> {
    for (const broker of brokers) {
      await broker.stop();
      change(broker);
      await broker.start();
      const isCaughtUp = async () =>
        (await broker.get("/readyz?replicas=caught-up"))?.status === 200;
      await eventually(`broker ${broker.plan.id} has caught up`, isCaughtUp);
    }
    await isHealthy();
  }

  await using application = await RunningApplication.start({ brokers: cluster.addresses });
  await succeed(`topic create from-kafka --partitions 3 --brokers ${brokers[0].address}`);

  addSettings(SECOND_PORT);
  await restartInTurn();
  await application.keepsWorking();

  await application.redeploy({ brokers: external, tls });
  await application.keepsWorking();
  await sendWithKafka(cluster.kafkaAddresses, false);
  await sendWithKafka(kafkaExternal, tls);
  expect(application.failedSends).toEqual([]);

  addSettings(PEER_PORT);
  for (const broker of brokers) {
    await broker.stop();
    await broker.spawn();
    if (broker !== brokers[0]) continue;
    const saysWhy = async () =>
      /one broker uses TLS/.test((await broker.get("/readyz"))?.body ?? "");
    await eventually("the first broker says why it is not ready", saysWhy);
    await expect.poll(() => logOf(brokers[1])).toContain("one broker uses TLS");
  }
  await Promise.all(brokers.map((broker) => broker.ready()));
  await isHealthy();
  await application.keepsWorking();

  addSettings(FIRST_PORT);
  await restartInTurn(({ plan }) => Object.assign(plan, { https: tls }));
  await sendWithKafka(cluster.kafkaAddresses, tls);
  await using plain = connect({ brokers: [brokers[0].address] });
  await expect(plain.admin().listTopics()).rejects.toThrow();
  await expect.poll(() => logOf(brokers[0])).toContain("the client does not use TLS");
  await application.finish();
  expect(application.failedSends).toEqual([]);
});
