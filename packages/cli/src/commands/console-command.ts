import type { Command } from "commander";
import type { CliContext } from "./cli-context.ts";
import { type ConnectionOptions, withClusterOption } from "./client-command.ts";
import { wholeNumber } from "./option-parsers.ts";
import { withRegistryOptions } from "./schema-options.ts";

/** Options of `strata console`. */
export interface ConsoleCommandOptions extends ConnectionOptions {
  readonly port?: number;
  readonly readOnly?: boolean;
  readonly open: boolean;
}

const EXAMPLES = `
Examples:
  strata console
  strata console --profile production --read-only

The pages are served on 127.0.0.1 until Ctrl-C, and reach the cluster as this command does: the
brokers' own consoles may be off. The printed address has a key, without which calls are refused.`;

/** Adds `strata console`. */
export function addConsoleCommand(program: Command, context: CliContext): void {
  withRegistryOptions(withClusterOption(program.command("console")))
    .summary("open the web console of a cluster")
    .description("Serves the web console of a cluster on this machine, and opens it in a browser.")
    .option("--port <number>", "port to serve on; default: a free one", wholeNumber(1, 65_535))
    .option("--read-only", "refuse every change")
    .option("--no-open", "only print the address")
    .addHelpText("after", EXAMPLES)
    .action(async (options: ConsoleCommandOptions) => {
      const { runConsole } = await import("../console/run-console.ts");
      await runConsole(options, context);
    });
}
