/**
 * Many callers in four processes, each of which awaits a write of 200 bytes before it makes the
 * next: `npm run bench -- callers`. It takes about ten minutes and needs Linux. A side whose
 * server is not installed is skipped. Kafka's figure is the row `callers` of `versus-kafka`.
 *
 *   --sides LIST       stratalog, nats, postgres; with commas between
 *   --callers 64,1024  each number gets a table; multiples of 4
 *   --partitions 12    of Stratalog's topic; NATS gets as many streams
 *   --runs 3
 *   --seconds 4        of a run
 *   --warm-seconds 300 the limit of a side's warm-up, which ends once its CPU time is steady
 */
import { join } from "node:path";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import {
  NO_POSTGRES,
  POSTGRES_VERSION,
  PostgresServer,
} from "../../test/kit/outside/postgres-server.ts";
import { percentilesOf } from "../canonical/task.ts";
import { comparison } from "../kafka/comparison.ts";
import { LoadProcess } from "../load-process.ts";
import { startSide } from "../queues/servers.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { runAlternately } from "../sides/run-sides.ts";
import type { Side } from "../sides/side.ts";
import { warmUpAll } from "../sides/warm-up.ts";
import { metered } from "../streams/process-usage.ts";
import { CALLERS } from "../versus-kafka/rows.ts";
import type { Callers, Destination } from "./load-main.ts";

const options = toolOptions({
  sides: String,
  callers: "64,1024",
  partitions: 12,
  runs: 3,
  seconds: 4,
  "warm-seconds": 300,
});
const { partitions, seconds } = options;
const warmLimits = { periodSeconds: 3 * seconds, secondsMax: options["warm-seconds"] };
const callerCounts = options.callers.split(",").map(Number);
if (callerCounts.some((count) => !(count > 0 && count % CALLERS.processCount === 0))) {
  throw new Error(`--callers takes multiples of ${CALLERS.processCount}, not ${options.callers}`);
}

/** The servers of one system, and the processes that call them. */
interface System {
  readonly title: string;
  readonly pids: readonly number[];
  readonly loads: readonly LoadProcess<Callers>[];
}

await using running = new AsyncDisposableStack();

async function startServers(kind: Destination["kind"]) {
  if (kind !== "postgres") {
    const servers = running.use(await startSide(kind, 1));
    return servers && { ...servers, address: `127.0.0.1:${servers.target.ports[0]}` };
  }
  if (POSTGRES_VERSION === undefined) {
    console.log(`${kind} is skipped: ${NO_POSTGRES}`);
    return undefined;
  }
  const server = running.use(await PostgresServer.start({ synchronous_commit: "on" }));
  return { title: `PostgreSQL ${POSTGRES_VERSION}`, processes: [server], address: server.url };
}

function sideOf({ title, pids, loads }: System, callerCount: number): Side {
  const callAll = () =>
    Promise.all(loads.map((load) => load.call("run", seconds, callerCount / loads.length)));
  const measure = async () => {
    const { result, serversUs } = await metered(pids, callAll);
    const { p50, p99, count } = percentilesOf(result.flat());
    return {
      "Writes/s": count / seconds,
      "p50, ms": p50,
      "p99, ms": p99,
      "Servers' CPU µs per write": serversUs / count,
    };
  };
  return { name: title, measure };
}

const systems: System[] = [];
for (const kind of chosen(["stratalog", "nats", "postgres"] as const, options.sides?.split(","))) {
  const servers = await startServers(kind);
  if (servers === undefined) continue;
  const destination: Destination = { kind, address: servers.address, partitions };
  const command = [join(import.meta.dirname, "load-main.ts"), JSON.stringify(destination)];
  const loads: LoadProcess<Callers>[] = [];
  while (loads.length < CALLERS.processCount) {
    loads.push(running.use(await LoadProcess.start<Callers>(command)));
  }
  const pids = servers.processes.flatMap(({ pid }) => pid ?? []);
  systems.push({ title: servers.title, pids, loads });
}

console.log(`${describeMachine(machine())}, ${options.runs} runs`);
for (const count of callerCounts) {
  const sides = systems.map((system) => sideOf(system, count));
  const notes = await warmUpAll(sides, warmLimits);
  const samples = await runAlternately(sides, options);
  console.log(`\n${comparison(samples, `${count.toLocaleString("en")} callers`)}`);
  for (const note of notes) console.log(note);
}
