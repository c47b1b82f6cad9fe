import {
  briefRetentionWarning,
  machineClock,
  machineTimers,
  retentionInWords,
} from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import type { Command } from "commander";
import { endingNotice, endsArchive, turnsArchiveOff } from "../archive/archive-text.ts";
import { type ChangeOptions, WAITING_HELP, withChangeOptions } from "../shared/change-options.ts";
import {
  acceptLossOption,
  type ConnectionOptions,
  DRY_RUN_NOTE,
  type DryRunFlag,
  dryRunOption,
  type LossOptions,
  useClient,
  withClusterOption,
} from "../shared/client-command.ts";
import { awaitKeyIndex } from "../stream/await-key-index.ts";
import { indexNotice, turnsIndexOn } from "../stream/key-index-text.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted } from "../output/figures.ts";
import { addDeleteRecords } from "./delete-records-command.ts";
import { addDeleteTopic } from "./delete-topic-command.ts";
import { addDescribeTopic, printConfig } from "./describe-topic-command.ts";
import { addListTopics } from "./list-topics-command.ts";
import { collect, collectSetting, partitionCount, replicaCount } from "../shared/option-parsers.ts";
import { addRestoreTopic } from "../restore/restore-topic-command.ts";
import { confirmLosses } from "../safety/confirm-losses.ts";

/** Adds `strata topic`. */
export function addTopicCommand(program: Command, context: CliContext): void {
  const topic = program
    .command("topic")
    .summary("create, inspect, change, delete and restore topics")
    .description("Creates, inspects, changes, deletes and restores topics.")
    .addHelpText(
      "after",
      `
Examples:
  strata topic create orders --partitions 12
  strata topic list
  strata topic describe orders`,
    );
  addCreate(topic, context);
  addListTopics(topic, context);
  addDescribeTopic(topic, context);
  addDeleteTopic(topic, context);
  addDeleteRecords(topic, context);
  addAddPartitions(topic, context);
  addAlter(topic, context);
  addRestoreTopic(topic, context);
}

/** Configuration of a topic; `--set` and `--config` are synonyms. */
interface SettingOptions {
  readonly config?: Readonly<Record<string, string>>;
  readonly set?: Readonly<Record<string, string>>;
}

function settingsOf({ config, set }: SettingOptions): SettingOptions["set"] {
  return config === undefined && set === undefined ? undefined : { ...config, ...set };
}

interface CreateOptions extends ConnectionOptions, SettingOptions, DryRunFlag {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly ifNotExists?: boolean;
  readonly archive?: boolean;
}

function addCreate(topic: Command, context: CliContext): void {
  withClusterOption(topic.command("create <topic>"))
    .description("Creates a topic.")
    .option("-p, --partitions <count>", "number of partitions", partitionCount)
    .option(
      "-r, --replication-factor <count>",
      "number of replicas of each partition",
      replicaCount,
    )
    .option("-c, --config <name=value>", "set a topic setting (repeatable)", collectSetting)
    .option("--set <name=value>", "same as --config", collectSetting)
    .option("--archive", "enable tiered storage (remote.storage.enable=true)")
    .option("--if-not-exists", "succeed if the topic exists and has the guarantees that you name")
    .addOption(dryRunOption())
    .addHelpText(
      "after",
      `
Examples:
  strata topic create orders --partitions 12
  strata topic create audit -r 3 -c retention.ms=7d -c max.message.bytes=2MiB
  strata topic create prices -c cleanup.policy=compact
  strata topic create history --archive -c local.retention.ms=1d
  strata topic create accounts -c index.keys=true -c message.id.window.ms=7d

Topic settings: segment.bytes, segment.ms, retention.ms, retention.bytes, max.message.bytes,
cleanup.policy, min.compaction.lag.ms, max.compaction.lag.ms, delete.retention.ms,
min.cleanable.dirty.ratio, message.timestamp.type, message.timestamp.before.max.ms,
message.timestamp.after.max.ms, remove.done, hold.max.bytes, index.keys, message.id.window.ms,
erasure.ms, remote.storage.enable, local.retention.ms, local.retention.bytes,
remote.upload.interval.ms, remote.log.copy.disable, remote.log.delete.on.disable,
segment.compression.delay.ms, deletion.protection.`,
    )
    .action(async (name: string, options: CreateOptions, command: Command) => {
      const given = settingsOf(options);
      if (options.archive === true && turnsArchiveOff({ set: given }))
        command.error("error: --archive contradicts remote.storage.enable=false");
      const config =
        options.archive === true ? { "remote.storage.enable": "true", ...given } : given;
      await useClient(options, async (client) => {
        const { partitions, replicationFactor, ifNotExists = false, dryRun } = options;
        if (turnsIndexOn(config)) context.output.note(indexNotice(name));
        const wanted = {
          name,
          ifNotExists,
          dryRun,
          ...(partitions === undefined ? {} : { partitions }),
          ...(replicationFactor === undefined ? {} : { replicationFactor }),
          ...(config === undefined ? {} : { config }),
        };
        const topic = await client.admin().createTopic(wanted, { signal: context.signal });
        if (topic.isNew) for (const text of retentionInWords(config)) context.output.note(text);
        const warning = briefRetentionWarning(name, config);
        if (topic.isNew && warning !== undefined) context.output.note(warning);
        if (dryRun === true) {
          context.output.line(topic.isNew ? `would create ${name}` : `${name} exists`);
          return context.output.note(DRY_RUN_NOTE);
        }
        context.output.line(
          topic.isNew
            ? `created ${name}: ${formatCounted(topic.partitions.length, "partition")}, ` +
                `${formatCounted(topic.replicationFactor, "replica")} each`
            : `${name} exists`,
        );
      });
    });
}

