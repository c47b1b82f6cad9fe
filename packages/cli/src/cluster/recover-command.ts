import { type Command, Option } from "commander";
import { dryRunOption, withOutputOption } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { collect } from "../shared/option-parsers.ts";
import { withStoreOptions } from "../shared/store-options.ts";
import type { RecoverOptions } from "./cluster-recover.ts";

const EXAMPLES = `
Examples:
  strata cluster recover /var/lib/stratalog                     show what may be lost
  strata cluster recover /var/lib/stratalog --execute           recover
  strata cluster recover /var/lib/stratalog --from s3://backups/prod
  strata cluster recover /var/lib/stratalog --survey > 4.json
  strata cluster recover /var/lib/stratalog --with 4.json --with 5.json --execute

Stop all brokers first, and list every surviving data directory. A directory that you leave out can
never rejoin. If the directories are on several machines, run --survey on each machine, then run the
command on each machine with all the survey files. If the command is interrupted, run it again.`;

/** Adds `strata cluster recover`. */
export function addRecover(cluster: Command, context: CliContext): void {
  const survey = new Option(
    "--survey",
    "only describe the directories, to pass to --with on other machines",
  );
  withOutputOption(withStoreOptions(cluster.command("recover <directory...>")))
    .description(
      "Rebuilds a cluster from the surviving data directories after a majority of brokers " +
        "is lost. Without --execute it only shows what may be missing.",
    )
    .addOption(survey.conflicts(["with", "execute"]))
    .option("--with <file>", "a survey file from another machine (repeatable)", collect)
    .option(
      "--new-id",
      "give the cluster a new id even if no majority is lost; use it when the archive has a " +
        "different history",
    )
    .option("--execute", "perform the recovery")
    .addOption(dryRunOption().conflicts("execute"))
    .addHelpText("after", EXAMPLES)
    .action(async (directories: readonly string[], options: RecoverOptions) => {
      const { runRecover } = await import("./cluster-recover.ts");
      await runRecover(directories, options, context);
    });
}
