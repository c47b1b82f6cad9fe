import { type Command, Option } from "commander";
import { withFormatOptions } from "../shared/client-command.ts";

/** The end of a help text: command lines without the word `strata`, then remarks. */
export function examples(lines: readonly string[], remarks?: string): string {
  const commands = lines.map((line) => `  strata ${line}`).join("\n");
  return `\nExamples:\n${commands}${remarks === undefined ? "" : `\n\n${remarks}`}`;
}

/** Adds a subcommand that connects to a cluster and prints text or JSON. */
export function addSubcommand(
  parent: Command,
  usage: string,
  description: string,
  help: string,
): Command {
  return withFormatOptions(parent.command(usage))
    .description(description)
    .addHelpText("after", help);
}

/** Adds the flags that give a new password. */
export function withNewPassword(command: Command): Command {
  return command
    .option("--new-password-file <file>", "read the new password from this file")
    .addOption(new Option("--ask", "prompt for the new password").conflicts("newPasswordFile"));
}

/** Adds those flags, and the one for a user without a password. */
export function withNewCredential(command: Command): Command {
  const none = new Option(
    "--certificate",
    "set no password; the user authenticates with a certificate or token",
  );
  return withNewPassword(command).addOption(none.conflicts(["newPasswordFile", "ask"]));
}