function addAddPartitions(topic: Command, context: CliContext): void {
  withClusterOption(topic.command("add-partitions <topic>"))
    .description(
      "Adds partitions to a topic. This changes which partition a key maps to, and you " +
        "cannot undo it.",
    )
    .requiredOption("--total <count>", "the new total number of partitions", partitionCount)
    .addOption(dryRunOption())
    .addHelpText(
      "after",
      `
Examples:
  strata topic add-partitions orders --total 24

A topic with records cannot grow if it has compaction, deduplication or an ordered queue, or while a
transform keeps states of it. Copy it to a new topic with "strata produce --repartition" instead.
Once it has grown, it can no longer be compacted.`,
    )
    .action(
      async (
        name: string,
        options: ConnectionOptions & DryRunFlag & { readonly total: number },
      ) => {
        const { total, dryRun } = options;
        const { topic: grown, warning } = await useClient(options, (client) =>
          client.admin().addPartitions(name, total, { signal: context.signal, dryRun }),
        );
        const verb = dryRun === true ? "would have" : "has";
        context.output.line(`${grown.name} ${verb} ${grown.partitions.length} partitions`);
        context.output.note(warning);
        if (dryRun === true) context.output.note(DRY_RUN_NOTE);
      },
    );
}

interface AlterOptions extends ChangeOptions, SettingOptions, LossOptions {
  readonly replicationFactor?: number;
  readonly reset: readonly string[];
}

function addAlter(topic: Command, context: CliContext): void {
  withChangeOptions(topic.command("alter <topic>"))
    .description("Changes the given settings of a topic, or its replication factor.")
    .option(
      "-r, --replication-factor <count>",
      "number of replicas of each partition",
      replicaCount,
    )
    .option("--set <name=value>", "set a topic setting (repeatable)", collectSetting)
    .option("-c, --config <name=value>", "same as --set", collectSetting)
    .option("--reset <name>", "reset a setting to its default (repeatable)", collect, [])
    .addOption(acceptLossOption())
    .addHelpText(
      "after",
      `
Examples:
  strata topic alter orders --set retention.ms=7d
  strata topic alter orders --reset retention.ms
  strata topic alter orders --set index.keys=true
  strata topic alter orders --set erasure.ms=7d
  strata topic alter orders --replication-factor 3
  strata topic alter __groups --replication-factor 5 --dry-run

A change that loses records asks first. Without a terminal, it needs --yes.

Retention deletes whole segments and keeps a partition's newest one. With tiered storage, it deletes
archived records in that segment too. To empty a topic, use "strata topic delete-records".

With --replication-factor, the command waits until every partition has its replicas. With
index.keys=true, it waits until the key index is ready, and exits with code 1 if a key is in the
wrong partition. Set erasure.ms after that. It cannot be turned off again.

${WAITING_HELP}`,
    )
    .action(async (name: string, options: AlterOptions, command: Command) => {
      const { reset, replicationFactor: after } = options;
      const set = settingsOf(options);
      const hasSettings = set !== undefined || reset.length > 0;
      if (after !== undefined) {
        if (hasSettings)
          command.error("error: change the replication factor in a separate command");
        const { alterReplicationFactor } = await import("../cluster/replication-factor.ts");
        const { runChange } = await import("../cluster/run-change.ts");
        return runChange(options, context, (admin, call) =>
          alterReplicationFactor(admin, { topic: name, after }, call, (losses, check) =>
            confirmLosses(losses, check, options, context),
          ),
        );
      }
      if (!hasSettings)
        command.error("error: name what to change with --set, --reset or --replication-factor");
      await useClient(options, (client) => alterSettings(client, name, options, context));
    });
}

async function alterSettings(
  client: Stratalog,
  name: string,
  options: AlterOptions,
  context: CliContext,
): Promise<void> {
  const { output, signal } = context;
  const set = settingsOf(options);
  const change = { ...(set && { set }), reset: options.reset };
  const { dryRun } = options;
  const alter = () => client.admin().alterConfig(name, change, { signal, dryRun });
  if (await endsArchive(client.admin(), name, change, signal)) {
    const partitions = await client.admin().describeTopicArchive(name, { signal });
    if (partitions.length > 0) output.note(endingNotice(name, partitions));
    // The notice is the preview, also before `remote.log.delete.on.disable` allows the change.
    if (dryRun === true && !turnsIndexOn(set)) return output.note("nothing was changed");
  }
  if (Number(set?.["erasure.ms"]) > 0) {
    output.note(`once ${name} has erasure, neither that nor its key index can be turned off`);
  }
  const { lossesOfTopic } = await import("../safety/find-losses.ts");
  const check = () => client.admin().alterConfig(name, change, { signal, dryRun: true });
  await confirmLosses(await lossesOfTopic(client, name, change, signal), check, options, context);
  if (!turnsIndexOn(set)) {
    await printConfig(context, options, await alter());
    if (dryRun === true) output.note(DRY_RUN_NOTE);
    return;
  }
  const describe = () => client.admin().describeKeyIndex(name, { signal });
  const before = await describe();
  output.note(indexNotice(name));
  if (dryRun === true) {
    await alter();
    return output.note("nothing was changed");
  }
  const changed = await alter();
  if (options.wait) {
    output.note("building the key index; Ctrl-C stops waiting, but the build continues");
    const deps = { describe, output, signal, clock: machineClock, timers: machineTimers };
    const code = await awaitKeyIndex(name, before, deps);
    if (code !== EXIT.ok) return context.setExitCode(code);
  }
  await printConfig(context, options, changed);
}
