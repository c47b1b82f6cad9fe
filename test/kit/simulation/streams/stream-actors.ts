// What the presets with a key index share.
import { INDEX_STEPS } from "../faults/disks.ts";
import { USUAL_FAULTS } from "../faults/fault-list.ts";
import type { ClientProcess } from "../runner/client-process.ts";
import type { World } from "../runner/world.ts";
import type { Actor } from "./stream-history.ts";

export const STEPS = [
  "read",
  "read answered",
  "batch",
  "batch answered",
  ...Object.values(INDEX_STEPS),
];
export const INDEX_FAULTS = {
  ...USUAL_FAULTS,
  "damaged index": 4,
  "stalled index": 4,
  "deleted index": 4,
};
export const INDEX_COVERED = [...Object.values(INDEX_STEPS), "index deleted"];
/** Writers wake at multiples of it, and so together. */
export const TICK_MS = 150;

/** Each broker draws how many rows its indexes keep in memory. */
export function limitIndexes({ cluster, dice }: World, tableRows: readonly number[]): void {
  for (const machine of cluster.machines) {
    machine.indexLimits = { tableRows: dice.pick(tableRows), cacheBytes: 4_096 };
  }
}

export function actorOf<Event>(
  process: ClientProcess,
  pauseMsMax: number,
  record: (event: Event) => void,
): Actor<Event> {
  const { world } = process;
  return {
    log: process.sdk(),
    dice: world.dice,
    nowMs: () => world.nowMs,
    newName: () => `${process.instance}/${world.next()}`,
    pause: () => pause(process, pauseMsMax),
    record: (event) => {
      world.cluster.note(JSON.stringify(event));
      record(event);
    },
  };
}

export async function pause(process: ClientProcess, pauseMsMax: number): Promise<boolean> {
  const { world } = process;
  for (let count = world.dice.below(Math.ceil(pauseMsMax / TICK_MS)); count >= 0; count--) {
    if (world.isStormy) await process.sleep(TICK_MS - (world.nowMs % TICK_MS) + 0.01);
  }
  return world.isStormy;
}
