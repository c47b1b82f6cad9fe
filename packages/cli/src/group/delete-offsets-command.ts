import { type Command, InvalidArgumentError } from "commander";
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

interface DeletionOptions extends FormatOptions, DryRunFlag {
  readonly topic: string;
  readonly partition?: readonly number[];
  readonly yes?: boolean;
}

const EXAMPLES = `
Examples:
  strata group delete-offsets billing --topic orders --dry-run
  strata group delete-offsets billing --topic orders --yes
  strata group delete-offsets billing --topic orders --partition 3 --yes

No member of the group may subscribe to the topic. The command prints the offsets that it deletes.`;

/** Adds `strata group delete-offsets`. */
export function addDeleteOffsets(group: Command, context: CliContext): void {
  withFormatOptions(destructive(group.command("delete-offsets <group>"), context))
    .description("Deletes a group's committed offsets for one topic. The group itself remains.")
    .requiredOption("--topic <topic>", "the topic whose offsets are deleted", onlyOne)
    .option("--partition <number>", "only this partition (repeatable)", addPartition)
    .option("--yes", "confirm the deletion")
    .addOption(dryRunOption())
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, options: DeletionOptions, command: Command) => {
      const { topic, partition: partitions, dryRun = false } = options;
      const { output, signal } = context;
      if (options.yes !== true && !dryRun) {
        command.error(`error: this deletes offsets of ${name} for ${topic}; confirm with --yes`);
      }
      const wanted = { topic, dryRun, signal, ...(partitions && { partitions }) };
      const deleted = await useClient(options, (client) =>
        client.admin().deleteOffsets(name, wanted),
      );
      await printOutput(context, options, {
        json: deleted,
        headings: ["topic", "partition", "offset"],
        rows: deleted.map(({ partition, offset }) => [topic, partition, String(offset)]),
      });
      if (deleted.length === 0) output.note(`${name} has no such offsets`);
      if (dryRun) output.note(DRY_RUN_NOTE);
    });
}

/** `reset-offsets` takes the flag several times, but here only the last one would count. */
function onlyOne(topic: string, earlier: string | undefined): string {
  if (earlier === undefined) return topic;
  throw new InvalidArgumentError("Give one topic, and run the command again for the next.");
}
