import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pathToFileURL } from "node:url";
import { silentLogger } from "@stratalog/base";
import { loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { connect, MemorySnapshotStore, type Stratalog } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { strata as spawnStrata } from "../../kit/strata/strata-process.ts";
import { COMMAND_POLL_MS } from "../../kit/waits/eventually.ts";

const SELDOM = { interval: COMMAND_POLL_MS };
const MAIL_SETTINGS = {
  unique: "key",
  rate: { max: 10, perMs: 100 },
  maxRunning: 3,
  keepDeadMs: 60_000,
} as const;
const ARCHIVED = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
const TOPICS = {
  orders: { ...ARCHIVED, "message.id.window.ms": "0" },
  payments: { ...ARCHIVED, "message.id.window.ms": "3600000" },
  prices: { ...ARCHIVED, "cleanup.policy": "compact" },
  carts: { ...ARCHIVED, "index.keys": "true", "message.id.window.ms": "3600000" },
  mail: ARCHIVED,
  scratch: {},
};
const KEPT = ["orders", "payments", "prices", "carts", "mail"];

async function temporaryFolder(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "stratalog-restore-"));
  onTestFinished(() => rm(path, { recursive: true, force: true }));
  return path;
}

/** Runs a command, and rejects with its messages if it fails. */
async function strata(...args: readonly string[]) {
  const finished = await runStrata(args.join(" "), {});
  if (finished.code !== 0) throw new Error(finished.stderr);
  return finished;
}

async function start(directory: string, url: string, ...settings: readonly string[]) {
  const ports = ["client", "peer", "kafka", "http"].map((name) => `listeners.${name}.port=0`);
  const small = ["wal.file.bytes=1048576", "disk.reserve.bytes=0", "groups.topic.num.partitions=2"];
  const flags = [
    "node.id=1",
    `data.dir=${directory}`,
    `remote.storage.url=${url}`,
    "remote.storage.default=false",
    "remote.backup.retention.ms=0",
    ...ports,
    ...small,
    ...settings,
  ];
  const config = loadBrokerConfig({ flags });
  const onFatal = (reason: string, cause: unknown) => {
    throw new Error(reason, { cause });
  };
  const broker = await startBroker(
    nodeEnvironment(config, { logger: silentLogger, onFatal }),
    config,
  );
  await broker.ready;
  const address = `127.0.0.1:${broker.ports.client}`;
  const log = connect({ brokers: [address] });
  const stop = async () => {
    await log.close();
    await broker.stop();
  };
  return { log, address, [Symbol.asyncDispose]: stop };
}

async function recordsOf(log: Stratalog, topic: string): Promise<readonly string[]> {
  const lines: string[] = [];
  for await (const record of log.replay({ topic })) {
    lines.push(`${record.offset} ${record.keyText()} ${record.value && record.text()}`);
  }
  return lines;
}

function contentOf(log: Stratalog) {
  return Promise.all(KEPT.map((topic) => recordsOf(log, topic)));
}

async function archived(log: Stratalog, topic: string): Promise<void> {
  const pending = async () => (await log.admin().describeTopicArchive(topic))[0]?.pendingBytes;
  await expect.poll(pending).toBe(0);
}

test("a record counts as waiting from its acknowledgement on", async () => {
  const [store, directory] = await Promise.all([1, 2].map(temporaryFolder));
  await using broker = await start(directory!, pathToFileURL(store!).href);
  const config = { ...ARCHIVED, "remote.log.copy.disable": "true" };
  await broker.log.admin().createTopic({ name: "orders", partitions: 5, config });
  await using producer = broker.log.producer();
  const describe = () => broker.log.admin().describeTopicArchive("orders");
  await expect
    .poll(async () => (await describe()).map((one) => one.isPaused))
    .toEqual(Array(5).fill(true));
  for (let partition = 0; partition < 5; partition++) {
    await producer.send({ topic: "orders", partition, value: "new" });
    expect((await describe())[partition]?.pendingBytes).toBeGreaterThan(0);
  }
});

