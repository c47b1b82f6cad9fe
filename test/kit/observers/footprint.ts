import { existsSync } from "node:fs";
import { readFile, rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { writeHeapSnapshot } from "node:v8";
import type { BrokerProcess } from "../clusters/broker-process.ts";
import { repositoryRoot } from "../skips.ts";
import { eventually } from "../waits/eventually.ts";

/** The `strata` for brokers whose footprint is measured. */
export const WEIGHED_STRATA: string = join(repositoryRoot, "test/kit/strata/weighed-strata.cjs");

/** What a process holds after garbage collections. */
export interface Footprint {
  readonly heapBytes: number;
  /** The heap without compiled code, which V8 goes on optimising for millions of calls. */
  readonly dataBytes: number;
  /** Memory outside the heap that objects in it hold. */
  readonly bufferBytes: number;
  /** The sockets, timers and requests that keep the event loop alive. */
  readonly handleCount: number;
  /** Open file descriptors, sockets included, apart from those in `logFileCount`. */
  readonly fileCount: number;
  /**
   * The existing segment and index files that are open, each counted once. A cache keeps thousands
   * of them open, so this grows with the stored records.
   */
  readonly logFileCount: number;
}

/** Measures a broker that runs `WEIGHED_STRATA`. With a path, it also writes a heap snapshot. */
export async function footprintOf(
  broker: BrokerProcess,
  snapshotPath?: string,
): Promise<Footprint> {
  const { directory } = broker.plan;
  const path = join(directory, "footprint.json");
  await rm(path, { force: true });
  if (snapshotPath !== undefined) await writeFile(join(directory, "wants-snapshot"), snapshotPath);
  broker.signal("SIGUSR2");
  await eventually("the broker has weighed itself", async () => existsSync(path));
  return JSON.parse(await readFile(path, "utf8")) as Footprint;
}

/** Measures this process. With a path, it also writes a heap snapshot. */
export async function ownFootprint(snapshotPath?: string): Promise<Footprint> {
  const own = createRequire(import.meta.url)("./own-footprint.cjs") as {
    ownFootprint(): Promise<Footprint>;
  };
  const footprint = await own.ownFootprint();
  if (snapshotPath !== undefined) writeHeapSnapshot(snapshotPath);
  return footprint;
}
