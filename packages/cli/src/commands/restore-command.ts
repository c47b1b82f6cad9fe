import type { Command } from "commander";
import type { CliContext } from "./cli-context.ts";
import {
  dryRunOption,
  type FormatOptions,
  withFormatOptions,
  withOutputOption,
} from "./client-command.ts";
import { brokerNumber } from "./option-parsers.ts";
import { type StoreOptions, withStoreOptions } from "./store-options.ts";

/** Options of `strata cluster restore`. */
export interface RestoreOptions extends StoreOptions {
  readonly output: "table" | "json";
  readonly clusterId?: string;
  readonly metadataAt?: string;
  readonly brokerId?: number;
  readonly takeOver?: boolean;
  readonly execute?: boolean;
}

/** Options of `strata cluster take-over`. */
export interface TakeOverOptions extends FormatOptions {
  readonly dryRun?: boolean;
}

const EXAMPLES = `
Examples:
  strata cluster restore --from s3://backups/prod /var/lib/stratalog      what would come back
  strata cluster restore --from s3://backups/prod /tmp/trial --execute    a rehearsal
  strata cluster restore --config broker-1.yaml /var/lib/stratalog --take-over --execute

The directory must be empty. Start one broker on it, without seeds; others then join empty.
Without --take-over the new cluster deletes no object of the former one, which may keep running.
An interrupted command is completed by running it again.`;

const TAKE_OVER_EXAMPLES = `
Examples:
  strata cluster take-over --dry-run
  strata cluster take-over

This cannot be taken back: retention and deletion then remove objects that the former cluster needs.`;

/** Adds `strata cluster restore` and `take-over`. */
export function addRestore(cluster: Command, context: CliContext): void {
  withOutputOption(withStoreOptions(cluster.command("restore <directory>")))
    .description(
      "Makes a new cluster from an archive. Without --execute it only shows what would come back.",
    )
    .option("--cluster-id <id>", "the cluster to restore, if the archive has several")
    .option("--metadata-at <time>", "topics, users and groups as of this time, such as -2h")
    .option("--broker-id <id>", "the directory's broker (default: node.id, or 1)", brokerNumber)
    .option("--take-over", "the former cluster is gone for good: its objects may be deleted")
    .option("--execute", "do it")
    .addOption(dryRunOption().conflicts("execute"))
    .addHelpText("after", EXAMPLES)
    .action(async (directory: string, options: RestoreOptions) => {
      const { runRestore } = await import("../cluster/cluster-restore.ts");
      await runRestore(directory, options, context);
    });
  withFormatOptions(cluster.command("take-over"))
    .description("Lets a restored cluster delete the archived objects of the former one.")
    .addOption(dryRunOption())
    .addHelpText("after", TAKE_OVER_EXAMPLES)
    .action(async (options: TakeOverOptions) => {
      const { takeOver } = await import("../cluster/cluster-take-over.ts");
      const { runChange } = await import("../cluster/run-change.ts");
      await runChange({ ...options, wait: false }, context, takeOver);
    });
}
