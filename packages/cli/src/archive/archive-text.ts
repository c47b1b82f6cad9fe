import { formatBytes } from "@stratalog/base";
import type { Admin, ArchiveFault, PartitionArchive } from "@stratalog/client";
import type { CommandOutput } from "../shared/client-command.ts";
import { formatSpan } from "../output/figures.ts";
import { totalsOf } from "./archive-findings.ts";

const ENABLE = "remote.storage.enable";
export const FIGURE_HEADINGS = ["local", "archived", "waiting", "state"];

/** The cells under `FIGURE_HEADINGS` for some partitions together. */
export function figureCells(partitions: readonly PartitionArchive[]): readonly string[] {
  const { localBytes, archivedBytes, pendingBytes, pendingMs } = totalsOf(partitions);
  return [
    formatBytes(localBytes),
    archivedBytes === undefined ? "?" : formatBytes(archivedBytes),
    pendingBytes === 0 ? "-" : `${formatBytes(pendingBytes)} for ${formatSpan(pendingMs)}`,
    stateOf(partitions),
  ];
}

function stateOf(partitions: readonly PartitionArchive[]): string {
  if (partitions.some(({ trouble }) => trouble !== undefined)) return "failing";
  if (partitions.some(({ isOverdue }) => isOverdue)) return "overdue";
  return partitions.some(({ isPaused }) => isPaused) ? "paused" : "ok";
}

/** The table of a topic's partitions. */
export function partitionsOutput(partitions: readonly PartitionArchive[]): CommandOutput {
  return {
    json: partitions,
    headings: ["partition", "archived to", "local from", ...FIGURE_HEADINGS],
    rows: partitions.map((each) => [
      each.partition,
      Number(each.endOffset),
      Number(each.localStartOffset),
      ...figureCells([each]),
    ]),
  };
}

/** Whether this change ends a topic's archive, if it has one. Brokers read the value as leniently. */
export function turnsArchiveOff(change: {
  readonly set?: Readonly<Record<string, string>> | undefined;
  readonly reset?: readonly string[];
}): boolean {
  return (
    change.set?.[ENABLE]?.trim().toLowerCase() === "false" ||
    change.reset?.includes(ENABLE) === true
  );
}

/** As `turnsArchiveOff`, but a reset leaves a default backup on. */
export async function endsArchive(
  admin: Admin,
  topic: string,
  change: Parameters<typeof turnsArchiveOff>[0],
  signal: AbortSignal,
): Promise<boolean> {
  if (change.reset?.includes(ENABLE) !== true) return turnsArchiveOff(change);
  const { config } = await admin.describeTopic(topic, { signal });
  return config.some(({ name, source }) => name === ENABLE && source === "topic");
}

/** What is lost when a topic's archive is turned off. */
export function endingNotice(topic: string, partitions: readonly PartitionArchive[]): string {
  const { archivedBytes } = totalsOf(partitions);
  const size = archivedBytes === undefined ? "" : ` (${formatBytes(archivedBytes)})`;
  if (partitions.every(({ isWhole }) => isWhole)) {
    return `Turning the archive off deletes the backup of ${topic}${size}. Its records stay on the disks.`;
  }
  const count = partitions.reduce((sum, each) => sum + each.endOffset - each.startOffset, 0n);
  return (
    `Turning the archive off deletes the ${count.toLocaleString("en-US")} archived offsets ` +
    `of ${topic}${size} permanently, including their local copies.\nOnly what is not ` +
    "archived yet stays."
  );
}

/** The ways past the faults of one partition, the harmless one first. */
export function remedyLines(
  faults: readonly ArchiveFault[],
  archive: PartitionArchive | undefined,
): readonly string[] {
  const [first] = faults;
  if (first === undefined) return [];
  const { topic, partition } = first;
  const ofRecords = faults.filter(({ isMark }) => !isMark);
  const [from, end] = [ofRecords[0]?.fromOffset, ofRecords.at(-1)?.endOffset];
  const lines = ["If the store is versioned or has a copy, put the objects back."];
  if (ofRecords.length < faults.length) {
    lines.push(
      "The mark is needed only for a restore. Delete a damaged mark, and the next leader " +
        "rewrites it,",
      "for example after you run `strata cluster drain` on the current leader.",
    );
  }
  if (from === undefined || end === undefined) return lines;
  if (archive?.isWhole === true) {
    return [
      ...lines,
      "Or upload the topic again, because the disks still have all its records:",
      `  strata topic alter ${topic} --set ${ENABLE}=false --set remote.log.delete.on.disable=true --yes`,
      `  strata topic alter ${topic} --set ${ENABLE}=true --reset remote.log.delete.on.disable`,
    ];
  }
  if (archive !== undefined && archive.localStartOffset < end) {
    const local = archive.localStartOffset > from ? archive.localStartOffset : from;
    lines.push(`The leader's disk still has the records from offset ${local} on: save them now.`);
  }
  return [
    ...lines,
    `Or give up ALL records of the partition below offset ${end}, so that readers can continue:`,
    `  strata topic delete-records ${topic} --partition ${partition} --before ${end} --yes`,
  ];
}