test.each(["restore", "recover"])(
  "positions from before `cluster %s` are not trusted",
  async (how) => {
    const [bucket, first, second] = await Promise.all([1, 2, 3].map(temporaryFolder));
    const url = pathToFileURL(bucket).href;
    const topic = "mail";
    const view = {
      topic,
      name: topic,
      fold: (count = 0) => count + 1,
      store: new MemorySnapshotStore(),
    };
    const restore = (...flags) => strata("cluster", "restore", "--from", url, second, ...flags);
    let job, cursor, formerId;
    {
      await using lost = await start(first, url);
      await lost.log.admin().createTopic({ name: topic, partitions: 1, config: ARCHIVED });
      await lost.log.admin().createQueue({ name: topic });
      job = await lost.log.queue({ name: topic }).add({ key: "ann", value: "hello" });
      cursor = await lost.log.replay({ topic, from: "latest" }).start();
      formerId = (await lost.log.admin().describeCluster()).clusterId;
      await lost.log.materialize(view);
      await lost.log.materialize({ ...view, name: "late" });
      await archived(lost.log, topic);
      await expect.poll(async () => (await restore()).stdout, SELDOM).toMatch(/mail\/0\s+0 to 0/);
    }
    if (how === "restore") await restore("--execute");
    else await strata("cluster", "recover", first, "--from", url, "--new-id", "--execute");

    await using broker = await start(how === "restore" ? second : first, url);
    const { log } = broker;
    expect(job.origin).toContain((await log.admin().describeTopic(topic)).topicId);
    expect(job.origin).not.toContain((await log.admin().describeCluster()).clusterId);
    const undelete = (at) =>
      strata("topic", "restore", "gone", "--at", at, "--from", url, "--brokers", broker.address);
    for (const at of ["-1h", "-0s"])
      await expect
        .poll(() => undelete(at).catch(String), SELDOM)
        .toContain(`add --cluster-id ${formerId}`);
    const rebuilt = await log.materialize(view);
    expect([rebuilt.resumedKeys, rebuilt.get("ann")]).toEqual([0, 1]);
    expect((await log.materialize(view)).resumedKeys).toBe(1);
    const refuses = (call, subcode) => expect(call).rejects.toMatchObject({ details: { subcode } });
    await refuses(log.replay({ topic, from: { cursor } }).start(), "cursor-of-other-topic");
    await refuses(rebuilt.waitFor(job), "other-origin");
    await refuses(log.queue({ name: topic }).cancel(job), "other-origin");
    expect(await log.queue({ name: topic }).cancel(job.address)).toBe("cancelled");
    const replay = strata("replay", topic, "--from", cursor, "--brokers", broker.address);
    await expect(replay).rejects.toThrow("start without the cursor");

    await log.admin().deleteQueue(topic);
    await log.admin().deleteRecords(topic, { before: "latest" });
    await refuses(log.materialize({ ...view, name: "late" }), "snapshot-mismatch");
    const accepted = await log.materialize({ ...view, name: "late", acceptSnapshot: true });
    expect(accepted.get("ann")).toBe(1);
  },
);

async function fill(log: Stratalog): Promise<void> {
  for (const [name, config] of Object.entries(TOPICS)) {
    await log.admin().createTopic({ name, partitions: 1, config });
  }
  await log.admin().createQueue({ name: "mail", ...MAIL_SETTINGS });
  await log.access().createUser({ name: "ada" });
  await using producer = log.producer();
  for (const topic of ["orders", "prices", "scratch"]) {
    await producer.send({ topic, key: "k", value: "first" });
  }
  const both = (value: string, ending: () => void) =>
    producer.transaction(async (tx) => {
      for (const topic of ["orders", "prices"]) await tx.send({ topic, key: value, value });
      ending();
    });
  const abort = () => expect.unreachable("on purpose");
  await expect(both("aborted", abort)).rejects.toThrow("on purpose");
  await both("committed", () => {});
  await producer.send({ topic: "prices", key: "k", value: null });
  await producer.send({ topic: "payments", value: "paid", id: "payment-1" });
  await using carts = log.stream({ topic: "carts" });
  await carts.append("cart-1", ["opened"], { id: "event-1" });
  const queue = log.queue({ name: "mail" });
  await queue.add({ value: "done" });
  await queue.add({ value: "delayed", delayMs: 3_600_000 });
  const handled = Promise.withResolvers<void>();
  const worker = await queue.work({ handler: () => handled.resolve() });
  await handled.promise;
  await worker.close();
  await queue.add({ value: "waiting" });
  await log.admin().commitOffsets("billing", [
    { topic: "orders", partition: 0, offset: 1n },
    { topic: "scratch", partition: 0, offset: 1n },
  ]);
}

