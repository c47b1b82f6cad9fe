import { execFileSync } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const MIB = 1024 * 1024;
const CHECKS_MAX = 20;
const CHECK_MS = 25;

/** Collects garbage. */
const collect = ((): ((type: "major" | "minor") => void) => {
  setFlagsFromString("--expose-gc");
  const gc: unknown = runInNewContext("gc");
  setFlagsFromString("--no-expose-gc");
  if (typeof gc !== "function") throw new Error("this Node has no gc");
  return (type) => {
    gc({ type });
  };
})();

/** Sizes this process's buffer pool as `strata broker` does, because kept buffers hold its blocks. */
export function usePoolOfBroker(): void {
  const tuning = fileURLToPath(
    new URL("../../../packages/cli/bin/tune-process.js", import.meta.url),
  );
  const args = ["--require", tuning, "--print", "String(Buffer.poolSize)", "strata", "broker"];
  Buffer.poolSize = Number(execFileSync(process.execPath, args, { encoding: "utf8" }));
}

/** What this process holds: the heap and the buffers outside it. */
export function heldMiB(): number {
  collect("major");
  return usedMiB();
}

/** An upper bound of {@link heldMiB} that is much cheaper, because only young garbage is collected. */
export function heldAtMostMiB(): number {
  collect("minor");
  return usedMiB();
}

function usedMiB(): number {
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / MIB;
}

/**
 * The most that this process ever had in memory, as the kernel counts it: also what was there for
 * a moment only.
 */
export function peakMiB(): number {
  return process.resourceUsage().maxRSS / 1024;
}

/**
 * What this process holds more than it did, as soon as that is below the limit: some of what was
 * used is let go of only turns after it was collected. What stays above is held.
 */
export async function extraMiB(beforeMiB: number, limitMiB: number): Promise<number> {
  let extra = heldMiB() - beforeMiB;
  for (let check = 0; check < CHECKS_MAX && extra >= limitMiB; check++) {
    await delay(CHECK_MS);
    extra = heldMiB() - beforeMiB;
  }
  return extra;
}
