import { CodedError, decodeUtf8Strict, machineTimers } from "@stratalog/base";
import type { Job } from "@stratalog/client";
import { durationAsFlag } from "../shared/duration-text.ts";
import type { JobVerdict } from "./core/job-verdict.ts";
import { type AttemptPlan, type JobRunner, onInterruption } from "./job-attempt.ts";
import { type CommandEnd, JobProcess } from "./job-process.ts";
import { COMMAND_RESULT } from "./kept-results.ts";
import { addressOf } from "./queue-text.ts";

/** EX_DATAERR of sysexits.h: the input is wrong, so another attempt is of no use. */
const EXIT_DEAD = 65;
/** Linux starts no program with a variable of 128 KiB. */
const KEY_BYTES_MAX = 64 * 1024;

/** Runs a command for each job. */
export function commandRunner(command: readonly string[]): JobRunner {
  return {
    noun: "command",
    result: COMMAND_RESULT,
    run: (job, plan) =>
      runCommand(job, command, plan).catch((cause: unknown) => {
        throw cannotRun(command[0] ?? "", cause);
      }),
  };
}

async function runCommand(
  job: Job,
  command: readonly string[],
  plan: AttemptPlan,
): Promise<JobVerdict> {
  const { timeoutMs, hasResult, output } = plan;
  if ((job.keyBytes?.length ?? 0) > KEY_BYTES_MAX) {
    const message = "a key of more than 64 KiB does not fit into a command's environment";
    return { action: "fail", error: { code: "KEY_TOO_LONG", message } };
  }
  const input = job.valueBytes ?? new Uint8Array();
  const variables = variablesOf(job, plan.queue);
  const child = new JobProcess({ command, variables, input, hasResult, output });
  // After a signal a command may exit with 0 without having done its work.
  let imposed: JobVerdict | undefined;
  const impose = (verdict: JobVerdict, how: "stop" | "kill"): void => {
    if (!child.hasExited) imposed ??= verdict;
    child[how]();
  };
  const timer =
    timeoutMs === undefined
      ? undefined
      : machineTimers.after(timeoutMs, () => impose(timedOut(timeoutMs), "stop"));
  const forget = onInterruption(job, plan, impose);
  try {
    const end = await child.ended;
    return imposed ?? verdictOf(end);
  } finally {
    timer?.cancel();
    forget();
  }
}

function variablesOf(job: Job, queue: string): Record<string, string | undefined> {
  const { keyBytes } = job;
  const text = keyBytes === null || keyBytes.includes(0) ? undefined : decodeUtf8Strict(keyBytes);
  const isBinary = keyBytes !== null && text === undefined;
  return {
    STRATA_JOB_QUEUE: queue,
    STRATA_JOB_ADDRESS: addressOf(job),
    STRATA_JOB_KEY: text,
    STRATA_JOB_KEY_BASE64: isBinary ? Buffer.from(keyBytes).toString("base64") : undefined,
    STRATA_JOB_ATTEMPT: String(job.attempt),
    STRATA_JOB_TOKEN: String(job.token),
    STRATA_JOB_PRIORITY: String(job.priority),
    // Any producer can set this header, and a variable cannot hold a zero byte.
    STRATA_JOB_SCHEDULE: job.scheduleName?.replaceAll("\0", ""),
    STRATA_JOB_SCHEDULED_AT: job.scheduledAt?.toISOString(),
  };
}

function timedOut(timeoutMs: number): JobVerdict {
  const message = `the command did not exit within ${durationAsFlag(timeoutMs)}`;
  return { action: "retry", error: { code: "HANDLER_TIMED_OUT", message } };
}

function verdictOf({ status, lastWords: message, result }: CommandEnd): JobVerdict {
  if (status === 0) return { action: "done", result };
  const code = typeof status === "number" ? `EXIT_${status}` : status;
  return { action: status === EXIT_DEAD ? "fail" : "retry", error: { code, message } };
}

function cannotRun(program: string, cause: unknown): CodedError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  const why = reason.includes("ENOENT") ? "there is no such program" : reason;
  const advice = /\s/.test(program)
    ? "; the command runs without a shell, so use sh -c '...' if you need one"
    : "";
  return new CodedError("INVALID_REQUEST", `cannot run "${program}": ${why}${advice}`, { cause });
}
