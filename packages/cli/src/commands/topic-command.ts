import { formatBytes } from "@stratalog/base";
import type {
  OffsetLookup,
  PartitionCompaction,
  PartitionDescription,
  Stratalog,
  TopicClient,
  TopicDescription,
} from "@stratalog/client";
import type { Command } from "commander";
import { type ChangeOptions, WAITING_HELP, withChangeOptions } from "./change-options.ts";
import {
  addDeletion,
  type ConnectionOptions,
  type FormatOptions,
  printFacts,
  useClient,
  withClusterOption,
  withFormatOptions,
} from "./client-command.ts";
import { printHolds } from "../transaction/hold-text.ts";
import type { CliContext } from "./cli-context.ts";
import { formatCounted } from "../output/figures.ts";
import { addDeleteRecords } from "./delete-records-command.ts";
import { collect, collectSetting, partitionCount, replicaCount } from "./option-parsers.ts";

/** Adds `strata topic`. */
export function addTopicCommand(program: Command, context: CliContext): void {
  const topic = program
    .command("topic")
    .summary("create, show and change topics")
    .description("Creates, shows and changes topics.")
    .addHelpText(
      "after",
      `
Examples:
  strata topic create orders --partitions 12
  strata topic list
  strata topic describe orders`,
    );
  addCreate(topic, context);
  addList(topic, context);
  addDescribe(topic, context);
  addDeletion(topic, context, {
    what: "topic",
    description: "Deletes a topic and all its records, for good. Its queues go too.",
    loss: "all its records and queues",
    example: "strata topic delete clicks",
    run: async (client, name, signal) => {
      const queues = await queuesOf(client, name, signal);
      await client.admin().deleteTopic(name, { signal });
      for (const queue of queues) context.output.note(`its queue ${queue} is deleted too`);
    },
  });
  addDeleteRecords(topic, context);
  addAddPartitions(topic, context);
  addAlter(topic, context);
}

/** Configuration of a topic; `--set` and `--config` are synonyms. */
interface SettingOptions {
  readonly config?: Readonly<Record<string, string>>;
  readonly set?: Readonly<Record<string, string>>;
}

function settingsOf({ config, set }: SettingOptions): SettingOptions["set"] {
  return config === undefined && set === undefined ? undefined : { ...config, ...set };
}

interface CreateOptions extends ConnectionOptions, SettingOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly ifNotExists?: boolean;
}

function addCreate(topic: Command, context: CliContext): void {
  withClusterOption(topic.command("create <topic>"))
    .description("Creates a topic.")
    .option("-p, --partitions <count>", "partitions", partitionCount)
    .option("-r, --replication-factor <count>", "replicas of each", replicaCount)
    .option("-c, --config <name=value>", "configuration; may be given again", collectSetting)
    .option("--set <name=value>", "the same as --config", collectSetting)
    .option("--if-not-exists", "succeed when the topic exists already")
    .addHelpText(
      "after",
      `
Examples:
  strata topic create orders --partitions 12
  strata topic create audit -r 3 -c retention.ms=604800000 -c max.message.bytes=2097152
  strata topic create prices -c cleanup.policy=compact

Configuration: segment.bytes, segment.ms, retention.ms, retention.bytes, max.message.bytes,
cleanup.policy, min.compaction.lag.ms, max.compaction.lag.ms, delete.retention.ms,
min.cleanable.dirty.ratio, message.timestamp.type, message.timestamp.before.max.ms,
message.timestamp.after.max.ms, remove.done, hold.max.bytes.`,
    )
    .action(async (name: string, options: CreateOptions) => {
      await useClient(options, async (client) => {
        const { partitions, replicationFactor, ifNotExists = false } = options;
        const config = settingsOf(options);
        const wanted = {
          name,
          ifNotExists,
          ...(partitions === undefined ? {} : { partitions }),
          ...(replicationFactor === undefined ? {} : { replicationFactor }),
          ...(config === undefined ? {} : { config }),
        };
        const topic = await client.admin().createTopic(wanted, { signal: context.signal });
        context.output.line(
          topic.isNew
            ? `created ${name}: ${formatCounted(topic.partitions.length, "partition")}, ` +
                `${formatCounted(topic.replicationFactor, "replica")} each`
            : `${name} exists`,
        );
      });
    });
}

function addList(topic: Command, context: CliContext): void {
  withFormatOptions(topic.command("list"))
    .description("Lists topics.")
    .option("--prefix <text>", "only names that begin with this")
    .option("--internal", "also internal topics")
    .addHelpText(
      "after",
      `
Examples:
  strata topic list
  strata topic list --prefix orders -o json`,
    )
    .action(
      async (
        options: FormatOptions & { readonly prefix?: string; readonly internal?: boolean },
      ) => {
        const topics = await useClient(options, (client) =>
          client.admin().listTopics({
            signal: context.signal,
            includeInternal: options.internal === true,
            ...(options.prefix === undefined ? {} : { prefix: options.prefix }),
          }),
        );
        await printFacts(context, options, {
          json: topics,
          headings: ["topic", "partitions", "replicas"],
          rows: topics.map(({ name, partitionCount, replicationFactor }) => [
            name,
            partitionCount,
            replicationFactor,
          ]),
        });
      },
    );
}

