/**
 * The load of each broker in a large simulated cluster, beside that in a third of it: `npm run lab
 * -- large-cluster [--brokers 30] [--partitions 10000] [--seed 1] [--subjects]`.
 *
 * Whole brokers run two on a machine, with the same number of partitions a broker in both clusters:
 *
 *   formation  all start at once; three of them are the seeds; 12 s to calm down
 *   creation   topics of 100 partitions, a record to each, and 12 s to calm down
 *   rest       10 s without clients
 *   writes     50 records to each of four partitions a broker
 *   loss       the controller's machine loses power; every partition takes another record
 *   repair     until its replicas are replaced
 *   growth     another machine joins, and gets its share
 *
 * Each phase prints messages, bytes, tasks and processor time of the mean and the busiest broker.
 * --subjects adds what the messages are about. All but the processor time follow from the seed.
 *
 * The exit code is 1 when one of these grows faster than the number of brokers to the power of 1.5,
 * when a group has two replicas on one machine, or when a record is missing. Processor time counts
 * from 2 s on, for the busiest broker or for all together.
 */
import { present } from "@stratalog/base";
import { toolOptions } from "../../scripts/tool-options.ts";
import { type Growth, growthsOf } from "./growth.ts";
import { BROKERS_PER_MACHINE } from "./large-cluster.ts";
import type { Reading } from "./load-meter.ts";
import { type ClusterSize, runPhases } from "./phases.ts";

const FACTOR = 3;
/** After the loss of one, three are left for the replicas. */
const MACHINES_MIN = 4;
const SUBJECTS_MAX = 8;

const options = toolOptions({ brokers: 30, partitions: 10_000, seed: 1, subjects: false });
const step = FACTOR * BROKERS_PER_MACHINE;
if (options.brokers % step !== 0 || options.brokers < MACHINES_MIN * step) {
  console.error(`--brokers takes a multiple of ${step}, from ${MACHINES_MIN * step} on`);
  process.exit(2);
}
const large = { brokerCount: options.brokers, partitionCount: options.partitions };
const small = {
  brokerCount: large.brokerCount / FACTOR,
  partitionCount: Math.round(large.partitionCount / FACTOR),
};

console.log(`seed ${options.seed}: ${describeSize(small)} -> ${describeSize(large)}`);
// The compiler's warm-up would count for the small cluster, and flatter the large one.
await readAll({ brokerCount: MACHINES_MIN * BROKERS_PER_MACHINE, partitionCount: 100 });
const readings = await readAll(small);
const failures: string[] = [];
for await (const [phase, after] of runPhases(large, options.seed)) {
  const before = present(readings.get(phase), phase);
  const seconds = [before, after].map(({ simulatedMs }) => (simulatedMs / 1_000).toFixed(1));
  console.log(`\n${phase}: ${seconds.join(" -> ")} s simulated`);
  for (const growth of growthsOf(before, after, FACTOR)) {
    console.log(`  ${describeGrowth(growth)}`);
    if (growth.isTooFast) failures.push(`${phase}: ${describeGrowth(growth)}`);
  }
  if (options.subjects) printSubjects(before, after);
}
console.log(["", ...failures, `${failures.length} figures grow too fast`].join("\n"));
process.exitCode = failures.length === 0 ? 0 : 1;

async function readAll(size: ClusterSize): Promise<ReadonlyMap<string, Reading>> {
  const all = new Map<string, Reading>();
  for await (const [phase, reading] of runPhases(size, options.seed)) all.set(phase, reading);
  return all;
}

function describeSize({ brokerCount, partitionCount }: ClusterSize): string {
  return `${brokerCount} brokers with ${partitionCount} partitions`;
}

function describeGrowth({ measure, broker, ...growth }: Growth): string {
  const name = `${measure}, ${broker}`.padEnd(18);
  return `${name} ${figure(growth.small)} -> ${figure(growth.large)}  exponent ${growth.exponent.toFixed(2)}`;
}

function printSubjects(before: Reading, after: Reading): void {
  const largest = [...after.subjects].toSorted(([, a], [, b]) => b.bytes - a.bytes);
  for (const [subject, load] of largest.slice(0, SUBJECTS_MAX)) {
    const [messages, bytes] = (["messages", "bytes"] as const).map((measure) => {
      const earlier = (before.subjects.get(subject)?.[measure] ?? 0) / small.brokerCount;
      return `${figure(earlier)} -> ${figure(load[measure] / large.brokerCount)} ${measure}`;
    });
    console.log(`    ${subject.padEnd(22)} ${messages}, ${bytes} sent by the mean broker`);
  }
}

function figure(value: number): string {
  return Math.round(value).toLocaleString("en-US").padStart(11);
}
