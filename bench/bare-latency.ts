/**
 * What stands between a record and its acknowledgement: `npm run bench -- bare-latency [--rounds N]`.
 *
 * 1,000 records of 1 KiB a second, for three seconds at a time, go in turn to three brokers and to
 * the three bare processes of bare-path.ts; to these also with some processor time added to each
 * message and each sync. All of them live side by side, so that a machine with moods has the same
 * one for all. If the brokers are where bare processes are that use as much of the processor, then
 * the processor is what they wait for, and not the disk or each other.
 */
import { toolOptions } from "../scripts/tool-options.ts";
import { connect } from "@stratalog/client";
import { ProcessCluster } from "../test/kit/clusters/process-cluster.ts";
import { median } from "../test/kit/observers/statistics.ts";
import { BareCluster } from "./bare-path/bare-cluster.ts";
import { WARM_SECONDS } from "./canonical/latency-load.ts";
import { openLoopTimes } from "./canonical/open-loop.ts";
import { PRODUCTION_SETTINGS } from "./canonical/run.ts";
import { percentilesOf } from "./canonical/task.ts";
import { CpuMeter } from "./process-cpu.ts";

const RECORD_BYTES = 1_024;
const RECORDS_PER_SECOND = 1_000;
const WINDOW_SECONDS = 3;
const WARM_WINDOWS = Math.ceil(WARM_SECONDS / WINDOW_SECONDS);
/** Of processor time, added to each message and each sync of a bare process. */
const ADDED_US = [0, 50, 100] as const;

interface Way {
  readonly name: string;
  readonly meter: CpuMeter;
  readonly send: (at: number) => Promise<unknown>;
  readonly times: number[];
  readonly windowP99s: number[];
  cpuSeconds: number;
}

function wayOf(name: string, meter: CpuMeter, send: Way["send"]): Way {
  return { name, meter, send, times: [], windowP99s: [], cpuSeconds: 0 };
}

function runWindow({ send }: Way): Promise<number[]> {
  const count = WINDOW_SECONDS * RECORDS_PER_SECOND;
  return openLoopTimes({ count, perSecond: RECORDS_PER_SECOND }, send);
}

async function measure(way: Way): Promise<void> {
  const before = await way.meter.read();
  const times = await runWindow(way);
  way.cpuSeconds += CpuMeter.between(before, await way.meter.read()).brokersSeconds;
  way.times.push(...times);
  way.windowP99s.push(percentilesOf(times).p99);
}

function row({ name, times, windowP99s, cpuSeconds }: Way): string {
  const { p50, p99 } = percentilesOf(times);
  const cpuUs = Math.round((cpuSeconds * 1e6) / times.length);
  return (
    `${name.padEnd(22)} ${String(cpuUs).padStart(6)} µs of processor time a record   ` +
    `p50 ${p50.toFixed(2)} ms, p99 ${p99.toFixed(2)} ms, ` +
    `p99 of the middle window ${median(windowP99s).toFixed(2)} ms`
  );
}

async function compare(bare: readonly BareCluster[], rounds: number): Promise<void> {
  await using cluster = await ProcessCluster.start({ brokers: 3, settings: PRODUCTION_SETTINGS });
  await using client = connect({ brokers: cluster.addresses });
  await client.admin().createTopic({ name: "latency", partitions: 12 });
  await using producer = client.producer();
  const payload = new Uint8Array(RECORD_BYTES).fill(7);
  const ways = bare.map((one, at) => {
    const name = at === 0 ? "bare" : `bare and ${ADDED_US[at]} µs each`;
    return wayOf(name, new CpuMeter(one.processes), () => one.write(payload));
  });
  const send: Way["send"] = (at) =>
    producer.send({ topic: "latency", key: `key-${at}`, value: payload });
  ways.push(wayOf("three brokers", new CpuMeter(cluster.brokers), send));
  for (let window = 0; window < WARM_WINDOWS; window++) {
    for (const way of ways) await runWindow(way);
  }
  for (let round = 0; round < rounds; round++) for (const way of ways) await measure(way);
  for (const way of ways) console.log(row(way));
}

const { rounds } = toolOptions({ rounds: 10 });
const bare: BareCluster[] = [];
try {
  for (const addedUs of ADDED_US) bare.push(await BareCluster.start("ring and segment", addedUs));
  await compare(bare, rounds);
} finally {
  for (const cluster of bare) await cluster[Symbol.asyncDispose]();
}