test("a cluster comes back from its archive: beside itself, for good, and once more", async () => {
  const [store, first, second, third] = await Promise.all([1, 2, 3, 4].map(temporaryFolder));
  const url = pathToFileURL(store!).href;
  const restore = (...args: readonly string[]) =>
    strata("cluster", "restore", "--from", url, ...args);
  const objects = (clusterId: string) => readdir(join(store!, clusterId), { recursive: true });

  const original = await start(first!, url);
  await fill(original.log);
  const content = await contentOf(original.log);
  await Promise.all(KEPT.map((topic) => archived(original.log, topic)));
  // Backups that are taken from now on have all of it.
  const filledMs = Date.now();
  await original.log
    .admin()
    .commitOffsets("billing", [{ topic: "prices", partition: 0, offset: 1n }]);
  await original.log.admin().createTopic({ name: "last", partitions: 1 });
  await expect
    .poll(async () => {
      const { emptyTopics, groups } = JSON.parse((await restore(second!, "--json")).stdout);
      return emptyTopics.includes("last") && groups.some((one) => one.backupAtMs >= filledMs);
    }, SELDOM)
    .toBe(true);
  expect(await readdir(second!)).toEqual([]);

  await expect(strata("cluster", "restore", "--from", "./history", second!)).rejects.toThrow(
    "file:///path for a directory",
  );
  await expect(restore(second!, "--execute", "--resume", "billing")).rejects.toThrow(
    /lost output in last, scratch is not written again by queue mail\./,
  );
  expect(await readdir(second!)).toEqual([]);
  const { stdout, stderr } = await restore(second!, "--json", "--execute", "--resume", "*");
  const { formerClusterId, clusterId, partitions } = JSON.parse(stdout);
  expect(stderr).toContain("are restored empty: last, scratch");
  expect(stderr).toContain("may be incomplete");
  const downloaded = partitions.filter((one) => one.downloadBytes > 0).map((one) => one.topic);
  expect(downloaded).toEqual(["carts", "payments", "prices"]);
  {
    await using rehearsal = await start(second!, url);
    const { log } = rehearsal;
    expect(await contentOf(log)).toEqual(content);
    expect((await log.access().listUsers()).map(({ name }) => name)).toContain("ada");
    const lags = await log.admin().groupLag("billing");
    expect(Object.fromEntries(lags.map((one) => [one.topic, one.committed]))).toEqual({
      orders: 1n,
      prices: 1n,
      scratch: 0n,
    });
    await expect
      .poll(() => log.queue({ name: "mail" }).counts())
      .toMatchObject({ waiting: 1, delayed: 1 });
    expect(await log.queue({ name: "mail" }).settings()).toMatchObject(MAIL_SETTINGS);
    await using producer = log.producer();
    await using carts = log.stream({ topic: "carts" });
    await producer.send({ topic: "payments", value: "paid", id: "payment-1" });
    await carts.append("cart-1", ["opened"], { id: "event-1" });
    expect(await contentOf(log)).toEqual(content);
    expect((await carts.read("cart-1")).events).toHaveLength(1);

    const before = await objects(formerClusterId);
    const ofRecords = (names: readonly string[]) =>
      names.filter((name) => !name.startsWith("backup"));
    await log.admin().deleteRecords("orders", { before: "latest" });
    await producer.send({ topic: "orders", key: "k", value: "rehearsed" });
    await producer.send({ topic: "prices", key: "k", value: "rehearsed" });
    await Promise.all(["orders", "prices"].map((topic) => archived(log, topic)));
    expect(ofRecords(await objects(formerClusterId))).toEqual(ofRecords(before));
    expect(await contentOf(original.log)).toEqual(content);
    await original[Symbol.asyncDispose]();

    const taken = await strata("cluster", "take-over", "--yes", "--brokers", rehearsal.address);
    expect(taken.stdout).toContain(formerClusterId);
    const recordObjects = async () =>
      (await objects(formerClusterId)).filter((name) => /\/0\/0/.test(name));
    const count = before.filter((name) => /\/0\/0/.test(name)).length;
    await expect.poll(async () => (await recordObjects()).length).toBeLessThan(count);
    content.splice(0, Infinity, ...(await contentOf(log)));
  }

  await expect(restore(third!)).rejects.toThrow(new RegExp(`several clusters[^]*${clusterId}`));
  await restore(third!, "--cluster-id", clusterId, "--take-over", "--execute", "--resume", "*");
  await using again = await start(third!, url);
  expect(await contentOf(again.log)).toEqual(content);
});

