import type { TransactionDescription, TransactionSummary } from "@stratalog/client";
import { printChange, printResult } from "../access/access-run.ts";
import { noteLimitedList } from "../access/list-note.ts";
import type { CliContext } from "../shared/cli-context.ts";
import {
  type DryRunFlag,
  type FormatOptions,
  printOutput,
  useClient,
} from "../shared/client-command.ts";
import { formatDuration, formatSpan } from "../output/figures.ts";
import { formatTable } from "../output/table.ts";
import { openSpanText } from "./hold-text.ts";

const GROUPS_TOPIC = "__groups";

/** Options of `strata transaction list`. */
export interface TransactionListOptions extends FormatOptions {
  readonly prefix?: string;
  readonly all?: boolean;
}

/** Runs `strata transaction list`. */
export async function runTransactionList(
  options: TransactionListOptions,
  context: CliContext,
): Promise<void> {
  const { prefix = "", all: includeIdle = false } = options;
  const { listed, isLimited } = await useClient(options, async (client) => ({
    listed: await client.admin().listTransactions({ prefix, includeIdle, signal: context.signal }),
    isLimited: await noteLimitedList(client, { things: "transactions", prefix }, context),
  }));
  const transactions = listed.toSorted((a, b) => openedOrLast(a) - openedOrLast(b));
  await printOutput(context, options, {
    json: transactions,
    headings: ["id", "state", "open for", "timeout", "partitions", "producer", "coordinator"],
    rows: transactions.map((each) => [
      each.transactionalId,
      each.state,
      each.openedAtMs === undefined ? "-" : openSpanText(each.openedAtMs),
      timeoutText(each),
      each.hasHiddenTopics === true ? `more than ${each.partitionCount}` : each.partitionCount,
      each.producerId,
      each.coordinator,
    ]),
  });
  if (transactions.length > 0 || includeIdle || isLimited || options.output === "json") return;
  context.output.note("no transaction is open; --all also shows idle ids");
}

/** Runs `strata transaction describe`. */
export async function runTransactionDescribe(
  id: string,
  options: FormatOptions,
  context: CliContext,
): Promise<void> {
  const described = await useClient(options, (client) =>
    client.admin().describeTransaction(id, { signal: context.signal }),
  );
  printResult(context, options, described, descriptionLines(described));
  if (described.hasHiddenTopics !== true) return;
  context.output.note(
    "strata: the transaction also writes to topics that this user has no permission to describe",
  );
}

/** Runs `strata transaction abort`. */
export async function runTransactionAbort(
  transactionalId: string,
  options: FormatOptions & DryRunFlag,
  context: CliContext,
): Promise<void> {
  const { dryRun = false } = options;
  const aborted = await useClient(options, (client) =>
    client.admin().abortTransaction(transactionalId, { signal: context.signal, dryRun }),
  );
  const line = aborted
    ? `${dryRun ? "would abort" : "aborted"} the transaction of ${transactionalId}`
    : `nothing aborted: ${transactionalId} has no open transaction`;
  printChange(context, options, { transactionalId, aborted }, [line]);
}

function descriptionLines(described: TransactionDescription): readonly string[] {
  const { transactionalId, state, openedAtMs, lastOutcome, producerId, epoch } = described;
  const since =
    openedAtMs === undefined
      ? ""
      : `, begun ${openSpanText(openedAtMs)} ago at ${new Date(openedAtMs).toISOString()}`;
  const last = lastOutcome === undefined ? "" : `; the last transaction was ${lastOutcome}`;
  const lines = [
    `${transactionalId}: ${state}${since}${last}`,
    `producer ${producerId}, epoch ${epoch}, timeout ${timeoutText(described)}, ` +
      `coordinated by broker ${described.coordinator}`,
  ];
  const byTopic = Map.groupBy(described.partitions, ({ topic }) => topic);
  const rows = [...byTopic].map(([topic, own]) => [
    topic === GROUPS_TOPIC ? `${topic} (offsets of groups)` : topic,
    own
      .map(({ partition }) => partition)
      .toSorted((a, b) => a - b)
      .join(" "),
  ]);
  return rows.length === 0
    ? lines
    : [...lines, "", formatTable(["topic", "partition numbers"], rows)];
}

function timeoutText({ timeoutMs }: TransactionSummary): string {
  return timeoutMs < 1_000 ? formatDuration(timeoutMs) : formatSpan(timeoutMs);
}

function openedOrLast({ openedAtMs }: TransactionSummary): number {
  return openedAtMs ?? Number.MAX_SAFE_INTEGER;
}
