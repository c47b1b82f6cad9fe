// From the first release to mode enforce, while producers and consumers run.
import { createRequire } from "node:module";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import kafkajs from "kafkajs";
import { build } from "rolldown";
import { expect, it, onTestFinished } from "vitest";
import { codeOf, grants } from "../kit/clusters/enforced-cluster.ts";
import { AcknowledgedLoad, doubled, missing, replayAll } from "../kit/loads/acknowledged-load.ts";
import { freePorts } from "../kit/clusters/free-ports.ts";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { canRun, isRequired } from "../kit/skips.ts";
import { releasedProgram } from "../kit/repository/releases.ts";

const name = "the upgrade to mode enforce";
const reason = "takes three minutes: STRATALOG_REQUIRE=slow";
const OLD = canRun({ need: "slow", isMet: isRequired("slow"), name, reason })
  ? releasedProgram("0.1.0", name)
  : undefined;
const topic = "orders";
const password = "correct horse";

/** The released SDK as a bundle, because this process would resolve its packages to their sources. */
async function releasedSdk(dir: string): Promise<{ readonly connect: typeof connect }> {
  await build({
    input: join(OLD!, "../../../client/dist/index.js"),
    platform: "node",
    external: [/^@node-rs/, /^@bokuweb/],
    output: { dir, format: "cjs" },
  });
  return createRequire(import.meta.url)(join(dir, "index.js"));
}

/** A producer without a pause, and a group that reads its records. */
function startService(client: Stratalog, group: string) {
  onTestFinished(() => client.close({ timeoutMs: 200 }).catch(() => {}));
  const load = new AcknowledgedLoad(client, topic, { tag: group });
  const seen = new Set<string | null | undefined>();
  const consumer = client.consumer({ group, topics: [topic], fromBeginning: true });
  const ended = consumer
    .run({ handler: (record) => void seen.add(record.text()) })
    .then(() => "closed", String);
  const expectUndisturbed = async (): Promise<void> => {
    await load.more(200);
    const sent = [...load.acknowledged];
    await expect.poll(() => sent.every(({ value }) => seen.has(value))).toBe(true);
    expect([...load.failures]).toEqual([]);
  };
  return { load, ended, expectUndisturbed };
}

/** A member by kafkajs. The returned function sends a record, and waits until the member has it. */
async function startKafkaService(brokers: string[]): Promise<() => Promise<void>> {
  const sasl = { mechanism: "scram-sha-256", username: "shop", password } as const;
  const kafka = new kafkajs.Kafka({
    brokers,
    sasl,
    connectionTimeout: 30_000,
    logLevel: kafkajs.logLevel.NOTHING,
  });
  const producer = kafka.producer();
  const consumer = kafka.consumer({
    groupId: "shop-kafka",
    maxWaitTimeInMs: 100,
    sessionTimeout: 10_000,
  });
  for (const client of [producer, consumer]) {
    onTestFinished(() => client.disconnect());
    await client.connect();
  }
  const seen = new Set<string>();
  await consumer.subscribe({ topic: "orders-kafka", fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void seen.add(String(message.value)) });
  return async () => {
    const value = String(seen.size);
    await producer.send({ topic: "orders-kafka", messages: [{ value }] });
    await expect.poll(() => seen.has(value)).toBe(true);
  };
}

/** Starts each broker with `program`. Until the end, every broker says why access must wait. */
async function upgrade(cluster: ProcessCluster, program: string, afterEach: () => Promise<void>) {
  const expectRefusals = async (why: RegExp): Promise<void> => {
    for (const address of cluster.addresses) {
      await using client = connect({ brokers: [address] });
      await expect(client.access().init({ name: "adm", password })).rejects.toThrow(why);
      await expect(client.access().createUser({ name: "shop" })).rejects.toThrow(why);
    }
  };
  for (const broker of cluster.brokers) {
    await expectRefusals(/upgrade/);
    await broker.stop();
    broker.program = program;
    Object.assign(broker.plan.settings, { "listeners.kafka.port": (await freePorts(1))[0] });
    await broker.start();
    await afterEach();
  }
  await expectRefusals(/cluster upgrade/);
}

it.skipIf(OLD === undefined)(
  "clients with rights notice nothing, and the released SDK ends at enforce",
  async () => {
    await using cluster = await ProcessCluster.create({ brokers: 3 });
    const { program } = cluster.broker(1);
    for (const broker of cluster.brokers) broker.program = OLD!;
    await cluster.startAll();
    const options = { brokers: cluster.addresses, logger: silentLogger };
    const released = await releasedSdk(join(cluster.directory, "sdk"));
    await using first = connect(options);
    for (const each of [topic, "orders-kafka"])
      await first.admin().createTopic({ name: each, partitions: 3 });
    const legacy = startService(released.connect(options), "legacy");
    await legacy.expectUndisturbed();
    await upgrade(cluster, program, legacy.expectUndisturbed);
    await first.admin().changeUpgrade("finish");

    await first.access().init({ name: "adm", password });
    await using root = connect({ ...options, auth: { user: "adm", password } });
    const rights = grants("read topic orders*", "write topic orders*", "read group shop*");
    await root.access().createUser({ name: "shop", password, grants: rights });
    const { token } = await root.access().createToken({ user: "shop" });
    const services = [{ user: "shop", password }, { token }].map((auth, at) =>
      startService(connect({ ...options, auth }), `shop${at}`),
    );
    const expectKafka = await startKafkaService(cluster.kafkaAddresses);
    const expectAll = () =>
      Promise.all([expectKafka(), ...services.map((one) => one.expectUndisturbed())]);
    await Promise.all([expectAll(), legacy.expectUndisturbed()]);
    const { refusals } = await root.access().describeActivity();
    expect(new Set(refusals.map(({ event, user }) => `${event} ${user}`))).toEqual(
      new Set(["reported anonymous"]),
    );

    const startMs = performance.now();
    await root.access().setMode("enforce");
    // A running producer of the release retries until its delivery timeout of two minutes.
    const [end] = await Promise.all([legacy.ended, legacy.load.stop()]);
    console.log(
      `the released SDK ended after ${Math.round(performance.now() - startMs)} ms: ${end}`,
    );
    expect(end).toMatch(/authentication|anonymous/);
    await using late = released.connect(options);
    await expect(late.producer().send({ topic, value: "late" })).rejects.toThrow(
      "requires authentication",
    );
    console.log(
      `a new client of it had failed after ${Math.round(performance.now() - startMs)} ms`,
    );
    await expectAll();

    for (const broker of cluster.brokers) {
      await broker.stop();
      await broker.start();
      await expectAll();
    }
    expect(await codeOf(first.admin().listTopics())).toBe("AUTHENTICATION_FAILED");
    await Promise.all(services.map(({ load }) => load.stop()));
    expect(services.flatMap(({ load }) => [...load.failures])).toEqual([]);
    const records = await replayAll(root, topic);
    expect(
      missing(
        [legacy, ...services].flatMap(({ load }) => load.acknowledged),
        records,
      ),
    ).toEqual([]);
    expect(doubled(records)).toEqual([]);
  },
);
