// Brokers and gateways that other machines could reach, in front of a cluster without access control.
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { startHttpGateway } from "@stratalog/http-api";
import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";
import { codeOf, PASSWORD } from "../../kit/clusters/enforced-cluster.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { strata } from "../../kit/strata/strata-process.ts";

// As behind a forwarded port, so that the test opens nothing to the network.
const settings = { "listeners.client.advertised.host": "log-{id}.invalid" };
const REFUSAL = /listeners\.client \(log-\d\.invalid\).*access\.admin\.file/;

it("a single broker exits before it makes its directory, as its check says", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 1, settings });
  const broker = cluster.broker(1);
  await broker.spawn();
  expect(await broker.ended()).toBe(1);
  expect(await broker.logTail()).toMatch(REFUSAL);
  expect(existsSync(join(broker.plan.directory, "data"))).toBe(false);
  const config = join(broker.plan.directory, "broker.yaml");
  const checked = await strata(["broker", "--config", config, "--check"]);
  expect(checked).toMatchObject({ code: 1, stderr: expect.stringMatching(REFUSAL) });
});

it("founders exit when they learn that their cluster is open, and start with an administrator", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 3, settings });
  for (const broker of cluster.brokers) await broker.spawn();
  await expect.poll(() => cluster.brokers.some(({ isRunning }) => !isRunning)).toBe(true);
  expect(await cluster.brokers.find(({ isRunning }) => !isRunning).logTail()).toMatch(REFUSAL);

  const file = join(cluster.directory, "password");
  await writeFile(file, PASSWORD);
  for (const broker of cluster.brokers) {
    await broker.kill();
    Object.assign(broker.plan.settings, { "access.admin.password.file": file });
  }
  await cluster.startAll();
  const options = { brokers: cluster.addresses, route: "entry", logger: silentLogger };
  await using stranger = connect(options);
  expect(await codeOf(stranger.admin().listTopics())).toBe("AUTHENTICATION_FAILED");
  await using admin = connect({ ...options, auth: { user: "admin", password: PASSWORD } });
  expect(await admin.admin().listTopics()).toEqual([]);
});

it("an exposed gateway serves no caller without a token until the cluster leaves mode open", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createTopic({ name: "salaries", partitions: 1 });
  const read = async () => {
    await using gateway = await startHttpGateway({
      cluster: { brokers: cluster.addresses },
      host: "127.0.0.1",
      port: 0,
      guardsOpenCluster: true,
      logger: silentLogger,
    });
    const answer = await fetch(`${gateway.url}/v1/topics/salaries/records`);
    return [answer.status, await answer.text()];
  };
  expect(await read()).toEqual([401, expect.stringContaining("strata access init")]);
  await log.access().init({ name: "adm", password: PASSWORD });
  expect(await read()).toEqual([200, expect.any(String)]);
});
