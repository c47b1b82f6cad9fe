// Everything that the SDK does, through one fixed port of a cluster whose advertised ports are dead.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  canMakeCertificates,
  makeCertificates,
  pemOf,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";
import { codeOf, grants, PASSWORD, readAll } from "../../kit/clusters/enforced-cluster.ts";
import { relayedBytes, startHiddenCluster } from "../../kit/clusters/hidden-cluster.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { eventually } from "../../kit/waits/eventually.ts";

/** Enough keys and names that every broker leads or coordinates some. */
const NAMES = Array.from({ length: 12 }, (_, at) => `name-${at}`);
const PARTITIONS = 6;

function sendAll(log: Stratalog, topic: string, value?: Buffer) {
  const records = NAMES.map((key) => ({ key, value: value ?? key }));
  return log.producer().sendBatch({ topic, records });
}

function textsOf(records: readonly { text(): string | null }[]) {
  return new Set(records.map((record) => record.text()));
}

describe.runIf(canMakeCertificates("the SDK through one address"))("with TLS and users", () => {
  let directory: string;
  let cluster: ProcessCluster;
  let log: Stratalog;
  let logIn: (user: string) => Stratalog;
  const warnings: string[] = [];

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "stratalog-relay-"));
    makeCertificates(directory);
    cluster = await startHiddenCluster(() => ({
      ...tlsSettings("client", directory, "none"),
      ...tlsSettings("peer", directory, "required"),
      "group.initial.rebalance.delay.ms": 0,
    }));
    const options = {
      brokers: [cluster.broker(1).address],
      tls: { ca: pemOf(directory, "ca.crt") },
    };
    await using first = connect(options);
    await first.access().init({ name: "adm", password: PASSWORD });
    const logger = { warn: (_fields: object, text: string) => void warnings.push(text) };
    logIn = (user) => connect({ ...options, auth: { user, password: PASSWORD }, logger });
    log = logIn("adm");
    await log.access().setMode("enforce");
    await log.admin().createTopic({ name: "orders", partitions: PARTITIONS });
    await sendAll(log, "orders");
  });
  afterAll(async () => {
    await log.close();
    await cluster[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true });
  });

  it("replays what was sent, and says once that it is relayed", async () => {
    expect(textsOf(await readAll(log.replay({ topic: "orders" })))).toEqual(new Set(NAMES));
    expect(warnings.filter((text) => /relay/.test(text))).toHaveLength(1);
  });

  it("runs groups, and keeps their offsets", async () => {
    const read = async (group: string) => {
      const seen = [];
      await using consumer = log.consumer({ group, topics: ["orders"], from: "earliest" });
      for await (const record of consumer) if (seen.push(record) === NAMES.length) break;
      return textsOf(seen);
    };
    for (const texts of await Promise.all(NAMES.map(read))) expect(texts).toEqual(new Set(NAMES));
    expect(await log.admin().listGroups()).toHaveLength(NAMES.length);
    const lags = await log.admin().groupLag(NAMES[0]!);
    expect(lags.reduce((sum, { lag }) => sum + Number(lag), 0)).toBeLessThanOrEqual(1);
  });

  it("runs jobs, and returns their results", async () => {
    await log.admin().createQueue({ name: "mail", partitions: PARTITIONS, keepResultsMs: 60_000 });
    const queue = log.queue({ name: "mail" });
    await using _worker = await queue.work({ handler: (job) => job.text()?.toUpperCase() });
    const results = NAMES.map(async (key) => queue.result(await queue.add({ key, value: key })));
    expect(await Promise.all(results)).toEqual(NAMES.map((name) => name.toUpperCase()));
  });

  it("updates and loads streams", async () => {
    await log.admin().createTopic({ name: "bank", partitions: PARTITIONS, keyIndex: true });
    const fold = (sum: number, { cents }: { cents: number }) => sum + cents;
    const accounts = log.stream({ topic: "bank", initial: () => 0, fold });
    const deposit = (key: string) => accounts.update(key, { decide: () => [{ cents: 5 }] });
    await Promise.all([...NAMES, ...NAMES].map(deposit));
    for (const key of NAMES) expect((await accounts.load(key)).state).toBe(10);
  });

  it("commits and aborts transactions", async () => {
    await log.admin().createTopic({ name: "sales", partitions: PARTITIONS });
    const sell = (transactionalId: string, at: number) =>
      log.producer({ transactionalId }).transaction(async (tx) => {
        const records = NAMES.map((key) => ({ key, value: transactionalId }));
        await tx.sendBatch({ topic: "sales", records });
        if (at % 2 === 1) throw new Error("sold out");
      });
    await Promise.allSettled(NAMES.map(sell));
    const records = await readAll(log.replay({ topic: "sales" }));
    expect(textsOf(records)).toEqual(new Set(NAMES.filter((_, at) => at % 2 === 0)));
    expect(records).toHaveLength((NAMES.length * NAMES.length) / 2);
  });

  it("administers the brokers and partitions that it cannot reach", async () => {
    const admin = log.admin();
    for (const id of [1, 2, 3]) expect((await admin.describeDrain(id)).brokerId).toBe(id);
    await eventually("every partition has a leader that responds", async () => {
      const { partitions } = await admin.describeTopic("orders");
      return new Set(partitions.map(({ leader }) => leader ?? 0)).size === 3;
    });
    await admin.deleteRecords("orders", { before: "latest" });
    expect(await readAll(log.replay({ topic: "orders" }))).toEqual([]);
  });

  it("has the permissions of its own user at every broker", async () => {
    const user = { name: "ann", password: PASSWORD, grants: grants("read topic orders") };
    await log.access().createUser(user);
    await using ann = logIn("ann");
    const sends = NAMES.map((key) => ann.producer().send({ topic: "orders", key, value: key }));
    expect(new Set(await Promise.all(sends.map(codeOf)))).toEqual(new Set(["ACCESS_DENIED"]));
    expect(await codeOf(readAll(ann.replay({ topic: "orders" })))).toBe("OK");
  });
});

it("relays no records where the advertised addresses work", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 3 });
  await using admin = connect({ brokers: [cluster.broker(1).address] });
  await admin.admin().createTopic({ name: "orders", partitions: PARTITIONS });
  const value = Buffer.alloc(10_000);
  for (const broker of cluster.brokers) {
    await using log = connect({ brokers: [broker.address] });
    await sendAll(log, "orders", value);
    await readAll(log.replay({ topic: "orders" }));
  }
  const counts = await Promise.all(cluster.brokers.map((broker) => relayedBytes(broker)));
  // A client also sends a small probe through its entry if a broker is slow to respond directly.
  expect(Math.max(...counts)).toBeLessThan(value.length);
});