function addDescribe(topic: Command, context: CliContext): void {
  withFormatOptions(topic.command("describe <topic>"))
    .description(
      "Shows partitions, leaders, offsets, compaction, configuration and queues of a topic.",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata topic describe orders
  strata topic describe orders -o json`,
    )
    .action(async (name: string, options: FormatOptions) => {
      await useClient(options, async (client) => {
        const { signal } = context;
        const described = await client.admin().describeTopic(name, { signal });
        // Offsets cannot be looked up in an internal topic or without a leader. Such partitions are
        // shown without them.
        const led = described.partitions.filter(
          ({ leader }) => leader !== undefined && !described.isInternal,
        );
        const lookup = { topic: name, partitions: led.map(({ partition }) => partition) };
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
        const clients = await client.admin().listTopicClients(name, { signal });
        const queues = await queuesOf(client, name, signal);
        await printFacts(context, options, {
          json: { ...described, partitions, compaction, clients, queues },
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
            ...[each.startOffset, ...(isHeld ? [each.stableOffset] : []), each.endOffset].map(
              (offset) => (offset === undefined ? "-" : Number(offset)),
            ),
          ]),
        });
        if (options.output === "table") {
          printHolds(context.output, ends);
          await printCompaction(context, compaction);
          context.output.line("");
          await printConfig(context, options, described);
          await printClients(context, clients);
          if (queues.length > 0) context.output.line(`\nqueues: ${queues.join(", ")}`);
        }
      });
    });
}

/** The names of a topic's queues that the user may see. */
async function queuesOf(
  client: Stratalog,
  topic: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { queuesIfAny } = await import("../queue/find-queues.ts");
  return (await queuesIfAny(client, { topic, signal })).map(({ name }) => name);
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
  await printFacts(context, { output: "table" }, { json: partitions, headings, rows });
}

function lastCompactionText({ progressPercent, lastCleanedMs }: PartitionCompaction): string {
  if (progressPercent !== undefined) return `running, ${progressPercent}%`;
  return lastCleanedMs === undefined ? "never" : new Date(lastCleanedMs).toISOString();
}

async function printClients(context: CliContext, clients: readonly TopicClient[]): Promise<void> {
  if (clients.length === 0) return;
  context.output.line("");
  await printFacts(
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

async function printConfig(
  context: CliContext,
  options: FormatOptions,
  topic: TopicDescription,
): Promise<void> {
  await printFacts(context, options, {
    json: topic.config,
    headings: ["configuration", "value", "set by"],
    rows: topic.config.map(({ name, value, source }) => [name, value, source]),
  });
}

function addAddPartitions(topic: Command, context: CliContext): void {
  withClusterOption(topic.command("add-partitions <topic>"))
    .description("Grows a topic. Keys move to other partitions from then on; it cannot shrink.")
    .requiredOption("--total <count>", "total number of partitions", partitionCount)
    .addHelpText(
      "after",
      `
Examples:
  strata topic add-partitions orders --total 24`,
    )
    .action(async (name: string, options: ConnectionOptions & { readonly total: number }) => {
      const { topic: grown, warning } = await useClient(options, (client) =>
        client.admin().addPartitions(name, options.total, { signal: context.signal }),
      );
      context.output.line(`${grown.name} has ${grown.partitions.length} partitions`);
      context.output.note(warning);
    });
}

interface AlterOptions extends ChangeOptions, SettingOptions {
  readonly replicationFactor?: number;
  readonly reset: readonly string[];
}

function addAlter(topic: Command, context: CliContext): void {
  withChangeOptions(topic.command("alter <topic>"))
    .description("Changes configuration or the replication factor of a topic; the rest stays.")
    .option("-r, --replication-factor <count>", "replicas of each", replicaCount)
    .option("--set <name=value>", "sets; may be given again", collectSetting)
    .option("-c, --config <name=value>", "the same as --set", collectSetting)
    .option("--reset <name>", "back to the default; may be given again", collect, [])
    .addHelpText(
      "after",
      `
Examples:
  strata topic alter orders --set retention.ms=604800000
  strata topic alter orders --reset retention.ms
  strata topic alter orders --replication-factor 3
  strata topic alter __groups --replication-factor 5 --dry-run

Retention never deletes the newest segment of a partition: "strata topic delete-records" empties a
topic.

With --replication-factor the command waits until every partition has its replicas.
${WAITING_HELP}`,
    )
    .action(async (name: string, options: AlterOptions, command: Command) => {
      const { reset, replicationFactor: after } = options;
      const set = settingsOf(options);
      const hasSettings = set !== undefined || reset.length > 0;
      if (after !== undefined) {
        if (hasSettings)
          command.error("error: change the replication factor in a command of its own");
        const { alterReplicationFactor } = await import("../cluster/replication-factor.ts");
        const { runChange } = await import("../cluster/run-change.ts");
        return runChange(options, context, (admin, call) =>
          alterReplicationFactor(admin, { topic: name, after }, call),
        );
      }
      if (!hasSettings)
        command.error("error: name what to change with --set, --reset or --replication-factor");
      if (options.dryRun === true)
        command.error("error: --dry-run belongs to --replication-factor");
      const changed = await useClient(options, (client) =>
        client
          .admin()
          .alterConfig(
            name,
            { ...(set === undefined ? {} : { set }), reset },
            { signal: context.signal },
          ),
      );
      await printConfig(context, options, changed);
    });
}
