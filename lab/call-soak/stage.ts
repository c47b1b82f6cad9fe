import { silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { Kafka, logLevel } from "kafkajs";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";

/** A bound and no claim: on a busy machine a call may have to outlast a heap snapshot. */
export const PATIENCE_MS = 120_000;
const PARTITION_COUNT = 3;
const SHORT_WINDOW_MS = 20_000;

export type Stage = Awaited<ReturnType<typeof openStage>>;

/** Creates the topics, and starts the clients, workers and readers that stay for the whole run. */
export async function openStage(cluster: ProcessCluster) {
  const failures = new Set<string>();
  const report = (name: string) => (error: unknown) => {
    failures.add(`${name} failed: ${String(error)}`);
  };
  const connectBy = (route: "direct" | "entry", clientId: string): Stratalog => {
    const brokers = route === "entry" ? cluster.addresses.slice(0, 1) : cluster.addresses;
    return connect({
      brokers,
      route,
      clientId,
      requestTimeoutMs: PATIENCE_MS,
      logger: silentLogger,
    });
  };
  const kafkaAs = (clientId: string): Kafka => {
    const patience = { connectionTimeout: PATIENCE_MS, requestTimeout: PATIENCE_MS };
    const brokers = cluster.kafkaAddresses;
    return new Kafka({ brokers, clientId, logLevel: logLevel.NOTHING, ...patience });
  };
  const [log, relayed] = [connectBy("direct", "direct"), connectBy("entry", "relayed")];
  const admin = log.admin();
  await createTopics(log);

  const mail = log.queue({ name: "mail" });
  await mail.work({
    concurrency: 200,
    handler: (job) => {
      if (job.json() === -1) throw new Error(`job ${job.offset} cannot be done`);
      return job.offset.toString();
    },
  });
  const bank = log.stream({ topic: "bank", initial: () => 0, fold: (count) => count + 1 });
  const view = await log.materialize({
    topic: "bank",
    fold: (count: number = 0) => count + 1,
    follow: true,
  });
  log
    .consumer({ group: "billing", topics: ["orders"], from: "earliest" })
    .run({ handler: () => {} })
    .catch(report("the consumer"));
  relayed
    .consumer({ group: "invoicing", topics: ["carts"], from: "earliest" })
    .transform({ handler: ({ value }) => [{ topic: "invoices", value }] })
    .catch(report("the transform"));

  const kafka = kafkaAs("kafka");
  const kafkaProducer = kafka.producer();
  const kafkaConsumer = kafka.consumer({ groupId: "kafka", sessionTimeout: PATIENCE_MS });
  await kafkaProducer.connect();
  await kafkaConsumer.subscribe({ topics: ["prices"], fromBeginning: true });
  await kafkaConsumer.run({ eachBatch: async () => {} });

  return {
    cluster,
    connectBy,
    kafkaAs,
    log,
    relayed,
    admin,
    producer: log.producer({ transactionTimeoutMs: PATIENCE_MS }),
    relayedProducer: relayed.producer(),
    kafkaProducer,
    mail,
    bank,
    ledger: log.stream({ topic: "ledger", initial: () => 0, fold: (count) => count + 1 }),
    view,
    /** Is never aborted, like an application's signal for its shutdown. Listeners would pile up. */
    signal: new AbortController().signal,
    /** Failures of the readers that run in the background. */
    failures,
    /** Waits for the group, so that its backlog is not measured. */
    caughtUp: () =>
      admin.waitForGroup("billing", {
        topic: "orders",
        to: "end",
        signal: AbortSignal.timeout(PATIENCE_MS),
      }),
    async [Symbol.asyncDispose]() {
      await Promise.all([kafkaProducer.disconnect(), kafkaConsumer.disconnect()]);
      await Promise.all([log.close(), relayed.close()]);
    },
  };
}

/** Retention and windows are short, so that what the brokers must remember levels off early. */
async function createTopics(log: Stratalog): Promise<void> {
  const admin = log.admin();
  const partitions = PARTITION_COUNT;
  const config = { "segment.bytes": "1048576", "retention.bytes": "2097152" };
  for (const name of ["orders", "carts", "invoices", "prices", "greetings"]) {
    await admin.createTopic({ name, partitions, config });
  }
  await admin.createTopic({
    name: "bank",
    partitions,
    keyIndex: true,
    deduplication: { windowMs: SHORT_WINDOW_MS },
  });
  // `updateStreams` needs a topic with one partition.
  await admin.createTopic({ name: "ledger", partitions: 1, keyIndex: true });
  await admin.createQueue({
    name: "mail",
    partitions,
    fairBy: "key",
    attempts: 1,
    removeDone: true,
    keepResultsMs: PATIENCE_MS,
    keepDeadMs: SHORT_WINDOW_MS,
  });
  const greetings = Array.from({ length: 30 }, (_, at) => {
    return { topic: "greetings", partition: at % partitions, value: at };
  });
  await using producer = log.producer();
  await Promise.all(greetings.map((record) => producer.send(record)));
}
