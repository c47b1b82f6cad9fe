/**
 * What each of three brokers needs for the example in docs/operations/sizing.md:
 * `npm run bench -- application`. Four services send single events at a fixed rate, and consumer
 * groups read them. It needs Linux, and counts the writes of other programs to the same disk too.
 *
 *   --rate 200         events a second
 *   --bytes 200        of a value; a key has 36
 *   --partitions 12
 *   --groups 2
 *   --seconds 60       measured, after a warm-up of the same length
 */
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { connect } from "@stratalog/client";
import { toolOptions } from "../scripts/tool-options.ts";
import { ProcessCluster } from "../test/kit/clusters/process-cluster.ts";
import { eventually } from "../test/kit/waits/eventually.ts";
import { openLoop } from "./canonical/open-loop.ts";
import { PRODUCTION_SETTINGS } from "./canonical/run.ts";
import { comparison } from "./kafka/comparison.ts";
import { CpuMeter, residentMiB } from "./process-cpu.ts";
import { describeMachine, machine } from "./report/machine.ts";

const BROKERS = 3;
const SERVICES = 4;
const SECTOR_BYTES = 512;

const options = toolOptions({ rate: 200, bytes: 200, partitions: 12, groups: 2, seconds: 60 });
const load = { perSecond: options.rate, count: options.rate * options.seconds };
const topic = "orders";
const value = "".padEnd(options.bytes, "copper kettle ");

/** What the machine's disks have written. Virtual devices would count a write twice. */
function diskWrites(): { count: number; bytes: number } {
  const total = { count: 0, bytes: 0 };
  for (const name of readdirSync("/sys/block")) {
    if (!readdirSync(`/sys/block/${name}`).includes("device")) continue;
    const fields = readFileSync(`/sys/block/${name}/stat`, "utf8").trim().split(/\s+/);
    total.count += Number(fields[4]);
    total.bytes += Number(fields[6]) * SECTOR_BYTES;
  }
  return total;
}

async function usageOf({ brokers }: ProcessCluster) {
  // These values repeat a few words, so their compressed size would say nothing about real events.
  const { topics } = await log.admin().describeTopicSizes();
  const plainBytes = topics[0]?.replicatedSizeBytes ?? Number.NaN;
  return { ...(await new CpuMeter(brokers).read()), ...diskWrites(), plainBytes };
}

await using cluster = await ProcessCluster.start({
  brokers: BROKERS,
  settings: PRODUCTION_SETTINGS,
});
await using log = connect({ brokers: cluster.addresses });
await log.admin().createTopic({ name: topic, partitions: options.partitions });
const clients = Array.from({ length: SERVICES + options.groups }, () => {
  return connect({ brokers: cluster.addresses });
});
const producers = clients.slice(0, SERVICES).map((client) => client.producer());
let unread = 0;
const readers = clients.slice(SERVICES).map((client, at) => {
  const consumer = client.consumer({ group: `group-${at}`, topics: [topic], fromBeginning: true });
  return consumer.run({
    handler: () => {
      unread--;
    },
  });
});

async function send(at: number): Promise<void> {
  unread += options.groups;
  await producers[at % SERVICES]?.send({ topic, key: randomUUID(), value });
}

await openLoop(load, send);
const [before, startMs] = [await usageOf(cluster), performance.now()];
await openLoop(load, send);
await eventually("the groups have read every event", () => unread <= 0);
const [after, seconds] = [await usageOf(cluster), (performance.now() - startMs) / 1_000];
const used = (name: keyof typeof after): number => (after[name] - before[name]) / BROKERS;
const measured = {
  "Events/s": load.count / seconds,
  "CPU, cores": used("brokersSeconds") / seconds,
  "Plain bytes per event": used("plainBytes") / load.count,
  "Write IOPS": used("count") / seconds,
  "Written MB/s": used("bytes") / seconds / 1e6,
  "Resident memory, MiB": (await residentMiB(cluster.brokers)) / BROKERS,
};
await Promise.all([...clients.map((client) => client.close()), ...readers]);
console.log(
  `${describeMachine(machine())}\n\n${comparison([{ target: "Each broker", measured }])}`,
);
