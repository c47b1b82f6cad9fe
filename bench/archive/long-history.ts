import { fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Stratalog } from "@stratalog/client";
import type { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { CpuMeter } from "../process-cpu.ts";
import { memoryBytesOf } from "../streams/process-usage.ts";

const MIB = 1024 * 1024;
const TOPIC = "history";
const VALUE_BYTES = 16 * 1024;
const FILLERS = 8;
const SAMPLE_MS = 250;
const WAIT = { waitMs: 30 * 60_000 };

/** Fills and archives one partition, moves it to a broker that has none of it, and replays it there. */
export async function measureLongHistory(cluster: ProcessCluster, log: Stratalog, mib: number) {
  const admin = log.admin();
  const config = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
  await admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 1, config });
  const move = async (to: number): Promise<void> => {
    await admin.movePartition({ topic: TOPIC, partition: 0, brokers: [to] });
    const placed = async () => (await admin.describeTopic(TOPIC)).partitions[0]?.replicas.join();
    await eventually("the move ends", async () => (await placed()) === String(to), WAIT);
  };
  const isArchived = async (): Promise<boolean> => {
    const [first] = await admin.describeTopicArchive(TOPIC);
    return first?.pendingBytes === 0;
  };
  await move(1);
  await report("filled and archived", cluster.broker(1), mib, async () => {
    await fill(log, mib);
    await eventually("all is archived", isArchived, WAIT);
  });
  const startMs = performance.now();
  await move(2);
  console.log(`new replica: ${((performance.now() - startMs) / 1_000).toFixed(1)} s until settled`);
  const reader = fork(join(import.meta.dirname, "replay-process.ts"), [
    TOPIC,
    ...cluster.addresses,
  ]);
  const answer = () => Promise.race([once(reader, "message"), once(reader, "exit")]);
  await answer();
  await report("cold replay", cluster.broker(2), mib, async () => {
    reader.send("begin");
    const [bytes] = await answer();
    if (bytes !== mib * MIB) throw new Error(`replayed ${bytes} bytes`);
  });
}

async function fill(log: Stratalog, mib: number): Promise<void> {
  await using producer = log.producer();
  const record = { value: randomBytes(VALUE_BYTES) };
  const records = Array.from({ length: MIB / VALUE_BYTES }, () => record);
  let left = mib;
  const send = async (): Promise<void> => {
    while (left-- > 0) await producer.sendBatch({ topic: TOPIC, records });
  };
  await Promise.all(Array.from({ length: FILLERS }, send));
}

/** Prints the rate of some work, and what it costs the one broker that does it. */
async function report(
  what: string,
  broker: BrokerProcess,
  mib: number,
  work: () => Promise<void>,
): Promise<void> {
  const meter = new CpuMeter([broker]);
  const [before, startMs] = [await meter.read(), performance.now()];
  const samples: number[] = [];
  const done = work().then(() => true);
  do samples.push(await memoryBytesOf([broker.pid ?? 0]));
  while (!(await Promise.race([done, delay(SAMPLE_MS, false)])));
  const megabytesPerSecond = (mib * MIB) / (performance.now() - startMs) / 1_000;
  const { brokersSeconds } = CpuMeter.between(before, await meter.read());
  const peaks = [0, 1, 2, 3].map((quarter) => {
    const own = samples.filter((_, at) => Math.floor((4 * at) / samples.length) === quarter);
    return Math.round(Math.max(0, ...own) / MIB);
  });
  console.log(
    `${what}: ${Math.round(megabytesPerSecond)} MB/s, ${brokersSeconds.toFixed(1)} s of the ` +
      `broker's processor time; its memory by quarter: ${peaks.join(", ")} MiB`,
  );
}
