import { type Command, Option } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import {
  destructive,
  dryRunOption,
  withClusterOption,
  withFormatOptions,
} from "../shared/client-command.ts";
import type { ApplyCommandOptions } from "./run-apply.ts";
import type { ExportOptions } from "./run-export.ts";

const APPLY_HELP = `
Examples:
  strata apply stratalog.yaml --dry-run
  strata apply stratalog.yaml
  strata export --profile staging | strata apply - --profile production --dry-run

The file is YAML or JSON, with the options of the SDK:

  topics:
    - { name: orders, partitions: 6, keyIndex: true }
  queues:
    - name: mail
      attempts: 3
      schedules:
        - { name: digest, cron: "0 7 * * *" }
  users:
    - name: shop
      passwordFile: secrets/shop.password
      grants:
        - { write: [orders, mail] }
  quotas:
    - { user: shop, produce: 10000000 }

With a line such as "profile: staging", that profile is used instead of the default one.

What the file leaves out stays as it is, except that a listed user gets exactly the listed grants.
No topic, queue or user is ever deleted. It is safe to run the command again, or twice at once.

The command waits up to a minute for a cluster that is starting; --request-timeout changes that.
Exits with code 1 if the file is invalid, and with code 2 if a change needs --yes.`;

const EXPORT_HELP = `
Examples:
  strata export > stratalog.yaml
  strata export --json

The output contains no passwords or tokens. Applying it to the same cluster changes nothing.`;

/** Adds `strata apply`. */
export function addApplyCommand(program: Command, context: CliContext): void {
  withFormatOptions(destructive(program.command("apply"), context))
    .summary("create and change topics, queues and users from a file")
    .description(
      "Creates and changes topics, queues, schedules, users, permissions and quotas until the " +
        "cluster matches a file. It checks the whole file first, and prints the differences.",
    )
    .argument("<file>", "the cluster file, or - for standard input")
    .option("--yes", "confirm changes that delete records or move keys")
    .addOption(dryRunOption())
    .addHelpText("after", APPLY_HELP)
    .action(async (path: string, options: ApplyCommandOptions) => {
      const { loadFile } = await import("./load-file.ts");
      const { runApply } = await import("./run-apply.ts");
      const { withIntendedProfile } = await import("./intended-profile.ts");
      const file = await loadFile(path, context);
      const intended = await withIntendedProfile(options, file, context.output);
      context.setExitCode(await runApply(file, intended, context));
    });
}

/** Adds `strata export`. */
export function addExportCommand(program: Command, context: CliContext): void {
  const format = new Option("-o, --output <format>", "output format");
  withClusterOption(program.command("export"))
    .summary("print topics, queues and users as a file for apply")
    .description(
      "Prints the cluster's topics, queues, schedules, users, permissions and quotas as a file " +
        "for `strata apply`. It does not export records.",
    )
    .addOption(format.choices(["yaml", "json"]).default("yaml"))
    .addOption(new Option("--json", "same as -o json").implies({ output: "json" }))
    .addHelpText("after", EXPORT_HELP)
    .action(async (options: ExportOptions) => {
      const { runExport } = await import("./run-export.ts");
      await runExport(options, context);
    });
}
