import type { Command } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import { withFormatOptions } from "../shared/client-command.ts";
import { duration } from "../shared/option-parsers.ts";
import {
  addJobAddress,
  jobAddress,
  jobCount,
  type NamedJob,
  WAIT_MS_MAX,
  withQueueTopic,
} from "./queue-options.ts";
import type { JobWaitOptions, QueueHistoryOptions } from "./run-job-outcomes.ts";

const WAIT_EXAMPLES = `
Examples:
  strata queue wait mail 0/17
  strata queue wait mail 0/17 2/5 --timeout 10m --json

Exits with code 0 only if every job is done. The code is 7 if a job is dead, cancelled, replaced or
lost, or if its outcome is unknown. Otherwise it is 3 if a job does not exist, and 8 if --timeout
expires. The jobs stay in the queue when you stop waiting.`;

const RESULT_EXAMPLES = `
Examples:
  strata queue result reports 0/17
  strata queue result reports 0/17 --timeout 30s --json

The queue needs --keep-results. The result is printed as it was stored, with a final line feed if it
has none. The exit codes are those of "strata queue wait", and 1 if the job is done but its result
has expired or could not be kept.`;

const HISTORY_EXAMPLES = `
Examples:
  strata queue history reports
  strata queue history reports --max 500 --json

The queue needs --keep-results. The table truncates results; -o json prints them in full. For the
jobs that failed, use "strata queue peek" with --state dead.`;

/** Adds `wait`, `result` and `history` to `strata queue`. */
export function addJobOutcomeCommands(queue: Command, context: CliContext): void {
  const runners = () => import("./run-job-outcomes.ts");
  withWaitOptions(queue.command("wait <queue>"))
    .argument(
      "<jobs...>",
      "job addresses (partition/offset), as `queue add` prints them",
      addJobAddress,
    )
    .description("Waits until the given jobs have ended, and shows the outcome of each.")
    .addHelpText("after", WAIT_EXAMPLES)
    .action(async (name: string, jobs: readonly NamedJob[], options: JobWaitOptions) => {
      const { runJobWait } = await runners();
      context.setExitCode(await runJobWait(name, jobs, options, context));
    });
  withWaitOptions(queue.command("result <queue>"))
    .argument("<job>", "the job's address (partition/offset), as `queue add` prints it", jobAddress)
    .description("Waits until a job is done, and prints what its handler returned.")
    .addHelpText("after", RESULT_EXAMPLES)
    .action(async (name: string, job: NamedJob, options: JobWaitOptions) => {
      const { runJobResult } = await runners();
      context.setExitCode(await runJobResult(name, job, options, context));
    });
  withQueueTopic(withFormatOptions(queue.command("history <queue>")))
    .description("Lists the jobs that are done with their results, newest first.")
    .option("--max <count>", "list at most this many jobs", jobCount, 20)
    .addHelpText("after", HISTORY_EXAMPLES)
    .action(async (name: string, options: QueueHistoryOptions) => {
      const { runJobHistory } = await runners();
      await runJobHistory(name, options, context);
    });
}

function withWaitOptions(command: Command): Command {
  return withQueueTopic(withFormatOptions(command)).option(
    "--timeout <duration>",
    "stop waiting after this long, such as 30s (default: no limit)",
    duration(WAIT_MS_MAX),
  );
}
