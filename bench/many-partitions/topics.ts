import { readFile } from "node:fs/promises";
import { connect } from "@stratalog/client";
import type { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import type { Figure } from "../report/figure.ts";
import { costFigure, idlePercent, secondsOf } from "./cost.ts";

const CALLS_AT_ONCE = 64;
/** Brokers that use less of a core than this have no files left to write. */
const RESTING_PERCENT = 25;
const REST_CHECKS_MAX = 20;

/** Makes topics of one partition with one record, lists them, and restarts the brokers in turn. */
export async function* topicFigures(
  cluster: ProcessCluster,
  { topics: topicCount, rounds }: { readonly topics: number; readonly rounds: number },
): AsyncIterable<Figure> {
  await using client = connect({ brokers: cluster.addresses });
  await using producer = client.producer();
  const names = Array.from({ length: topicCount }, (_, number) => `topic.${number}`);
  const pending = names.values();
  const createRest = async (): Promise<void> => {
    for (const name of pending) await client.admin().createTopic({ name, partitions: 1 });
  };
  const sendToEach = () => Promise.all(names.map((topic) => producer.send({ topic, value: "x" })));
  yield await timed(`create ${topicCount} topics`, () =>
    Promise.all(Array.from({ length: CALLS_AT_ONCE }, createRest)),
  );
  yield await timed("a first record to each topic", sendToEach);
  const list = async (): Promise<void> => {
    const { length } = await client.admin().listTopics();
    if (length !== topicCount) throw new Error(`the list has ${length} topics`);
  };
  yield await timed("list the topics, right after those records", list);
  yield costFigure("idle with the topics", await rest(cluster), "% of a core");
  yield await timed("list the topics, at rest", list);
  const values = await Promise.all(cluster.brokers.map(residentMiB));
  yield { name: "resident memory of a broker", unit: "MiB", values };
  const stops: number[] = [];
  const starts: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const broker = cluster.broker(1 + (round % cluster.brokers.length));
    stops.push(await secondsOf(() => broker.stop()));
    starts.push(await secondsOf(() => broker.start()));
    await rest(cluster);
  }
  yield { name: "stop a broker", unit: "s", values: stops };
  yield { name: "start it, until ready", unit: "s", values: starts };
  const broker = cluster.broker(3);
  await broker.kill();
  yield await timed("start it after kill -9", () => broker.start());
  yield await timed("a record to each topic after that", sendToEach);
}

async function timed(name: string, work: () => Promise<unknown>): Promise<Figure> {
  return costFigure(name, await secondsOf(work), "s");
}

/** Waits until the brokers rest, for at most a minute. Returns their last use of a core. */
async function rest(cluster: ProcessCluster): Promise<number> {
  for (let check = 1; ; check++) {
    const percent = await idlePercent(cluster, 3_000);
    if (percent < RESTING_PERCENT || check === REST_CHECKS_MAX) return percent;
  }
}

async function residentMiB({ pid }: BrokerProcess): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, "utf8");
  return Number(/VmRSS:\s*(\d+)/.exec(status)?.[1]) / 1024;
}
