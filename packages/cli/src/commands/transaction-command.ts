import type { Command } from "commander";
import type { CliContext } from "./cli-context.ts";
import { type FormatOptions, withFormatOptions } from "./client-command.ts";

/** Options of `strata transaction list`. */
export interface TransactionListOptions extends FormatOptions {
  readonly prefix?: string;
  readonly all?: boolean;
}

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

Its records and offsets never count, and readers that waited for it go on. Its producer gets an
error, and may begin the next transaction. A commit that was decided already stays.`;

/** Adds `strata transaction` with the alias `strata transactions`. */
export function addTransactionCommand(program: Command, context: CliContext): void {
  const load = () => import("../transaction/run-transaction.ts");
  const transaction = program
    .command("transaction")
    .alias("transactions")
    .summary("show open transactions, abort them")
    .description("Shows transactions, and aborts one that holds readers up.")
    .addHelpText("after", EXAMPLES);
  withFormatOptions(transaction.command("list"))
    .description("Lists the transactions that have not ended, the oldest first.")
    .option("--prefix <text>", "only ids that begin with this")
    .option("--all", "also the ids that have no transaction at the moment")
    .addHelpText("after", LIST_EXAMPLES)
    .action(async (options: TransactionListOptions) => {
      await (await load()).runTransactionList(options, context);
    });
  withFormatOptions(transaction.command("describe <id>"))
    .description("Shows a transactional id, and the partitions of its transaction.")
    .addHelpText("after", DESCRIBE_EXAMPLES)
    .action(async (id: string, options: FormatOptions) => {
      await (await load()).runTransactionDescribe(id, options, context);
    });
  withFormatOptions(transaction.command("abort <id>"))
    .description("Aborts the open transaction of an id now, as its timeout would.")
    .addHelpText("after", ABORT_EXAMPLES)
    .action(async (id: string, options: FormatOptions) => {
      await (await load()).runTransactionAbort(id, options, context);
    });
}
