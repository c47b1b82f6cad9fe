import { type Command, Option } from "commander";
import type { ImportFlags } from "../import/import-flags.ts";
import type { CliContext } from "./cli-context.ts";
import { withFormatOptions } from "./client-command.ts";
import { addressList, collect, duration, replicaCount } from "./option-parsers.ts";

const SOURCE_GROUP = "Source:";
const MECHANISMS = ["SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"];
const HOUR_MS = 3_600_000;

const AFTER_HELP = `
Examples:
  strata import kafka plan   --from old:9092 'orders*'
  strata import kafka run    --from old:9092 'orders*' --follow
  strata import kafka finish --from old:9092 'orders*'

The flags of the source have one variable for all three: STRATALOG_FROM,
STRATALOG_FROM_USER and so on. STRATALOG_FROM_PASSWORD holds its password.`;

/** Adds `strata import`. */
export function addImportCommand(program: Command, context: CliContext): void {
  const kafka = program
    .command("import")
    .summary("copy topics and groups from Kafka")
    .description("Copies topics and groups from another cluster.")
    .addHelpText("after", AFTER_HELP)
    .command("kafka")
    .description("From Kafka or another Stratalog. Every record keeps its offset.")
    .addHelpText("after", AFTER_HELP);
  const step = (name: "plan" | "run" | "finish", description: string): Command =>
    withImportOptions(kafka.command(`${name} [topics...]`))
      .description(description)
      .addHelpText("after", AFTER_HELP)
      .action(async (named: readonly string[], given: ImportFlags, command: Command) => {
        const topics = [...named, ...(given.topics ?? [])].flatMap((each) => each.split(","));
        if (topics.length === 0) command.error("error: name the topics; '*' stands for all");
        const { IMPORT_STEPS } = await import("../import/import-steps.ts");
        await IMPORT_STEPS[name](context, { ...given, topics });
      });
  step("plan", "Tells what would be copied, and what cannot be kept. Changes nothing.");
  step("run", "Creates the topics and copies their records. Goes on where it has stopped.").option(
    "--follow",
    "go on with new records, partitions and topics, until Ctrl-C",
  );
  step("finish", "Copies the rest, proves the copy, copies the groups and opens the topics.")
    .option("--prove-first", "prove while the source's clients still run, then wait for Enter")
    .option(
      "--still <time>",
      "how long the source must stand still; default 2s",
      duration(HOUR_MS, 0),
    );
}

function withImportOptions(command: Command): Command {
  command
    .option("--topics <pattern>", "the same as an argument; * stands for any characters", collect)
    .option("--exclude <pattern>", "topics to leave out; may be given again", collect)
    .option("--exclude-groups <pattern>", "groups to leave out; may be given again", collect)
    .option("--replication-factor <count>", "of new topics; default: the cluster's", replicaCount);
  const options = [
    new Option("--from <list>", "its Kafka ports, host:port with commas between")
      .argParser(addressList)
      .makeOptionMandatory(),
    new Option("--from-tls", "encrypt, trusting this machine's authorities"),
    new Option("--from-tls-ca <file>", "encrypt, trusting these authorities"),
    new Option("--from-tls-cert <file>", "own certificate"),
    new Option("--from-tls-key <file>", "its private key"),
    new Option("--from-tls-server-name <name>", "name in certificates"),
    new Option("--from-user <name>", "log in by SASL as this user"),
    new Option("--from-password-file <file>", "its password; a terminal asks without it"),
    new Option("--from-mechanism <name>", "default: SCRAM-SHA-512").choices(MECHANISMS),
    new Option("--from-auth-insecure", "allow PLAIN without TLS, also beyond loopback"),
  ];
  for (const option of options) command.addOption(option.helpGroup(SOURCE_GROUP));
  return withFormatOptions(command);
}
