import { CodedError, type ErrorCode } from "@stratalog/base";

interface JobEnd {
  readonly address: string;
  readonly outcome: string;
  readonly error?: { readonly code: string; readonly message: string } | undefined;
}

/** The error for asking for the result of a job that did not succeed. */
export function notDone(queue: string, job: JobEnd): CodedError {
  const { outcome, error } = job;
  if (outcome === "not-found") return jobError("JOB_FAILED", queue, job, "does not exist");
  if (outcome === "unknown") {
    return jobError("RESULT_NOT_AVAILABLE", queue, job, "has ended, but it is not known how");
  }
  const why = error?.message ? `: ${error.message}` : "";
  return jobError(
    "JOB_FAILED",
    queue,
    job,
    outcome === "dead" ? `is dead${why}` : `was ${outcome}`,
  );
}

/** An error about a job's end, whose message goes on with `what`. */
export function jobError(code: ErrorCode, queue: string, job: JobEnd, what: string): CodedError {
  const { address, outcome, error } = job;
  const details = { queue, address, outcome, ...(error && { errorCode: error.code }) };
  return new CodedError(code, `job ${address} of queue ${queue} ${what}`, { details });
}
