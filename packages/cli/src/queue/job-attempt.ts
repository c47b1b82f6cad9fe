import {
  CodedError,
  decodeUtf8Strict,
  inertLine,
  machineClock,
  machineTimers,
  SUBCODE,
} from "@stratalog/base";
import type { Job, JobError } from "@stratalog/client";
import { whenAborted } from "../shared/when-aborted.ts";
import { formatDuration } from "../output/figures.ts";
import type { Output } from "../output/output.ts";
import { durationAsFlag } from "../shared/duration-text.ts";
import { type CommandEnd, JobProcess } from "./job-process.ts";
import { addressOf } from "./queue-text.ts";

/** EX_DATAERR of sysexits.h: the input is wrong, so another attempt is of no use. */
const EXIT_DEAD = 65;
/** Linux starts no program with a variable of 128 KiB. */
const KEY_BYTES_MAX = 64 * 1024;

/** What all attempts of a worker share. */
export interface AttemptPlan {
  readonly queue: string;
  readonly command: readonly string[];
  readonly timeoutMs: number | undefined;
  /** The command's standard output is the job's result. */
  readonly hasResult: boolean;
  readonly output: Output;
  readonly hasSingleAttempt: (job: Job) => Promise<boolean>;
  /** Asks running commands to end, and gives back their jobs that may start again. */
  readonly stop: AbortSignal;
  /** Kills them. */
  readonly force: AbortSignal;
}

/** What a worker says of a job. */
type Verdict =
  | { readonly action: "done"; readonly result: Uint8Array | undefined }
  | { readonly action: "release" | "abort" }
  | { readonly action: "retry" | "fail"; readonly error: JobError };

const INTERRUPTED: Verdict = {
  action: "fail",
  error: { code: "CLOSED", message: "the worker was stopped while the command ran" },
};

/** How an attempt has ended. "lost": the queue has not taken the worker's verdict. */
export type AttemptEnd = Verdict["action"] | "lost";

/**
 * Runs the command for a job, and settles the job only when the command has ended, so that no other
 * worker gets it meanwhile. Rejects when the command cannot be started, which is not the job's fault.
 */
export async function attemptJob(job: Job, plan: AttemptPlan): Promise<AttemptEnd> {
  const startMs = machineClock.monotonicMs();
  let verdict: Verdict;
  try {
    verdict = await runCommand(job, plan);
  } catch (cause) {
    await settle(job, { action: "release" });
    throw cannotRun(plan.command[0] ?? "", cause);
  }
  const took = formatDuration(machineClock.monotonicMs() - startMs);
  if (verdict.action === "release" && (await plan.hasSingleAttempt(job))) verdict = INTERRUPTED;
  const refusal = await settle(job, verdict);
  const text =
    refusal === undefined
      ? verdictText(verdict)
      : `not confirmed (${refusal.code}), so it may run again`;
  plan.output.note(inertLine(`job ${addressOf(job)}, attempt ${job.attempt}, ${took}: ${text}`));
  return refusal === undefined ? verdict.action : "lost";
}

async function runCommand(job: Job, plan: AttemptPlan): Promise<Verdict> {
  const { command, timeoutMs, hasResult, output } = plan;
  if ((job.keyBytes?.length ?? 0) > KEY_BYTES_MAX) {
    const message = "a key of more than 64 KiB does not fit into a command's environment";
    return { action: "fail", error: { code: "KEY_TOO_LONG", message } };
  }
  const input = job.valueBytes ?? new Uint8Array();
  const variables = variablesOf(job, plan.queue);
  const child = new JobProcess({ command, variables, input, hasResult, output });
  // After a signal a command may exit with 0 without having done its work.
  let imposed: Verdict | undefined;
  const impose = (verdict: Verdict, how: "stop" | "kill") => (): void => {
    if (!child.hasExited) imposed ??= verdict;
    child[how]();
  };
  const timer =
    timeoutMs === undefined
      ? undefined
      : machineTimers.after(timeoutMs, impose(timedOut(timeoutMs), "stop"));
  const listeners = [
    whenAborted(plan.stop, impose({ action: "release" }, "stop")),
    whenAborted(plan.force, impose({ action: "release" }, "kill")),
    whenAborted(job.signal, () => {
      const { code, message, details } = CodedError.from(job.signal.reason);
      if (details["subcode"] === SUBCODE.jobCancelled) return impose({ action: "abort" }, "stop")();
      // Another worker may have the job already, so there is no time for grace. The attempt counts.
      impose({ action: "retry", error: { code, message } }, "kill")();
    }),
  ];
  try {
    const end = await child.ended;
    return imposed ?? verdictOf(end);
  } finally {
    timer?.cancel();
    for (const forget of listeners) forget();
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

function timedOut(timeoutMs: number): Verdict {
  const message = `the command did not exit within ${durationAsFlag(timeoutMs)}`;
  return { action: "retry", error: { code: "HANDLER_TIMED_OUT", message } };
}

function verdictOf({ status, lastWords: message, result }: CommandEnd): Verdict {
  if (status === 0) return { action: "done", result };
  const code = typeof status === "number" ? `EXIT_${status}` : status;
  return { action: status === EXIT_DEAD ? "fail" : "retry", error: { code, message } };
}

/** Resolves to the error when the verdict was not taken. The worker goes on after any. */
async function settle(job: Job, verdict: Verdict): Promise<CodedError | undefined> {
  try {
    if (verdict.action === "retry") await job.retry({ error: verdict.error });
    else if (verdict.action === "fail") await job.fail(verdict.error);
    else if (verdict.action === "done") await job.done({ result: verdict.result });
    else await job.release();
    return undefined;
  } catch (error) {
    return CodedError.from(error);
  }
}

function verdictText(verdict: Verdict): string {
  if (verdict.action === "retry") return `failed with ${verdict.error.code}`;
  if (verdict.action === "fail") return `dead with ${verdict.error.code}`;
  if (verdict.action === "abort") return "aborted";
  return verdict.action === "done" ? "done" : "given back";
}

function cannotRun(program: string, cause: unknown): CodedError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  const why = reason.includes("ENOENT") ? "there is no such program" : reason;
  const advice = /\s/.test(program)
    ? "; the command runs without a shell, so use sh -c '...' if you need one"
    : "";
  return new CodedError("INVALID_REQUEST", `cannot run "${program}": ${why}${advice}`, { cause });
}
