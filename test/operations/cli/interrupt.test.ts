// Commands that are interrupted, or whose reader has ended.
import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";
import { startStrata } from "../../kit/strata/strata-process.ts";

it("a second Ctrl-C ends a command that still has records to store", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const admin = log.admin();
  await admin.createTopic({ name: "clicks", partitions: 1 });
  const brokers = cluster.addresses.join(",");
  const producing = startStrata(["produce", "clicks"], { STRATALOG_BROKERS: brokers });
  producing.child.stdin?.write("one\n");
  const ends = (): Promise<unknown> => admin.listOffsets({ topic: "clicks", at: "latest" });
  await expect.poll(ends).toMatchObject([{ offset: 1n }]);
  await cluster.killBroker(1);
  producing.child.stdin?.write("two\n");
  await producing.says("no broker answered");
  producing.child.kill("SIGINT");
  await new Promise((resolve) => setTimeout(resolve, 100));
  producing.child.kill("SIGINT");
  const timer = setTimeout(() => producing.child.kill("SIGKILL"), 10_000);
  expect(await producing.finished).toMatchObject({ code: 130 });
  clearTimeout(timer);
});

it("Ctrl-C in the middle of a line stores the lines before it, and not the half", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const admin = log.admin();
  await admin.createTopic({ name: "clicks", partitions: 1 });
  const brokers = cluster.addresses.join(",");
  const producing = startStrata(["produce", "clicks"], { STRATALOG_BROKERS: brokers });
  producing.child.stdin?.write("one\ntw");
  const ends = (): Promise<unknown> => admin.listOffsets({ topic: "clicks", at: "latest" });
  await expect.poll(ends).toMatchObject([{ offset: 1n }]);
  producing.child.kill("SIGINT");
  expect(await producing.finished).toMatchObject({ code: 130 });
  expect(await ends()).toMatchObject([{ offset: 1n }]);
});

it("a command goes on when nobody reads what it says", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createTopic({ name: "clicks", partitions: 1 });
  const brokers = cluster.addresses.join(",");
  const producing = startStrata(["produce", "clicks"], { STRATALOG_BROKERS: brokers });
  producing.child.stderr?.destroy();
  producing.child.stdin?.end("one\n");
  expect(await producing.finished).toMatchObject({ code: 0 });
});

it("a group's records that nobody took are not done", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const admin = log.admin();
  await admin.createTopic({ name: "clicks", partitions: 1 });
  const records = Array.from({ length: 500 }, () => ({ partition: 0, value: "x".repeat(1_000) }));
  await log.producer().sendBatch({ topic: "clicks", records });
  const env = { STRATALOG_BROKERS: cluster.addresses.join(",") };
  const args = ["consume", "clicks", "--group", "billing", "--from", "start"];
  const consuming = startStrata(args, env);
  consuming.child.stdout?.destroy();
  expect(await consuming.finished).toMatchObject({ code: 0 });
  const [committed] = (await admin.describeGroup("billing")).offsets;
  expect(committed?.offset ?? 0n).toBeLessThan(2n);
});

it("a command that waits for a topic that is gone says so, and goes on when it comes back", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const admin = log.admin();
  const env = { STRATALOG_BROKERS: cluster.addresses.join(",") };
  const args = ["consume", "clicks", "--group", "billing", "--from", "start", "--max", "1"];
  const consuming = startStrata(args, env);
  await consuming.says("waiting: there is no topic clicks");
  await admin.createTopic({ name: "clicks", partitions: 1 });
  await log.producer().send({ topic: "clicks", value: "one" });
  expect(await consuming.finished).toMatchObject({ code: 0 });
});