test("an earlier state of the metadata does not bring a removed user back", async () => {
  const [store, first, second] = await Promise.all([1, 2, 3].map(temporaryFolder));
  const url = pathToFileURL(store!).href;
  const restore = (rest = "") =>
    runStrata(`cluster restore --from ${url} ${second} ${rest}`.trim(), {});
  let at: string;
  {
    await using original = await start(first!, url);
    const [admin, access] = [original.log.admin(), original.log.access()];
    const backUp = async (name: string) => {
      await admin.createTopic({ name, partitions: 1, config: ARCHIVED });
      await expect.poll(async () => (await restore()).stdout, SELDOM).toContain(name);
    };
    await access.createUser({ name: "left", password: "a long enough password" });
    await backUp("earlier");
    at = new Date().toISOString();
    await access.deleteUser("left");
    await access.createUser({ name: "joined", password: "a long enough password" });
    await backUp("later");
  }
  expect(await restore(`--metadata-at ${at} --execute`)).toMatchObject({ code: 0 });
  await using restored = await start(second!, url);
  expect((await restored.log.admin().listTopics()).map(({ name }) => name)).toEqual(["earlier"]);
  const names = (await restored.log.access().listUsers()).map(({ name }) => name);
  expect(names.filter((name) => ["left", "joined"].includes(name))).toEqual(["joined"]);
});

async function atTerminal<T>(typed: string, action: () => Promise<T>): Promise<T> {
  const input = Object.assign(Readable.from([typed]), { isTTY: true });
  using _ = vi.spyOn(process, "stdin", "get").mockReturnValue(input as typeof process.stdin);
  const { isTTY } = process.stderr;
  process.stderr.isTTY = true;
  return await action().finally(() => (process.stderr.isTTY = isTTY));
}

