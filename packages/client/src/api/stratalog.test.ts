import { postponeTimers } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { connect } from "./connect.ts";
import { delay, FakeCluster } from "../testing/index.ts";

let cluster: FakeCluster;

beforeEach(async () => {
  cluster = await FakeCluster.start();
});

afterEach(() => cluster.stop());

describe("a client that is closed", () => {
  it("ends the calls that still wait for an answer", async () => {
    onTestFinished(postponeTimers(2_000));
    let isAsked = false;
    const never = (): Promise<never> => {
      isAsked = true;
      return new Promise(() => {});
    };
    cluster.broker(1).extra.set("AdminService", { createTopic: never });
    const log = connect({ brokers: cluster.addresses });
    const call = log.admin().createTopic({ name: "orders" });
    const outcome = call.catch((error: unknown) => error);
    while (!isAsked) await delay(5);
    await log.close();
    expect(await outcome).toMatchObject({ code: "CLOSED" });
  });
});

it("a closed client sends no request to a known leader", async () => {
  cluster.createTopic("orders", 1);
  const log = connect({ brokers: cluster.addresses });
  const admin = log.admin();
  const ends = (): Promise<unknown> => admin.listOffsets({ topic: "orders", at: "latest" });
  expect(await ends()).toMatchObject([{ offset: 0n }]);
  await log.close();
  await expect(ends()).rejects.toMatchObject({ code: "CLOSED" });
});

it("accepts one signal for many simultaneous calls without a warning from Node", async () => {
  cluster.createTopic("orders", 1);
  const warnings: string[] = [];
  const onWarning = ({ message }: Error): number => warnings.push(message);
  process.on("warning", onWarning);
  await using log = connect({ brokers: cluster.addresses });
  const { signal } = new AbortController();
  await Promise.all(
    Array.from({ length: 20 }, () => log.admin().describeTopic("orders", { signal })),
  );
  await delay(10);
  process.off("warning", onWarning);
  expect(warnings).toEqual([]);
});
