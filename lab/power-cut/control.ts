import { setTimeout as delay } from "node:timers/promises";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { ClusterLife, type LifeOutcome } from "./cluster-life.ts";

const PRELOAD = new URL("unsynced.mjs", import.meta.url).href;
/**
 * With no checkpoint, no second file and no write past the write-ahead log, what is not synced is
 * the end of that log, and is torn off. Any other loss is damage, and the broker serves nothing.
 */
const SETTINGS = {
  "wal.file.bytes": 64 * 1024 * 1024,
  "wal.bypass.bytes": 0,
  "wal.checkpoint.interval.ms": 600_000,
} as const;
const LIE_MS = 500;
/** Far more than can be on their way when the syncs end. */
const RECORDS_MIN = 200;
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
    // The topics and the producers' ids must survive, or the records cannot be compared.
    await moreAcknowledged(life);
    for (const broker of life.brokers) broker.signal("SIGUSR2");
    await delay(LIE_MS);
    await moreAcknowledged(life);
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

async function moreAcknowledged(life: ClusterLife): Promise<void> {
  const wanted = life.acknowledgedCount + RECORDS_MIN;
  const hasEnough = (): boolean => life.acknowledgedCount >= wanted;
  await eventually("more records are acknowledged", hasEnough, { waitMs: LOAD_MS_MAX });
}
