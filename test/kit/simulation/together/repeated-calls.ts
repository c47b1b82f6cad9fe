import type { Stratalog } from "@stratalog/client";
import { type ClientProcess, expectedCode } from "../runner/client-process.ts";
import type { Simulation, WorkloadRun } from "../runner/simulation.ts";

/** So many calls must succeed while a broker stays unavailable. */
const OUTAGE_CALLS = 4;
const PAUSES_MS = [1, 50, 200, 600];

/**
 * Declares a client that repeats a call during the faults and the outage. It keeps its connections
 * after an error, as a service does.
 */
export function repeatCalls(
  simulation: Simulation,
  name: string,
  open: (log: Stratalog, process: ClientProcess) => () => Promise<unknown>,
): WorkloadRun {
  const { world } = simulation;
  let [owedCount, lastError] = [OUTAGE_CALLS, "no answer"];
  const isOwing = (): boolean => world.phase === "outage" && owedCount > 0;
  simulation.writer(name, async (process) => {
    const call = open(process.sdk(), process);
    while (world.phase !== "ending") {
      const counts = isOwing();
      try {
        if (counts || world.isStormy) await call();
        if (counts) owedCount--;
      } catch (error) {
        lastError = `${expectedCode(error)}: ${String(error)}`;
        world.cluster.note(`${process.instance} gets ${lastError}`);
      }
      await process.sleep(world.dice.pick(PAUSES_MS));
    }
  });
  return { behind: () => (isOwing() ? [`${name} make no progress (${lastError})`] : []) };
}
