import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { describe, expect, it } from "vitest";
import { replayAll } from "../kit/loads/acknowledged-load.ts";
import type { BrokerProcess } from "../kit/clusters/broker-process.ts";
import { parseLogLine } from "../kit/clusters/log-excerpt.ts";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { eventually } from "../kit/waits/eventually.ts";
import { settled } from "../kit/waits/settled.ts";
import { storedRecords } from "../kit/observers/stored-records.ts";
import { STRATA } from "../kit/strata/strata-program.ts";
import { RunningProgram } from "../kit/strata/strata-process.ts";
import { RELEASES, releasedClient, releasedProgram } from "../kit/repository/releases.ts";
import { UpgradeLoad } from "./upgrade-load.ts";

// Brokers of a release and of this build in one cluster, as during an upgrade.

const TOPIC = "orders";
const OLD = RELEASES.map((release) => ({
  ...release,
  old: releasedProgram(release.version, `rolling upgrades from ${release.version}`) ?? "",
}));

/** The longest that brokers allow, so that no transaction expires while the upgrade is finished. */
const TRANSACTION_MS = 3_600_000;

function clientOf(cluster: ProcessCluster): Stratalog {
  return connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
}

/** The broker that is the controller, once the client hears of one that runs. */
async function controllerOf(cluster: ProcessCluster, client: Stratalog): Promise<BrokerProcess> {
  let found: BrokerProcess | undefined;
  await eventually("a running broker is the controller", async () => {
    const { controller } = await client.admin().describeCluster();
    found = cluster.brokers.find(({ plan }) => plan.id === controller);
    return found?.isRunning === true;
  });
  return found!;
}

/**
 * Restarts all brokers with another program, always the controller first while it runs the one
 * before; every other broker is killed. Returns the programs that have controlled a mixed cluster.
 */
async function roll(
  cluster: ProcessCluster,
  client: Stratalog,
  step: { program: string; level: number; load: UpgradeLoad },
): Promise<readonly string[]> {
  const { program, level, load } = step;
  const controllers: string[] = [];
  const left = new Set(cluster.brokers);
  while (left.size > 0) {
    const controller = await controllerOf(cluster, client);
    const next = left.has(controller) ? controller : [...left][0]!;
    left.delete(next);
    await load.atFullSpeed(() => (left.size === 1 ? next.kill() : next.stop()));
    next.program = program;
    await next.start();
    if (left.size > 0) {
      controllers.push((await controllerOf(cluster, client)).program);
      await expect(client.admin().changeUpgrade("finish")).rejects.toThrow(
        `runs a release that knows level ${level}: start the new`,
      );
    }
    await load.more();
  }
  return controllers;
}

/** Runs `strata` of one release against brokers of the other: it answers, or says that it cannot. */
async function answers(program: string, brokers: readonly string[], tag: string) {
  const env = {
    STRATALOG_BROKERS: brokers.join(","),
    STRATALOG_REQUEST_TIMEOUT: `${DEADLINES.requestMs}ms`,
  };
  const run = async (input: string, ...args: readonly string[]): Promise<string> => {
    const running = new RunningProgram(process.execPath, [program, ...args], { env });
    running.child.stdin?.end(input);
    const timer = setTimeout(() => running.child.kill("SIGKILL"), DEADLINES.waitMs);
    const { code, stdout, stderr } = await running.finished;
    clearTimeout(timer);
    const isAnswer = code === 0 || stderr.includes("UNSUPPORTED_VERSION");
    return isAnswer ? stdout : `strata ${args.join(" ")} ended with ${code}: ${stderr}`;
  };
  const topic = `cli-${tag}`;
  expect(await run("", "topic", "create", topic, "--partitions", "2")).not.toContain("ended");
  expect(await run("a\nb\n", "produce", topic)).not.toContain("ended");
  for (const reader of [
    ["replay", topic],
    ["consume", topic, "--group", tag, "--from", "start", "--max", "2"],
  ]) {
    expect((await run("", ...reader)).trim().split("\n").toSorted()).toEqual(["a", "b"]);
  }
  for (const command of [
    ["topic", "describe", topic],
    ["topic", "alter", topic, "--set", "retention.ms=60000", "--yes"],
    ["cluster", "status"],
    ["group", "list"],
  ]) {
    expect(await run("", ...command)).not.toContain("ended");
  }
}

