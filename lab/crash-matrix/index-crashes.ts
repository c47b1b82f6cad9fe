import { SeededRandom } from "@stratalog/base";
import type { CrashOutcome, MemoryFileSystem } from "@stratalog/log-store/testing";
import { IndexWorkload } from "../../packages/features/key-index/src/testing/index-workload.ts";

/** As for a log store, with fewer kinds of crashes. */
export type IndexCrashes = Omit<CrashOutcome, "tally"> & {
  readonly tally: Partial<CrashOutcome["tally"]>;
};

/** What the workloads of an index must meet. */
export const INDEX_EVENTS = ["runs written", "runs removed"];
/** The shares of what was not synced that outlast a power cut. */
const KEPT_SHARES = [0, 0.5, 1];

/**
 * Kills a key index and cuts its power before each call that changes a file, while it writes
 * and merges runs. Each state must open, and know every key and id of the log.
 */
export async function crashIndexEverywhere(plan: {
  readonly seed: number;
  readonly steps: number;
}): Promise<IndexCrashes> {
  const random = new SeededRandom(plan.seed);
  const workload = await IndexWorkload.open(random.fork("workload"));
  const { fileSystem } = workload.index;
  const counts = { "runs written": 0, "runs removed": 0 };
  const failures: string[] = [];
  const disks: [place: string, disk: MemoryFileSystem][] = [];
  fileSystem.observer = ({ operation, path }) => {
    if (operation === "rename") counts["runs written"]++;
    if (operation === "remove") counts["runs removed"]++;
    if (!/write|truncate|sync|rename|remove|make/i.test(operation)) return;
    const cuts = KEPT_SHARES.map((keep) => fileSystem.afterPowerCut({ random, keep }));
    for (const disk of [fileSystem.afterKill(), ...cuts])
      disks.push([`${operation} ${path}`, disk]);
  };
  for (let step = 0; step < plan.steps; step++) await workload.step();
  fileSystem.observer = undefined;
  for (const [place, disk] of disks) {
    const { wrong, isRemade } = await workload.check(disk);
    const failure = wrong ?? (isRemade ? "a run is damaged" : undefined);
    if (failure !== undefined) failures.push(`before ${place}: ${failure}`);
  }
  const states = disks.length;
  const points = states / (1 + KEPT_SHARES.length);
  return { states, points, tally: { powerCuts: states - points, kills: points }, counts, failures };
}
