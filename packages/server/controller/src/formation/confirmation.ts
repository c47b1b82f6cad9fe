import { type Shaped, shape } from "@stratalog/base";
import { type DirectoryRun, HELLO_RUNS_MAX, type PeerHello } from "@stratalog/raft-host";
import { runShape } from "./earlier-runs.ts";
import { startNumberOf } from "./incarnation.ts";

/** A broker's word that its write-ahead log is synced up to a batch, in one of its runs. */
export const confirmationShape = shape.object({
  brokerId: shape.integer(1),
  directoryId: shape.text,
  incarnation: shape.text,
  syncedBatch: shape.integer(1),
  earlierRuns: shape.list(runShape),
});
export type Confirmation = Shaped<typeof confirmationShape>;

/** One run of a data directory, with the runs that it stems from. */
type Run = Pick<PeerHello, "directoryId" | "incarnation" | "earlierRuns">;

/** Whether a run began without something that the same data directory has confirmed. */
export function showsLess(run: Run, confirmed: Confirmation): boolean {
  const { directoryId, incarnation, earlierRuns = [] } = run;
  if (directoryId !== confirmed.directoryId || incarnation === confirmed.incarnation) return false;
  const same = earlierRuns.find((each) => each.incarnation === confirmed.incarnation);
  if (same !== undefined) return same.lastBatch < confirmed.syncedBatch;
  // The copy is from before the confirmed run, unless that run has dropped out of a full list.
  const oldest = earlierRuns.at(-HELLO_RUNS_MAX);
  return oldest === undefined || startOf(oldest) < startOf(confirmed);
}

/**
 * Whether a confirmation replaces another of the same data directory. One from an older copy, which
 * a broker without marks has admitted, never replaces the one that exposes it.
 */
export function supersedes(next: Confirmation, held: Confirmation): boolean {
  const heldRuns = runsOf(held);
  // Of two histories that part within a run, the real one came further in it.
  for (const { incarnation, lastBatch } of runsOf(next)) {
    const same = heldRuns.find((each) => each.incarnation === incarnation);
    if (same !== undefined && same.lastBatch !== lastBatch) return lastBatch > same.lastBatch;
  }
  return !showsLess(next, held);
}

function runsOf({ earlierRuns, incarnation, syncedBatch }: Confirmation): readonly DirectoryRun[] {
  return [...earlierRuns, { incarnation, lastBatch: syncedBatch }];
}

function startOf({ incarnation }: Pick<Run, "incarnation">): number {
  return startNumberOf(incarnation) ?? 0;
}
