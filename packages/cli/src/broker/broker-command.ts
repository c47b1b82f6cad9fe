import type { Command } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import { collect } from "../shared/option-parsers.ts";
import type { BrokerCommandOptions } from "./run-broker.ts";

const EXAMPLES = `
Examples:
  strata broker --config broker-1.yaml
  strata broker --config broker-1.yaml --set log.level=debug
  STRATALOG_NODE_ID=1 STRATALOG_DATA_DIR=./data strata broker
  strata broker --config broker-1.yaml --check
  strata broker --settings                list all settings and their defaults

Flags override STRATALOG_* environment variables, which override the file.`;

/** Adds `strata broker`. */
export function addBrokerCommand(program: Command, context: CliContext): void {
  program
    .command("broker")
    .summary("run one broker")
    .description("Runs one broker in this process until Ctrl-C or SIGTERM.")
    .option("--config <file>", "YAML file with the broker's settings")
    .option("--set <key=value>", "override a setting (repeatable)", collect, [])
    .option(
      "--insecure",
      "let other machines connect without TLS or access control (insecure=true)",
    )
    .option(
      "--check",
      "check the settings against the data directory without starting; exits with code 0 if they are valid",
    )
    .option("--settings", "print a table of all settings and exit")
    .addHelpText("after", EXAMPLES)
    .action(async (options: BrokerCommandOptions) => {
      context.outliveTerminal();
      const { runBroker } = await import("./run-broker.ts");
      context.setExitCode(await runBroker(options, context));
    });
}
