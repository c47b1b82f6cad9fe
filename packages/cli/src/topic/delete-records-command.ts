import { machineClock } from "@stratalog/base";
import type { DeleteRecordsOptions } from "@stratalog/client";
import { type Command, InvalidArgumentError } from "commander";
import { timeInWords } from "../records/time-text.ts";
import { parsePosition, type TopicPosition, warnOfPositions } from "../records/topic-position.ts";
import { holdLines } from "../transaction/hold-text.ts";
import type { CliContext } from "../shared/cli-context.ts";
import {
  destructive,
  DRY_RUN_NOTE,
  type DryRunFlag,
  dryRunOption,
  type FormatOptions,
  printOutput,
  useClient,
  withFormatOptions,
} from "../shared/client-command.ts";
import { addPartition } from "../shared/option-parsers.ts";

type End = Extract<TopicPosition, { kind: "latest" | "offset" | "time" }>;

interface DeletionOptions extends FormatOptions, DryRunFlag {
  readonly before: End;
  readonly partition?: readonly number[];
  readonly yes?: boolean;
}

/** Adds `strata topic delete-records`. */
export function addDeleteRecords(topic: Command, context: CliContext): void {
  withFormatOptions(destructive(topic.command("delete-records <topic>"), context))
    .description(
      "Deletes the oldest records of a topic. The topic itself remains. That is permanent, unless " +
        "its archive keeps them for remote.backup.retention.ms: see `strata topic restore`.",
    )
    .requiredOption(
      "--before <where>",
      "delete the records before this position: end, an offset, or @time " +
        "(@2026-01-31T12:00, @-30d)",
      parseEnd,
    )
    .option("--partition <number>", "only this partition (repeatable)", addPartition)
    .option("--yes", "confirm the deletion")
    .addOption(dryRunOption())
    .addHelpText(
      "after",
      `
Examples:
  strata topic delete-records clicks --before end --yes
  strata topic delete-records clicks --before @-30d --dry-run
  strata topic delete-records clicks --before @-30d --yes
  strata topic delete-records clicks --before 1200 --partition 3 --yes

A topic with a key index then refuses reads by key until you run "strata stream accept-loss", unless
it is compacted or has its own retention.`,
    )
    .action(async (name: string, options: DeletionOptions, command: Command) => {
      const { before: end, partition: partitions, dryRun = false } = options;
      const { output, signal } = context;
      warnOfPositions(output, end);
      const when = end.kind === "time" ? ` from before ${timeInWords(end.timestampMs)}` : "";
      if (options.yes !== true && !dryRun) {
        command.error(`error: this deletes records of ${name}${when}; confirm with --yes`);
      }
      if (when !== "") output.note(`${dryRun ? "would delete" : "deleting"} the records${when}`);
      const before = limitOf(end);
      const selection = { signal, ...(partitions === undefined ? {} : { partitions }) };
      const left = await useClient(options, async (client) => {
        const held = (await client.admin().describeEnds(name, selection)).filter(
          ({ stableOffset }) => end.kind !== "offset" || end.offset > stableOffset,
        );
        for (const line of holdLines(held))
          output.note(`strata: an open transaction blocks the deletion: ${line}`);
        const deletion = { ...selection, before, dryRun };
        const { recordDeletionWarning } = await import("../archive/deletion-notice.ts");
        const warning = await recordDeletionWarning(client.admin(), name, deletion);
        if (warning !== undefined) output.note(warning);
        return await client.admin().deleteRecords(name, deletion);
      });
      await printOutput(context, options, {
        json: left,
        headings: ["partition", "start"],
        rows: left.map(({ partition, offset }) => [partition, String(offset)]),
      });
      if (dryRun) output.note(DRY_RUN_NOTE);
    });
}

function parseEnd(text: string): End {
  const position = parsePosition(text, machineClock.wallMs());
  if (position !== undefined && position.kind !== "earliest" && position.kind !== "last") {
    return position;
  }
  throw new InvalidArgumentError("It must be end, an offset, or @time (@2026-01-31T12:00, @-30d).");
}

function limitOf(end: End): DeleteRecordsOptions["before"] {
  if (end.kind === "latest") return "latest";
  return end.kind === "offset" ? { offset: end.offset } : { timestamp: new Date(end.timestampMs) };
}
