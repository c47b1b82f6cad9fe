// Producers and readers behind a round-robin TCP balancer, while brokers are killed and frozen.
// Each broker is the entry of some connections and the target of others.
import { silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { checkHistory, type HistoryEvent } from "@stratalog/simulator";
import { expect, it } from "vitest";
import { relayedBytes, startHiddenCluster } from "../../kit/clusters/hidden-cluster.ts";
import { crash, pause } from "../../kit/faults/broker-faults.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";
import { isRequired } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const topic = "orders";
const PARTITIONS = 6;
/** Longer than brokers take to count a silent peer as down. */
const FROZEN_MS = 5_000;

class Load {
  readonly events: HistoryEvent[] = [];
  readonly failures: string[] = [];
  isRunning = true;

  count(type: HistoryEvent["type"]): number {
    return this.events.filter((event) => event.type === type).length;
  }

  /** Sends two records to each partition at a time, so that a retry could overtake. */
  async write(log: Stratalog, instance: string, usesTransactions: boolean): Promise<void> {
    const { events } = this;
    const producer = log.producer();
    for (let round = 0; this.isRunning; round++) {
      const txn = usesTransactions ? `${instance}-${round}` : undefined;
      const sendAll = (sender: Pick<typeof producer, "send">) =>
        Array.from({ length: 2 * PARTITIONS }, async (_, at) => {
          const [value, partition] = [`${instance}-${round}-${at}`, at % PARTITIONS];
          events.push({ type: "send", instance, txn, topic, value });
          const { offset } = await sender.send({ topic, partition, value });
          events.push({ type: "ack", topic, partition, value, offset: Number(offset) });
        });
      if (txn === undefined) {
        await Promise.all(sendAll(producer)).catch((error) => this.failures.push(String(error)));
        continue;
      }
      const outcome = await producer
        .transaction(async (tx) => {
          await Promise.all(sendAll(tx));
          events.push({ type: "commit", txn, atMs: Date.now() });
        })
        .then(
          () => "committed" as const,
          (error) => (error.outcomeUnknown ? ("unknown" as const) : ("aborted" as const)),
        );
      events.push({ type: "end", txn, outcome, atMs: Date.now() });
    }
  }

  async follow(log: Stratalog, signal: AbortSignal): Promise<void> {
    for await (const record of log.replay({ topic, follow: true, signal })) {
      this.events.push({ type: "read", reader: "follower", atMs: Date.now(), ...placed(record) });
    }
  }
}

function placed(record: { partition: number; offset: bigint; text(): string | null }) {
  const { partition, offset } = record;
  return { topic, partition, offset: Number(offset), value: record.text() ?? "" };
}

it("nothing is lost, doubled or reordered", async () => {
  await using cluster = await startHiddenCluster();
  await using balancer = await TcpBalancer.start(
    cluster.brokers.map(({ plan }) => plan.clientPort),
  );
  const open = () => connect({ brokers: [balancer.address], logger: silentLogger });
  await using log = open();
  await using other = open();
  await log.admin().createTopic({ name: topic, partitions: PARTITIONS });
  const [load, stop] = [new Load(), new AbortController()];
  const writers = [
    load.write(log, "a", false),
    load.write(other, "b", false),
    load.write(other, "c", true),
  ];
  const following = load.follow(log, stop.signal).catch((error) => {
    if (!stop.signal.aborted) load.failures.push(String(error));
  });
  const progress = async (): Promise<void> => {
    const goals = (["ack", "read", "end"] as const).map(
      (type) => [type, load.count(type)] as const,
    );
    await eventually(
      () => `progress, with the failures ${load.failures.join()}`,
      () => goals.every(([type, count]) => load.count(type) > count + (type === "end" ? 2 : 200)),
    );
  };
  await progress();
  const relayed = await Promise.all(cluster.brokers.map((broker) => relayedBytes(broker)));
  expect(relayed.filter((bytes) => bytes > 0).length).toBeGreaterThan(1);
  const busiestEntry = cluster.brokers[relayed.indexOf(Math.max(...relayed))]!;
  for (const broker of isRequired("slow") ? cluster.brokers : [busiestEntry]) {
    await crash(broker);
    await progress();
    await pause(broker, FROZEN_MS);
    await progress();
  }
  load.isRunning = false;
  await Promise.all(writers);
  for await (const record of other.replay({ topic })) {
    load.events.push({ type: "stored", ...placed(record) });
  }
  await eventually("the follower has caught up", () => load.count("read") >= load.count("stored"));
  stop.abort();
  await following;
  const { anomalies, counts } = checkHistory(load.events);
  expect({ anomalies, failures: load.failures }).toEqual({ anomalies: [], failures: [] });
  expect(counts.read).toBe(counts.stored);
  expect(counts.committed).toBeGreaterThan(0);
});
