import { setTimeout as delay } from "node:timers/promises";
import { mapConcurrently } from "@stratalog/base";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { residentMiB } from "../process-cpu.ts";
import { type Trial, times } from "./trial.ts";

/** `size` services at one address. Each sends, consumes in a group of its own, and has a worker. */
export async function measureClients(trial: Trial, size: number): Promise<void> {
  await trial.cluster.startAll();
  const log = trial.connect();
  for (const name of ["news", "visits"]) await log.admin().createTopic({ name, partitions: 3 });
  await log.admin().createQueue({ name: "mail" });
  const [producer, mail] = [log.producer(), log.queue({ name: "mail" })];
  let handledCount = 0;
  const handler = (): void => {
    handledCount++;
  };
  const feedAll = async (): Promise<void> => {
    const expectedCount = handledCount + 2 * size;
    await producer.send({ topic: "news", value: "v" });
    await mail.addBatch(times(size, (value) => ({ value })));
    await eventually("the record and the jobs are handled", () => handledCount >= expectedCount);
  };

  await trial.step("connect, send, consume and work", async () => {
    const groups = times(size, (index) => `service-${index}`);
    await mapConcurrently(groups, { concurrency: 25 }, async (group) => {
      const service = trial.connect();
      await service.producer().send({ topic: "visits", key: group, value: "v" });
      void service.consumer({ group, topics: ["news"], from: "earliest" }).run({ handler });
      await service.queue({ name: "mail" }).work({ handler });
    });
    await feedAll();
  });
  await trial.step("idle for 10 s", async () => {
    await delay(10_000);
    return `${Math.round((await residentMiB(trial.cluster.brokers)) / 3)} MiB a broker`;
  });
  await trial.cluster.broker(3).kill();
  await trial.step("a broker is killed; all carry on", feedAll);
}
