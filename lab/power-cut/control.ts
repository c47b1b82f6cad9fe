import { setTimeout as delay } from "node:timers/promises";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { ClusterLife, type LifeOutcome } from "./cluster-life.ts";

const PRELOAD = new URL("unsynced.mjs", import.meta.url).href;
/** No checkpoint and no second file: what is not synced is then the end of the log, and torn off. */
const SETTINGS = {
  "wal.file.bytes": 64 * 1024 * 1024,
  "wal.checkpoint.interval.ms": 600_000,
} as const;
const LIE_MS = 500;
/** Far more than can be on their way when the syncs end. */
const UNSYNCED_RECORDS_MIN = 200;
const LOAD_MS_MAX = 120_000;

/**
 * The same with brokers whose `fdatasync` does nothing from some time on. Acknowledged records
 * must be found missing: a cut takes what is not synced, and the comparison sees it.
 */
export async function controlLife(seed: number): Promise<LifeOutcome> {
  const options = process.env["NODE_OPTIONS"];
  process.env["NODE_OPTIONS"] = `${options ?? ""} --import ${PRELOAD}`;
  let life: ClusterLife;
  try {
    life = await ClusterLife.start(seed, { brokers: 3, settings: SETTINGS });
  } finally {
    if (options === undefined) delete process.env["NODE_OPTIONS"];
    else process.env["NODE_OPTIONS"] = options;
  }
  try {
    for (const broker of life.brokers) broker.signal("SIGUSR2");
    await delay(LIE_MS);
    const wanted = life.acknowledgedCount + UNSYNCED_RECORDS_MIN;
    const hasEnough = (): boolean => life.acknowledgedCount >= wanted;
    await eventually("records are acknowledged without a sync", hasEnough, { waitMs: LOAD_MS_MAX });
    await life.cut({
      mode: "all",
      kind: "nothing",
      victim: 0,
      loadMs: LIE_MS,
      isQuiet: true,
      lingerMs: 0,
    });
    return life.outcome();
  } finally {
    await life.end();
  }
}
