import { spawn } from "node:child_process";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { describe, expect, it } from "vitest";
import { isRequired } from "../../kit/skips.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";
import {
  AcknowledgedLoad,
  doubled,
  missing,
  replayAll,
} from "../../kit/loads/acknowledged-load.ts";
import { BrokerProcess, type BrokerPlan } from "../../kit/clusters/broker-process.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

// Brokers that are no seeds: they come to a cluster that others formed, and hold data of it.

const TOPIC = "spread";
const PARTITIONS = 4;
const WAIT = { interval: 200 };

/** A plan of a broker that knows the seeds and is none of them. */
async function planNewcomer(cluster: ProcessCluster, id: number): Promise<BrokerPlan> {
  const directory = join(cluster.directory, `broker-${id}`);
  await mkdir(directory);
  const { seeds, settings } = cluster.broker(1).plan;
  return { id, directory, seeds, settings, ...(await newPorts()) };
}

async function newPorts(): Promise<Pick<BrokerPlan, "clientPort" | "peerPort" | "httpPort">> {
  const [clientPort = 0, peerPort = 0, httpPort = 0] = await freePorts(3);
  return { clientPort, peerPort, httpPort };
}

/** Waits until every replica is in sync, and has a leader. */
async function whole(client: Stratalog): Promise<void> {
  const isWhole = async (): Promise<boolean> => {
    const { partitions, underReplicatedCount, leaderlessCount } = await client
      .admin()
      .describeReplication();
    return partitions.length > 0 && underReplicatedCount + leaderlessCount === 0;
  };
  await expect.poll(isWhole, WAIT).toBe(true);
}

async function heldBy(client: Stratalog, broker: number): Promise<number> {
  const { partitions } = await client.admin().describeTopic(TOPIC);
  return partitions.filter(({ replicas }) => replicas.includes(broker)).length;
}

describe("a broker that is no seed", () => {
  it("joins, holds replicas of new topics, and comes back after kill -9 and on other ports", async () => {
    await using cluster = await ProcessCluster.start({ brokers: 3 });
    const plan = await planNewcomer(cluster, 4);
    let fourth = new BrokerProcess(plan);
    try {
      await fourth.start();
      await using client = connect({
        brokers: [fourth.address],
        requestTimeoutMs: DEADLINES.requestMs,
      });
      const { brokers } = await client.admin().describeCluster();
      const voting = brokers.map(({ brokerId, isControllerVoter }) => [
        brokerId,
        isControllerVoter,
      ]);
      expect(new Map(voting as [number, boolean][])).toEqual(
        new Map([1, 2, 3, 4].map((id) => [id, id !== 4])),
      );
      await client
        .admin()
        .createTopic({ name: TOPIC, partitions: PARTITIONS, replicationFactor: 3 });
      // Three of four brokers hold each partition.
      expect(await heldBy(client, 4)).toBeGreaterThanOrEqual(PARTITIONS / 2);

      const load = new AcknowledgedLoad(client, TOPIC, { recordsPerSecond: 100 });
      await load.more(30);
      await whole(client);
      await fourth.kill();
      await load.more(30);
      await fourth.start();
      await whole(client);
      await load.more(30);

      expect(await fourth.stop()).toBe(0);
      fourth = new BrokerProcess({ ...plan, ...(await newPorts()) });
      await fourth.start();
      await whole(client);
      await load.more(30);
      await load.stop();
      const records = await replayAll(client, TOPIC);
      expect(missing(load.acknowledged, records)).toEqual([]);
      expect(doubled(records)).toEqual([]);
    } finally {
      await fourth.kill();
    }
  });

  it("does not join under a number that another directory has, and harms nobody", async () => {
    await using cluster = await ProcessCluster.start({ brokers: 1 });
    const plan = await planNewcomer(cluster, 2);
    const [second, copy] = [
      new BrokerProcess(plan),
      new BrokerProcess({
        ...plan,
        ...(await newPorts()),
        directory: join(plan.directory, "copy"),
      }),
    ];
    try {
      await second.start();
      await mkdir(copy.plan.directory);
      await copy.spawn();
      await expect.poll(() => copy.logTail(), WAIT).toContain("is registered with data directory");
      const readiness = await copy.get("/readyz");
      expect(readiness?.status).toBe(503);
      expect(readiness?.body).toContain("seed 1 and this broker refuse each other");
      expect((await copy.logTail()).match(/handshake failed|does not answer/g)).toHaveLength(1);
      expect((await second.get("/readyz"))?.status).toBe(200);
      expect((await cluster.broker(1).get("/readyz"))?.status).toBe(200);
    } finally {
      await Promise.all([second.kill(), copy.kill()]);
    }
  });
});

describe("strata dev", () => {
  it.each(isRequired("slow") ? [2, 4] : [2])("has a cluster of %i brokers ready", async (count) => {
    const directory = await mkdtemp(join(tmpdir(), "stratalog-dev-"));
    const args = [STRATA, "dev", "--brokers", `${count}`, "--data", join(directory, "data")];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
    const ended = new Promise((resolve) => {
      child.once("exit", (code, signal) => resolve(code ?? signal));
    });
    try {
      let said = "";
      for (const stream of [child.stdout, child.stderr]) {
        stream.setEncoding("utf8").on("data", (text: string) => {
          said += text;
        });
      }
      await expect.poll(() => said, WAIT).toContain("Ctrl-C stops");
      expect(said.match(/http:\/\/127\.0\.0\.1:\d+\/metrics/g)).toHaveLength(count);
      child.kill("SIGINT");
      expect(await ended).toBe(0);
    } finally {
      // Its brokers end by themselves once it is gone.
      child.kill("SIGKILL");
      await ended;
      await rm(directory, { recursive: true, force: true });
    }
  });
});
