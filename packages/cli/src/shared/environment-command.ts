import { Command, InvalidArgumentError, type Option } from "commander";

/** Flags for the connection, which have one variable for all commands. */
const CONNECTION_FLAGS = new Set([
  "brokers",
  "request-timeout",
  "route",
  "profile",
  "tls",
  "tls-ca",
  "tls-cert",
  "tls-key",
  "tls-server-name",
  "auth-insecure",
  "schema-registry",
  "schema-registry-auth-file",
  "schema-registry-ca",
]);
/** `readAuth` reads the variables of these, because one flag overrides those of the others too. */
const LOG_IN_FLAGS = new Set(["user", "password-file", "token-file"]);
/** Commands whose `--brokers` is a count. */
const STARTING_COMMANDS = new Set(["dev", "broker"]);
/** Flags that select. An empty value comes from a variable that is not set, and could select all. */
const SELECTING_FLAGS = new Set(["--key", "--prefix", "--code", "--topic", "--topics", "--group"]);
const OFF = new Set(["", "0", "false", "no"]);

/**
 * A command whose flags can also be set by environment variables, as can those of its subcommands.
 * The command line wins. A switch (a flag that takes no value) is on unless its variable is empty,
 * 0, false or no.
 */
export class EnvironmentCommand extends Command {
  override createCommand(name?: string): EnvironmentCommand {
    return new EnvironmentCommand(name);
  }

  override addOption(option: Option): this {
    const variable = variableOf(pathOf(this), option);
    if (variable !== undefined && !isOff(option, process.env[variable])) option.env(variable);
    if (SELECTING_FLAGS.has(option.long ?? "")) refuseEmptyValue(option);
    return super.addOption(option);
  }
}

function refuseEmptyValue(option: Option): void {
  const parse = option.parseArg?.bind(option);
  option.argParser((text: string, previous: unknown) => {
    if (text === "")
      throw new InvalidArgumentError("It is empty: pass a value, or leave the flag out.");
    return parse === undefined ? text : parse(text, previous);
  });
}

/** Whether to ignore a variable. Commander would turn a switch on for any value, even "0". */
function isOff(option: Option, value: string | undefined): boolean {
  const isSwitch = !option.required && !option.optional;
  return value === "" || (isSwitch && OFF.has((value ?? "").toLowerCase()));
}

/** Names of a command and its parents, without the root. */
function pathOf(command: Command): readonly string[] {
  return command.parent === null ? [] : [...pathOf(command.parent), command.name()];
}

/**
 * The variable of a flag: STRATA_TOPIC_CREATE_PARTITIONS for `--partitions` of `strata topic
 * create`; STRATALOG_BROKERS for `--brokers`, a flag of the connection. Undefined for a flag of the
 * root or of the login, or without a long name.
 */
function variableOf(path: readonly string[], option: Option): string | undefined {
  const command = path[0];
  if (command === undefined || option.long === undefined || option.long === null) return undefined;
  const flag = option.long.slice("--".length);
  if (LOG_IN_FLAGS.has(flag)) return undefined;
  const isOfSource = command === "import" && flag.startsWith("from");
  const isConnection =
    isOfSource || (CONNECTION_FLAGS.has(flag) && !STARTING_COMMANDS.has(command));
  const words = isConnection ? ["stratalog", flag] : ["strata", ...path, flag];
  return words.join("_").replaceAll("-", "_").toUpperCase();
}
