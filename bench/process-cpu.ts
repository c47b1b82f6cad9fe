import { readFile } from "node:fs/promises";

/** Processor time in user and system mode, seconds. */
export interface CpuReading {
  readonly brokersSeconds: number;
  readonly clientSeconds: number;
}

interface HasPid {
  readonly pid?: number | undefined;
}

/** The kernel's unit of /proc/PID/stat, the same on all Linux machines. */
export const TICKS_PER_SECOND = 100;

/**
 * Reads the processor time of brokers and of this process. Of use where a clock is not: on a
 * machine that is shared, time passes for others too. Linux only.
 */
export class CpuMeter {
  readonly #brokers: readonly HasPid[];

  constructor(brokers: readonly HasPid[]) {
    this.#brokers = brokers;
  }

  async read(): Promise<CpuReading> {
    const seconds = await Promise.all(this.#brokers.map(({ pid }) => cpuSecondsOf(pid)));
    const { user, system } = process.cpuUsage();
    return {
      brokersSeconds: seconds.reduce((sum, each) => sum + each, 0),
      clientSeconds: (user + system) / 1e6,
    };
  }

  static between(before: CpuReading, after: CpuReading): CpuReading {
    return {
      brokersSeconds: after.brokersSeconds - before.brokersSeconds,
      clientSeconds: after.clientSeconds - before.clientSeconds,
    };
  }
}

/** The sum of the processes' resident memory, as `ps` shows it. */
export async function residentMiB(processes: readonly HasPid[]): Promise<number> {
  let kib = 0;
  for (const { pid } of processes) {
    kib += Number(/^VmRSS:\s*(\d+)/m.exec(await readFile(`/proc/${pid}/status`, "utf8"))?.[1]);
  }
  return kib / 1_024;
}

/** The CPU time of a process, and of its children that have ended. */
export async function cpuSecondsOf(pid: number | undefined): Promise<number> {
  if (pid === undefined) return 0;
  const stat = await readFile(`/proc/${pid}/stat`, "utf8");
  // The program's name is in parentheses and may hold anything; fields are counted from its end.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) / TICKS_PER_SECOND;
}
