import { type Command, Option } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import { withClusterOption } from "../shared/client-command.ts";
import { duration, wholeNumber } from "../shared/option-parsers.ts";
import { jobCount, LOCK_MS_MAX, WAIT_MS_MAX, withQueueTopic } from "./queue-options.ts";
import type { PushOptions } from "./push-target.ts";
import type { QueueWorkOptions } from "./run-queue-work.ts";

/** Each command takes three pipes, and many systems allow a process 1,024 files. */
const CONCURRENCY_MAX = 256;
/** An endpoint that never responds must not keep a job for ever. */
const REQUEST_MS_DEFAULT = 30_000;

const EXAMPLES = `
Examples:
  strata queue work mail -- ./send-mail.sh
  strata queue work videos --concurrency 4 --timeout 10m -- python3 encode.py --fast
  strata queue work mail --max 1 -- sh -c 'echo "attempt $STRATA_JOB_ATTEMPT: $(cat)"'
  strata queue work mail --url https://app.example.com/jobs/mail --secret-file secret.txt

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
cancelled with --abort.

With --url, each job's value is the body of one POST, signed as Standard Webhooks specifies. The
secret is "whsec_" and at least 24 random bytes in base64. Put it into --secret-file or into
STRATA_QUEUE_WORK_SECRET, and give two of them during a rotation. If the endpoint needs a token or
another header of yours, put it into --header-file.

A 2xx status marks the job done, and with --result the response's body is stored. Status 422 marks
the job dead without retries. Status 429 lowers the concurrency, and costs no attempt unless the job
has only one. Any other status fails the attempt, with an error code such as HTTP_500. Redirects are
not followed. Once 5 jobs in a row have failed, the worker sends one job at a time and pauses
between them, until a request succeeds.

A web page, such as a login page, or a response that is cut off fails the attempt even with a 2xx
status. If your handler confirms its jobs in that way, pass --done-status 200.`;

type WorkFlags = QueueWorkOptions & PushOptions;

/** Adds `strata queue work`. */
export function addQueueWork(queue: Command, context: CliContext): void {
  const drain = new Option("--drain <duration>", "how long running jobs may continue after Ctrl-C");
  const work = withClusterOption(queue.command("work <queue> [command...]"))
    .usage("[options] <queue> (-- <command...> | --url <url>)")
    .description("Runs a command or calls a URL for each job, until Ctrl-C.")
    .option(
      "--url <url>",
      "send each job to this URL in a signed POST, instead of running a command",
    )
    .option("--secret-file <file>", "file with the secret that signs the requests")
    .option(
      "--header-file <file>",
      'file with more headers for the requests, as "Name: value" lines',
    )
    .option(
      "--done-status <status>",
      "the only status that marks a job done, whatever the body is (default: any 2xx)",
      wholeNumber(200, 299),
    )
    .option("--insecure", "allow a --url without TLS to hosts other than loopback")
    .option(
      "--concurrency <count>",
      "number of jobs to run at the same time",
      wholeNumber(1, CONCURRENCY_MAX),
      1,
    )
    .option(
      "--timeout <duration>",
      "stop a job that runs longer than this (default with --url: 30s)",
      duration(WAIT_MS_MAX, 1),
    )
    .addOption(
      drain.argParser(duration(WAIT_MS_MAX, 0)).default(25_000, "25s, or with --url the timeout"),
    )
    .option("--max <count>", "stop after this many attempts", jobCount)
    .option("--lock <duration>", "override the queue's lock duration", duration(LOCK_MS_MAX))
    .option(
      "--result",
      "store the command's standard output, or the response's body, as the job's result",
    )
    .option("--name <text>", "name of this worker (default: its host name and process id)");
  withQueueTopic(work)
    .showHelpAfterError("(flags of the command to run go after --)")
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, command: readonly string[], given: WorkFlags) => {
      const problem = usageProblem(command, given);
      if (problem !== undefined) work.error(`error: ${problem}`);
      const options = given.url === undefined ? given : withPushDefaults(given, work);
      const runner =
        given.url === undefined
          ? (await import("./command-runner.ts")).commandRunner(command)
          : await (await import("./push-runner.ts")).pushRunner(given);
      const { runQueueWork } = await import("./run-queue-work.ts");
      context.setExitCode(await runQueueWork({ name, runner, options }, context));
    });
}

function usageProblem(command: readonly string[], flags: PushOptions): string | undefined {
  if (flags.url !== undefined) {
    return command.length === 0 ? undefined : "give a command or --url, not both";
  }
  if (command.length === 0) return "missing required argument 'command', or --url";
  if (flags.secretFile !== undefined) return "--secret-file needs --url";
  if (flags.headerFile !== undefined) return "--header-file needs --url";
  if (flags.doneStatus !== undefined) return "--done-status needs --url";
  return flags.insecure === true ? "--insecure needs --url" : undefined;
}

/** An endpoint works on when its connection is closed, so by default Ctrl-C awaits its response. */
function withPushDefaults(options: WorkFlags, work: Command): WorkFlags {
  const { timeout = REQUEST_MS_DEFAULT } = options;
  const drain = work.getOptionValueSource("drain") === "default" ? timeout : options.drain;
  return { ...options, timeout, drain };
}
