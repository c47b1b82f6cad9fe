// Commands that are interrupted, or whose reader has ended.
import { DEADLINES } from "@stratalog/base/testing";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";
import { startStrata } from "../../kit/strata/strata-process.ts";

const environmentFor = ({ addresses }: TestCluster) => ({
  STRATALOG_BROKERS: addresses.join(","),
  STRATALOG_REQUEST_TIMEOUT: `${DEADLINES.requestMs}ms`,
});

it("a second Ctrl-C ends a command that still has records to store", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect({ requestTimeoutMs: DEADLINES.requestMs });
  const admin = log.admin();
  await admin.createTopic({ name: "clicks", partitions: 1 });
  const producing = startStrata(["produce", "clicks"], environmentFor(cluster));
  producing.child.stdin?.write("one\n");
  const ends = (): Promise<unknown> => admin.listOffsets({ topic: "clicks", at: "latest" });
  await expect.poll(ends).toMatchObject([{ offset: 1n }]);
  await cluster.killBroker(1);
  producing.child.stdin?.write("two\n");
  await producing.says("no broker answered");
  // Two signals can arrive as one at a busy process, so they go on until it has had a second.
  const pressing = setInterval(() => producing.child.kill("SIGINT"), 100);
  await producing.says("stored for certain").finally(() => clearInterval(pressing));
  expect(await producing.finished).toMatchObject({ code: 130 });
});

it("Ctrl-C in the middle of a line stores the lines before it, and not the half", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect({ requestTimeoutMs: DEADLINES.requestMs });
  const admin = log.admin();
  await admin.createTopic({ name: "clicks", partitions: 1 });
  const producing = startStrata(["produce", "clicks"], environmentFor(cluster));
  producing.child.stdin?.write("one\ntw");
  const ends = (): Promise<unknown> => admin.listOffsets({ topic: "clicks", at: "latest" });
  await expect.poll(ends).toMatchObject([{ offset: 1n }]);
  producing.child.kill("SIGINT");
  expect(await producing.finished).toMatchObject({ code: 130 });
  expect(await ends()).toMatchObject([{ offset: 1n }]);
});

it("a command goes on when nobody reads what it says", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect({ requestTimeoutMs: DEADLINES.requestMs });
  await log.admin().createTopic({ name: "clicks", partitions: 1 });
  const producing = startStrata(["produce", "clicks"], environmentFor(cluster));
  producing.child.stderr?.destroy();
  producing.child.stdin?.end("one\n");
  expect(await producing.finished).toMatchObject({ code: 0 });
});

it("a group's records that nobody took are not done", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect({ requestTimeoutMs: DEADLINES.requestMs });
  const admin = log.admin();
  await admin.createTopic({ name: "clicks", partitions: 1 });
  const records = Array.from({ length: 500 }, () => ({ partition: 0, value: "x".repeat(1_000) }));
  await log.producer().sendBatch({ topic: "clicks", records });
  const args = ["consume", "clicks", "--group", "billing", "--from", "start"];
  const consuming = startStrata(args, environmentFor(cluster));
  consuming.child.stdout?.destroy();
  expect(await consuming.finished).toMatchObject({ code: 0 });
  const [committed] = (await admin.describeGroup("billing")).offsets;
  expect(committed?.offset ?? 0n).toBeLessThan(2n);
});

it("a command that waits for a topic that is gone says so, and goes on when it comes back", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect({ requestTimeoutMs: DEADLINES.requestMs });
  const admin = log.admin();
  const args = ["consume", "clicks", "--group", "billing", "--from", "start", "--max", "1"];
  const consuming = startStrata(args, environmentFor(cluster));
  await consuming.says("waiting: there is no topic clicks");
  await admin.createTopic({ name: "clicks", partitions: 1 });
  await log.producer().send({ topic: "clicks", value: "one" });
  expect(await consuming.finished).toMatchObject({ code: 0 });
});
