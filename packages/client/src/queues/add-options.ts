import type { Logger } from "@stratalog/base";
import { changeOptions, inTransaction } from "../core/options/call-options.ts";
import { forbid, warn } from "../core/options/mistakes.ts";
import { needsNoCheck, type OptionSet, type OptionSetOf } from "../core/options/option-check.ts";
import { checkedLater } from "../core/options/option-kind.ts";
import { conditionWords, wordsWith } from "../core/options/write-words.ts";
import { withoutContextFields } from "../produce/context-fields.ts";
import type { WaitOptions } from "../produce/producer-requests.ts";
import { fieldOf, type CallPartition } from "../produce/send-options.ts";
import { takeOptions } from "../runtime/take-options.ts";
import { type JobTiming, RETRY_HINTS } from "./job-timing.ts";

/** The options of `add` and `addBatch`. A job's own values take precedence. */
export interface AddJobOptions extends WaitOptions, JobTiming {}

/** Words that ask for something about a job, by the field of the job that does it. */
const JOB_WORDS: Readonly<Record<string, readonly string[]>> = {
  delayMs: ["delay", "delaySeconds"],
  at: ["runAt", "deliverAt", "startAfter"],
  id: ["id", "ids", "jobId", "deduplicationId", "deduplication", "singletonKey"],
  key: ["key"],
  headers: ["headers"],
  timestamp: ["timestamp"],
};
/** Advice for the words with which other libraries repeat a job. */
export const REPEAT_HINTS = wordsWith(
  ["repeat", "cron", "pattern", "every", "everyMs"],
  "the job runs once; to repeat it, call queue.schedule",
);
const NO_CONDITION = "jobs cannot be added conditionally; give the job an id to deduplicate it";
const NO_SIGNAL: WaitOptions = {};

/** `timingHeaders` checks these values. */
const TIMING_RULES = {
  delayMs: { kind: checkedLater("a number of at least 0") },
  at: { kind: checkedLater("a Date, milliseconds since 1970, or ISO 8601") },
  priority: { kind: checkedLater("an integer from 0 to 9") },
  attempts: { kind: checkedLater("an integer from 1 to 10,000") },
  backoffMs: { kind: checkedLater("a number of at least 0") },
};

const JOB_DEFAULTS = { ...TIMING_RULES, partition: { kind: checkedLater("a number") } };

function adviceFor(field: string): string {
  return field in TIMING_RULES ? `write "${field}"` : `set "${field}" on the job itself`;
}

function addOptions(owner: string): OptionSetOf<AddJobOptions> {
  const advice = Object.entries(JOB_WORDS).flatMap(([field, words]) =>
    words.map((word) => [word, adviceFor(field)] as const),
  );
  const base = changeOptions(owner, {
    ...warn({ ...RETRY_HINTS, ...REPEAT_HINTS }),
    ...forbid({ ...conditionWords(NO_CONDITION), ...Object.fromEntries(advice) }),
  });
  return { ...base, rules: { ...base.rules, ...JOB_DEFAULTS } };
}

/** The rules of the last argument of `Queue.add`. */
export const ADD_OPTIONS = addOptions("add");
/** The rules of the last argument of `Queue.addBatch`. */
export const ADD_BATCH_OPTIONS = addOptions("addBatch");
/** The rules of the last argument of `Transaction.add`. */
export const TRANSACTION_ADD_OPTIONS = inTransaction(addOptions("tx.add"));

/**
 * Checks the last argument of a call that adds `jobs`, a job or a list of them. A word such as
 * `jobId` is refused only where ignoring it would change what is stored.
 */
export function takeAddOptions(
  set: OptionSet,
  given: AddJobOptions,
  jobs: unknown,
  logger: Logger,
): AddJobOptions & CallPartition {
  if (needsNoCheck(set, given)) return given;
  const covered: Record<string, string> = {};
  for (const [field, words] of Object.entries(JOB_WORDS)) {
    const fields = field in TIMING_RULES ? ["delayMs", "at"] : [field];
    const isCovered = (holder: unknown): boolean =>
      fields.some((name) => fieldOf(holder, name) !== undefined);
    const isSet = [jobs].flat().every(isCovered) || (field in TIMING_RULES && isCovered(given));
    for (const word of words) {
      const isNoDelay = field in TIMING_RULES && fieldOf(given, word) === 0;
      if (isSet || isNoDelay) covered[word] = adviceFor(field);
    }
  }
  const mistakes = { ...set.mistakes, ...warn(covered) };
  return takeOptions({ ...set, mistakes }, withoutContextFields(set.owner, given, logger), logger);
}

/** The part of the options that the producer takes. */
export function waitOf({ signal }: AddJobOptions): WaitOptions {
  return signal === undefined ? NO_SIGNAL : { signal };
}
