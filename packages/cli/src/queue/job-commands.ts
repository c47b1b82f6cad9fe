import type { JobState } from "@stratalog/client";
import type { Command } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import {
  destructive,
  dryRunOption,
  type FormatOptions,
  withClusterOption,
  withFormatOptions,
} from "../shared/client-command.ts";
import {
  addJobAddress,
  type NamedJob,
  jobAddress,
  jobCount,
  type QueueNameOptions,
  withJobFilter,
  withQueueTopic,
} from "./queue-options.ts";
import type { CancelCommandOptions, PeekCommandOptions, SelectionOptions } from "./run-jobs.ts";

const STATES: readonly JobState[] = ["waiting", "delayed", "locked", "retrying", "dead"];

/** Adds `peek`, `get`, `revive`, `cancel` and `purge` to `strata queue`. */
export function addJobCommands(queue: Command, context: CliContext): void {
  addPeek(queue, context);
  addGet(queue, context);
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
      const { runPeek } = await import("./run-jobs.ts");
      await runPeek(name, options, context);
    });
}

function addGet(queue: Command, context: CliContext): void {
  type Options = FormatOptions & QueueNameOptions & { readonly key?: string };
  withQueueTopic(withFormatOptions(queue.command("get <queue>")))
    .argument("[job]", "the job's address (partition/offset), as `queue add` prints it", jobAddress)
    .description("Shows the state, attempts, progress, last error and outcome of one job.")
    .option("--key <key>", "find the job by its key, in a queue with --unique key")
    .addHelpText(
      "after",
      `
Examples:
  strata queue get mail 0/17
  strata queue get reminders --key visit-17 -o json

A job that has left the queue has the state "finished", and its outcome says whether it succeeded.
Exits with code 3 if there never was a job at the address, or if the key has no unfinished or dead
job.`,
    )
    .action(
      async (name: string, address: NamedJob | undefined, options: Options, command: Command) => {
        const { key } = options;
        if ((address === undefined) === (key === undefined)) {
          command.error("error: give either the job's address, as in 0/17, or --key");
        }
        const { runGet } = await import("./run-jobs.ts");
        context.setExitCode(await runGet(name, address ?? { key }, options, context));
      },
    );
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
      const { runSelection } = await import("./run-jobs.ts");
      await runSelection("revive", name, options, context);
    });
}

function addCancel(queue: Command, context: CliContext): void {
  withQueueTopic(withClusterOption(destructive(queue.command("cancel <queue>"), context)))
    .argument(
      "[jobs...]",
      "job addresses (partition/offset), as `queue add` and `queue peek` print them",
      addJobAddress,
    )
    .description("Removes the given jobs. A job that a worker has locked needs --abort.")
    .option(
      "--key <key>",
      "cancel the job with this key, in a queue with --unique key; can be repeated",
      (key: string, previous?: readonly string[]) => [...(previous ?? []), key],
    )
    .option("--abort", "also cancel running jobs, and tell their workers to stop them")
    .addOption(dryRunOption())
    .addHelpText(
      "after",
      `
Examples:
  strata queue cancel mail 0/17 2/5
  strata queue cancel reminders --key visit-17 --abort

Exits with code 6 if a job stays because a worker has locked it, and with code 3 if a job is already
done or does not exist.`,
    )
    .action(
      async (
        name: string,
        addresses: readonly NamedJob[],
        options: CancelCommandOptions,
        command: Command,
      ) => {
        const jobs = [...addresses, ...(options.key ?? []).map((key) => ({ key }))];
        if (jobs.length === 0) command.error("error: give a job's address, as in 0/17, or --key");
        const { runCancel } = await import("./run-jobs.ts");
        context.setExitCode(await runCancel(name, jobs, options, context));
      },
    );
}

function addPurge(queue: Command, context: CliContext): void {
  const states = STATES.filter((state) => state !== "locked");
  const purge = withJobFilter(
    withFormatOptions(destructive(queue.command("purge <queue>"), context)),
    states,
  )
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

A purged job has the outcome "cancelled", unless it was dead. Its record stays in the topic for as
long as those of other finished jobs.`,
    )
    .action(async (name: string, options: SelectionOptions, command: Command) => {
      if (options.yes !== true && options.dryRun !== true) {
        const which = options.state === undefined ? "" : `${options.state.join(" and ")} `;
        command.error(
          `error: this removes ${which}jobs of ${name}; count them with --dry-run, confirm with --yes`,
        );
      }
      const { runSelection } = await import("./run-jobs.ts");
      await runSelection("purge", name, options, context);
    });
}
