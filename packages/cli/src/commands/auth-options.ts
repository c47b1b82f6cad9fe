import { type Command, Option } from "commander";
import { CLUSTER_GROUP } from "./tls-options.ts";

/** How a command logs in. No flag takes a secret: other users of a machine can read arguments. */
export interface AuthOptions {
  readonly user?: string | undefined;
  readonly passwordFile?: string | undefined;
  readonly tokenFile?: string | undefined;
  readonly authInsecure?: boolean;
}

/** Adds the flags for a log-in. */
export function withAuthOptions(command: Command): Command {
  const options = [
    new Option("--user <name>", "log in as this user"),
    new Option("--password-file <file>", "its password; a terminal asks without it"),
    new Option("--token-file <file>", "log in with this token"),
    new Option("--auth-insecure", "log in without TLS, also beyond loopback"),
  ];
  for (const option of options) command.addOption(option.helpGroup(CLUSTER_GROUP));
  return command;
}
