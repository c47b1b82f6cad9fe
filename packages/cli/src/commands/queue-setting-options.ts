import type { QueueRate, QueueSettings } from "@stratalog/client";
import { type Command, InvalidArgumentError } from "commander";
import { parseDuration } from "../records/duration-text.ts";
import { duration, wholeNumber } from "./option-parsers.ts";
import { LOCK_MS_MAX, YEAR_MS } from "./queue-options.ts";

const ATTEMPTS_MAX = 10_000;
const JOBS_MAX = 1_000_000;
const DAY_MS = 86_400_000;
const KEEP_DEAD_MS_MAX = 3_660 * DAY_MS;

/** The flags for the settings that can be changed. False removes a limit. */
export interface SettingOptions {
  readonly attempts?: number;
  readonly backoff?: number;
  readonly maxBackoff?: number;
  readonly lock?: number;
  readonly holdRecords?: boolean;
  readonly removeDone?: boolean;
  readonly rate?: QueueRate | false;
  readonly maxRunning?: number | false;
  readonly keepDead?: number | false;
}

/** Adds the flags of `SettingOptions`. */
export function withSettings(command: Command): Command {
  const wait = duration(YEAR_MS, 0);
  return command
    .option(
      "--attempts <count>",
      "number of attempts before a job is dead",
      wholeNumber(1, ATTEMPTS_MAX),
    )
    .option(
      "--backoff <duration>",
      "delay after the first failure; it doubles with each further failure",
      wait,
    )
    .option("--max-backoff <duration>", "maximum delay between attempts", wait)
    .option(
      "--lock <duration>",
      "how long a job stays locked after its worker dies",
      duration(LOCK_MS_MAX),
    )
    .option("--hold-records", "protect unfinished jobs from retention")
    .option("--no-hold-records", "let retention delete unfinished jobs")
    .option("--remove-done", "delete records once every queue on the topic has finished them")
    .option("--no-remove-done", "keep the records of finished jobs")
    .option(
      "--rate <jobs/duration>",
      "how fast jobs may start over all workers, such as 10/1s, or none",
      orRemoval("none", jobRate),
    )
    .option(
      "--max-running <count>",
      "how many jobs may run at a time over all workers, or none",
      orRemoval("none", wholeNumber(1, JOBS_MAX)),
    )
    .option(
      "--keep-dead <duration>",
      "how long a dead job is kept, such as 14d, or forever",
      orRemoval("forever", duration(KEEP_DEAD_MS_MAX)),
    );
}

/** The flags as the SDK takes them. */
export function settingsOf(options: SettingOptions): QueueSettings {
  const { attempts, backoff: backoffMs, maxBackoff: maxBackoffMs, lock: lockMs } = options;
  const { holdRecords: holdsRecords, removeDone } = options;
  return {
    attempts,
    backoffMs,
    maxBackoffMs,
    lockMs,
    holdsRecords,
    removeDone,
    rate: limitOf(options.rate),
    maxRunning: limitOf(options.maxRunning),
    keepDeadMs: limitOf(options.keepDead),
  };
}

/** Parses jobs per duration, such as 10/1s, 10/s or 500/15m. */
function jobRate(text: string): QueueRate {
  const [, count, length = "1", unit = ""] = /^(\d+)\/(\d+)?([a-z]+)$/.exec(text) ?? [];
  const [max, perMs = 0] = [Number(count), parseDuration(length + unit)];
  if (max >= 1 && max <= JOBS_MAX && perMs >= 1 && perMs <= DAY_MS) return { max, perMs };
  throw new InvalidArgumentError(
    `It must be 1 to ${JOBS_MAX} jobs per duration of at most 1d, such as 10/1s or 500/15m.`,
  );
}

/** A parser that also takes the word that removes a limit. Commander cannot store null. */
function orRemoval<Value>(
  word: string,
  parse: (text: string) => Value,
): (text: string) => Value | false {
  return (text) => {
    try {
      return text === word ? false : parse(text);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      throw new InvalidArgumentError(`${error.message} Write "${word}" for no limit.`);
    }
  };
}

function limitOf<Value>(flag: Value | false): Value | null {
  return flag === false ? null : flag;
}
