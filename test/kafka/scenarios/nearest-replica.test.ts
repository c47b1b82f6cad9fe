import { connect, type Stratalog } from "@stratalog/client";
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { builtJavaClients, pythonWithClients } from "../../kit/outside/kafka/installed-clients.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { ClientProcess } from "./client-process.ts";
import { javaClients, pythonClients } from "./clients.ts";

// Readers in the rack of one of three brokers. The brokers' metrics tell who has served them.

const hasOtherClients = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "client.rack of Java's client and librdkafka",
  reason: "they need Python 3.15, Java 25 and Maven 3.10: STRATALOG_REQUIRE=kafka-clients",
});
const programs = hasOtherClients
  ? [
      ...pythonClients(await pythonWithClients()).filter(({ name }) => name === "confluent"),
      // The last client of Kafka 3 sends older versions of the requests.
      ...javaClients(await builtJavaClients(["4.4.0", "3.9.2"])),
    ]
  : [];

const NEAR = 2;
const RACK = `rack-${NEAR}`;
const PARTITIONS = [0, 1, 2];
const ROUND_RECORDS = 50;

let cluster: ProcessCluster;
let writer: Stratalog;

beforeAll(async () => {
  cluster = await ProcessCluster.start({
    brokers: 3,
    servesKafka: true,
    hasRacks: true,
    // The tests place replicas themselves, which is refused while the balancer moves them.
    settings: { "auto.replica.rebalance.enable": "false" },
  });
  writer = connect({ brokers: cluster.addresses });
});

afterAll(async () => {
  await writer?.close();
  await cluster?.[Symbol.asyncDispose]();
});

interface Reader extends AsyncDisposable {
  readonly records: readonly { partition: number; offset: number }[];
  until(what: string, holds: () => boolean): Promise<void>;
}

function sdkReader(topic: string): Reader {
  const client = connect({ brokers: cluster.addresses, rack: RACK });
  const records = [];
  const reading = (async () => {
    const assign = PARTITIONS.map((partition) => ({ topic, partition, offset: "earliest" }));
    const consumer = client.consumer({ assign });
    for await (const { partition, position } of consumer)
      records.push({ partition, offset: position });
  })();
  return {
    records,
    until: (what, holds) => Promise.race([reading, eventually(what, holds)]),
    [Symbol.asyncDispose]: () => client.close(),
  };
}

/** The bytes that each broker has sent to readers. */
function sentBytes(): Promise<number[]> {
  return Promise.all(
    cluster.brokers.map(async ({ plan }) => {
      const response = await fetch(`http://127.0.0.1:${plan.httpPort}/metrics`);
      return Number(/^stratalog_fetch_bytes_total\S* (\S+)$/m.exec(await response.text())?.[1]);
    }),
  );
}

/** Waits for a span of work that stays in the rack. A stalled broker rightly loses its readers. */
async function expectNear(work: () => Promise<void>): Promise<void> {
  let bytes: number[] = [];
  await eventually(
    () => `95 % of the bytes come from broker ${NEAR}: ${bytes.join(", ")}`,
    async () => {
      const before = await sentBytes();
      await work();
      bytes = (await sentBytes()).map((count, index) => count - before[index]);
      return bytes[NEAR - 1] / bytes.reduce((sum, count) => sum + count) >= 0.95;
    },
  );
}

async function write(topic: string): Promise<void> {
  await using producer = writer.producer();
  const records = PARTITIONS.flatMap((partition) =>
    Array.from({ length: ROUND_RECORDS }, () => ({ partition, value: "x".repeat(200) })),
  );
  await producer.sendBatch({ topic, records });
}

async function filledTopic(topic: string): Promise<void> {
  await writer
    .admin()
    .createTopic({ name: topic, partitions: PARTITIONS.length, replicationFactor: 3 });
  await write(topic);
}

test("a replay reads from its rack", async () => {
  await filledTopic("replayed");
  await using client = connect({ brokers: cluster.addresses, rack: RACK });
  await expectNear(async () => {
    const offsets = [];
    for await (const { position } of client.replay({ topic: "replayed" })) offsets.push(position);
    expect(offsets).toHaveLength(PARTITIONS.length * ROUND_RECORDS);
  });
});

