// The import, with the Kafka port of a second cluster as its source.
import { silentLogger } from "@stratalog/base";
import { loadBrokerConfig } from "@stratalog/broker";
import type { Stratalog } from "@stratalog/client";
import { finishKafkaImport, planKafkaImport, runKafkaImport } from "@stratalog/kafka-import";
import { BatchBuilder, patchBaseOffset } from "@stratalog/record-batch";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { createProgram } from "../../../packages/cli/src/program.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const settings = { "groups.topic.num.partitions": 1, "group.initial.rebalance.delay.ms": 0 };
let source: TestCluster;
let target: TestCluster;
let old: Stratalog;
let log: Stratalog;

beforeAll(async () => {
  const start = () => startTestCluster({ brokers: 3, settings });
  [source, target] = await Promise.all([start(), start()]);
  old = source.connect({ logger: silentLogger });
  log = target.connect({ logger: silentLogger });
});

afterAll(async () => {
  await Promise.all([old.close(), log.close()]);
  await Promise.all([source.stop(), target.stop()]);
});

function importOf(topic: string, more = {}) {
  const notes: string[] = [];
  const options = { source: { brokers: source.kafkaAddresses }, client: log, topics: [topic] };
  const quick = { roundMs: 50, stillMs: 0, signal: new AbortController().signal };
  return { ...options, ...quick, notes, note: (text: string) => notes.push(text), ...more };
}

function strata(line: string) {
  const [STRATALOG_BROKERS, STRATALOG_FROM] = [target.addresses, source.kafkaAddresses].map(String);
  return runStrata(line, { STRATALOG_BROKERS, STRATALOG_FROM });
}

async function send(topic: string, count: number, partition = 0): Promise<void> {
  await using producer = old.producer({ compression: "gzip" });
  const records = Array.from({ length: count }, (_, at) => {
    return { key: `k${at}`, value: `value ${at}`.repeat(9), headers: { at: `${at}` }, partition };
  });
  await Promise.all(records.map((record) => producer.send({ topic, ...record })));
}

async function transact(topic: string, end: "commit" | "abort"): Promise<void> {
  // Six brokers share this process, and a busy machine can pause it beyond the default timeout.
  await using producer = old.producer({ transactionalId: topic, transactionTimeoutMs: 60_000 });
  const ended = producer.transaction(async (tx) => {
    await tx.send({ topic, partition: 0, value: end });
    if (end === "abort") throw new Error("on purpose");
  });
  await (end === "abort" ? expect(ended).rejects.toThrow("on purpose") : ended);
}

function batchAt(offset: number): Uint8Array {
  const builder = new BatchBuilder();
  builder.append({ key: Buffer.from("k"), value: Buffer.from(`at ${offset}`), timestampMs: 1 });
  const batch = builder.build();
  patchBaseOffset(batch, 0, offset);
  return batch;
}

/** Starts, ends and records. */
async function contents(client: Stratalog, topic: string): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const at of ["earliest", "latest"] as const) {
    const offsets = await client.admin().listOffsets({ topic, at });
    lines.push(`${at} ${offsets.map(({ offset }) => offset).join(" ")}`);
  }
  for await (const record of client.replay({ topic })) {
    const { partition, position, timestamp, key, value, headers } = record;
    const fields = [key, value, ...headers.flatMap((header) => [header.key, header.value])];
    const texts = fields.map((field) => field && Buffer.from(field).toString());
    lines.push(JSON.stringify([partition, position, timestamp, ...texts]));
  }
  return lines.toSorted();
}

async function expectSame(topic: string): Promise<void> {
  expect(await contents(log, topic)).toEqual(await contents(old, topic));
}

async function endsIn(client: Stratalog, topic: string): Promise<string> {
  const { partitions } = await client.admin().describeTopic(topic);
  const lookup = { topic, partitions: partitions.map(({ partition }) => partition) };
  const ends = await client.admin().listOffsets({ ...lookup, at: "latest" });
  return ends.map(({ offset }) => offset).join(" ");
}

function caughtUp(topic: string): Promise<void> {
  return eventually(`${topic} is copied`, async () => {
    return (await endsIn(log, topic).catch(() => "")) === (await endsIn(old, topic));
  });
}

