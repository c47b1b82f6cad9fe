import { type Command, Option } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import { dryRunOption, withFormatOptions } from "../shared/client-command.ts";
import { collect, replicaCount } from "../shared/option-parsers.ts";
import { withStoreOptions } from "../shared/store-options.ts";
import type { RestoreTopicOptions, UndoOptions } from "./restore-topic-options.ts";

const EXAMPLES = `
Examples:
  strata topic restore orders
  strata topic restore orders --as orders-old
  strata topic restore orders --at -2h --from s3://backups/prod
  strata topic restore orders --at -2h --from s3://backups/prod --execute
  strata topic restore orders --at -2h --as orders-restored --config broker.yaml --execute

Without --at, the latest deletion of the name is undone at once. The topic has its id, records,
groups, queues and schedules again. "strata topic list --deleted" shows what can be restored.

With --at, all archived records come back at their offsets, also those that were written later.
Groups, queues and schedules go on where they were then, but a copy made with --as gets none.
The command never writes into a topic that it did not create. If interrupted, run it again.`;

const UNDO_FLAGS = new Set(["--as", "--id", "--dry-run", "--execute"]);

/** Adds `strata topic restore`. */
export function addRestoreTopic(topic: Command, context: CliContext): void {
  const restore = topic
    .command("restore <topic>")
    .description(
      "Undoes the deletion of a topic. With --at, it restores the topic from the backup instead, " +
        "and only shows the plan unless you add --execute.",
    )
    .option("--at <time>", "use the backup of a time before the mistake, such as -2h")
    .addOption(
      new Option("--id <id>", "the deleted topic, if several had the name").conflicts("at"),
    )
    .option("--as <name>", "name of the restored topic (default: the same name)")
    .option(
      "--group <name>",
      "with --at and --as, give the copy this group's offsets; repeatable, '*' for all",
      collect,
    )
    .option(
      "-r, --replication-factor <count>",
      "number of replicas of each partition (default: as before)",
      replicaCount,
    )
    .option("--cluster-id <id>", "the cluster that had the topic (default: the running one)")
    .option("--allow-gaps", "continue after missing or damaged objects, and give up their records")
    .option("--execute", "perform the restore from the backup")
    .addOption(dryRunOption().conflicts("execute"));
  const ofBackup = withStoreOptions(restore).options.filter(
    ({ long = "" }) => !UNDO_FLAGS.has(long),
  );
  withFormatOptions(restore)
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, options: UndoOptions | RestoreTopicOptions) => {
      if ("at" in options) {
        const { runTopicRestore } = await import("./run-topic-restore.ts");
        return await runTopicRestore(name, options, context);
      }
      // An operator who names a backup expects a plan, and not a change.
      const flag = ofBackup.find(
        (each) => restore.getOptionValueSource(each.attributeName()) === "cli",
      );
      if (flag !== undefined)
        restore.error(`error: ${flag.long} is for the backup, and needs --at`);
      const { undoDeletion } = await import("./undo-deletion.ts");
      await undoDeletion(name, options, context);
    });
}
