import { readFileSync } from "node:fs";

/** The resident memory of a process on Linux, and the most that it has had. */
export function residentMemoryOf(pid: number | undefined): { nowMib: number; peakMib: number } {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  const mibOf = (field: string): number =>
    Number(new RegExp(`${field}:\\s*(\\d+)`).exec(status)?.[1]) / 1024;
  return { nowMib: mibOf("VmRSS"), peakMib: mibOf("VmHWM") };
}
