import type { JobState } from "@stratalog/client";
import type { Command } from "commander";
import type { CliContext } from "./cli-context.ts";
import {
  dryRunOption,
  type FormatOptions,
  withClusterOption,
  withFormatOptions,
} from "./client-command.ts";
import {
  type NamedJob,
  jobAddress,
  jobCount,
  type JobFilterOptions,
  type QueueNameOptions,
  withJobFilter,
  withQueueTopic,
} from "./queue-options.ts";

/** Options of `strata queue peek`. */
export interface PeekCommandOptions extends FormatOptions, QueueNameOptions, JobFilterOptions {
  readonly max: number;
  readonly after?: NamedJob;
}

/** Options of `strata queue revive` and `purge`. */
export interface SelectionOptions extends FormatOptions, QueueNameOptions, JobFilterOptions {
  readonly max?: number;
  readonly all?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

const STATES: readonly JobState[] = ["waiting", "delayed", "locked", "retrying", "dead"];

/** Adds `peek`, `revive`, `cancel` and `purge` to `strata queue`. */
export function addJobCommands(queue: Command, context: CliContext): void {
  addPeek(queue, context);
  addRevive(queue, context);
  addCancel(queue, context);
  addPurge(queue, context);
}

function addPeek(queue: Command, context: CliContext): void {
  const peek = withJobFilter(withFormatOptions(queue.command("peek <queue>")), STATES)
    .description("Lists unfinished jobs and what each is waiting for, without locking them.")
    .option("--max <count>", "list at most this many jobs", jobCount, 20)
    .option("--after <address>", "continue listing after this job", jobAddress);
  withQueueTopic(peek)
    .addHelpText(
      "after",
      `
Examples:
  strata queue peek mail
  strata queue peek mail --state retrying,dead --since -1h
  strata queue peek mail --job 0/17 -o json

Jobs are listed by partition and offset, which is not the order in which they run. The table
truncates keys and values; -o json prints them in full.`,
    )
    .action(async (name: string, options: PeekCommandOptions) => {
      const { runPeek } = await import("../queue/run-jobs.ts");
      await runPeek(name, options, context);
    });
}

function addRevive(queue: Command, context: CliContext): void {
  const revive = withJobFilter(withFormatOptions(queue.command("revive <queue>")), ["dead"])
    .description("Returns dead jobs to the queue with a fresh set of attempts.")
    .option("--max <count>", "revive at most this many jobs", jobCount)
    .option("--all", "revive every dead job")
    .option("--dry-run", "count the matching jobs without changing them");
  withQueueTopic(revive)
    .addHelpText(
      "after",
      `
Examples:
  strata queue revive mail --code SMTP_550 --since -2h --dry-run
  strata queue revive mail --max 100
  strata queue revive mail --job 0/17`,
    )
    .action(async (name: string, options: SelectionOptions, command: Command) => {
      const { max, job, partition, code, since, until, all } = options;
      const isNarrowed = (max ?? job ?? partition ?? code ?? since ?? until) !== undefined;
      if (!isNarrowed && all !== true && options.dryRun !== true) {
        command.error("error: select jobs with --max, --code, --since, --job or --all");
      }
      const { runSelection } = await import("../queue/run-jobs.ts");
      await runSelection("revive", name, options, context);
    });
}

function addCancel(queue: Command, context: CliContext): void {
  const addJob = (text: string, previous: readonly NamedJob[] = []): readonly NamedJob[] => [
    ...previous,
    jobAddress(text),
  ];
  withQueueTopic(withClusterOption(queue.command("cancel <queue>")))
    .argument(
      "<jobs...>",
      "job addresses (partition/offset), as `queue add` and `queue peek` print them",
      addJob,
    )
    .description("Removes the given jobs, unless a worker has locked them.")
    .addOption(dryRunOption())
    .addHelpText(
      "after",
      `
Examples:
  strata queue cancel mail 0/17 2/5

Exits with code 6 if a worker has locked one of the jobs, and with code 3 if a job is already done
or does not exist.`,
    )
    .action(async (name: string, jobs: readonly NamedJob[], options: QueueNameOptions) => {
      const { runCancel } = await import("../queue/run-jobs.ts");
      context.setExitCode(await runCancel(name, jobs, options, context));
    });
}

function addPurge(queue: Command, context: CliContext): void {
  const states = STATES.filter((state) => state !== "locked");
  const purge = withJobFilter(withFormatOptions(queue.command("purge <queue>")), states)
    .description(
      "Permanently removes jobs. By default it removes every job that no worker has locked.",
    )
    .option("--max <count>", "remove at most this many jobs", jobCount)
    .option("--dry-run", "count the matching jobs without changing them")
    .option("--yes", "confirm the removal");
  withQueueTopic(purge)
    .addHelpText(
      "after",
      `
Examples:
  strata queue purge mail --state dead --until -30d --dry-run
  strata queue purge mail --yes

Purged jobs count as done. Their records stay in the topic for as long as those of other finished
jobs.`,
    )
    .action(async (name: string, options: SelectionOptions, command: Command) => {
      if (options.yes !== true && options.dryRun !== true) {
        const which = options.state === undefined ? "" : `${options.state.join(" and ")} `;
        command.error(
          `error: this removes ${which}jobs of ${name}; count them with --dry-run, confirm with --yes`,
        );
      }
      const { runSelection } = await import("../queue/run-jobs.ts");
      await runSelection("purge", name, options, context);
    });
}
