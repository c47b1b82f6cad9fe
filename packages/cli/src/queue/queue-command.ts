import { ALTERABLE_QUEUE_SETTINGS, QUEUE_SETTINGS } from "@stratalog/base";
import { type Command, Option } from "commander";
import { formatCounted } from "../output/figures.ts";
import type { CliContext } from "../shared/cli-context.ts";
import {
  acceptLossOption,
  addDeletion,
  DRY_RUN_NOTE,
  type DryRunFlag,
  dryRunOption,
  type FormatOptions,
  useClient,
  withClusterOption,
  withFormatOptions,
} from "../shared/client-command.ts";
import { addJobCommands } from "./job-commands.ts";
import { addJobOutcomeCommands } from "./job-outcome-commands.ts";
import { partitionCount, replicaCount } from "../shared/option-parsers.ts";
import { type QueueNameOptions, withQueueTopic } from "./queue-options.ts";
import { addQueueAdd } from "./queue-add-command.ts";
import { settingsOf, withSettings } from "./queue-setting-options.ts";
import { addQueueWork } from "./queue-work-command.ts";
import { addScheduleCommands } from "./schedule-commands.ts";
import { confirmLosses } from "../safety/confirm-losses.ts";

const STARTS = {
  start: "earliest",
  earliest: "earliest",
  end: "latest",
  latest: "latest",
} as const;

/** Adds `strata queue`. */
export function addQueueCommand(program: Command, context: CliContext): void {
  const queue = program
    .command("queue")
    .summary("manage job queues; add, run and inspect jobs")
    .description(
      "Manages queues. A queue delivers the records of a topic to workers as individual jobs.",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata queue create mail
  echo ann@example.com | strata queue add mail --delay 10m
  strata queue work mail -- ./send-mail.sh
  strata queue describe mail`,
    );
  addCreate(queue, context);
  addList(queue, context);
  addDescribe(queue, context);
  addQueueAdd(queue, context);
  addQueueWork(queue, context);
  addJobCommands(queue, context);
  addJobOutcomeCommands(queue, context);
  addScheduleCommands(queue, context);
  addPause(queue, context);
  addAlter(queue, context);
  const deletion = addDeletion<QueueNameOptions>(queue, context, {
    what: "queue",
    description: "Deletes a queue but keeps its topic and records.",
    loss: "the state of its jobs, including dead ones, and its schedules",
    example: "strata queue delete mail",
    run: (client, name, call, { topic }) => client.admin().deleteQueue({ name, topic }, call),
  });
  withQueueTopic(deletion);
}

interface CreateOptions extends QueueNameOptions, DryRunFlag {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly from?: "start" | "end" | "earliest" | "latest";
  readonly deduplication?: boolean;
  readonly ifNotExists?: boolean;
}

function addCreate(queue: Command, context: CliContext): void {
  const from = new Option(
    "--from <where>",
    "where the queue starts; end skips the topic's records (default: start)",
  );
  const create = withClusterOption(queue.command("create <queue>"))
    .description("Creates a queue, and also its topic if that does not exist.")
    .option("--topic <name>", "the topic that stores the jobs (default: the queue's name)")
    .option(
      "-p, --partitions <count>",
      "number of partitions, if the topic is created",
      partitionCount,
    )
    .option(
      "-r, --replication-factor <count>",
      "number of replicas of each partition",
      replicaCount,
    )
    .addOption(from.choices(["start", "end", "earliest", "latest"]))
    .option("--deduplication", "turn on deduplication for the topic, so that jobs can have an id");
  withSettings(create, QUEUE_SETTINGS)
    .option("--if-not-exists", "succeed if the queue exists and has the guarantees that you name")
    .addOption(acceptLossOption())
    .addOption(dryRunOption())
    .addHelpText(
      "after",
      `
Examples:
  strata queue create mail
  strata queue create webhooks --order-by key --attempts 20 --max-backoff 10m --remove-done
  strata queue create invoicing --topic orders --from end
  strata queue create hooks --unique key --rate 10/1s --max-running 3 --keep-dead 14d
  strata queue create reports --keep-results 1d --fair-by key --max-running-per-key 5

The defaults are --order-by none --attempts 5 --backoff 1s --max-backoff 1h --lock 30s
--hold-records. You can change everything later except --topic, --from, --order-by, --unique and
--fair-by. --rate and --max-running need a topic with one partition. --fair-by cannot be combined
with --order-by or --unique.`,
    )
    .action(async (name: string, options: CreateOptions) => {
      const { output, signal } = context;
      const { topic, partitions, replicationFactor, deduplication, ifNotExists, dryRun } = options;
      const from = options.from && STARTS[options.from];
      const layout = { topic, partitions, replicationFactor, deduplication, ifNotExists };
      const wanted = { name, from, ...layout, ...settingsOf(create, QUEUE_SETTINGS) };
      await useClient(options, async (client) => {
        const { lossesOfQueue } = await import("../safety/find-losses.ts");
        const losses = await lossesOfQueue(client, "create", wanted, signal);
        const check = () => client.admin().createQueue(wanted, { signal, dryRun: true });
        await confirmLosses(losses, check, options, context);
        const made = await client.admin().createQueue(wanted, { signal, dryRun });
        const size = formatCounted(made.partitionCount, "partition");
        const verb = dryRun === true ? "would create" : "created";
        output.line(
          made.isNew ? `${verb} ${name} on the topic ${made.topic}: ${size}` : `${name} exists`,
        );
        if (dryRun === true) output.note(DRY_RUN_NOTE);
      });
    });
}

function addList(queue: Command, context: CliContext): void {
  withFormatOptions(queue.command("list"))
    .description("Lists queues, with the number of their jobs in each state.")
    .option("--topic <name>", "only the queues on this topic")
    .addHelpText(
      "after",
      `
Examples:
  strata queue list
  strata queue list --topic orders -o json`,
    )
    .action(async (options: FormatOptions & QueueNameOptions) => {
      const { runQueueList } = await import("./run-queue-list.ts");
      await runQueueList(options, context);
    });
}

function addDescribe(queue: Command, context: CliContext): void {
  withQueueTopic(withFormatOptions(queue.command("describe <queue>")))
    .description(
      "Shows a queue's settings and schedules, what its jobs are waiting for, and which workers have " +
        "locked them. For a fair queue it also shows the busiest keys.",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata queue describe mail
  strata queue describe mail -o json`,
    )
    .action(async (name: string, options: FormatOptions & QueueNameOptions) => {
      const { runQueueDescribe } = await import("./run-queue-describe.ts");
      await runQueueDescribe(name, options, context);
    });
}

