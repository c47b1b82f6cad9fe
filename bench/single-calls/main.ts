/**
 * One call at a time, far below full load: `npm run bench -- single-calls`. It takes about ten
 * minutes and needs Linux. A side whose server is not on the PATH is skipped. Progress goes to
 * standard error, and the tables to standard output. bench/README.md has the method.
 *
 *   --sides LIST       stratalog, bullmq-always, bullmq-everysec, nats; with commas between
 *   --runs 3           that count, after two that warm up
 *   --seconds 4        of each call in a run
 *   --idle-seconds 60  between the last call and the measurement of the servers' memory
 *   --partitions 1     of Stratalog's queue
 */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { comparison, type Sample } from "../kafka/comparison.ts";
import { LoadProcess } from "../load-process.ts";
import { CpuMeter, residentMiB } from "../process-cpu.ts";
import { type Servers, SIDE_NAMES, startSide } from "../queues/servers.ts";
import { describeMachine, machine } from "../report/machine.ts";
import type { Caller } from "./caller.ts";

const options = toolOptions({
  sides: String,
  runs: 3,
  seconds: 4,
  "idle-seconds": 60,
  partitions: 1,
});
const tables = new Map<string, Sample[]>();

function note({ title }: Servers, row: string, figures: Readonly<Record<string, number>>): void {
  console.error(JSON.stringify({ side: title, row, figures }));
  for (const [table, value] of Object.entries(figures)) {
    tables.set(table, [
      ...(tables.get(table) ?? []),
      { target: title, measured: { [row]: value } },
    ]);
  }
}

async function noteMemory(servers: Servers, row: string): Promise<void> {
  note(servers, row, { "Servers' resident memory, MiB": await residentMiB(servers.processes) });
}

async function measureCalls(servers: Servers): Promise<void> {
  const command = [join(import.meta.dirname, "load-main.ts"), JSON.stringify(servers.target)];
  await using caller = await LoadProcess.start<Caller>(command);
  const meter = new CpuMeter(servers.processes);
  const names = await caller.call("names");
  for (const name of [...names, ...names]) await caller.call("time", name, options.seconds);
  for (let run = 0; run < options.runs; run++) {
    for (const name of names) {
      const before = await meter.read();
      const { p50, p99, count, cpuUs } = await caller.call("time", name, options.seconds);
      const { brokersSeconds } = CpuMeter.between(before, await meter.read());
      note(servers, name, {
        "p50, ms": p50,
        "p99, ms": p99,
        "Servers' CPU µs per call": (brokersSeconds * 1e6) / count,
        "Client's CPU µs per call": cpuUs / count,
      });
    }
  }
  await noteMemory(servers, "after the last call");
  // The client stays connected and its worker waits, as in an application with nothing to do.
  await delay(options["idle-seconds"] * 1_000);
  await noteMemory(servers, `${options["idle-seconds"]} s later`);
}

for (const side of chosen(SIDE_NAMES, options.sides?.split(","))) {
  await using servers = await startSide(side, options.partitions);
  if (servers === undefined) continue;
  await noteMemory(servers, "after the start");
  await measureCalls(servers);
}
console.log(`${describeMachine(machine())}, ${options.runs} runs\n`);
for (const [title, samples] of tables) console.log(comparison(samples, title));
