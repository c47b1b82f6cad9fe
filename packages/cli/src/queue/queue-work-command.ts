import { type Command, Option } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import { withClusterOption } from "../shared/client-command.ts";
import { duration, wholeNumber } from "../shared/option-parsers.ts";
import { jobCount, LOCK_MS_MAX, WAIT_MS_MAX, withQueueTopic } from "./queue-options.ts";
import type { QueueWorkOptions } from "./run-queue-work.ts";

/** Each command takes three pipes, and many systems allow a process 1,024 files. */
const CONCURRENCY_MAX = 256;

const EXAMPLES = `
Examples:
  strata queue work mail -- ./send-mail.sh
  strata queue work videos --concurrency 4 --timeout 10m -- python3 encode.py --fast
  strata queue work mail --max 1 -- sh -c 'echo "attempt $STRATA_JOB_ATTEMPT: $(cat)"'

Your command runs without a shell, and its output is forwarded line by line. It receives the job's
value on standard input, and these environment variables: STRATA_JOB_KEY (or STRATA_JOB_KEY_BASE64
for a binary key), STRATA_JOB_ATTEMPT, STRATA_JOB_TOKEN (the fencing token), STRATA_JOB_PRIORITY,
STRATA_JOB_ADDRESS and STRATA_JOB_QUEUE. The job of a schedule also has STRATA_JOB_SCHEDULE (its
name) and STRATA_JOB_SCHEDULED_AT (ISO 8601).

If your command exits with code 0, the job is done. Code 65 marks the job dead without retries. Any
other code fails the attempt, with an error code such as EXIT_1 and the end of standard error as the
message.

With --result, standard output is stored instead of forwarded, and the queue needs --keep-results.
Print JSON if programs read the results, because the SDK expects that by default.

When --timeout expires, your command and its child processes receive SIGTERM, and SIGKILL 5 seconds
later. The same happens when --drain expires after Ctrl-C, but those jobs return to the queue
without using up an attempt, or become dead if they have only one. It also happens when a job is
cancelled with --abort.`;

/** Adds `strata queue work`. */
export function addQueueWork(queue: Command, context: CliContext): void {
  const drain = new Option(
    "--drain <duration>",
    "how long running commands may continue after Ctrl-C",
  );
  const work = withClusterOption(queue.command("work <queue> <command...>"))
    .usage("[options] <queue> -- <command...>")
    .description("Runs a command for each job, until Ctrl-C.")
    .option(
      "--concurrency <count>",
      "number of commands to run at the same time",
      wholeNumber(1, CONCURRENCY_MAX),
      1,
    )
    .option(
      "--timeout <duration>",
      "stop a command that runs longer than this",
      duration(WAIT_MS_MAX, 1),
    )
    .addOption(drain.argParser(duration(WAIT_MS_MAX, 0)).default(1_000, "1s"))
    .option("--max <count>", "stop after this many attempts", jobCount)
    .option("--lock <duration>", "override the queue's lock duration", duration(LOCK_MS_MAX))
    .option("--result", "store the command's standard output as the job's result")
    .option("--name <text>", "name of this worker (default: its host name and process id)");
  withQueueTopic(work)
    .showHelpAfterError("(flags of the command to run go after --)")
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, command: readonly string[], options: QueueWorkOptions) => {
      const { runQueueWork } = await import("./run-queue-work.ts");
      context.setExitCode(await runQueueWork({ name, command, options }, context));
    });
}
