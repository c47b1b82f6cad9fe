import { CodedError, isError, type Logger } from "@stratalog/base";
import { DRY_RUN_RULES, turnsDryRunOff } from "../../core/options/dry-run.ts";
import { warn } from "../../core/options/mistakes.ts";
import type { OptionSet } from "../../core/options/option-check.ts";
import type { OptionKind } from "../../core/options/option-kind.ts";
import { takeOptions } from "../../runtime/take-options.ts";
import { warnOnce } from "../../runtime/warn-once.ts";

const DELAY_MS_MAX = 366 * 86_400_000;
const ANYTHING: OptionKind = { allowed: "anything", accepts: () => true };
const LATER = "to run the job again later, call retry or release";

const DONE_OPTIONS: OptionSet = {
  owner: "job.done",
  code: "INVALID_REQUEST",
  isOptional: true,
  refusesDryRun: true,
  rules: { result: { kind: ANYTHING } },
  mistakes: warn({
    delayMs: LATER,
    error: "call retry or fail instead",
  }),
};

/** The rules of a plain object that `fail` gets in place of an error. */
const FAILURE_FIELDS: OptionSet = {
  ...DONE_OPTIONS,
  owner: "job.fail",
  rules: Object.fromEntries(
    ["code", "name", "message", "error"].map((name) => [name, { kind: ANYTHING }]),
  ),
  mistakes: warn({ delayMs: LATER }),
};

const FAIL_OPTIONS: OptionSet = { ...FAILURE_FIELDS, rules: {} };

/** The result that `done` was given. JavaScript programs may pass an error, as to a callback. */
export function resultOfDone(
  options: unknown,
  { logger, keepsResult }: { readonly logger: Logger; readonly keepsResult: boolean },
): unknown {
  if (isError(options)) {
    const text = "job.done ignores an error, and the job is done: call retry or fail instead";
    warnOnce(logger, { option: "error" }, text);
    return undefined;
  }
  takeOptions(DONE_OPTIONS, options as object, logger);
  const result = (options as { readonly result?: unknown } | null)?.result;
  if (result !== undefined && !keepsResult) {
    const text = 'job.done: the option "result" is ignored, because the queue has no keepResultsMs';
    warnOnce(logger, { option: "result" }, text);
  }
  return result;
}

/** The error that `fail` was given: by itself, or as `{ error }`, as `retry` takes it. */
export function errorOfFail(given: unknown, options: unknown, logger: Logger): unknown {
  takeOptions(FAIL_OPTIONS, options as object, logger);
  const isObject = typeof given === "object" && given !== null;
  if (!isObject || Object.getPrototypeOf(given) !== Object.prototype) return given;
  const { code, name, message, error } = given as Partial<Record<string, unknown>>;
  // An object with a message is an error, and may have any further field.
  if (message === undefined) takeOptions(FAILURE_FIELDS, given, logger);
  return (code ?? name ?? message) === undefined ? error : given;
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
  logger: Logger,
): number | undefined {
  const usage = `${call} takes ${call === "retry" ? "{ delayMs, error }" : "{ delayMs, holdQueue }"}`;
  if (typeof options !== "object" || options === null || isError(options)) {
    throw new CodedError("INVALID_REQUEST", usage);
  }
  for (const [name, value] of Object.entries(options)) {
    if (name === "delayMs" || name === "error") continue;
    if (name === "holdQueue" && call === "release") continue;
    if (Object.hasOwn(DRY_RUN_RULES, name) && turnsDryRunOff(value ?? false)) continue;
    throw new CodedError("INVALID_REQUEST", `${usage}, and has no option "${name}"`);
  }
  if (call === "release" && options.error !== undefined) {
    const text = 'job.release has no option "error": it is ignored; retry stores an error';
    warnOnce(logger, { option: "error" }, text);
  }
  const { delayMs } = options;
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
