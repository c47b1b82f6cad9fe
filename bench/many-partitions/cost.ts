import { setTimeout as delay } from "node:timers/promises";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { CpuMeter } from "../process-cpu.ts";
import type { Figure } from "../report/figure.ts";

/** Elapsed time, and the processor time of all brokers within it. */
export interface Cost {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

/** How long `work` takes. */
export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1000;
}

/** What `work` costs. */
export async function costOf(cluster: ProcessCluster, work: () => Promise<unknown>): Promise<Cost> {
  const meter = new CpuMeter(cluster.brokers);
  const before = await meter.read();
  const seconds = await secondsOf(work);
  return { seconds, cpuSeconds: CpuMeter.between(before, await meter.read()).brokersSeconds };
}

/** Percent of one core that all brokers together use during the next `durationMs`. */
export async function idlePercent(cluster: ProcessCluster, durationMs: number): Promise<number> {
  const { seconds, cpuSeconds } = await costOf(cluster, () => delay(durationMs));
  return (100 * cpuSeconds) / seconds;
}

/** A figure of one value. */
export function costFigure(name: string, value: number, unit: string): Figure {
  return { name, unit, values: [value] };
}
