import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { connect, type Stratalog } from "@stratalog/client";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { replayAll } from "../../test/kit/loads/acknowledged-load.ts";
import {
  type ApiServer,
  NAMESPACE,
  RELEASE,
} from "../../test/kit/outside/kubernetes/api-server.ts";
import type { Programs } from "../../test/kit/outside/kubernetes/programs.ts";
import { type Access, hostOf, type Release, SERVICE } from "./release.ts";
import { NODE_ADDRESS } from "./sandbox.ts";
import { say } from "./say.ts";

const TOPIC = "orders";
const PARTITIONS = [0, 1, 2, 3, 4, 5];
/** Quicker than the defaults; no client here minds a pause. */
const VALUES = { dnsCacheSeconds: 0, config: { "leader.rebalance.delay.ms": 2_000 } };

interface Scene {
  readonly programs: Programs;
  readonly api: ApiServer;
  readonly release: Release;
  readonly access: Access;
  readonly client: Stratalog;
}

/** Writes one record to each partition through a node port, and by Kafka's protocol both ways. */
async function writeFromEverywhere({ access }: Scene): Promise<void> {
  const messages = PARTITIONS.map((partition) => ({ partition, value: "a record" }));
  await using outside = connect({ brokers: [`${NODE_ADDRESS}:30101`], ...access });
  const { brokers } = await outside.admin().describeCluster();
  const told = brokers.map(({ address }) => address);
  assert.deepEqual(
    told,
    [30_101, 30_102, 30_103].map((port) => `${NODE_ADDRESS}:${port}`),
  );
  const own = outside.producer();
  await Promise.all(messages.map((message) => own.send({ topic: TOPIC, ...message })));
  const { user: username, password } = access.auth;
  for (const address of [`${SERVICE}:9092`, `${NODE_ADDRESS}:30201`]) {
    const sasl = { mechanism: "scram-sha-256", username, password } as const;
    const kafka = new Kafka({
      brokers: [address],
      ssl: access.tls,
      sasl,
      logLevel: logLevel.ERROR,
    });
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    await producer.send({ topic: TOPIC, messages });
    await producer.disconnect();
  }
}

async function scrape({ release, access }: Scene): Promise<void> {
  await release.strata("user create prometheus --certificate");
  await release.strata("access grant prometheus --describe-cluster");
  const token = (await release.strata("token create prometheus")).trim();
  const headers = { authorization: `Bearer ${token}` };
  const target = { host: hostOf(2), port: 9644, path: "/metrics", servername: hostOf(1) };
  const asking = get({ ...target, ...access.tls, headers, agent: false });
  const [response] = (await once(asking, "response")) as [IncomingMessage];
  assert.equal(response.resume().statusCode, 200);
}

async function evictTwo({ api }: Scene): Promise<void> {
  const evict = (id: number): Promise<string> => {
    const name = `${RELEASE}-${id}`;
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } };
    const path = `/api/v1/namespaces/${NAMESPACE}/pods/${name}/eviction`;
    return api.kubectl(["create", "--raw", path, "-f", "-"], JSON.stringify(eviction));
  };
  await evict(3);
  await assert.rejects(evict(2), /disruption budget/);
}

async function shrinkTooFar({ api, release }: Scene): Promise<void> {
  await assert.rejects(release.upgrade({ replicas: 2 }), /pre-upgrade hook/);
  assert.match(await api.kubectl(["logs", `job/${RELEASE}-resize`]), /too few/);
  await release.upgrade({ replicas: 3 });
}

async function rollBackGrowth({ programs, release, client }: Scene): Promise<void> {
  await release.upgrade({ replicas: 4 });
  await release.awaitSize(client.admin(), 4);
  await programs.run(["helm", "rollback", RELEASE]);
  await release.awaitPods();
  await release.awaitSize(client.admin(), 3);
}

async function loseVolume({ api, programs, release }: Scene): Promise<void> {
  await api.kubectl(["delete", "pvc", `data-${RELEASE}-2`, "--wait=false"]);
  await api.kubectl(["delete", "pod", `${RELEASE}-2`]);
  await programs.until("replaced", () => release.strata("cluster replace 2").then(() => true));
  await release.strata("cluster health --wait 120");
  await release.awaitPods();
}

const STEPS = {
  "clients inside and outside write": writeFromEverywhere,
  "a token reads the metrics": scrape,
  "a shrink below the replication factor changes nothing": shrinkTooFar,
  "a rollback decommissions": rollBackGrowth,
  "a lost volume is replaced": loseVolume,
  "the budget refuses a second eviction": evictTwo,
};

/** Follows docs/operations/kubernetes.md, and rejects where the release does not do what it says. */
export async function operate(programs: Programs, api: ApiServer, release: Release): Promise<void> {
  const access = await release.install(VALUES);
  await release.strata(`topic create ${TOPIC} --partitions ${PARTITIONS.length}`);
  await using client = connect({ brokers: [`${SERVICE}:9095`], ...access });
  for (const [claim, step] of Object.entries(STEPS)) {
    await step({ programs, api, release, access, client });
    say(claim);
  }
  assert.equal((await replayAll(client, TOPIC)).size, 3 * PARTITIONS.length);
  say("all records are there");
}
