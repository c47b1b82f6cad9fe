import { machineClock, QUEUE_SETTING } from "@stratalog/base";
import type { JobState } from "@stratalog/client";
import { type Command, InvalidArgumentError, Option } from "commander";
import { isLikelyTime, parseTime, unitText } from "../records/time-text.ts";
import type { ConnectionOptions } from "../shared/client-command.ts";
import { wholeNumber } from "../shared/option-parsers.ts";

/** Options of every command that names a queue. */
export interface QueueNameOptions extends ConnectionOptions {
  readonly topic?: string;
}

/** Where a job is. People write it as partition/offset. */
export interface NamedJob {
  readonly partition: number;
  readonly offset: bigint;
}

/** Options that select jobs. */
export interface JobFilterOptions {
  readonly state?: readonly JobState[];
  readonly job?: NamedJob;
  readonly partition?: number;
  readonly code?: string;
  readonly since?: number;
  readonly until?: number;
}

/** Bound of delays and back-offs. */
export const YEAR_MS = 365 * 86_400_000;
/** Bound of locks. */
export const LOCK_MS_MAX = QUEUE_SETTING.lockMs.range.max;
/** Timers take little more. */
export const WAIT_MS_MAX = 24 * 86_400_000;

/** Parses the value of `--max`. */
export const jobCount = wholeNumber(1, 1_000_000_000);

/** Adds `--topic`, which tells queues of one name apart. */
export function withQueueTopic(command: Command): Command {
  return command.option(
    "--topic <name>",
    "the queue's topic; needed only for a Kafka share group that reads several topics",
  );
}

/** Adds the options that select jobs; `--state` only when there is a choice. */
export function withJobFilter(command: Command, states: readonly JobState[]): Command {
  const addStates = (text: string, previous: readonly JobState[] = []): readonly JobState[] => [
    ...previous,
    ...text.split(/[,\n]/).map((word) => {
      const state = states.find((each) => each === word);
      if (state !== undefined) return state;
      throw new InvalidArgumentError(`Write ${states.join(", ")}, or several with commas.`);
    }),
  ];
  if (states.length > 1)
    command.option(
      "--state <list>",
      `only jobs in these states, separated by commas: ${states.join(", ")}`,
      addStates,
    );
  const job = new Option("--job <address>", "only this job, such as 0/17");
  return command
    .addOption(job.argParser(jobAddress).conflicts("partition"))
    .option("--partition <number>", "only jobs in this partition", wholeNumber(0, 9_999))
    .option("--code <code>", "only jobs whose last error has this code")
    .option(
      "--since <time>",
      "only jobs that entered their state, or are due, since this time, such as -1h",
      moment,
    )
    .option(
      "--until <time>",
      "only jobs that entered their state, or are due, before this time, such as " +
        "2026-01-31T12:00",
      moment,
    );
}

/** Parses `0/17`. */
export function jobAddress(text: string): NamedJob {
  const [, partition, offset] = /^(\d{1,4})\/(\d{1,15})$/.exec(text) ?? [];
  if (offset !== undefined) return { partition: Number(partition), offset: BigInt(offset) };
  throw new InvalidArgumentError("Write partition/offset, as in 0/17; `queue peek` shows them.");
}

/** Collects the addresses of a list of jobs. */
export function addJobAddress(
  text: string,
  previous: readonly NamedJob[] = [],
): readonly NamedJob[] {
  return [...previous, jobAddress(text)];
}

/** Parses a time as positions have it, with or without their @, into milliseconds since 1970. */
export function moment(text: string): number {
  const plain = text.replace(/^@/, "");
  const timeMs = parseTime(plain, machineClock.wallMs());
  if (timeMs === undefined || timeMs < 0) {
    throw new InvalidArgumentError(
      "Write a local time such as 2026-01-31T12:00, or a relative one such as -1h.",
    );
  }
  if (/^\d+$/.test(plain) && !isLikelyTime(timeMs)) {
    throw new InvalidArgumentError(`${unitText(timeMs)}.`);
  }
  return timeMs;
}
