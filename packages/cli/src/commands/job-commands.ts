import type { JobState } from "@stratalog/client";
import type { Command } from "commander";
import type { CliContext } from "./cli-context.ts";
import { type FormatOptions, withClusterOption, withFormatOptions } from "./client-command.ts";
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
    .description("Lists jobs that are not done, with what each waits for. It locks none.")
    .option("--max <count>", "list no more than this many", jobCount, 20)
    .option("--after <address>", "continue a list after this job", jobAddress);
  withQueueTopic(peek)
    .addHelpText(
      "after",
      `
Examples:
  strata queue peek mail
  strata queue peek mail --state retrying,dead --since -1h
  strata queue peek mail --job 0/17 -o json

Jobs are listed by partition and offset, which is not the order in which they run. The table cuts
keys and values short; JSON has them whole.`,
    )
    .action(async (name: string, options: PeekCommandOptions) => {
      const { runPeek } = await import("../queue/run-jobs.ts");
      await runPeek(name, options, context);
    });
}

function addRevive(queue: Command, context: CliContext): void {
  const revive = withJobFilter(withFormatOptions(queue.command("revive <queue>")), ["dead"])
    .description("Makes dead jobs wait again, with all their attempts.")
    .option("--max <count>", "no more than this many", jobCount)
    .option("--all", "every dead job")
    .option("--dry-run", "only count them");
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
        command.error("error: say which jobs, by --max, --code, --since, --job, or --all");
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
    .argument("<jobs...>", "addresses, as `add` and `peek` show them", addJob)
    .description("Removes the named jobs, unless a worker holds them.")
    .addHelpText(
      "after",
      `
Examples:
  strata queue cancel mail 0/17 2/5

Exit code 6: a worker holds one of them. 3: one is done, or never was.`,
    )
    .action(async (name: string, jobs: readonly NamedJob[], options: QueueNameOptions) => {
      const { runCancel } = await import("../queue/run-jobs.ts");
      context.setExitCode(await runCancel(name, jobs, options, context));
    });
}

function addPurge(queue: Command, context: CliContext): void {
  const states = STATES.filter((state) => state !== "locked");
  const purge = withJobFilter(withFormatOptions(queue.command("purge <queue>")), states)
    .description("Removes jobs for good, by default all that no worker holds.")
    .option("--max <count>", "no more than this many", jobCount)
    .option("--dry-run", "only count them")
    .option("--yes", "confirm the removal");
  withQueueTopic(purge)
    .addHelpText(
      "after",
      `
Examples:
  strata queue purge mail --state dead --until -30d --dry-run
  strata queue purge mail --yes

Their records count as done, and stay in the topic as long as those do.`,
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
