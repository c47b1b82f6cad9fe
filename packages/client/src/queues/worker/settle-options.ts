import { CodedError, isError } from "@stratalog/base";
import { isDryRunName } from "../../core/options/dry-run.ts";
import { checkUnknownName, type OptionSet, takeOptions } from "../../core/options/option-check.ts";
import { checkedLater } from "../../core/options/option-kind.ts";

const DELAY_MS_MAX = 366 * 86_400_000;
const ANY = { kind: checkedLater("anything") };
const LATER = "to run the job again later, call retry or release";

const DONE_OPTIONS: OptionSet = {
  owner: "job.done",
  code: "INVALID_REQUEST",
  rules: { result: ANY },
  mistakes: { delayMs: LATER, error: "call retry or fail instead" },
};

const FAIL_OPTIONS: OptionSet = {
  owner: "job.fail",
  code: "INVALID_REQUEST",
  rules: {},
  mistakes: { delayMs: LATER },
};

const DELAY_OPTIONS = {
  retry: { owner: "job.retry", code: "INVALID_REQUEST", rules: { delayMs: ANY, error: ANY } },
  release: {
    owner: "job.release",
    code: "INVALID_REQUEST",
    rules: { delayMs: ANY, holdQueue: ANY },
    mistakes: { error: "only retry stores an error" },
  },
} as const satisfies Record<string, OptionSet>;

/** The result that `done` was given. JavaScript programs may pass an error, as to a callback. */
export function resultOfDone(options: unknown): unknown {
  if (isError(options)) {
    throw new CodedError("INVALID_REQUEST", "job.done takes no error: call retry or fail instead");
  }
  takeOptions(DONE_OPTIONS, options as object);
  // Null is a result too, which the checked options would lack.
  return (options as { readonly result?: unknown } | null)?.result;
}

/** The error that `fail` was given: by itself, or as `{ error }`, as `retry` takes it. */
export function errorOfFail(given: unknown, options: unknown): unknown {
  takeOptions(FAIL_OPTIONS, options as object);
  const isObject = typeof given === "object" && given !== null;
  if (!isObject || Object.getPrototypeOf(given) !== Object.prototype) return given;
  const { code, name, message, error } = given as Partial<Record<string, unknown>>;
  if (message !== undefined) return given;
  // Any value can be an error, so only the fields that ask for something else are refused.
  for (const field in given) {
    if (field === "delayMs" || isDryRunName(field)) checkUnknownName(FAIL_OPTIONS, given, field);
  }
  return (code ?? name) === undefined ? (error ?? given) : given;
}

/** Whether a release holds its queue. Throws INVALID_REQUEST for a hold without a duration. */
export function holdsQueue(holdQueue: unknown, delayMs: number | undefined): boolean {
  if (holdQueue === undefined || holdQueue === false) return false;
  if (holdQueue === true && delayMs !== undefined) return true;
  const problem = holdQueue === true ? "needs delayMs, the time to hold it" : "must be a boolean";
  throw new CodedError("INVALID_REQUEST", `release: holdQueue ${problem}`);
}

/** Throws INVALID_REQUEST, also for what would lose a delay in silence, such as `retry(5000)`. */
export function delayOf(
  call: "retry" | "release",
  options: { readonly delayMs?: number; readonly error?: unknown },
): number | undefined {
  const { delayMs } = takeOptions(DELAY_OPTIONS[call], options);
  if (delayMs === undefined) return undefined;
  if (typeof delayMs === "number" && delayMs >= 0 && delayMs <= DELAY_MS_MAX) {
    return Math.ceil(delayMs);
  }
  throw new CodedError(
    "INVALID_REQUEST",
    `${call}: delayMs is ${String(delayMs)}; it must be a number from 0 to ${DELAY_MS_MAX}`,
    { details: { delayOf: call } },
  );
}
