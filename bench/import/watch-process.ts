import type { ChildProcess } from "node:child_process";
import { readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { CpuMeter } from "../process-cpu.ts";

const INTERVAL_MS = 100;
const WAIT_MS_MAX = 30 * 60_000;
const PARTS = 5;

/** Samples the memory and the processor time of a process that has just started, until it is done. */
export async function watchProcess(child: ChildProcess, isDone: () => boolean | Promise<boolean>) {
  const startMs = performance.now();
  const meter = new CpuMeter([child]);
  const residentMib: number[] = [];
  let cpuSeconds = 0;
  while (!(await isDone())) {
    if (performance.now() - startMs > WAIT_MS_MAX) throw new Error("the copy does not end");
    // The process may end at any time.
    const status = await readFile(`/proc/${child.pid}/status`, "utf8").catch(() => "");
    residentMib.push(Number(/VmRSS:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024);
    cpuSeconds = (await meter.read().catch(() => undefined))?.brokersSeconds ?? cpuSeconds;
    await delay(INTERVAL_MS);
  }
  const seconds = (performance.now() - startMs) / 1_000;
  const size = residentMib.length / PARTS;
  const peaks = Array.from({ length: PARTS }, (_, part) => {
    return Math.round(Math.max(0, ...residentMib.slice(part * size, (part + 1) * size)));
  });
  return {
    describe: (megabytes: number): string =>
      `${seconds.toFixed(1)} s, ${Math.round(megabytes / seconds)} MB/s, ` +
      `${cpuSeconds.toFixed(1)} s of processor time, peak MiB in each fifth: ${peaks.join(" ")}`,
  };
}
