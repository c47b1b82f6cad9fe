import type { Command } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import {
  destructive,
  dryRunOption,
  type FormatOptions,
  withFormatOptions,
} from "../shared/client-command.ts";
import type { TransactionListOptions } from "./run-transaction.ts";

const EXAMPLES = `
Examples:
  strata transaction list
  strata transaction describe billing-1
  strata transaction abort billing-1`;

const LIST_EXAMPLES = `
Examples:
  strata transaction list
  strata transaction list --all --prefix billing -o json

A producer without a transactional id appears as unnamed-UUID@USER.`;

const DESCRIBE_EXAMPLES = `
Examples:
  strata transaction describe billing-1
  strata transaction describe billing-1 -o json`;

const ABORT_EXAMPLES = `
Examples:
  strata transaction abort billing-1

The transaction's records and offsets are discarded, and readers that were waiting for it continue.
Its producer receives an error and can then begin a new transaction. A commit that is already
decided is not undone.`;

/** Adds `strata transaction` with the alias `strata transactions`. */
export function addTransactionCommand(program: Command, context: CliContext): void {
  const load = () => import("./run-transaction.ts");
  const transaction = program
    .command("transaction")
    .alias("transactions")
    .summary("inspect and abort transactions")
    .description("Shows transactions, and aborts one that is blocking readers.")
    .addHelpText("after", EXAMPLES);
  withFormatOptions(transaction.command("list"))
    .description("Lists unfinished transactions, oldest first.")
    .option("--prefix <text>", "only ids that start with this prefix")
    .option("--all", "include ids that have no transaction in progress")
    .addHelpText("after", LIST_EXAMPLES)
    .action(async (options: TransactionListOptions) => {
      await (await load()).runTransactionList(options, context);
    });
  withFormatOptions(transaction.command("describe <id>"))
    .description("Shows the state of a transactional id and the partitions in its transaction.")
    .addHelpText("after", DESCRIBE_EXAMPLES)
    .action(async (id: string, options: FormatOptions) => {
      await (await load()).runTransactionDescribe(id, options, context);
    });
  withFormatOptions(destructive(transaction.command("abort <id>"), context))
    .description("Aborts the open transaction of a transactional id, as if it had timed out.")
    .addOption(dryRunOption())
    .addHelpText("after", ABORT_EXAMPLES)
    .action(async (id: string, options: FormatOptions) => {
      await (await load()).runTransactionAbort(id, options, context);
    });
}
