import { CodedError, inertLine, machineClock, SUBCODE } from "@stratalog/base";
import type { Job, Serde } from "@stratalog/client";
import { whenAborted } from "../shared/when-aborted.ts";
import { formatDuration } from "../output/figures.ts";
import type { Output } from "../output/output.ts";
import type { AttemptLimits } from "./attempt-limits.ts";
import type { EndpointPace } from "./core/endpoint-pace.ts";
import type { JobVerdict } from "./core/job-verdict.ts";
import { addressOf } from "./queue-text.ts";

/** What all attempts of a worker share. */
export interface AttemptPlan {
  readonly queue: string;
  readonly timeoutMs: number | undefined;
  /** The command's standard output, or the response's body, is the job's result. */
  readonly hasResult: boolean;
  readonly output: Output;
  readonly attemptLimits: AttemptLimits;
  /** Asks running attempts to end, and gives back their jobs that may start again. */
  readonly stop: AbortSignal;
  /** Kills them. */
  readonly force: AbortSignal;
}

/** A way to do jobs: by a command, or by a request. */
export interface JobRunner {
  readonly noun: "command" | "request";
  /** Turns a verdict's result into the stored one. */
  readonly result: Serde<unknown>;
  /** Holds jobs back while they would fail. */
  readonly pace?: EndpointPace;
  /** Rejects when the runner cannot work, which is not the job's fault. */
  run(job: Job, plan: AttemptPlan): Promise<JobVerdict>;
}

/** How an attempt has ended. "lost": the queue has not taken the worker's verdict. */
export type AttemptEnd = Exclude<JobVerdict["action"], "spare"> | "lost";

/**
 * Runs a job, and settles it only when the work has ended, so that no other worker gets it
 * meanwhile. Rejects when the runner does.
 */
export async function attemptJob(
  job: Job,
  runner: JobRunner,
  plan: AttemptPlan,
): Promise<AttemptEnd> {
  const startMs = machineClock.monotonicMs();
  let verdict: JobVerdict;
  try {
    verdict = await runner.run(job, plan);
  } catch (error) {
    await settle(job, { action: "release" });
    throw error;
  }
  const took = formatDuration(machineClock.monotonicMs() - startMs);
  if (verdict.action === "release" && (await plan.attemptLimits.current(job)) === 1) {
    const message = `the worker was stopped while the ${runner.noun} ran`;
    verdict = { action: "fail", error: { code: "CLOSED", message } };
  }
  const refusal = await settle(job, verdict);
  const text =
    refusal === undefined
      ? verdictText(verdict)
      : `not confirmed (${refusal.code}), so it may run again`;
  plan.output.note(inertLine(`job ${addressOf(job)}, attempt ${job.attempt}, ${took}: ${text}`));
  if (refusal !== undefined) return "lost";
  return verdict.action === "spare" ? "release" : verdict.action;
}

/** Calls back when the work on a job must end. Returns a function that removes the callback. */
export function onInterruption(
  job: Job,
  plan: AttemptPlan,
  impose: (verdict: JobVerdict, how: "stop" | "kill") => void,
): () => void {
  const listeners = [
    whenAborted(plan.stop, () => impose({ action: "release" }, "stop")),
    whenAborted(plan.force, () => impose({ action: "release" }, "kill")),
    whenAborted(job.signal, () => {
      const { code, message, details } = CodedError.from(job.signal.reason);
      if (details["subcode"] === SUBCODE.jobCancelled) return impose({ action: "abort" }, "stop");
      // Another worker may have the job already, so there is no time for grace. The attempt counts.
      impose({ action: "retry", error: { code, message } }, "kill");
    }),
  ];
  return () => listeners.forEach((forget) => forget());
}

/** Resolves to the error when the verdict was not taken. The worker goes on after any. */
async function settle(job: Job, verdict: JobVerdict): Promise<CodedError | undefined> {
  try {
    const delay =
      "error" in verdict && verdict.delayMs !== undefined ? { delayMs: verdict.delayMs } : {};
    if (verdict.action === "retry") await job.retry({ error: verdict.error, ...delay });
    else if (verdict.action === "fail") await job.fail(verdict.error);
    else if (verdict.action === "done") await job.done({ result: verdict.result });
    else await job.release(delay);
    return undefined;
  } catch (error) {
    return CodedError.from(error);
  }
}

function verdictText(verdict: JobVerdict): string {
  if (verdict.action === "retry") return `failed with ${verdict.error.code}`;
  if (verdict.action === "fail") return `dead with ${verdict.error.code}`;
  if (verdict.action === "spare") return `given back after ${verdict.error.code}`;
  if (verdict.action === "abort") return "aborted";
  return verdict.action === "done" ? "done" : "given back";
}
