import { readDeadLetter } from "@stratalog/client";
import {
  type ConnectionOptions,
  type FormatOptions,
  type LossOptions,
  printOutput,
  useClient,
} from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted } from "../output/figures.ts";
import { formatTable } from "../output/table.ts";
import { describeQueues } from "../shared/find-queues.ts";
import { confirmLosses } from "../safety/confirm-losses.ts";
import { CopyChecks } from "../records/copy-checks.ts";
import { holdLines } from "../transaction/hold-text.ts";
import {
  type DeadLetterTopic,
  describeDeadLetters,
  readLetters,
  waitingCount,
} from "./dead-letter-topic.ts";
import { letterAsJson, letterAsText, stackLines } from "./letter-text.ts";
import { redrive } from "./redrive.ts";
import { recordDecoding } from "../records/schemas/record-decoding.ts";
import { noteLimitedList } from "../access/list-note.ts";

const ENDING = ".dlq";

/** Options of `strata dlq list`. */
export type DlqListOptions = FormatOptions;

/** Prints the dead-letter topics, or those that are named, and the queues with dead jobs. */
export async function runDlqList(
  topics: readonly string[],
  options: DlqListOptions,
  context: CliContext,
): Promise<void> {
  const { signal } = context;
  const [found, queues] = await useClient(options, async (client) => {
    const named =
      topics.length > 0
        ? topics
        : (await client.admin().listTopics({ signal }))
            .map(({ name }) => name)
            .filter((name) => name.endsWith(ENDING));
    const states = await Promise.all(
      named.toSorted().map((topic) => describeDeadLetters(client, topic, signal)),
    );
    const listed = await client.admin().listQueues({ signal });
    const wanted = listed.filter(({ topic }) => topics.length === 0 || topics.includes(topic));
    if (topics.length === 0)
      await noteLimitedList(client, { things: "topics and queues" }, context);
    return [states, await describeQueues(client, wanted, context)] as const;
  });
  for (const state of found) noteHeldLetters(context, state);
  const counted = found.map((state) => ({
    topic: state.topic,
    records: state.partitions.reduce((sum, { recordCount }) => sum + BigInt(recordCount), 0n),
    waiting: BigInt(waitingCount(state)),
  }));
  const dead = queues
    .filter(({ counts }) => counts.dead > 0)
    .map(({ name: queue, topic, counts }) => ({ queue, topic, dead: counts.dead }));
  if (options.output === "table" && dead.length > 0) {
    const rows = dead.map((each) => [each.queue, each.topic, each.dead]);
    context.output.line(formatTable(["queue", "topic", "dead jobs"], rows));
    if (counted.length === 0) return;
    context.output.line("");
  }
  await printOutput(context, options, {
    json: [...counted, ...dead],
    headings: ["topic", "records", "not redriven"],
    rows: counted.map(({ topic, records, waiting }) => [topic, Number(records), Number(waiting)]),
  });
}

/** Options of `strata dlq show`. */
export interface DlqShowOptions extends ConnectionOptions {
  readonly all?: boolean;
  readonly max?: number;
  readonly stack?: boolean;
  readonly json?: boolean;
}

/** Prints the dead letters that were not redriven (sent back) yet, or with `--all` every one. */
export async function runDlqShow(
  topic: string,
  options: DlqShowOptions,
  context: CliContext,
): Promise<void> {
  const { signal, output } = context;
  const format = options.json === true ? letterAsJson : letterAsText;
  const decode = await recordDecoding(options, output);
  await useClient(options, async (client) => {
    const state = await describeDeadLetters(client, topic, signal);
    noteHeldLetters(context, state);
    let left = options.max ?? Number.POSITIVE_INFINITY;
    for await (const record of readLetters(client, state, { isAll: options.all, signal })) {
      const letter = readDeadLetter(record.headers);
      output.line(format(record, letter, await decode?.(record)));
      if (options.stack === true && options.json !== true) {
        for (const line of stackLines(letter)) output.line(line);
      }
      left--;
      if (left === 0) break;
    }
  });
}

/** Options of `strata dlq redrive`. */
export interface DlqRedriveOptions extends FormatOptions, LossOptions {
  readonly max?: number;
  readonly newTimestamp?: boolean;
  readonly allReaders?: boolean;
  readonly indexed?: "skip";
}

/** Sends dead letters back and prints their number; resolves to the exit code. */
export async function runDlqRedrive(
  topic: string,
  options: DlqRedriveOptions,
  context: CliContext,
): Promise<number> {
  const { signal, output } = context;
  const isDryRun = options.dryRun === true;
  const { counts, skippedCount, indexedCount } = await useClient(options, (client) =>
    redrive(client, {
      topic,
      max: options.max ?? Number.POSITIVE_INFINITY,
      isDryRun,
      isForAllReaders: options.allReaders === true,
      skipsIndexed: options.indexed === "skip",
      hasNewTimestamp: options.newTimestamp === true,
      confirm: (losses) => confirmLosses(losses, async () => {}, options, context),
      copyChecks: new CopyChecks(client, context),
      signal,
      note: (text) => context.output.note(text),
      onStart: (state) => noteHeldLetters(context, state),
      onProgress: (sent, waiting) => output.progress(`${sent} of ${waiting}`),
    }),
  );
  const rows = [...counts].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const total = rows.reduce((sum, [, count]) => sum + count, 0);
  await printOutput(context, options, {
    json: {
      dryRun: isDryRun,
      total,
      skipped: skippedCount + indexedCount,
      topics: rows.map(([name, count]) => ({ topic: name, count })),
    },
    headings: ["to", isDryRun ? "would be sent" : "sent"],
    rows,
  });
  if (skippedCount > 0) output.note(`skipped ${skippedCount} records that are not dead letters`);
  if (indexedCount > 0) {
    output.note(`skipped ${formatCounted(indexedCount, "dead letter")} of topics with a key index`);
  }
  if (isDryRun) output.note("nothing was sent: this was a dry run");
  if (!signal.aborted) return EXIT.ok;
  output.note("stopped early: run the same command to send the rest");
  return EXIT.interrupted;
}

function noteHeldLetters({ output }: CliContext, { partitions }: DeadLetterTopic): void {
  for (const line of holdLines(partitions))
    output.note(`strata: later dead letters are not included: ${line}`);
}
