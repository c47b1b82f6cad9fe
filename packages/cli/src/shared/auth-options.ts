import { type Command, Option } from "commander";
import { CLUSTER_GROUP } from "./tls-options.ts";

/** How a command logs in. No flag takes a secret: other users of a machine can read arguments. */
export interface AuthOptions {
  readonly user?: string | undefined;
  readonly passwordFile?: string | undefined;
  readonly tokenFile?: string | undefined;
  readonly authInsecure?: boolean;
}

/** The flag `--auth-insecure`. */
export function authInsecureOption(): Option {
  const help = "allow authentication without TLS to hosts other than loopback";
  return new Option("--auth-insecure", help);
}

/** Adds the flags for a login. */
export function withAuthOptions(command: Command): Command {
  const options = [
    new Option("--user <name>", "authenticate as this user"),
    new Option(
      "--password-file <file>",
      "read the password from this file instead of prompting for it",
    ),
    new Option("--token-file <file>", "authenticate with the token in this file"),
    authInsecureOption(),
  ];
  for (const option of options) command.addOption(option.helpGroup(CLUSTER_GROUP));
  return command;
}
