import { inTransaction, signalOptions } from "../core/options/call-options.ts";
import type { OptionSetOf } from "../core/options/option-check.ts";
import { checkedLater } from "../core/options/option-kind.ts";
import { CONDITION_NAMES, ID_NAMES, type Mistakes, sameAdvice } from "../core/options/mistakes.ts";
import { TIME_FORMS } from "../core/public-time.ts";
import type { WaitOptions } from "../produce/producer-requests.ts";
import { type JobTiming, RETRY_HINTS } from "./job-timing.ts";

/** The options of `add` and `addBatch`. A job's own values take precedence. */
export interface AddJobOptions extends WaitOptions, JobTiming {}

/** Advice for what neither a job nor the call that adds it offers. */
export const NOT_FOR_JOBS: Mistakes = {
  ...RETRY_HINTS,
  ...sameAdvice(["repeat", "cron", "pattern", "every"], "to repeat a job, call queue.schedule"),
  ...sameAdvice(
    CONDITION_NAMES,
    "jobs cannot be added conditionally; give the job an id to deduplicate it",
  ),
};
const NO_SIGNAL: WaitOptions = {};

/** `timingHeaders` checks these values. */
const TIMING_RULES = {
  delayMs: { kind: checkedLater("a number of at least 0") },
  at: { kind: checkedLater(TIME_FORMS) },
  priority: { kind: checkedLater("an integer from 0 to 9") },
  attempts: { kind: checkedLater("an integer from 1 to 10,000") },
  backoffMs: { kind: checkedLater("a number of at least 0") },
};

const JOB_DEFAULTS = { ...TIMING_RULES, partition: { kind: checkedLater("a number") } };

function addOptions(owner: string): OptionSetOf<AddJobOptions> {
  const base = signalOptions(owner, {
    ...NOT_FOR_JOBS,
    ...sameAdvice([...ID_NAMES, "deduplication"], 'set "id" on the job itself'),
    ...sameAdvice(["key", "headers", "timestamp"], "set it on the job itself"),
  });
  return { ...base, rules: { ...base.rules, ...JOB_DEFAULTS } };
}

/** The rules of the last argument of `Queue.add`. */
export const ADD_OPTIONS = addOptions("add");
/** The rules of the last argument of `Queue.addBatch`. */
export const ADD_BATCH_OPTIONS = addOptions("addBatch");
/** The rules of the last argument of `Transaction.add`. */
export const TRANSACTION_ADD_OPTIONS = inTransaction(addOptions("tx.add"));

/** The part of the options that the producer takes. */
export function waitOf({ signal }: AddJobOptions): WaitOptions {
  return signal === undefined ? NO_SIGNAL : { signal };
}
