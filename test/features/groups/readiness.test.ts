// `consumer.status` and the guide's readiness probe, with broker processes that are killed.
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { silentLogger } from "@stratalog/base";
import { type Consumer, connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { readinessServer } from "../../../examples/readiness-probe.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { eventually } from "../../kit/waits/eventually.ts";

it("the status follows a cluster that is killed and restarted", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 3 });
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  const topic = "orders";
  await log.admin().createTopic({ name: topic, partitions: 1, replicationFactor: 3 });
  const member = log.consumer({ group: "billing", topics: [topic] });
  const fixed = log.consumer({ assign: [{ topic, partition: 0, offset: "earliest" }] });
  const paused = log.consumer({ group: "audit", topics: [topic] });
  const idle = log.consumer({ group: "idle", topics: ["not-yet"] });
  const consumers = [member, fixed, paused, idle];
  const states = () => consumers.map(({ status }) => status.state).join(" ");
  const reach = (wanted: string) => eventually(states, () => states() === wanted);

  await using server = readinessServer(member).listen(0, "127.0.0.1");
  await once(server, "listening");
  const probe = async (): Promise<string> => {
    const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    return `${response.status} ${await response.text()}`;
  };
  expect(await probe()).toBe("503 connecting");

  const handled: Consumer[] = [];
  paused.pause();
  const runs = consumers.map((each) => each.run({ handler: () => void handled.push(each) }));
  await reach("running running paused running");
  expect(await probe()).toBe("200 running");

  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  await reach("disconnected disconnected disconnected disconnected");
  expect(await probe()).toMatch(/^503 disconnected: ./);
  expect(fixed.status.error).toMatchObject({ retriable: true });

  await cluster.startAll();
  await reach("running running paused running");
  expect(await probe()).toBe("200 running");
  await log.producer().send({ topic, value: "a" });
  await eventually("both readers have the record", () => handled.length === 2);
  expect(handled.includes(paused)).toBe(false);

  await Promise.all([...consumers.map((each) => each.close()), ...runs]);
  expect(states()).toBe("closed closed closed closed");
  expect(await probe()).toBe("503 closed");
});
