import type { Measured } from "../kafka/workload.ts";
import type { LoadProcess } from "../load-process.ts";
import { CpuMeter } from "../process-cpu.ts";
import { warmUpServers } from "../sides/warm-up-servers.ts";
import type { Roles } from "./roles.ts";

/** The processes of one side. */
export interface Rig {
  readonly title: string;
  /** Of the servers. */
  readonly pids: readonly number[];
  readonly adder: LoadProcess<Roles["adder"]>;
  readonly worker: LoadProcess<Roles["worker"]>;
}

interface Volume {
  readonly seconds: number;
  readonly scale: number;
}

const ROUND_JOBS = 50_000;
const ROUNDS_MIN = 3;
const ROUNDS_MAX = 9;
const WARM_ROUND_JOBS = 10_000;
const LATENCY_SECONDS = 10;
const PACED_PER_SECOND = 1_000;

/** Yields the figures of each round. */
export async function* measureRate(rig: Rig, { seconds, scale }: Volume): AsyncGenerator<Measured> {
  await warmUpServers(rig, scale, () => round(rig, Math.ceil(WARM_ROUND_JOBS * scale)));

  const count = Math.ceil(ROUND_JOBS * scale);
  const untilMs = performance.now() + seconds * scale * 1_000;
  for (let done = 1; done <= ROUNDS_MAX; done++) {
    const [servers, clients] = [
      new CpuMeter(rig.pids.map((pid) => ({ pid }))),
      new CpuMeter([rig.adder, rig.worker]),
    ];
    const read = async (meter: CpuMeter): Promise<number> => (await meter.read()).brokersSeconds;
    const [serversBefore, clientsBefore] = [await read(servers), await read(clients)];
    const tookMs = await round(rig, count);
    yield {
      "add to done, jobs/s": (count * 1_000) / tookMs,
      "servers, CPU µs a job": (((await read(servers)) - serversBefore) * 1e6) / count,
      "clients, CPU µs a job": (((await read(clients)) - clientsBefore) * 1e6) / count,
    };
    if (done >= ROUNDS_MIN && performance.now() + tookMs > untilMs) return;
  }
}

/** Yields the percentiles once. */
export async function* measureLatency(rig: Rig, { scale }: Volume): AsyncGenerator<Measured> {
  await warmUpServers(rig, scale, () => paced(rig, scale));
  const { p50, p99 } = await paced(rig, LATENCY_SECONDS * scale);
  yield { "1,000/s, add to handler p50, ms": p50, "1,000/s, add to handler p99, ms": p99 };
}

/** Resolves with the milliseconds from the first add until no job is left. */
async function round({ adder, worker }: Rig, count: number): Promise<number> {
  const startMs = performance.now();
  await Promise.all([worker.call("finish", count), adder.call("addInBulk", count)]);
  return performance.now() - startMs;
}

async function paced({ adder, worker }: Rig, seconds: number) {
  const count = Math.ceil(seconds * PACED_PER_SECOND);
  const load = { count, perSecond: PACED_PER_SECOND };
  await Promise.all([worker.call("finish", count), adder.call("addPaced", load)]);
  return await worker.call("takeWaits");
}
