import type { Command } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import { withClusterOption } from "../shared/client-command.ts";
import { wholeNumber } from "../shared/option-parsers.ts";
import { withRegistryOptions } from "../shared/schema-options.ts";
import type { ConsoleCommandOptions } from "./run-console.ts";

const EXAMPLES = `
Examples:
  strata console
  strata console --profile production --read-only

The console is served on 127.0.0.1 until you press Ctrl-C. It uses this command's connection to the
cluster, so it works even if the brokers' own consoles are off. The printed URL contains a secret
key, and requests without that key are refused.`;

/** Adds `strata console`. */
export function addConsoleCommand(program: Command, context: CliContext): void {
  withRegistryOptions(withClusterOption(program.command("console")))
    .summary("open the web console of a cluster")
    .description("Serves the web console of a cluster on this machine, and opens it in a browser.")
    .option("--port <number>", "port to listen on (default: any free port)", wholeNumber(1, 65_535))
    .option("--read-only", "refuse all changes")
    .option("--no-open", "print the URL without opening a browser")
    .addHelpText("after", EXAMPLES)
    .action(async (options: ConsoleCommandOptions) => {
      const { runConsole } = await import("./run-console.ts");
      await runConsole(options, context);
    });
}
