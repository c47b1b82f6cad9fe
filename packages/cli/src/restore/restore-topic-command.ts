import type { Command } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import { dryRunOption, withFormatOptions } from "../shared/client-command.ts";
import { collect, replicaCount } from "../shared/option-parsers.ts";
import { withStoreOptions } from "../shared/store-options.ts";
import type { RestoreTopicOptions } from "./restore-topic-options.ts";

const EXAMPLES = `
Examples:
  strata topic restore orders --at -2h --from s3://backups/prod --group '*'
  strata topic restore orders --at -2h --from s3://backups/prod --group '*' --execute
  strata topic restore orders --at -2h --as orders-restored --config broker.yaml --execute

All archived records come back at their offsets, including those that were written after --at. The
command never writes into a topic that it did not create. If it is interrupted, run it again.`;

/** Adds `strata topic restore`. */
export function addRestoreTopic(topic: Command, context: CliContext): void {
  const restore = topic
    .command("restore <topic>")
    .description(
      "Restores a topic from the archive into the running cluster. Without --execute it only " +
        "shows what would be restored.",
    )
    .requiredOption(
      "--at <time>",
      "a time before the topic or its records were deleted, such as -2h",
    )
    .option("--as <name>", "name of the new topic (default: the same name)")
    .option("--group <name>", "also restore this group's offsets; repeatable, '*' for all", collect)
    .option(
      "-r, --replication-factor <count>",
      "number of replicas of each partition (default: as before)",
      replicaCount,
    )
    .option("--cluster-id <id>", "the cluster that had the topic (default: the running one)")
    .option("--allow-gaps", "continue after missing or damaged objects, and give up their records")
    .option("--execute", "perform the restore")
    .addOption(dryRunOption().conflicts("execute"));
  withFormatOptions(withStoreOptions(restore))
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, options: RestoreTopicOptions) => {
      const { runTopicRestore } = await import("./run-topic-restore.ts");
      await runTopicRestore(name, options, context);
    });
}
