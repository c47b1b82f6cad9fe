import type { Command } from "commander";
import { DEV_DIRECTORY_NAME } from "../dev-cluster/dev-directory-name.ts";
import { allowHostOption } from "../http/http-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { collect, wholeNumber } from "../shared/option-parsers.ts";
import type { DevCommandOptions } from "./dev-options.ts";

const EXAMPLES = `
Examples:
  strata dev                              three brokers in ./.stratalog, until Ctrl-C
  strata dev --brokers 1 --data ./mine    one broker in ./mine
  strata dev --brokers 3 --data ./mine    grow that cluster to three brokers
  strata dev --archive ./history          back up all topics in ./history
  strata dev --apply stratalog.yaml       create the topics, queues and users of a file
  strata dev --tour                       take a one-minute tour, then keep running (npm start)
  strata dev --tour --exit                exit after the tour, with code 0 if all checks passed
  strata dev --tour --exit --events kafka.jsonl.gz`;

/** Adds `strata dev`. */
export function addDevCommand(program: Command, context: CliContext): void {
  program
    .command("dev")
    .summary("run a development cluster on this machine")
    .description(
      "Runs a development cluster and its HTTP API on loopback, without TLS, until you press " +
        "Ctrl-C. All data is kept in one directory, so starting again with the same directory " +
        "resumes the cluster.",
    )
    .option(
      "--brokers <count>",
      "number of brokers (default: 3); a higher number grows an existing cluster",
      wholeNumber(1, 9),
    )
    .option("--data <dir>", "data directory", DEV_DIRECTORY_NAME)
    .option(
      "--archive <dir>",
      "use this directory for the backup and tiered storage; pass it on every start",
    )
    .option("--set <key=value>", "override a setting on every broker (repeatable)", collect, [])
    .option(
      "--http-port <number>",
      "port of the HTTP API (default: 9640); if it is taken, a free one is used",
      wholeNumber(0, 65_535),
    )
    .addOption(allowHostOption("serve the HTTP API under this name too (repeatable)"))
    .option("--no-http", "do not serve the HTTP API")
    .option("--apply <file>", "once the cluster is up, apply this file as `strata apply` does")
    .option("--yes", "with --apply, confirm changes that delete records or move keys")
    .option("--tour", "run a guided demonstration and check its results")
    .option("--exit", "exit after the tour instead of leaving the cluster running")
    .option(
      "--events <file>",
      "file changes to use in the tour's last step: NAME.jsonl or NAME.jsonl.gz",
    )
    .addHelpText("after", EXAMPLES)
    .action(async (options: DevCommandOptions, command: Command) => {
      if ((options.exit === true || options.events !== undefined) && options.tour !== true) {
        command.error("error: --exit and --events need --tour");
      }
      if (options.yes === true && options.apply === undefined) {
        command.error("error: --yes needs --apply");
      }
      if (!options.http && (options.httpPort !== undefined || options.allowHost.length > 0)) {
        command.error("error: --http-port and --allow-host cannot be used with --no-http");
      }
      const { runDev } = await import("./run-dev.ts");
      context.setExitCode(await runDev(options, context));
    });
}
