import { mapConcurrently } from "@stratalog/base";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { residentMiB } from "../process-cpu.ts";
import { type Trial, times } from "./trial.ts";

const PARTITIONS_PER_TOPIC = 100;

/** `size` partitions in topics of a hundred. Each broker has a replica of each. */
export async function measurePartitions(trial: Trial, size: number): Promise<void> {
  const { cluster } = trial;
  await cluster.startAll();
  const log = trial.connect();
  const producer = log.producer();
  const topics = times(Math.ceil(size / PARTITIONS_PER_TOPIC), (index) => `topic-${index}`);
  const records = times(PARTITIONS_PER_TOPIC, (partition) => ({ partition, value: "v" }));
  const sendToEach = (): Promise<unknown> =>
    mapConcurrently(topics, { concurrency: 4 }, (topic) => producer.sendBatch({ topic, records }));

  await trial.step("create, and send a record to each", async () => {
    for (const name of topics) await log.admin().createTopic({ name, partitions: records.length });
    await sendToEach();
    return `${Math.round((await residentMiB(cluster.brokers)) / 3)} MiB a broker`;
  });
  await trial.step("scrape the metrics five times", async () => {
    for (let round = 0; round < 5; round++) {
      await Promise.all(cluster.brokers.map((broker) => broker.get("/metrics")));
    }
  });
  const broker = cluster.broker(3);
  await broker.kill();
  await trial.step("a broker is killed; a record to each", sendToEach);
  await trial.step("it starts and catches up", async () => {
    await broker.spawn();
    await eventually("the broker catches up", async () => {
      return (await broker.get("/readyz?replicas=caught-up"))?.status === 200;
    });
  });
}