test("a take-over is refused while the original runs, and asks first once it has stopped", async () => {
  const [store, home, second, third] = await Promise.all([1, 2, 3, 4].map(temporaryFolder));
  const url = pathToFileURL(store!).href;
  const run = (line: string) => runStrata(line, { XDG_CONFIG_HOME: home! });
  await using original = await startTestCluster({ settings: { "remote.storage.url": url } });
  await using log = original.connect();
  const { clusterId } = await log.admin().describeCluster();
  const config = { ...ARCHIVED, "index.keys": "true", "erasure.ms": "60000" };
  await log.admin().createTopic({ name: "carts", partitions: 1, config });
  await log.producer().send({ topic: "carts", key: "k", value: "kept" });
  await archived(log, "carts");
  await run(`profile add production --brokers ${original.addresses[0]}`);
  expect((await run("topic alter carts --set retention.ms=30 --dry-run")).stderr).toContain(
    "the backup will not keep them, because the topic has erasure",
  );
  const restore = (rest: string) =>
    run(`cluster restore --from ${url} --cluster-id ${clusterId} ${rest}`);
  await expect.poll(async () => (await restore(third!)).stdout, SELDOM).toMatch(/carts\/0 +0 to /);
  const refused = { stderr: expect.stringContaining(`cluster ${clusterId} is running`) };
  expect(await restore(`${third} --take-over --execute`)).toMatchObject(refused);
  expect(await readdir(third!)).toEqual([]);
  await restore(`${second} --execute`);
  await using practice = await start(second!, url);
  await run(`profile add practice --brokers ${practice.address}`);
  expect(await run("cluster take-over --profile practice --yes")).toMatchObject(refused);
  expect(await run("archive verify --deep --profile production")).toMatchObject({ code: 0 });

  // Only a base, which begins before the take-over, makes the original's objects obsolete.
  const names = async () => (await readdir(store!, { recursive: true })).join();
  await expect.poll(names).toMatch(/\/whole\/[^,]+\/0/);
  await original.stopBroker(1);
  const takeOver = () => run("cluster take-over --profile practice");
  const stderr = expect.stringContaining(`deletes the backup of cluster ${clusterId}`);
  expect(await atTerminal("n\n", takeOver)).toMatchObject({ code: 2, stderr });
  expect(await takeOver()).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("confirm with --yes"),
  });
  expect(await run("cluster take-over --profile practice --yes")).toMatchObject({
    code: 0,
    stderr,
  });

  // The original was only stopped, and repairs its backup as the manual says.
  const ofOriginal = () => readdir(join(store!, clusterId), { recursive: true });
  await expect.poll(async () => (await ofOriginal()).join()).not.toMatch(/\/0\/0/);
  await practice[Symbol.asyncDispose]();
  await original.startBroker(1);
  const verify = () => run("archive verify --deep --profile production");
  await expect.poll(async () => (await verify()).stdout, SELDOM).toContain("topic alter carts");
  for (const [line] of (await verify()).stdout.matchAll(/topic alter .*/g)) {
    expect(await run(`${line} --profile production --yes`)).toMatchObject({ code: 0 });
  }
  await expect.poll(async () => (await restore(third!)).stdout, SELDOM).toMatch(/carts\/0 +0 to /);
  await expect.poll(verify, SELDOM).toMatchObject({ code: 0 });
});

test("only a test cluster, or one that ignores it, forms beside the backup of a lost one", async () => {
  const [store, first, second, third, dev] = await Promise.all(
    [1, 2, 3, 4, 5].map(temporaryFolder),
  );
  const url = pathToFileURL(store!).href;
  const restore = () =>
    strata("cluster", "restore", "--from", url, third!).then(({ stdout }) => stdout, String);
  let lostId: string;
  {
    await using lost = await start(first!, url);
    lostId = (await lost.log.admin().describeCluster()).clusterId;
    await lost.log.admin().createTopic({ name: "orders", partitions: 1, config: ARCHIVED });
    await lost.log.producer().send({ topic: "orders", value: "paid" });
    await archived(lost.log, "orders");
    await expect.poll(restore, SELDOM).toContain("orders/0");
  }
  const refused = await spawnStrata(["dev", "--brokers", "1", "--data", dev!, "--archive", store!]);
  expect(refused.stderr).toContain(`another cluster (${lostId}), and the data directory is empty`);
  expect(refused.code).not.toBe(0);
  await using empty = await start(second!, url, `remote.storage.ignored.clusters=${lostId}`);
  await expect.poll(restore, SELDOM).toContain(", empty");
  await empty.log.admin().createTopic({ name: "orders", partitions: 1, config: ARCHIVED });
  await expect.poll(restore, SELDOM).toContain("1 topic (orders), no records");
  expect(await restore()).toMatch(new RegExp(`${lostId}.*\\(orders\\), \\d+ B of records`));
  await using forTests = await startTestCluster({ archive: store! });
  expect(forTests.brokerIds).toEqual([1]);
});
