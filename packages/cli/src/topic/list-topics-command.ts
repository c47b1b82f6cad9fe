import { formatBytes } from "@stratalog/base";
import type { Stratalog, TopicSize } from "@stratalog/client";
import { type Command, Option } from "commander";
import { formatTime } from "../output/figures.ts";
import { noteLimitedList } from "../access/list-note.ts";
import type { CliContext } from "../shared/cli-context.ts";
import {
  type FormatOptions,
  printOutput,
  useClient,
  withFormatOptions,
} from "../shared/client-command.ts";
import { optionalAnswer } from "../shared/optional-answer.ts";
import { sizeFields, sizeNotes, sizeText } from "../shared/size-text.ts";

interface ListOptions extends FormatOptions {
  readonly prefix?: string;
  readonly internal?: boolean;
  readonly deleted?: boolean;
  readonly sizes?: boolean;
}

/** Adds `strata topic list`. */
export function addListTopics(topic: Command, context: CliContext): void {
  withFormatOptions(topic.command("list"))
    .description("Lists topics and their sizes.")
    .option("--prefix <text>", "only topics whose names start with this prefix")
    .option("--internal", "include internal topics")
    .addOption(
      new Option("--deleted", "list the deleted topics that can be restored").conflicts("internal"),
    )
    .option("--sizes", "show the sizes also when the table goes to a pipe or a file")
    .option("--no-sizes", "leave out the sizes, for which every broker is asked")
    .addHelpText(
      "after",
      `
Examples:
  strata topic list
  strata topic list --sizes | grep orders
  strata topic list --prefix orders -o json
  strata topic list --deleted

The sizes are those of the logs on the brokers, without indexes and without records that only the
object store has. The first two are plain sizes, before the brokers' compression. "On all disks" is
the space that all replicas take, and "to compress" is the part of it that waits for compression.
If a replica cannot be measured, its topic's sizes read "at least" or "unknown".

In JSON, the four are sizeBytes, replicatedSizeBytes, storedBytes and compressionBacklogBytes. They
are lower bounds if isSizeComplete is false, and absent if they are unknown.`,
    )
    .action((options: ListOptions) =>
      useClient(options, (client) =>
        (options.deleted === true ? listDeleted : listTopics)(client, options, context),
      ),
    );
}

async function listDeleted(
  client: Stratalog,
  options: ListOptions,
  context: CliContext,
): Promise<void> {
  const { prefix = "" } = options;
  const topics = await client.admin().listDeletedTopics({ prefix, signal: context.signal });
  if (topics.length === 0) await noteLimitedList(client, { things: "topics", prefix }, context);
  await printOutput(context, options, {
    json: topics,
    headings: ["topic", "id", "deleted", "restorable until", "size of one copy"],
    rows: topics.map(({ name, topicId, deletedAt, restorableUntil, sizeBytes }) => [
      name,
      topicId,
      formatTime(deletedAt),
      formatTime(restorableUntil),
      sizeBytes === undefined ? "unknown" : formatBytes(sizeBytes),
    ]),
  });
}

async function listTopics(
  client: Stratalog,
  options: ListOptions,
  context: CliContext,
): Promise<void> {
  const { output, signal } = context;
  const admin = client.admin();
  const filter = { prefix: options.prefix ?? "", includeInternal: options.internal ?? false };
  const topics = await admin.listTopics({ ...filter, signal });
  if (topics.length === 0)
    await noteLimitedList(client, { things: "topics", prefix: filter.prefix }, context);
  const headings = ["topic", "partitions", "replicas"];
  const cellsOf = (topic: (typeof topics)[number]): readonly (string | number)[] => [
    topic.name,
    topic.partitionCount,
    topic.replicationFactor,
  ];
  // The manual promises scripts that a pipe gets these three columns.
  if (!(options.sizes ?? (options.output === "json" || process.stdout.isTTY)))
    return printOutput(context, options, { json: topics, headings, rows: topics.map(cellsOf) });

  const answer = await optionalAnswer(
    (call) => admin.describeTopicSizes({ ...filter, ...call }),
    signal,
  );
  const measured = (answer.value?.topics ?? []).filter(({ brokers }) => brokers.length > 0);
  const sizes = new Map(measured.map((size) => [size.topicId, size]));
  await printOutput(context, options, {
    json: topics.map((topic) => ({ ...topic, ...sizeFields(sizes.get(topic.topicId)) })),
    headings: [
      ...headings,
      "size of one copy",
      "size of all replicas",
      "on all disks",
      "to compress",
    ],
    rows: topics.map((topic) => [...cellsOf(topic), ...sizeCells(sizes.get(topic.topicId))]),
  });
  if (topics.some(({ topicId }) => sizes.get(topicId)?.isComplete !== true))
    for (const note of sizeNotes(answer)) output.note(`warning: ${note}`);
}

function sizeCells(size: TopicSize | undefined): readonly string[] {
  if (size === undefined) return ["unknown", "unknown", "unknown", "unknown"];
  const { sizeBytes, replicatedSizeBytes, storedBytes, compressionBacklogBytes } = size;
  return [sizeBytes, replicatedSizeBytes, storedBytes, compressionBacklogBytes].map((bytes) =>
    sizeText(bytes, size),
  );
}
