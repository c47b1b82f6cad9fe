import type { Command } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import {
  acceptLossOption,
  destructive,
  dryRunOption,
  type FormatOptions,
  type LossOptions,
  withClusterOption,
  withFormatOptions,
  withOutputOption,
} from "../shared/client-command.ts";
import { brokerNumber, collect } from "../shared/option-parsers.ts";
import { withStoreOptions } from "../shared/store-options.ts";
import type { RestoreOnceOptions, RestoreOptions } from "./restore-options.ts";

/** Options of `strata cluster take-over`. */
type TakeOverOptions = FormatOptions & LossOptions;

const EXAMPLES = `
Examples:
  strata cluster restore --from s3://backups/prod /var/lib/stratalog      preview
  strata cluster restore --from s3://backups/prod /tmp/trial --execute    test restore
  strata cluster restore --config broker-1.yaml /var/lib/stratalog --take-over --execute

The directory must be empty. After the restore, start one broker on it without seeds. Other brokers
then join with empty directories. If the command is interrupted, run it again.

A restore that would give up records or skip work is refused, and names the options that decide it.

Without --take-over this is a test restore: the new cluster never deletes objects of the original
cluster, which can keep running.`;

const ONCE_EXAMPLES = `
Examples:
  strata cluster restore-once /var/lib/stratalog --config broker.yaml --cluster-id ID --execute

It needs --cluster-id, and --config with the cluster's seeds. It restores only on the seed with the
lowest id, only into an empty directory, and only if no cluster answers at --brokers.
It fails if the directory still belongs to the cluster to restore, or if the archive has a successor
of that cluster.

The file of --peers-file has the URL of each other broker's HTTP port, one on a line. Without it,
a broker that has data and does not answer goes unnoticed, and a second cluster is restored.`;

const TAKE_OVER_EXAMPLES = `
Examples:
  strata cluster take-over --dry-run
  strata cluster take-over

It deletes the original cluster's backup of topics with erasure or compaction at once, and the rest
over time. You cannot undo it. The command watches the store for up to 25 seconds, and refuses if
the original is running. It cannot tell a stopped cluster from a lost one.`;

/** Adds `strata cluster restore`, `restore-once` and `take-over`. */
export function addRestore(cluster: Command, context: CliContext): void {
  const restore = withOutputOption(withStoreOptions(cluster.command("restore <directory>")))
    .description(
      "Creates a new cluster from an archive, for disaster recovery. Without --execute it " +
        "only shows what would be restored.",
    )
    .option("--cluster-id <id>", "the cluster to restore, if the archive has several")
    .option(
      "--metadata-at <time>",
      "restore topics, deleted records and groups as of this time, such as -2h, but not users",
    )
    .option(
      "--broker-id <id>",
      "id of the broker that will use the directory (default: node.id, or 1)",
      brokerNumber,
    )
    .option(
      "--take-over",
      "allow deleting the original cluster's objects; use it only if that cluster is " +
        "permanently gone",
    )
    .option("--allow-gaps", "continue after missing or damaged objects, and give up their records")
    .option(
      "--rewind <name>",
      "make this group or queue process all restored records again; repeatable, '*' for all",
      collect,
    )
    .option(
      "--keep-newest <name>",
      "resume this group or queue from its newest backup, even if its output is lost; " +
        "repeatable, '*' for all",
      collect,
    )
    .option(
      "--resume <name>",
      "resume this group or queue as planned, because it writes to no topic whose records are " +
        "lost; repeatable, '*' for all",
      collect,
    )
    .option("--execute", "perform the restore")
    .addOption(dryRunOption().conflicts("execute"))
    .addHelpText("after", EXAMPLES)
    .action(async (directory: string, options: RestoreOptions) => {
      const { runRestore } = await import("./cluster-restore.ts");
      await runRestore(directory, options, context);
    });
  addRestoreOnce(cluster, restore, context);
  withFormatOptions(destructive(cluster.command("take-over"), context))
    .description("Lets a restored cluster delete the archived objects of the original cluster.")
    .addOption(acceptLossOption())
    .addOption(dryRunOption())
    .addHelpText("after", TAKE_OVER_EXAMPLES)
    .action(async (options: TakeOverOptions) => {
      const { takeOver } = await import("./cluster-take-over.ts");
      const { runChange } = await import("./run-change.ts");
      await runChange({ ...options, wait: false }, context, (admin, call) =>
        takeOver(admin, call, options, context),
      );
    });
}

function addRestoreOnce(cluster: Command, restore: Command, context: CliContext): void {
  const once = cluster.command("restore-once <directory>");
  for (const option of restore.options) once.addOption(option);
  withClusterOption(once)
    .description(
      "Like restore, but safe to run before every start of every broker, as in an init container.",
    )
    .option("--peers-file <file>", "restore only if the brokers in this file have no data")
    .addHelpText("after", ONCE_EXAMPLES)
    .action(async (directory: string, options: RestoreOnceOptions) => {
      const { runRestoreOnce } = await import("./cluster-restore-once.ts");
      await runRestoreOnce(directory, options, context);
    });
}