it("plan, run and finish move a topic with its offsets, settings and group", async () => {
  const topic = "orders";
  const config = { "retention.ms": "86400000", "compression.type": "lz4" };
  await old.admin().createTopic({ name: topic, partitions: 3, config });
  await Promise.all([send(topic, 20), send(topic, 5, 1)]);
  await old.admin().deleteRecords(topic, { before: { offset: 7 }, partitions: [0] });
  await old.admin().deleteRecords(topic, { before: "latest", partitions: [1] });
  for (const end of ["abort", "commit", "abort"] as const) await transact(topic, end);
  const offsets = [{ topic, partition: 0, offset: 12n, metadata: "mine" }];
  await old.admin().commitOffsets("billing", offsets);

  const plan = await strata("import kafka plan *");
  expect(plan.stdout).toContain("1 topic, 3 partitions");
  expect(plan.stdout).toMatch(/orders +3 +16 .* delete +recent +new/);
  expect(plan.stdout).toMatch(/compression.type=lz4: no effect[^]*retention restarts[^]*billing/);
  expect(await log.admin().listTopics()).toEqual([]);

  expect((await strata("import kafka run --topics ord*")).stdout).toContain("of 1 topic");
  await expectSame(topic);
  await send(topic, 2, 2);
  const finished = await strata("import kafka finish orders --still 0s --json");
  expect(JSON.parse(finished.stdout).topics).toMatchObject([{ name: topic, recordCount: 16 }]);
  await expectSame(topic);
  expect((await log.admin().describeGroup("billing")).offsets).toMatchObject(offsets);
  const described = await log.admin().describeTopic(topic);
  expect(described.config).toContainEqual({
    name: "retention.ms",
    value: "86400000",
    source: "topic",
  });
  await using producer = log.producer();
  expect((await producer.send({ topic, partition: 0, value: "new" })).offset).toBe(23n);

  await log.admin().commitOffsets("billing", [{ topic, partition: 0, offset: 24n }]);
  expect((await strata("import kafka finish orders")).stderr).toContain("was already open");
  expect((await log.admin().describeGroup("billing")).offsets).toMatchObject([{ offset: 24n }]);
  expect(await strata("import kafka run orders")).toMatchObject({ code: 6 });
  expect(await strata("import kafka plan orders")).toMatchObject({ code: 6 });
  await send(topic, 1, 2);
  expect((await strata("import kafka finish orders")).stderr).toContain("ends below its source");
});

it("a wrong command line, or a wrong address, says so and creates nothing", async () => {
  expect(await strata("import kafka run")).toMatchObject({ code: 2 });
  expect(await strata("import kafka run ordres")).toMatchObject({ code: 3 });
  expect((await old.admin().listTopics()).map(({ name }) => name)).not.toContain("ordres");
  expect(await strata(`import kafka run x --from ${source.addresses[0]}`)).toMatchObject({
    code: 4,
  });
  const intoItself = await strata(`import kafka run * --brokers ${source.addresses[0]}`);
  expect(intoItself.stderr).toContain("are the same cluster");
  const { stderr } = await strata("import kafka run x --from-user me");
  expect(stderr).toContain("STRATALOG_FROM_PASSWORD");
});

it("a broker takes none of the source's variables for a setting", () => {
  const names = createProgram({})
    .commands.filter((command) => command.name() === "import")
    .flatMap(({ commands: [kafka] }) => kafka.commands.flatMap(({ options }) => options))
    .flatMap(({ envVar }) => envVar ?? []);
  expect(names).toContain("STRATALOG_FROM_TLS_CA");
  const variables = [...names, "STRATALOG_FROM_PASSWORD"].map((name) => [name, "x"]);
  const sources = {
    environment: Object.fromEntries(variables),
    flags: ["node.id=1", "data.dir=d"],
  };
  expect(loadBrokerConfig(sources).nodeId).toBe(1);
});

it("two followers take new records, partitions and topics, while leaders die on both sides", async () => {
  await old.admin().createTopic({ name: "live-1", partitions: 3 });
  const stop = new AbortController();
  const follow = () => runKafkaImport(importOf("live-*", { follows: true, signal: stop.signal }));
  const followers = Promise.all([follow(), follow()]);
  for (const cluster of [source, target]) {
    await caughtUp("live-1");
    const sending = Promise.all([0, 1, 2].map((partition) => send("live-1", 50, partition)));
    await cluster.killBroker(1);
    await sending;
    await caughtUp("live-1");
    await cluster.startBroker(1);
  }
  await old.admin().addPartitions("live-1", 4);
  await old.admin().createTopic({ name: "live-2", partitions: 1 });
  await Promise.all([send("live-1", 3, 3), send("live-2", 3)]);
  await Promise.race([followers, Promise.all([caughtUp("live-1"), caughtUp("live-2")])]);
  stop.abort();
  await followers;
  const { topics } = await finishKafkaImport(importOf("live-*"));
  expect(topics.map(({ recordCount }) => recordCount)).toEqual([303, 3]);
  await expectSame("live-1");
});

