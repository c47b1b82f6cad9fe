import { type Command, Help, type Option } from "commander";
import { addAccessCommand } from "./access/access-command.ts";
import { addApplyCommand, addExportCommand } from "./apply/apply-command.ts";
import { addArchiveCommand } from "./archive/archive-command.ts";
import { addBenchCommand } from "./bench/bench-command.ts";
import { addBrokerCommand } from "./broker/broker-command.ts";
import type { CliContext } from "./shared/cli-context.ts";
import { mayChangeCluster } from "./shared/cluster-choice.ts";
import { addClusterCommand } from "./cluster/cluster-command.ts";
import { addCompletionCommand } from "./completion/completion-command.ts";
import { addConsoleCommand } from "./console/console-command.ts";
import { addConsumeCommand } from "./records/consume-command.ts";
import { addDevCommand } from "./dev/dev-command.ts";
import { addDlqCommand } from "./dlq/dlq-command.ts";
import { EnvironmentCommand } from "./shared/environment-command.ts";
import { addGroupCommand } from "./group/group-command.ts";
import { addHttpCommand } from "./http/http-command.ts";
import { addImportCommand } from "./import/import-command.ts";
import { addInitCommand } from "./init/init-command.ts";
import { addLogCommand } from "./log/log-command.ts";
import { addProduceCommand } from "./records/produce-command.ts";
import { addProfileCommand } from "./profile/profile-command.ts";
import { addQueueCommand } from "./queue/queue-command.ts";
import { addQuotaCommand } from "./access/quota-command.ts";
import { addReplayCommand } from "./records/replay-command.ts";
import { addStreamCommand } from "./stream/stream-command.ts";
import { addTokenCommand } from "./access/token-command.ts";
import { addTopicCommand } from "./topic/topic-command.ts";
import { addTransactionCommand } from "./transaction/transaction-command.ts";
import { addUserCommand } from "./access/user-command.ts";

const VERSION = "0.12.0";

/** The commands in the order of the help, under its headings. */
const COMMAND_GROUPS = {
  "Run Stratalog": {
    dev: addDevCommand,
    init: addInitCommand,
    broker: addBrokerCommand,
    http: addHttpCommand,
    console: addConsoleCommand,
  },
  "Topics and records": {
    topic: addTopicCommand,
    produce: addProduceCommand,
    consume: addConsumeCommand,
    replay: addReplayCommand,
    stream: addStreamCommand,
  },
  "Consumers and queues": {
    group: addGroupCommand,
    queue: addQueueCommand,
    dlq: addDlqCommand,
    transaction: addTransactionCommand,
  },
  Operations: {
    cluster: addClusterCommand,
    apply: addApplyCommand,
    export: addExportCommand,
    archive: addArchiveCommand,
    import: addImportCommand,
    bench: addBenchCommand,
    log: addLogCommand,
  },
  "Access control": {
    access: addAccessCommand,
    user: addUserCommand,
    token: addTokenCommand,
    quota: addQuotaCommand,
  },
  "Command-line setup": { profile: addProfileCommand },
};

const AFTER_HELP = `
Examples:
  strata dev                                    run a local cluster until Ctrl-C
  strata topic create orders --partitions 12
  echo hello | strata produce orders
  strata consume orders --from start

Data goes to standard output, and messages go to standard error.

Select a cluster with --brokers or --profile. Without them, strata uses the default profile, then a
running "strata dev" cluster in .stratalog in this directory or a parent, then 127.0.0.1:9105. If both
of the first two exist, a command that changes something needs one of the flags.

You can set any flag with an environment variable made of STRATA, the command and the flag, such as
STRATA_TOPIC_CREATE_PARTITIONS. For a repeatable flag, put one value on each line. Connection flags
have one variable for all commands: STRATALOG_BROKERS, STRATALOG_PROFILE, STRATALOG_TLS,
STRATALOG_TLS_CA and so on. To authenticate, set STRATALOG_USER and STRATALOG_PASSWORD, or
STRATALOG_TOKEN.

Exit codes: 0 success, 1 failure, 2 invalid command line, 3 not found, 4 no broker responded, 5
authentication failed or permission denied, 6 already exists or in use, 7 a job did not succeed, 8 a
job did not end in time, 10 unhealthy, 11 data is lost or in danger, 130 interrupted.`;

/**
 * The tree of commands. A command imports its code when it runs, so that help is quick. If the
 * first word of the command line names a command, the tree has only that one: declaring the flags
 * of all others would take a tenth of a command's start.
 */
export function createProgram(context: CliContext, firstWord = ""): Command {
  const program = createTree(context, firstWord);
  addCompletionCommand(program, () => createTree(context, ""));
  return program;
}

function createTree(context: CliContext, firstWord: string): Command {
  const isKnown = Object.values(COMMAND_GROUPS).some((group) => Object.hasOwn(group, firstWord));
  const program = new EnvironmentCommand("strata")
    .description("Stratalog: a partitioned, replicated commit log.")
    .version(VERSION)
    .addHelpText("after", AFTER_HELP)
    .showSuggestionAfterError()
    .configureHelp({ optionDescription: plainDescription })
    .configureOutput({ outputError: (text, write) => write(withoutValues(text)) })
    .hook("preAction", (_root, command) => {
      if (!command.options.some(({ long }) => long === "--profile")) return;
      command.setOptionValue("mayChange", mayChangeCluster(command));
      if (command.getOptionValueSource("brokers") === "env")
        command.setOptionValue("hasBrokersVariable", true);
    })
    .exitOverride();
  for (const [heading, commands] of Object.entries(COMMAND_GROUPS)) {
    program.commandsGroup(`${heading}:`);
    for (const [name, add] of Object.entries(commands)) {
      if (!isKnown || name === firstWord) add(program, context);
    }
  }
  // Commands that are added from here on, such as `completion`, join the last group.
  program.helpCommand(true);
  return program;
}

/**
 * The help text of an option. Leaves out the environment variable, which `AFTER_HELP` explains once
 * for all options, and a default that is an empty list.
 */
function plainDescription(option: Option): string {
  const { defaultValue } = option as { readonly defaultValue?: unknown };
  const isEmptyList = Array.isArray(defaultValue) && defaultValue.length === 0;
  const plain: unknown = Object.create(option, {
    envVar: { value: undefined },
    defaultValue: { value: isEmptyList ? undefined : defaultValue },
  });
  // The object inherits all other fields from the option.
  return new Help().optionDescription(plain as Option);
}

/**
 * Commander quotes an unknown option whole, and that may be `--password=SECRET` or `-pSECRET`. It
 * also lists the arguments when there are too many, as in `user create NAME SECRET`.
 */
function withoutValues(message: string): string {
  return message
    .replace(/(unknown option '(?:--[^=']*(?==)|-[^-])).+'/s, "$1'")
    .replace(/^(error: too many arguments.*? but got \d+): .*\./s, "$1.");
}