function addPause(queue: Command, context: CliContext): void {
  const { output, signal } = context;
  withQueueTopic(withClusterOption(queue.command("pause <queue>")))
    .description(
      "Stops delivering jobs to workers. Running jobs continue, and you can still add jobs.",
    )
    .addHelpText("after", "\nExamples:\n  strata queue pause mail")
    .action(async (name: string, options: QueueNameOptions) => {
      const { topic } = options;
      await useClient(options, (client) => client.admin().pauseQueue({ name, topic }, { signal }));
      output.line(`paused ${name}`);
    });
  withQueueTopic(withClusterOption(queue.command("resume <queue>")))
    .description("Resumes delivery of a paused or held queue's jobs.")
    .addHelpText("after", "\nExamples:\n  strata queue resume mail")
    .action(async (name: string, options: QueueNameOptions) => {
      const { topic } = options;
      await useClient(options, (client) => client.admin().resumeQueue({ name, topic }, { signal }));
      output.line(`resumed ${name}`);
    });
}

function addAlter(queue: Command, context: CliContext): void {
  type Options = FormatOptions & QueueNameOptions & DryRunFlag;
  const alter = withFormatOptions(queue.command("alter <queue>"));
  withQueueTopic(withSettings(alter, ALTERABLE_QUEUE_SETTINGS))
    .description("Changes the given settings of a queue. Its other settings stay as they are.")
    .addOption(acceptLossOption())
    .addOption(dryRunOption())
    .addHelpText(
      "after",
      `
Examples:
  strata queue alter mail --attempts 10 --backoff 30s
  strata queue alter mail --no-remove-done
  strata queue alter mail --rate none --keep-dead 30d

--keep-results none also deletes the results that are stored.`,
    )
    .action(async (name: string, options: Options, command: Command) => {
      const changes = settingsOf(command, ALTERABLE_QUEUE_SETTINGS);
      if (Object.keys(changes).length === 0) {
        command.error("error: name what to change, such as --attempts 10");
      }
      const { topic, dryRun } = options;
      const changed = await useClient(options, async (client) => {
        const { signal } = context;
        const alter = (isDryRun: boolean | undefined) =>
          client.admin().alterQueue({ name, topic }, changes, { signal, dryRun: isDryRun });
        const { lossesOfQueue } = await import("../safety/find-losses.ts");
        const losses = await lossesOfQueue(client, "alter", { name, topic, ...changes }, signal);
        await confirmLosses(losses, () => alter(true), options, context);
        return await alter(dryRun);
      });
      const { printSettings } = await import("./run-queue-describe.ts");
      await printSettings(changed, options, context);
      if (dryRun === true) context.output.note(DRY_RUN_NOTE);
    });
}
