import { setTimeout as delay } from "node:timers/promises";
import { TcpBalancer } from "../../test/kit/faults/tcp-balancer.ts";
import { median } from "../../test/kit/observers/statistics.ts";
import { secondsOf } from "../many-partitions/cost.ts";
import { type Trial, times } from "./trial.ts";

const topic = "orders";
const BULK_MIB = 64;
const WORK_SECONDS = 4;

/** One client whose round trip to each broker takes `roundTripMs`. Bandwidth is not limited. */
export async function measureDistance(trial: Trial, roundTripMs: number): Promise<void> {
  await using first = await TcpBalancer.start();
  await using second = await TcpBalancer.start();
  await using third = await TcpBalancer.start();
  const proxies = [first, second, third];
  for (const [index, proxy] of proxies.entries()) {
    const { plan } = trial.cluster.broker(index + 1);
    proxy.ports = [plan.clientPort];
    Object.assign(plan.settings, { "listeners.client.advertised.port": proxy.port });
  }
  await trial.cluster.startAll();
  const addresses = proxies.map(({ address }) => address);
  const localRate = await jobRate(trial, addresses, "near");
  for (const proxy of proxies) proxy.roundTripMs = roundTripMs;

  const log = trial.connect(addresses);
  await log.admin().createTopic({ name: topic, partitions: 12 });
  const producer = log.producer();
  const send = (): Promise<unknown> => producer.send({ topic, partition: 0, value: "v" });
  await send();
  await trial.step("100 sends a second", async () => {
    const sends = times(300, (index) => delay(10 * index).then(() => secondsOf(send)));
    return `median ${Math.round(1000 * median(await Promise.all(sends)))} ms`;
  });
  const bulk = (name: string, work: () => Promise<unknown>): Promise<void> =>
    trial.step(name, async () => `${Math.round(BULK_MIB / (await secondsOf(work)))} MiB/s`);
  const records = times(1024, (index) => ({ key: `key-${index}`, value: Buffer.alloc(1024) }));
  await bulk(`write ${BULK_MIB} MiB`, () =>
    Promise.all(times(BULK_MIB, () => producer.sendBatch({ topic, records }))),
  );
  await bulk("replay them", async () => {
    for await (const _ of log.replay({ topic }).batches());
  });
  await trial.step("jobs of 20 ms, ten at a time", async () => {
    const share = (await jobRate(trial, addresses, "far")) / localRate;
    return `${Math.round(100 * share)}% of the local rate`;
  });
}

/** The jobs per second of one worker on a new queue, once it has adapted to the distance. */
async function jobRate(trial: Trial, addresses: readonly string[], name: string): Promise<number> {
  await using log = trial.connect(addresses);
  await log.admin().createQueue({ name });
  const queue = log.queue({ name });
  await queue.addBatch(times(5_000, (value) => ({ value })));
  let doneCount = 0;
  await queue.work({
    concurrency: 10,
    handler: () =>
      delay(20).then(() => {
        doneCount++;
      }),
  });
  await delay(2_000);
  doneCount = 0;
  await delay(1000 * WORK_SECONDS);
  return doneCount / WORK_SECONDS;
}
