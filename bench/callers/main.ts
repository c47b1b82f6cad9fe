/**
 * Many callers in four processes, each of which awaits a write of 200 bytes before it makes the
 * next: `npm run bench -- callers`. It takes about five minutes and needs Linux. A side whose
 * server is not installed is skipped. Kafka's figure is the row `callers` of `versus-kafka`.
 *
 *   --sides LIST       stratalog, nats, postgres; with commas between
 *   --callers 64,1024  each number gets a table; multiples of 4
 *   --partitions 12    of Stratalog's topic; NATS gets as many streams
 *   --runs 3
 *   --seconds 4        of a run
 *   --warm-seconds 30
 */
import { join } from "node:path";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import {
  NO_POSTGRES,
  POSTGRES_VERSION,
  PostgresServer,
} from "../../test/kit/outside/postgres-server.ts";
import { percentilesOf } from "../canonical/task.ts";
import { comparison, type Sample } from "../kafka/comparison.ts";
import { LoadProcess } from "../load-process.ts";
import { type Servers, startSide } from "../queues/servers.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { metered } from "../streams/process-usage.ts";
import { CALLERS } from "../versus-kafka/rows.ts";
import type { Callers, Destination } from "./load-main.ts";

const options = toolOptions({
  sides: String,
  callers: "64,1024",
  partitions: 12,
  runs: 3,
  seconds: 4,
  "warm-seconds": 30,
});
const { partitions, seconds } = options;
const samples = new Map(options.callers.split(",").map((count) => [Number(count), [] as Sample[]]));
if ([...samples.keys()].some((count) => !(count > 0 && count % CALLERS.processCount === 0))) {
  throw new Error(`--callers takes multiples of ${CALLERS.processCount}, not ${options.callers}`);
}

async function measure(
  { title, processes }: Pick<Servers, "title" | "processes">,
  destination: Destination,
): Promise<void> {
  const command = [join(import.meta.dirname, "load-main.ts"), JSON.stringify(destination)];
  const pids = processes.flatMap(({ pid }) => pid ?? []);
  const loads: LoadProcess<Callers>[] = [];
  try {
    while (loads.length < CALLERS.processCount) loads.push(await LoadProcess.start(command));
    for (const [callerCount, table] of samples) {
      const runAll = (time: number) =>
        Promise.all(loads.map((load) => load.call("run", time, callerCount / loads.length)));
      await runAll(options["warm-seconds"]);
      for (let run = 0; run < options.runs; run++) {
        const { result, serversUs } = await metered(pids, () => runAll(seconds));
        const timesMs = result.flat();
        const { p50, p99 } = percentilesOf(timesMs);
        const measured = {
          "Writes/s": timesMs.length / seconds,
          "p50, ms": p50,
          "p99, ms": p99,
          "Servers' CPU µs per write": serversUs / timesMs.length,
        };
        table.push({ target: title, measured });
      }
    }
  } finally {
    await Promise.all(loads.map((load) => load[Symbol.asyncDispose]()));
  }
}

for (const kind of chosen(["stratalog", "nats", "postgres"] as const, options.sides?.split(","))) {
  if (kind !== "postgres") {
    await using servers = await startSide(kind, 1);
    if (servers === undefined) continue;
    await measure(servers, { kind, address: `127.0.0.1:${servers.target.ports[0]}`, partitions });
  } else if (POSTGRES_VERSION === undefined) {
    console.log(`${kind} is skipped: ${NO_POSTGRES}`);
  } else {
    await using server = await PostgresServer.start({ synchronous_commit: "on" });
    const title = `PostgreSQL ${POSTGRES_VERSION}`;
    await measure({ title, processes: [server] }, { kind, address: server.url, partitions });
  }
}
console.log(`${describeMachine(machine())}, ${options.runs} runs`);
for (const [count, table] of samples)
  console.log(`\n${comparison(table, `${count.toLocaleString("en")} callers`)}`);
