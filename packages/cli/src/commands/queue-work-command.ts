import { type Command, Option } from "commander";
import type { CliContext } from "./cli-context.ts";
import { withClusterOption } from "./client-command.ts";
import { duration, wholeNumber } from "./option-parsers.ts";
import { jobCount, LOCK_MS_MAX, type QueueNameOptions, withQueueTopic } from "./queue-options.ts";

/** Options of `strata queue work`. */
export interface QueueWorkOptions extends QueueNameOptions {
  readonly concurrency: number;
  readonly timeout?: number;
  readonly drain: number;
  readonly lock?: number;
  readonly max?: number;
  readonly name?: string;
}

/** Each command takes three pipes, and many systems allow a process 1,024 files. */
const CONCURRENCY_MAX = 256;
/** Timers take little more. */
const WAIT_MS_MAX = 24 * 86_400_000;

const EXAMPLES = `
Examples:
  strata queue work mail -- ./send-mail.sh
  strata queue work videos --concurrency 4 --timeout 10m -- python3 encode.py --fast
  strata queue work mail --max 1 -- sh -c 'echo "attempt $STRATA_JOB_ATTEMPT: $(cat)"'

The command runs without a shell. It gets the job's value on standard input, and in its environment
STRATA_JOB_KEY (STRATA_JOB_KEY_BASE64 for a key that is no text), STRATA_JOB_ATTEMPT,
STRATA_JOB_TOKEN, STRATA_JOB_PRIORITY, STRATA_JOB_ADDRESS and STRATA_JOB_QUEUE. Its output is passed
on line by line.

Exit code 0: the job is done. 65: it is dead at once. Any other: the attempt has failed, with a code
such as EXIT_1, and the end of standard error as its message.

After --timeout, the command and what it has started get SIGTERM, and 5 s later SIGKILL. The same
happens --drain after Ctrl-C; those jobs go back, and their attempts do not count.`;

/** Adds `strata queue work`. */
export function addQueueWork(queue: Command, context: CliContext): void {
  const drain = new Option("--drain <duration>", "time for running commands after Ctrl-C");
  const work = withClusterOption(queue.command("work <queue> <command...>"))
    .usage("[options] <queue> -- <command...>")
    .description("Runs a command for each job, until Ctrl-C.")
    .option("--concurrency <count>", "commands at a time", wholeNumber(1, CONCURRENCY_MAX), 1)
    .option("--timeout <duration>", "ends a command after this long", duration(WAIT_MS_MAX, 1))
    .addOption(drain.argParser(duration(WAIT_MS_MAX, 0)).default(1_000, "1s"))
    .option("--max <count>", "end after this many attempts", jobCount)
    .option("--lock <duration>", "in place of the queue's", duration(LOCK_MS_MAX))
    .option("--name <text>", "of this worker; default: its host and process id");
  withQueueTopic(work)
    .showHelpAfterError("(flags of the command to run go after --)")
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, command: readonly string[], options: QueueWorkOptions) => {
      const { runQueueWork } = await import("../queue/run-queue-work.ts");
      context.setExitCode(await runQueueWork({ name, command, options }, context));
    });
}
