import { type Command, Option } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import {
  destructive,
  dryRunOption,
  type FormatOptions,
  withClusterOption,
  withFormatOptions,
} from "../shared/client-command.ts";
import { collectPairs, duration, wholeNumber } from "../shared/option-parsers.ts";
import { withJobRetryOptions } from "./queue-add-command.ts";
import { type QueueNameOptions, withQueueTopic } from "./queue-options.ts";
import type { QueueScheduleOptions, UnscheduleOptions } from "./run-schedules.ts";

const EVERY_MS_MAX = 366 * 86_400_000;

const SCHEDULE_EXAMPLES = `
Examples:
  strata queue schedule reports nightly --cron "30 2 * * *" --time-zone Europe/Berlin --value sales
  strata queue schedule checks ping --every 5m

A cron pattern has the fields minute, hour, day of month, month and day of week. An optional sixth
field comes first, and is the second. A time waits while the previous job is unfinished.

The command replaces the whole schedule, so repeat the options that you want to keep. It takes the
value from --value, and does not read standard input.`;

/** Adds `strata queue schedule`, `schedules` and `unschedule`. */
export function addScheduleCommands(queue: Command, context: CliContext): void {
  addSchedule(queue, context);
  withQueueTopic(withFormatOptions(queue.command("schedules <queue>")))
    .description("Lists a queue's schedules, with their next and last runs.")
    .addHelpText(
      "after",
      `
Examples:
  strata queue schedules reports
  strata queue schedules reports -o json

Times are shown in each schedule's time zone, and in UTC for intervals. A next run in the past waits
for the last job. A time is missed if the next one comes before it has a job, and one job then
stands for both. The JSON output also has each job's content.`,
    )
    .action(async (name: string, options: FormatOptions & QueueNameOptions) => {
      const { runSchedules } = await import("./run-schedules.ts");
      await runSchedules(name, options, context);
    });
  withQueueTopic(
    withClusterOption(destructive(queue.command("unschedule <queue> <name>"), context)),
  )
    .description("Deletes a schedule. The jobs that it has already added stay in the queue.")
    .option("--if-exists", "succeed if there is no such schedule")
    .addOption(dryRunOption())
    .addHelpText("after", "\nExamples:\n  strata queue unschedule reports nightly")
    .action(async (queueName: string, name: string, options: UnscheduleOptions) => {
      const { runUnschedule } = await import("./run-schedules.ts");
      context.setExitCode(await runUnschedule(queueName, name, options, context));
    });
}

function addSchedule(queue: Command, context: CliContext): void {
  const every = new Option("--every <duration>", "run at this interval, such as 5m");
  const schedule = withFormatOptions(queue.command("schedule <queue> <name>"))
    .description("Creates or replaces a schedule, which adds a job to the queue at regular times.")
    .option("--cron <pattern>", 'run at the times of this pattern, such as "30 2 * * *"')
    .option("--time-zone <zone>", "time zone of the pattern, such as Europe/Berlin (default: UTC)")
    .addOption(every.argParser(duration(EVERY_MS_MAX)).conflicts(["cron", "timeZone"]))
    .option("--value <text>", "the value of each job (default: none)")
    .option("--key <text>", "the key of each job")
    .option("--header <name=value>", "add a header to each job (repeatable)", collectPairs)
    .option(
      "--priority <number>",
      "priority from 0 to 9; higher runs first (default: 4)",
      wholeNumber(0, 9),
    );
  withQueueTopic(withJobRetryOptions(schedule))
    .addOption(dryRunOption())
    .addHelpText("after", SCHEDULE_EXAMPLES)
    .action(async (queueName: string, name: string, options: QueueScheduleOptions) => {
      if (options.cron === undefined && options.every === undefined) {
        schedule.error('error: say when it runs, such as --cron "30 2 * * *" or --every 5m');
      }
      const { runSchedule } = await import("./run-schedules.ts");
      await runSchedule(queueName, name, options, context);
    });
}
