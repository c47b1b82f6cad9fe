// Consumers whose brokers do not answer, from the start or later.
import type { Logger } from "@stratalog/base";
import { silentLogger } from "@stratalog/base";
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { connect } from "../api/connect.ts";
import { delay, FakeOrders, take, useSteppedTime } from "../testing/index.ts";
import type { Stratalog } from "../api/stratalog.ts";

let orders: FakeOrders;
let log: Stratalog;
let warnings: string[];
const logger: Logger = { ...silentLogger, warn: (_, message) => warnings.push(message) };

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  warnings = [];
  log = connect({ brokers: orders.cluster.addresses, requestTimeoutMs: 300, logger });
});

afterEach(async () => {
  await log.close({ timeoutMs: 300 });
  await orders.stop();
});

describe("a consumer that never reached a broker", () => {
  it.each([
    ["a group", { group: "billing", topics: ["orders"] }],
    ["partitions", { assign: [{ topic: "orders", partition: 0, offset: 0 }] }],
  ])("ends its loop and its run with the addresses, for %s", async (_, options) => {
    await orders.cluster.stop();
    const consumer = log.consumer(options);
    const error = {
      code: "BROKER_NOT_AVAILABLE",
      message: expect.stringContaining(orders.cluster.addresses[0] ?? "") as string,
    };
    await expect(take(consumer, 1)).rejects.toMatchObject(error);
    await expect(consumer.run({ handler: () => {} })).rejects.toMatchObject(error);
  });
});

describe("a group's consumer that was connected", () => {
  it("does not take the confirmation of its leave for an outage", async () => {
    const members = [orders.member({}, log), orders.member({}, log)];
    const runs = members.map((member) => member.run({ handler: () => {} }));
    await until(() => members.every(({ assignment }) => assignment.length === 2));
    await members[0]?.close();
    // The client logs a wait once it has lasted for two seconds.
    await delay(2_100);
    await members[1]?.close();
    await Promise.all(runs);
    expect(warnings.filter((line) => line.includes("ended the stream"))).toEqual([]);
  });

  it("waits through an outage, and warns once", async () => {
    await orders.fill(1, 1);
    const consumer = log.consumer({ group: "billing", topics: ["orders"], fromBeginning: true });
    expect(await take(consumer, 1)).toEqual([0]);
    const outcomes: string[] = [];
    const reading = take(consumer, 1).then(
      () => outcomes.push("ended"),
      () => outcomes.push("failed"),
    );
    await orders.cluster.stop();
    const isWaiting = (line: string): boolean => line.startsWith("waiting: no broker answered");
    await until(() => warnings.some(isWaiting));
    await delay(1_000);
    expect(outcomes).toEqual([]);
    const waits = warnings.filter(isWaiting);
    expect(waits).toHaveLength(1);
    expect(waits[0]).toContain(orders.cluster.addresses[0]);
    await consumer.close({ timeoutMs: 300 });
    await reading;
  });
});

describe("a consumer that gets nothing", () => {
  it("logs which topic does not exist", async () => {
    const consumer = log.consumer({ group: "billing", topics: ["oders"] });
    const reading = take(consumer, 1);
    await until(() => warnings.some((line) => line.includes("no topic oders")));
    await consumer.close({ timeoutMs: 300 });
    await reading;
  });

  it("logs which leader's address it cannot reach", async () => {
    const second = orders.cluster.broker(2);
    const consumer = log.consumer({ assign: [{ topic: "orders", partition: 1, offset: 0 }] });
    const reading = take(consumer, 1);
    await second.stop();
    const line = `no response yet from broker 2 at ${second.address}`;
    await until(() => warnings.some((warning) => warning.includes(line)));
    await consumer.close({ timeoutMs: 300 });
    await reading;
  });
});