const READERS = [
  { name: "sdk", open: sdkReader },
  ...programs.map(({ name, command }) => ({
    name,
    open: (topic: string): Reader =>
      new ClientProcess(command, "nearby", cluster.kafkaAddresses.join(","), topic, RACK),
  })),
];

test.each(READERS)(
  "$name reads from its rack, survives that broker's death, and returns",
  async ({ name: topic, open }) => {
    await filledTopic(topic);
    let end = ROUND_RECORDS;
    await using reader = open(topic);
    const rounds = async () => {
      for (let round = 0; round < 5; round++) {
        await write(topic);
        end += ROUND_RECORDS;
        const count = end * PARTITIONS.length;
        await reader.until(`${count} records are read`, () => reader.records.length >= count);
      }
    };

    await expectNear(rounds);
    await cluster.broker(NEAR).kill();
    await rounds();
    await cluster.broker(NEAR).start();
    await expectNear(rounds);

    for (const partition of PARTITIONS) {
      const read = reader.records.filter((record) => record.partition === partition);
      expect(read.map(({ offset }) => offset)).toEqual(Array.from({ length: end }, (_, n) => n));
    }
  },
);

test.each(READERS)("$name leaves a replica that is removed", async ({ name, open }) => {
  const topic = `${name}-moved`;
  const admin = writer.admin();
  const move = async (brokers: number[]) => {
    await admin.movePartition({ topic, partition: 0, brokers });
    await eventually(`the partition is on ${String(brokers)}`, async () => {
      const [{ replicas, move }] = (await admin.describeTopic(topic)).partitions;
      return move === undefined && String(replicas) === String(brokers);
    });
  };
  await admin.createTopic({ name: topic, partitions: PARTITIONS.length, replicationFactor: 2 });
  // A replica that joins last does not lead.
  await move([1, 3]);
  await move([1, NEAR]);
  await write(topic);
  let count = PARTITIONS.length * ROUND_RECORDS;
  await using reader = open(topic);
  await using producer = writer.producer();
  const readOneMore = async () => {
    await producer.send({ topic, partition: 0, value: "x" });
    count++;
    await reader.until(`${count} records are read`, () => reader.records.length >= count);
  };
  await readOneMore();
  await expectNear(readOneMore);
  await move([1, 3]);
  await readOneMore();
  expect(reader.records).toHaveLength(count);
});

test("kafkajs reads on while the broker in its rack returns, stops and is killed", async () => {
  const topic = "kafkajs";
  const near = cluster.broker(NEAR);
  await filledTopic(topic);
  const kafka = new Kafka({ brokers: [cluster.kafkaAddresses[0]], logLevel: logLevel.NOTHING });
  const lister = kafka.admin();
  await lister.connect();
  onTestFinished(() => lister.disconnect());
  const partitions = async () =>
    (await lister.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions;
  await near.stop();
  await eventually("the stopped broker is offline", async () =>
    (await partitions()).every(({ offlineReplicas }) => offlineReplicas?.includes(NEAR)),
  );

  // A consumer that waits for new metadata never gets it during this test.
  const consumer = kafka.consumer({
    groupId: topic,
    rackId: RACK,
    maxWaitTimeInMs: 100,
    metadataMaxAge: 3_600_000,
  });
  onTestFinished(() => consumer.disconnect());
  const read = new Set<string>();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message }) => void read.add(`${partition}/${message.offset}`),
  });
  let count = PARTITIONS.length * ROUND_RECORDS;
  const rounds = async () => {
    for (let round = 0; round < 5; round++) {
      await write(topic);
      count += PARTITIONS.length * ROUND_RECORDS;
      await eventually(`${count} records are read`, () => read.size === count);
    }
  };
  await rounds();

  for (const end of [() => near.stop(), () => near.kill()]) {
    await near.start();
    await eventually("all replicas are in sync", async () =>
      (await partitions()).every(({ isr }) => isr.length === 3),
    );
    await rounds();
    await end();
    await rounds();
  }
  await near.start();
});
