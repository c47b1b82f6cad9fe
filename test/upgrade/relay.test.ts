// Relaying makes brokers behind a firewall reachable, so an upgraded cluster has to opt in.
import { connect } from "@stratalog/client";
import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { freePorts } from "../kit/clusters/free-ports.ts";
import { createAt, relayedBytes } from "../kit/clusters/hidden-cluster.ts";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { start } from "../kit/faults/broker-faults.ts";
import { releasedProgram } from "../kit/repository/releases.ts";
import { eventually } from "../kit/waits/eventually.ts";

const OLD = releasedProgram("0.5.0", "relaying in an upgraded cluster");

it.runIf(OLD)("an upgraded cluster relays after its opt-in, and the SDK says how", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 3 });
  const current = cluster.broker(1).program;
  const restartAll = async (program: string, settings = {}): Promise<void> => {
    await Promise.all(cluster.brokers.map((broker) => broker.stop()));
    for (const broker of cluster.brokers) {
      broker.program = program;
      Object.assign(broker.plan.settings, settings);
    }
    await start(...cluster.brokers);
  };
  const brokers = [cluster.broker(1).address];
  /** Resolves with "stored", or with the error and all that the client has logged. */
  const send = async (deliveryTimeoutMs: number): Promise<string> => {
    const lines: string[] = [];
    await using log = connect({ brokers, logger: { warn: (_fields, text) => lines.push(text) } });
    return await log
      .producer({ deliveryTimeoutMs })
      .send({ topic: "orders", value: "paid" })
      .then(
        () => "stored",
        (error) => [error.message, ...lines].join("\n"),
      );
  };
  for (const broker of cluster.brokers) broker.program = OLD!;
  await cluster.startAll();
  await using log = connect({ brokers });
  await createAt(log, "orders", 2);
  const [deadPort] = await freePorts(1);
  Object.assign(cluster.broker(2).plan.settings, { "listeners.client.advertised.port": deadPort });
  await restartAll(OLD!);
  expect(await send(4_000)).toMatch(/0\.6\.0/);

  await restartAll(current);
  expect(await send(4_000)).toMatch(/listeners.client.relay to true.*cluster upgrade finish/);
  await eventually("the level is raised", async () => {
    const upgrade = await log
      .admin()
      .changeUpgrade("finish")
      .catch(() => undefined);
    return upgrade?.featureLevel === BUILD_FEATURE_LEVELS.max;
  });
  expect(await send(4_000)).toMatch(/set listeners.client.relay to true on every broker/);
  expect(await relayedBytes(cluster.broker(1))).toBe(0);

  await restartAll(current, { "listeners.client.relay": "true" });
  expect(await send(60_000)).toBe("stored");
});
