import { type Command, Option } from "commander";
import type { ImportFlags } from "./import-flags.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { withFormatOptions } from "../shared/client-command.ts";
import { addressList, collect, duration, replicaCount } from "../shared/option-parsers.ts";

const SOURCE_GROUP = "Source:";
const MECHANISMS = ["SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"];
const HOUR_MS = 3_600_000;

const AFTER_HELP = `
Examples:
  strata import kafka plan   --from old:9092 'orders*'
  strata import kafka run    --from old:9092 'orders*' --follow
  strata import kafka finish --from old:9092 'orders*'

The three steps share the environment variables for the source: STRATALOG_FROM, STRATALOG_FROM_USER
and so on. Set STRATALOG_FROM_PASSWORD to supply its password.`;

/** Adds `strata import`. */
export function addImportCommand(program: Command, context: CliContext): void {
  const kafka = program
    .command("import")
    .summary("copy topics and groups from Kafka")
    .description("Copies topics and consumer groups from another cluster.")
    .addHelpText("after", AFTER_HELP)
    .command("kafka")
    .description(
      "Imports from Kafka or from another Stratalog cluster. Every record keeps its offset.",
    )
    .addHelpText("after", AFTER_HELP);
  const step = (name: "plan" | "run" | "finish", description: string): Command =>
    withImportOptions(kafka.command(`${name} [topics...]`))
      .description(description)
      .addHelpText("after", AFTER_HELP)
      .action(async (named: readonly string[], given: ImportFlags, command: Command) => {
        const topics = [...named, ...(given.topics ?? [])].flatMap((each) => each.split(","));
        if (topics.length === 0) command.error("error: name the topics to import, or '*' for all");
        const { IMPORT_STEPS } = await import("./import-steps.ts");
        await IMPORT_STEPS[name](context, { ...given, topics });
      });
  step(
    "plan",
    "Shows what would be copied and what cannot be preserved, without changing anything.",
  ).option("--dry-run", "accepted for consistency; a plan never changes anything");
  step(
    "run",
    "Creates the topics and copies their records. If it is interrupted, run it again to resume.",
  )
    .option("--follow", "keep copying new records, partitions and topics until Ctrl-C")
    .addOption(emptyEndOption());
  step(
    "finish",
    "Copies the remaining records, verifies the copy, copies the groups and queues, and opens " +
      "the topics to producers.",
  )
    .option(
      "--prove-first",
      "verify while the source's clients are still running, then wait for Enter",
    )
    .option(
      "--still <time>",
      "how long the source must be idle (default: 2s)",
      duration(HOUR_MS, 0),
    )
    .addOption(emptyEndOption());
}

function emptyEndOption(): Option {
  return new Option(
    "--empty-end <range>",
    "skip the last offsets of a compacted partition if the source sends nothing for them, as " +
      "topic/partition:first-last (repeatable)",
  ).argParser(collect);
}

function withImportOptions(command: Command): Command {
  command
    .option(
      "--topics <pattern>",
      "topics to import, as an alternative to arguments; * matches any characters",
      collect,
    )
    .option("--exclude <pattern>", "skip these topics (repeatable)", collect)
    .option("--exclude-groups <pattern>", "skip these groups and queues (repeatable)", collect)
    .option("--allow-hidden-groups", "go on although the source may hide groups from its user")
    .option(
      "--replication-factor <count>",
      "replication factor of new topics (default: the cluster's default)",
      replicaCount,
    );
  const options = [
    new Option(
      "--from <list>",
      "the source's Kafka addresses, as a comma-separated list of host:port",
    )
      .argParser(addressList)
      .makeOptionMandatory(),
    new Option("--from-tls", "use TLS and trust this machine's CA certificates"),
    new Option("--from-tls-ca <file>", "use TLS and trust the CA certificates in this file"),
    new Option("--from-tls-cert <file>", "client certificate, in PEM format"),
    new Option("--from-tls-key <file>", "private key of the client certificate"),
    new Option("--from-tls-server-name <name>", "host name to expect in the brokers' certificates"),
    new Option("--from-user <name>", "authenticate with SASL as this user"),
    new Option(
      "--from-password-file <file>",
      "read the password from this file instead of prompting for it",
    ),
    new Option("--from-mechanism <name>", "SASL mechanism (default: SCRAM-SHA-512)").choices(
      MECHANISMS,
    ),
    new Option("--from-auth-insecure", "allow PLAIN without TLS to hosts other than loopback"),
  ];
  for (const option of options) command.addOption(option.helpGroup(SOURCE_GROUP));
  return withFormatOptions(command);
}
