import { formatBytes } from "@stratalog/base";
import type {
  OffsetLookup,
  PartitionArchive,
  PartitionCompaction,
  PartitionDescription,
  Stratalog,
  TopicClient,
  TopicDescription,
} from "@stratalog/client";
import type { Command } from "commander";
import { partitionsOutput } from "../archive/archive-text.ts";
import { indexText } from "../stream/key-index-text.ts";
import { printHolds } from "../transaction/hold-text.ts";
import type { CliContext } from "../shared/cli-context.ts";
import {
  type FormatOptions,
  printOutput,
  useClient,
  withFormatOptions,
} from "../shared/client-command.ts";
import { optionalAnswer } from "../shared/optional-answer.ts";
import { sizeFields } from "../shared/size-text.ts";
import { sizeOf, storageLines } from "./storage-text.ts";

/** Adds `strata topic describe`. */
export function addDescribeTopic(topic: Command, context: CliContext): void {
  withFormatOptions(topic.command("describe <topic>"))
    .description(
      "Shows a topic's partitions, leaders, offsets, sizes and settings, and the state of its " +
        "compression, compaction, archive, key index and queues.",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata topic describe orders
  strata topic describe orders -o json`,
    )
    .action(async (name: string, options: FormatOptions) => {
      await useClient(options, (client) => printTopic(client, name, options, context));
    });
}

async function printTopic(
  client: Stratalog,
  name: string,
  options: FormatOptions,
  context: CliContext,
): Promise<void> {
  const { signal } = context;
  const described = await client.admin().describeTopic(name, { signal });
  // Offsets cannot be looked up in an internal topic or without a leader. Such partitions are
  // shown without them.
  const withOffsets = described.partitions.filter(
    ({ leader }) => leader !== undefined && !described.isInternal,
  );
  const lookup = { topic: name, partitions: withOffsets.map(({ partition }) => partition) };
  const starts = await offsetsOf(client, { ...lookup, at: "earliest" }, signal);
  const asked = { partitions: lookup.partitions, signal };
  const ends = await client.admin().describeEnds(name, asked);
  const endOf = new Map(ends.map((end) => [end.partition, end]));
  const partitions = described.partitions.map((each) => {
    const { endOffset, stableOffset, heldBy } = endOf.get(each.partition) ?? {};
    return {
      ...each,
      startOffset: starts.get(each.partition),
      endOffset,
      stableOffset,
      heldBy,
    };
  });
  const isHeld = ends.some(({ heldBy }) => heldBy !== undefined);
  const compaction = await client.admin().describeCompaction(name, asked);
  const archive = await client.admin().describeTopicArchive(name, asked);
  const clients = await client.admin().listTopicClients(name, { signal });
  const queues = await queuesOf(client, name, signal);
  const keyIndex = await client.admin().describeKeyIndex(name, { signal });
  const sizes = await optionalAnswer(
    (call) => client.admin().describeTopicSizes({ ...call, prefix: name, includeInternal: true }),
    signal,
  );
  const details = { partitions, compaction, archive, clients, queues, keyIndex };
  await printOutput(context, options, {
    json: { ...described, ...details, ...sizeFields(sizeOf(described, sizes)) },
    headings: [
      "partition",
      "leader",
      "epoch",
      "replicas",
      "start",
      ...(isHeld ? ["stable"] : []),
      "end",
    ],
    rows: partitions.map((each) => [
      each.partition,
      each.leader ?? "none",
      each.leaderEpoch,
      replicasText(each),
      ...[each.startOffset, ...(isHeld ? [each.stableOffset] : []), each.endOffset].map((offset) =>
        offset === undefined ? "-" : Number(offset),
      ),
    ]),
  });
  if (options.output === "table") {
    printHolds(context.output, ends);
    context.output.line(`\n${storageLines(described, sizes).join("\n")}`);
    await printCompaction(context, compaction);
    await printArchive(context, archive);
    context.output.line("");
    await printConfig(context, options, described);
    if (keyIndex.state !== "off") context.output.line(`\nkey index: ${indexText(keyIndex)}`);
    await printClients(context, clients);
    if (queues.length > 0) context.output.line(`\nqueues: ${queues.join(", ")}`);
  }
}

/** The names of a topic's queues that the user may see. */
export async function queuesOf(
  client: Stratalog,
  topic: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  return (await client.admin().listQueues({ topic, signal })).map(({ name }) => name);
}

function replicasText({ replicas, move }: PartitionDescription): string {
  if (move === undefined) return replicas.join(" ");
  return `${move.before.join(" ")} -> ${move.after.join(" ")} (${move.reason})`;
}

async function printCompaction(
  context: CliContext,
  partitions: readonly PartitionCompaction[],
): Promise<void> {
  if (partitions.length === 0) return;
  context.output.line("");
  const headings = ["partition", "compacted to", "size", "backlog", "removed", "last compaction"];
  const rows = partitions.map((each) => [
    each.partition,
    Number(each.cleanOffset),
    formatBytes(each.sizeBytes),
    formatBytes(each.dirtyBytes),
    formatBytes(each.removedBytes),
    lastCompactionText(each),
  ]);
  await printOutput(context, { output: "table" }, { json: partitions, headings, rows });
}

function lastCompactionText({ progressPercent, lastCleanedMs }: PartitionCompaction): string {
  if (progressPercent !== undefined) return `running, ${progressPercent}%`;
  return lastCleanedMs === undefined ? "never" : new Date(lastCleanedMs).toISOString();
}

async function printArchive(
  context: CliContext,
  partitions: readonly PartitionArchive[],
): Promise<void> {
  if (partitions.length === 0) return;
  context.output.line("");
  await printOutput(context, { output: "table" }, partitionsOutput(partitions));
  const troubles = new Set(partitions.flatMap(({ trouble }) => trouble ?? []));
  for (const trouble of troubles) context.output.line(trouble);
}

async function printClients(context: CliContext, clients: readonly TopicClient[]): Promise<void> {
  if (clients.length === 0) return;
  context.output.line("");
  await printOutput(
    context,
    { output: "table" },
    {
      json: clients,
      headings: ["Kafka client", "version", "client id", "address", "broker"],
      rows: clients.map((each) => [
        each.softwareName || "unknown",
        each.softwareVersion,
        each.clientId,
        each.address,
        each.brokerId,
      ]),
    },
  );
}

async function offsetsOf(
  client: Stratalog,
  lookup: OffsetLookup,
  signal: AbortSignal,
): Promise<ReadonlyMap<number, bigint>> {
  const found = await client.admin().listOffsets(lookup, { signal });
  return new Map(found.map(({ partition, offset }) => [partition, offset]));
}

/** Prints the settings of a topic. */
export async function printConfig(
  context: CliContext,
  options: FormatOptions,
  topic: TopicDescription,
): Promise<void> {
  await printOutput(context, options, {
    json: topic.config,
    headings: ["configuration", "value", "set by"],
    rows: topic.config.map(({ name, value, source }) => [name, value, source]),
  });
}
