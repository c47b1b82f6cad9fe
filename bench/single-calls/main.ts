/**
 * One call at a time, far below full load: `npm run bench -- single-calls`. It takes about 15
 * minutes and needs Linux. A side whose server is not on the PATH is skipped. Progress goes to
 * standard error, and the tables to standard output. bench/README.md has the method.
 *
 *   --sides LIST       stratalog, bullmq-always, bullmq-everysec, nats; with commas between
 *   --runs 3           that count
 *   --seconds 4        of each call in a run
 *   --warm-seconds 600 the limit of a side's warm-up, which ends once its CPU time is steady
 *   --idle-seconds 60  between the last call and the measurement of the servers' memory
 *   --partitions 1     of Stratalog's queue
 */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { comparison, type Sample } from "../kafka/comparison.ts";
import type { Measured } from "../kafka/workload.ts";
import { LoadProcess } from "../load-process.ts";
import { CpuMeter, residentMiB } from "../process-cpu.ts";
import { type Servers, SIDE_NAMES, startSide } from "../queues/servers.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { runAlternately, runSide } from "../sides/run-sides.ts";
import type { Side } from "../sides/side.ts";
import { warmUpAll } from "../sides/warm-up.ts";
import type { Caller } from "./caller.ts";

const options = toolOptions({
  sides: String,
  runs: 3,
  seconds: 4,
  "warm-seconds": 600,
  "idle-seconds": 60,
  partitions: 1,
});

const warmLimits = { periodSeconds: 10 * options.seconds, secondsMax: options["warm-seconds"] };

async function measureCalls(servers: Servers, caller: LoadProcess<Caller>): Promise<Measured> {
  const meter = new CpuMeter(servers.processes);
  const measured: Measured = {};
  for (const name of await caller.call("names")) {
    const before = await meter.read();
    const { p50, p99, count, cpuUs } = await caller.call("time", name, options.seconds);
    const { brokersSeconds } = CpuMeter.between(before, await meter.read());
    measured[`${name}, p50 ms`] = p50;
    measured[`${name}, p99 ms`] = p99;
    measured[`${name}, servers' CPU µs`] = (brokersSeconds * 1e6) / count;
    measured[`${name}, client's CPU µs`] = cpuUs / count;
  }
  return measured;
}

await using running = new AsyncDisposableStack();
const systems: Servers[] = [];
const sides: Side[] = [];
const memory: Sample[] = [];

async function noteMemory({ title, processes }: Servers, when: string): Promise<void> {
  memory.push({ target: title, measured: { [when]: await residentMiB(processes) } });
}

for (const name of chosen(SIDE_NAMES, options.sides?.split(","))) {
  const servers = running.use(await startSide(name, options.partitions));
  if (servers === undefined) continue;
  await noteMemory(servers, "after the start");
  const command = [join(import.meta.dirname, "load-main.ts"), JSON.stringify(servers.target)];
  const caller = running.use(await LoadProcess.start<Caller>(command));
  systems.push(servers);
  sides.push({ name: servers.title, measure: () => measureCalls(servers, caller) });
}

const firstRuns: Sample[] = [];
for (const side of sides) firstRuns.push(await runSide(0, side));
const notes = await warmUpAll(sides, warmLimits);
const samples = await runAlternately(sides, options);

for (const servers of systems) await noteMemory(servers, "after the last run");
// The clients stay connected and their workers wait, as in an application with nothing to do.
await delay(options["idle-seconds"] * 1_000);
for (const servers of systems) await noteMemory(servers, `${options["idle-seconds"]} s later`);

console.log(`${describeMachine(machine())}, ${options.runs} runs\n`);
console.log(comparison(samples, "After the warm-up"));
console.log(comparison(firstRuns, "The first run after the start"));
console.log(comparison(memory, "Servers' resident memory, MiB"));
for (const note of notes) console.log(note);
