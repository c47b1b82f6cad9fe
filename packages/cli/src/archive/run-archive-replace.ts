import type { ArchiveReplacement } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { type FormatOptions, printOutput, useClient } from "../shared/client-command.ts";
import { formatCounted } from "../output/figures.ts";

/** Options of `strata archive replace`. */
export interface ArchiveReplaceOptions extends FormatOptions {
  readonly execute?: boolean;
}

/** Runs `strata archive replace`. */
export async function runArchiveReplace(
  options: ArchiveReplaceOptions,
  context: CliContext,
): Promise<void> {
  const { output, signal } = context;
  const result = await useClient(options, async (client) => {
    const plan = await client.admin().replaceArchive({ dryRun: true, signal });
    if (!plan.isNeeded || options.execute !== true) return { ...plan, isExecuted: false };
    const done = await client.admin().replaceArchive({ signal });
    // A call that was retried after it took effect no longer knows what was lost.
    return { ...(done.isNeeded ? done : plan), isExecuted: true };
  });
  const rows = result.partitions.map(
    ({ topic, partition, startOffset, firstKeptOffset, endOffset }) => [
      `${topic}/${partition}`,
      rangeText(startOffset, firstKeptOffset),
      rangeText(firstKeptOffset, endOffset),
    ],
  );
  if (options.output === "json" || rows.length > 0) {
    await printOutput(context, options, {
      json: result,
      headings: ["partition", "gone", "kept"],
      rows,
    });
  }
  for (const note of notesOf(result, result.isExecuted)) output.note(note);
}

function rangeText(from: bigint, end: bigint): string {
  return from < end ? `${from} to ${end - 1n}` : "none";
}

function notesOf(
  { url, isNeeded, partitions }: ArchiveReplacement,
  isExecuted: boolean,
): readonly string[] {
  if (!isNeeded) return [`nothing to replace: ${url} is this cluster's store`];
  const lossCount = partitions.filter((one) => one.startOffset < one.firstKeptOffset).length;
  return [
    lossCount === 0
      ? "no record is gone: the brokers' disks have them all"
      : `records of ${formatCounted(lossCount, "partition")} are on no disk: groups and queues skip them`,
    "the new store has no earlier backups and no topics that were deleted for good",
    isExecuted
      ? `done: the kept records are being uploaded to ${url}; \`strata archive status\` shows the progress`
      : `nothing was changed: if the old store is gone for good, add --execute to continue with ${url}`,
  ];
}