/** Runs `step` while each client has two transactions open, of which it then commits only one. */
async function withinTransactions(clients: readonly Stratalog[], step: () => Promise<void>) {
  const topic = "long-transactions";
  await clients[0]!.admin().createTopic({ name: topic, partitions: 2 });
  const rollback = new Error("rollback");
  const committed: string[] = [];
  const writers = clients.flatMap((client) => [client, client]);
  const nest = async (index: number): Promise<void> => {
    if (index === writers.length) return await step();
    await using producer = writers[index]!.producer({ transactionTimeoutMs: TRANSACTION_MS });
    const [before, after, elsewhere] = [`${index}-before`, `${index}-after`, `${index}-elsewhere`];
    try {
      await producer.transaction(async (tx) => {
        await tx.send({ topic, partition: 0, value: before });
        await nest(index + 1);
        await tx.send({ topic, partition: 0, value: after });
        await tx.send({ topic, partition: 1, value: elsewhere });
        if (index % 2 === 1) throw rollback;
      });
      committed.push(before, after, elsewhere);
    } catch (error) {
      if (error !== rollback) throw error;
    }
  };
  await nest(0);
  const stored = await replayAll(clients[0]!, topic);
  expect([...stored.values()].toSorted()).toEqual(committed.toSorted());
}

/** Starts a release on a directory that a newer one has written to. */
async function refuseOld(broker: BrokerProcess, old: string): Promise<void> {
  await broker.stop();
  const { program } = broker;
  broker.program = old;
  await broker.spawn();
  expect(await broker.ended()).not.toBe(0);
  expect(await broker.logTail()).toMatch(/UNSUPPORTED_VERSION.*start that release/s);
  broker.program = program;
  await broker.start();
}

describe.each(OLD)(
  "an upgrade from $version, broker by broker, and the way back",
  ({ old, level }) => {
    it.skipIf(old === "")(
      "lose nothing that either SDK has written, whichever release the controller runs",
      { timeout: DEADLINES.longTestMs },
      async () => {
        await using cluster = await ProcessCluster.create({ brokers: 3 });
        for (const broker of cluster.brokers) broker.program = old;
        await cluster.startAll();
        const client = clientOf(cluster);
        await using released = releasedClient(old, cluster.addresses);
        await answers(STRATA, cluster.addresses, "forth");
        const clients = [client, released];
        await using load = await UpgradeLoad.start(clients, TOPIC);
        const rollTo = (program: string) => roll(cluster, client, { program, level, load });
        const finish = async () => {
          const finished = await load.atFullSpeed(() => client.admin().changeUpgrade("finish"));
          expect(finished.featureLevel).toBe(BUILD_FEATURE_LEVELS.max);
          await load.more();
        };
        expect(await rollTo(STRATA)).toContain(old);
        await answers(old, cluster.addresses, "back");
        expect([...(await rollTo(old)), ...(await rollTo(STRATA))]).toContain(STRATA);
        const upgraded = await client.admin().describeUpgrade();
        expect(upgraded).toMatchObject({ featureLevel: level, isHeld: false });
        await withinTransactions(clients, finish);
        await refuseOld(cluster.broker(2), old);
        await load.more();
        await load.stopAndVerify();
        await settled(cluster);
        const records = await replayAll(client, TOPIC);
        await client.close();
        await Promise.all(cluster.brokers.map((broker) => broker.kill()));
        for (const { plan } of cluster.brokers) {
          expect(await storedRecords(plan, TOPIC)).toEqual(records);
        }
      },
    );

    it.skipIf(old === "")(
      "keep the data of a single broker, and its way back until the upgrade is finished",
      async () => {
        await using cluster = await ProcessCluster.create({ brokers: 1 });
        const broker = cluster.broker(1);
        const client = clientOf(cluster);
        const values: string[] = [];
        for (const program of [old, STRATA, old, STRATA]) {
          broker.program = program;
          await broker.start();
          if (program === STRATA) {
            expect(await client.admin().describeUpgrade()).toMatchObject({ featureLevel: level });
          }
          await client.admin().createTopic({ name: TOPIC, ifNotExists: true });
          const value = `${values.length}`;
          await client.producer().send({ topic: TOPIC, value });
          values.push(value);
          if (values.length < 4) await broker.stop();
        }
        await client.admin().changeUpgrade("finish");
        await expect
          .poll(async () => (await broker.logTail(1_000)).split("\n").map(parseLogLine))
          .toContainEqual(
            expect.objectContaining({ level: "warn", text: expect.stringContaining("has risen") }),
          );
        await refuseOld(broker, old);
        expect([...(await replayAll(client, TOPIC)).values()]).toEqual(values);
        await client.close();
      },
    );
  },
);
