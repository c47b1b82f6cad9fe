import { type Command, Option } from "commander";
import { dryRunOption, withOutputOption } from "./client-command.ts";
import type { CliContext } from "./cli-context.ts";
import { collect } from "./option-parsers.ts";
import { type StoreOptions, withStoreOptions } from "./store-options.ts";

/** Options of `strata cluster recover`. */
export interface RecoverOptions extends StoreOptions {
  readonly output: "table" | "json";
  readonly survey?: boolean;
  readonly with?: readonly string[];
  readonly newId?: boolean;
  readonly execute?: boolean;
}

const EXAMPLES = `
Examples:
  strata cluster recover /var/lib/stratalog                     what may be missing
  strata cluster recover /var/lib/stratalog --execute           does it
  strata cluster recover /var/lib/stratalog --from s3://backups/prod
  strata cluster recover /var/lib/stratalog --survey > 4.json
  strata cluster recover /var/lib/stratalog --with 4.json --with 5.json --execute

Stop all brokers first, and name every data directory that is left: the others can never take part
again. Where they are on several machines, take a survey on each, then run the command on each with
all of the surveys. An interrupted command is completed by running it again.`;

/** Adds `strata cluster recover`. */
export function addRecover(cluster: Command, context: CliContext): void {
  const survey = new Option(
    "--survey",
    "only describe the directories, for --with on other machines",
  );
  withOutputOption(withStoreOptions(cluster.command("recover <directory...>")))
    .description(
      "Makes a cluster from the data directories that are left after a majority was lost. " +
        "Without --execute it only shows what may be missing.",
    )
    .addOption(survey.conflicts(["with", "execute"]))
    .option("--with <file>", "the survey of another machine; may be given again", collect)
    .option("--new-id", "also when no majority is lost: for an archive that has another history")
    .option("--execute", "do it")
    .addOption(dryRunOption().conflicts("execute"))
    .addHelpText("after", EXAMPLES)
    .action(async (directories: readonly string[], options: RecoverOptions) => {
      const { runRecover } = await import("../cluster/cluster-recover.ts");
      await runRecover(directories, options, context);
    });
}
