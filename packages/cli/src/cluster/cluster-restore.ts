import { CodedError, formatBytes, machineTime } from "@stratalog/base";
import {
  type ArchivedRange,
  localDirectory,
  restoreCluster,
  type RestoreReport,
} from "@stratalog/broker";
import type { CliContext } from "../shared/cli-context.ts";
import { formatTable } from "../output/table.ts";
import { isLikelyTime, parseTime } from "../records/time-text.ts";
import { gapNotes } from "./gap-notes.ts";
import type { RestoreOptions } from "./restore-options.ts";
import { resumptionNotes } from "./resumption-notes.ts";
import { useStore } from "./use-store.ts";

/** What a plan says of a cluster that has had transactions. */
export const TORN_TRANSACTIONS =
  "the last transactions may be incomplete: check for commits that took effect in only some " +
  "partitions or groups";

/** Runs `strata cluster restore`. */
export async function runRestore(
  path: string,
  options: RestoreOptions,
  context: CliContext,
): Promise<void> {
  const { output } = context;
  const metadataAtMs =
    options.metadataAt === undefined ? undefined : timeOfFlag("--metadata-at", options.metadataAt);
  const report = await useStore(options, context, (source, config) =>
    restoreCluster({
      ...source,
      directory: localDirectory(path),
      clusterId: options.clusterId,
      metadataAtMs,
      brokerId: options.brokerId ?? config.nodeId,
      takesOver: options.takeOver,
      allowsGaps: options.allowGaps,
      rewind: options.rewind,
      keepNewest: options.keepNewest,
      resume: options.resume,
      isDryRun: options.execute !== true,
    }),
  );
  if (options.output === "json") output.line(JSON.stringify(report, null, 2));
  else output.line(rangeTable(report.partitions));
  for (const note of notesOf(report)) output.note(note);
}

/** The table of a plan: what the archive gives back of each partition. */
export function rangeTable(partitions: RestoreReport["partitions"]): string {
  const rows = partitions.map((one) => [
    `${one.topic}/${one.partition}`,
    one.endOffset > one.startOffset ? `${one.startOffset} to ${one.endOffset - 1}` : "none",
    one.upToMs === undefined ? "-" : timeText(one.upToMs),
    downloadText(one),
  ]);
  return formatTable(["partition", "offsets", "up to", "download"], rows);
}

function downloadText({ downloadBytes, plainBytes }: ArchivedRange): string {
  if (downloadBytes === 0) return "-";
  const plain = plainBytes === undefined ? "" : ` (about ${formatBytes(plainBytes)} uncompressed)`;
  return formatBytes(downloadBytes) + plain;
}

/** What is wrong or unusual in the part of a partition that the archive gives back. */
export function faultsOf(name: string, range: ArchivedRange): readonly string[] {
  const { missingFromOffset: from, missingToOffset: to = 0, isInconsistent, isGuessed } = range;
  const missing = `${name}: an object is missing, so offsets ${from} to ${to - 1} cannot be restored`;
  const inconsistent =
    `${name} is compacted and its archive is incomplete: keys may be missing, or have ` +
    "values from different points in time";
  const guessed =
    `${name}: its mark is lost or damaged, so its offsets are derived from the object ` +
    "names: deleted records may reappear";
  const undeleted =
    `${name}: the records below offset ${range.deletedEndOffset} were deleted after that time, ` +
    "and come back as far as they had been uploaded";
  return [
    range.deletedEndOffset !== undefined && undeleted,
    from !== undefined && missing,
    ...gapNotes(name, range),
    isInconsistent && inconsistent,
    isGuessed && guessed,
  ].filter((fault) => typeof fault === "string");
}

export function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

export function timeOfFlag(flag: string, text: string): number {
  const timeMs = parseTime(text, machineTime.clock.wallMs());
  // Seconds since 1970 would be read as a day in January 1970.
  if (timeMs !== undefined && (!/^\d+$/.test(text) || isLikelyTime(timeMs))) return timeMs;
  const message = `${flag} ${text} is not a time: write it like -2h or 2027-01-05T08:00:00Z`;
  throw new CodedError("INVALID_REQUEST", message);
}

function notesOf(report: RestoreReport): readonly string[] {
  const { formerClusterId, clusterId, brokerId, emptyTopics, groups, partitions, obstacles } =
    report;
  const earlier = report.earlierClusterIds.join(", ");
  const backupsMs = groups.flatMap(({ backupAtMs }) => backupAtMs ?? []);
  const withoutBackup = groups.filter(({ backupAtMs }) => backupAtMs === undefined);
  const notes = [
    `topics and queues of cluster ${formerClusterId} as of ${timeText(report.metadataAtMs)}, ` +
      "with the users and permissions of its newest backup",
    report.damagedBackups.length > 0 &&
      `newer backups that are damaged and were skipped: ${report.damagedBackups.join(", ")}`,
    backupsMs.length > 0 &&
      `offsets of groups were last backed up at ${timeText(Math.max(...backupsMs))}`,
    withoutBackup.length > 0 &&
      `no backup, so their groups lose their offsets: ${withoutBackup.map(({ name }) => name).join(", ")}`,
    emptyTopics.length > 0 && `not archived, so they are restored empty: ${emptyTopics.join(", ")}`,
    ...partitions.flatMap((one) => faultsOf(`${one.topic}/${one.partition}`, one)),
    partitions.some(({ gaps }) => gaps !== undefined) &&
      "the records in these gaps are lost for good: consumers and queues skip them",
    ...resumptionNotes(report),
    report.mayTearTransactions && TORN_TRANSACTIONS,
    report.isTakenOver
      ? `a take-over: the new cluster deletes objects of ${earlier}, which must never run again`
      : `a test restore: the new cluster deletes no object of ${earlier} until you run ` +
        "`strata cluster take-over`",
    ...obstacles.map(({ message }) => message),
    report.isExecuted
      ? `done: start broker ${brokerId} of the new cluster ${clusterId} with this archive; the others join it with empty directories`
      : `nothing was changed: ${obstacles.length > 0 ? "decide the above, and " : ""}add --execute`,
  ];
  return notes.filter((note) => note !== false);
}