it("a start that passes the import leaves a hole and a note, also within a batch", async () => {
  const topic = "passed";
  await old.admin().createTopic({ name: topic, partitions: 1 });
  await send(topic, 4);
  await runKafkaImport(importOf(topic));
  await send(topic, 4);
  await send(topic, 10);
  await old.admin().deleteRecords(topic, { before: { offset: 11 } });
  const options = importOf(topic);
  await runKafkaImport(options);
  expect(options.notes).toEqual([expect.stringContaining("deleted offsets 4 to 10 of passed/0")]);
  await expectSame(topic);

  await send(topic, 10);
  const hole = { topic, partition: 0, expectedOffset: 18, batches: [], nextOffset: 21 };
  await log.admin().importBatches(hole);
  await old.admin().deleteRecords(topic, { before: { offset: 21 } });
  expect((await finishKafkaImport(options)).topics).toMatchObject([{ recordCount: 7 }]);
  await expectSame(topic);
});

it("a follower deletes what the source deletes, but nothing of an opened topic", async () => {
  const topic = "cleared";
  await old.admin().createTopic({ name: topic, partitions: 1 });
  await send(topic, 4);
  const follower = runKafkaImport(importOf(topic, { follows: true }));
  const ended = expect(follower).rejects.toThrow("accepts producers");
  await caughtUp(topic);
  await old.admin().deleteRecords(topic, { before: { offset: 1 } });
  await expect.poll(() => contents(log, topic)).toContain("earliest 1");
  await finishKafkaImport(importOf(topic));
  await old.admin().deleteRecords(topic, { before: "latest" });
  await ended;
  expect(await contents(log, topic)).toContain("earliest 1");
});

it("a follower goes on when the source deletes what it is about to fetch", async () => {
  const topic = "overtaken";
  await old.admin().createTopic({ name: topic, partitions: 1 });
  await send(topic, 2);
  const stop = new AbortController();
  const admin = log.admin();
  // Each round has one fetch, so none is under way while its chunk is stored.
  admin.importBatches = async (range) => {
    await log.admin().importBatches(range);
    if (range.expectedOffset > 0) return;
    await send(topic, 3);
    await send(topic, 1);
    await old.admin().deleteRecords(topic, { before: { offset: 5 } });
  };
  const client = { admin: () => admin };
  const options = importOf(topic, { client, follows: true, roundMs: 0, signal: stop.signal });
  const follower = runKafkaImport(options);
  await expect.poll(() => contents(log, topic).catch(() => [])).toContain("earliest 5");
  stop.abort();
  await follower;
  expect(options.notes).toEqual([expect.stringContaining("deleted offsets 2 to 4")]);
  await expectSame(topic);
});

it("a topic that the source deletes holds up no other, and is named", async () => {
  for (const name of ["gone-1", "gone-2"]) await old.admin().createTopic({ name, partitions: 1 });
  const stop = new AbortController();
  const options = importOf("gone-*", { follows: true, signal: stop.signal });
  const follower = runKafkaImport(options);
  await send("gone-1", 1);
  await caughtUp("gone-1");
  await old.admin().deleteTopic("gone-1");
  await expect.poll(() => options.notes).toHaveLength(1);
  await old.admin().addPartitions("gone-2", 2);
  await send("gone-2", 1, 1);
  await caughtUp("gone-2");
  stop.abort();
  await follower;
  const finishing = importOf("gone-*");
  expect((await finishKafkaImport(finishing)).topics).toMatchObject([{ name: "gone-2" }]);
  const named = expect.stringMatching(/deleted topic gone-1.*stays closed/);
  expect([options.notes, finishing.notes]).toEqual([
    [named, expect.stringContaining("gone-2 now has")],
    [named],
  ]);
});

it("a source that was made anew is refused", async () => {
  const topic = "anew";
  await old.admin().createTopic({ name: topic, partitions: 1 });
  await runKafkaImport(importOf(topic));
  await old.admin().deleteTopic(topic);
  await old.admin().createTopic({ name: topic, partitions: 1 });
  await send(topic, 1);
  await expect(runKafkaImport(importOf(topic))).rejects.toThrow("recreated it");
  await expect(finishKafkaImport(importOf(topic))).rejects.toThrow("recreated it");
  expect((await planKafkaImport(importOf(topic))).obstacles).toHaveLength(1);
});

it("finish opens nothing while a record differs, or is missing", async () => {
  for (const [topic, batches] of [
    ["differs", [batchAt(0)]],
    ["missing", []],
  ] as const) {
    await old.admin().createTopic({ name: topic, partitions: 1 });
    await runKafkaImport(importOf(topic));
    await send(topic, 1);
    await log
      .admin()
      .importBatches({ topic, partition: 0, expectedOffset: 0, batches, nextOffset: 1 });
    await expect(finishKafkaImport(importOf(topic))).rejects.toThrow(
      new RegExp(`/0 (is )?${topic}`),
    );
    const { config } = await log.admin().describeTopic(topic);
    expect(config.map(({ name }) => name)).toContain("import.source");
  }
});

