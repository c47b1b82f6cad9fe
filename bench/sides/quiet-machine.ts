import { execFileSync } from "node:child_process";
import { cpus } from "node:os";
import { setTimeout as delay } from "node:timers/promises";

const BUSY_CORES_MAX = 0.4;

/** The step before may still be writing files. */
export const BETWEEN_STEPS = { windowMs: 200, waitMsMax: 3_000 };
/** A JVM goes on compiling long after its load, which must not slow the next side. */
export const BETWEEN_SIDES = { windowMs: 1_000, waitMsMax: 60_000 };

/** Waits until the machine is idle for one window. Resolves with false if the wait reached its limit. */
export async function quietMachine({ windowMs, waitMsMax } = BETWEEN_STEPS): Promise<boolean> {
  execFileSync("sync");
  const busyMs = (): number => cpus().reduce((sum, { times }) => sum + times.user + times.sys, 0);
  for (let waitedMs = 0; waitedMs < waitMsMax; waitedMs += windowMs) {
    const beforeMs = busyMs();
    await delay(windowMs);
    if (busyMs() - beforeMs < BUSY_CORES_MAX * windowMs) return true;
  }
  return false;
}
