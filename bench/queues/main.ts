/**
 * The same jobs on Stratalog, BullMQ and NATS JetStream, in turn: `npm run bench -- queues`. It takes
 * about ten minutes and needs Linux. A side whose server is not on the PATH is skipped. Progress
 * goes to standard error, and the table for docs/reference/performance.md to standard output.
 *
 *   stratalog        three brokers; an add, a lock and a done are each synced on a majority
 *   bullmq-always    one Redis, which syncs before it answers; no replica
 *   bullmq-everysec  one Redis, which syncs once a second; no replica
 *   nats             three servers; an add is in the page cache of a majority, and nothing waits
 *                    for a sync. A worker's acknowledgements get no answer
 *
 * One process adds JSON documents of 1 KiB. Another works on them, and only parses them.
 *
 *   rate     3 to 9 rounds of 50,000 jobs, from the first add until the servers have none left
 *   latency  1,000 single adds a second in an open loop, from the call of add to the handler
 *
 *   --sides LIST    some of the sides, with commas between
 *   --phase NAME    only one of the phases
 *   --seconds 25    no round begins that would end later; the first three always do
 *   --partitions N  of Stratalog's queue; by default 3 for the rate, and 1 for the latency
 *   --scale 1       multiplies jobs and times; 0.02 shows whether the program works
 */
import { join } from "node:path";
import process from "node:process";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { comparison, type Sample } from "../kafka/comparison.ts";
import { LoadProcess } from "../load-process.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { measureLatency, measureRate } from "./phases.ts";
import type { Target } from "./queue-client.ts";
import type { Roles } from "./roles.ts";
import { type Servers, SIDE_NAMES, startSide } from "./servers.ts";

const options = toolOptions({
  sides: String,
  phase: String,
  seconds: 25,
  partitions: Number,
  scale: 1,
});

/**
 * A partition per broker spreads full batches over all of them. Single jobs share a replication
 * round only within a partition, so their latency is measured with a queue's default of one.
 */
const PHASES = {
  rate: { measure: measureRate, partitions: 3 },
  latency: { measure: measureLatency, partitions: 1 },
};

const namesOf = <Table extends object>(table: Table) =>
  Object.keys(table) as (keyof Table & string)[];
const sides = chosen(SIDE_NAMES, options.sides?.split(","));
const phases = chosen(namesOf(PHASES), options.phase?.split(","));
const samples: Sample[] = [];

function startLoad<Name extends keyof Roles>(target: Target, role: Name) {
  const program = join(import.meta.dirname, "load-main.ts");
  return LoadProcess.start<Roles[Name]>([program, role, JSON.stringify(target)]);
}

async function measure(servers: Servers, phase: keyof typeof PHASES): Promise<void> {
  const { title, target, processes } = servers;
  await using adder = await startLoad(target, "adder");
  await using worker = await startLoad(target, "worker");
  const pids = processes.flatMap(({ pid }) => pid ?? []);
  console.error(JSON.stringify({ side: title, pids, adder: adder.pid, worker: worker.pid }));
  const rig = { title, pids, adder, worker };
  for await (const measured of PHASES[phase].measure(rig, options)) {
    samples.push({ target: title, measured });
    console.error(JSON.stringify({ seconds: Math.round(process.uptime()), phase, measured }));
  }
}

for (const side of sides) {
  for (const phase of phases) {
    await using servers = await startSide(side, options.partitions ?? PHASES[phase].partitions);
    if (servers === undefined) break;
    await measure(servers, phase);
  }
}
if (samples.length > 0) console.log(`${describeMachine(machine())}\n\n${comparison(samples)}`);