it("finish waits for the groups of both sides, and notices a record during the proof", async () => {
  const topic = "busy";
  await old.admin().createTopic({ name: topic, partitions: 1 });
  await send(topic, 3);
  await runKafkaImport(importOf(topic));
  await old.admin().commitOffsets("readers", [{ topic, partition: 0, offset: 1n }]);
  for (const [client, problem] of [
    [old, "have members: readers"],
    [log, "in this cluster"],
  ] as const) {
    await using consumer = client.consumer({
      group: "readers",
      topics: [topic],
      fromBeginning: true,
    });
    const running = consumer.run({ handler: () => {} });
    await eventually("it has joined", async () => {
      const group = await client
        .admin()
        .describeGroup("readers")
        .catch(() => undefined);
      return group?.members.length === 1;
    });
    await expect(finishKafkaImport(importOf(topic))).rejects.toThrow(problem);
    await consumer.close();
    await running;
  }
  const client = {
    admin: () => log.admin(),
    connection: (options) => send(topic, 1).then(() => log.connection(options)),
  };
  await expect(finishKafkaImport(importOf(topic, { client }))).rejects.toThrow(
    "producers still write to busy/0: stop them",
  );

  const untilStopped = () => send(topic, 5);
  const { topics, groups } = await finishKafkaImport(importOf(topic, { untilStopped }));
  expect([topics[0]?.recordCount, groups]).toEqual([9, [{ groupId: "readers", offsetCount: 1 }]]);
  await expectSame(topic);
});

it("a group with more metadata than one commit takes is copied", async () => {
  const [topic, metadata] = ["wide", "m".repeat(4_096)];
  await old.admin().createTopic({ name: topic, partitions: 65, replicationFactor: 1 });
  const offsets = Array.from({ length: 65 }, (_, partition) => {
    return { topic, partition, offset: 0n, metadata };
  });
  await Promise.all(offsets.map((offset) => old.admin().commitOffsets("wordy", [offset])));
  await finishKafkaImport(importOf(topic, { replicationFactor: 1 }));
  expect((await log.admin().describeGroup("wordy")).offsets).toMatchObject(offsets);
});

it("a finish that ends between two topics is completed by the next", async () => {
  for (const name of ["half-1", "half-2"]) {
    await old.admin().createTopic({ name, partitions: 1 });
    await send(name, 2);
    await old.admin().commitOffsets("halves", [{ topic: name, partition: 0, offset: 1n }]);
  }
  const admin = log.admin();
  admin.alterConfig = (name, changes) =>
    name === "half-2"
      ? Promise.reject(new Error("killed"))
      : log.admin().alterConfig(name, changes);
  const client = { admin: () => admin, connection: (options) => log.connection(options) };
  await expect(finishKafkaImport(importOf("half-*", { client }))).rejects.toThrow("killed");
  expect((await log.admin().describeGroup("halves")).offsets).toHaveLength(2);
  expect(await finishKafkaImport(importOf("half-*"))).toMatchObject({
    openBefore: ["half-1"],
    topics: [{ name: "half-2", recordCount: 2 }],
  });
});

it("readers pass the holes of a topic that is not compacted, also one at its end", async () => {
  const [topic, FAR] = ["holed.dlq", 10 ** 10];
  const admin = log.admin();
  await admin.createTopic({ name: topic, partitions: 1, config: { "import.source": "old" } });
  const append = (expectedOffset: number, offsets: readonly number[], nextOffset: number) => {
    const batches = offsets.map(batchAt);
    return admin.importBatches({ topic, partition: 0, expectedOffset, batches, nextOffset });
  };
  await append(0, [5, 6, FAR], 2 * FAR);

  const replayed = await strata(`replay ${topic} --from -2`);
  expect(replayed.stdout).toMatch(new RegExp(`^[^\\n]*at 6\\n[^\\n]*at ${FAR}\\n$`));
  expect((await strata(`dlq list ${topic}`)).stdout).not.toContain(`${2 * FAR}`);
  expect(await strata(`dlq redrive ${topic}`)).toMatchObject({ code: 0 });

  await using consumer = log.consumer({ group: "holed", topics: [topic], fromBeginning: true });
  const running = consumer.run({ handler: () => {} });
  await expect.poll(() => admin.groupLag("holed").catch(() => [])).toMatchObject([{ lag: 0n }]);
  await consumer.close();
  await running;

  const totals = new Set<number>();
  const onProgress = ({ total }) => totals.add(total);
  const view = await log.materialize({ topic, fold: (count = 0) => count + 1, onProgress });
  await append(2 * FAR, [3 * FAR], 4 * FAR);
  totals.clear();
  await view.refresh();
  expect(view.get("k")).toBe(4);
  // A view that took holes for compaction would pass again and again while an import follows.
  expect([...totals]).toEqual([BigInt(2 * FAR)]);
});
