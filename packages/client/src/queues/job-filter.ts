import { CodedError } from "@stratalog/base";
import type { Input, JobFilter as WireFilter, JobPlace as WirePlace } from "@stratalog/protocol";
import { DRY_RUN_RULES } from "../core/options/dry-run.ts";
import { type OptionSetOf, takeOptions } from "../core/options/option-check.ts";
import {
  aText,
  checkedLater,
  either,
  flag,
  listOf,
  oneOf,
  signal,
  wholeNumberFrom,
} from "../core/options/option-kind.ts";
import { fromPublicOffset } from "../core/public-offset.ts";
import { fromPublicTime, invalidTime, type PointInTime } from "../core/public-time.ts";
import type { JobPlace, JobState } from "./queue-types.ts";

/** Selects jobs. A job must match every field that is present. */
export interface JobFilter {
  /** Selects jobs in this state, or in one of these states. */
  readonly state?: JobState | readonly JobState[];
  /** Selects jobs in this partition. */
  readonly partition?: number;
  /** The lowest offset to select. Requires `partition`. */
  readonly fromOffset?: bigint | number;
  /** The offset after the last one to select. Requires `partition`. */
  readonly endOffset?: bigint | number;
  /** Selects jobs whose last error has this code. */
  readonly code?: string;
  /** Selects jobs whose `timeMs` is at or after this time. */
  readonly since?: PointInTime;
  /** Selects jobs whose `timeMs` is before this time. */
  readonly until?: PointInTime;
  /** Aborting this signal makes the call reject with ABORTED. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of `queue.peek`. */
export interface PeekOptions extends JobFilter {
  /** The maximum number of jobs to return. Default: 100. */
  readonly max?: number | undefined;
  /** Also reads each job's record, with its key and value. Default: true. */
  readonly records?: boolean | undefined;
  /** Returns the jobs after this one. Pass the last job of a page to get the next page. */
  readonly after?: JobPlace | undefined;
}

/** Options of `queue.purge` and `queue.revive`. */
export interface JobSelection extends JobFilter {
  /** The maximum number of jobs to change. It may be Infinity. Default: all matching jobs. */
  readonly max?: number;
  /** Counts the matching jobs without changing them. Default: false. */
  readonly dryRun?: boolean | undefined;
  /** An alias of `dryRun`. Default: false. */
  readonly validateOnly?: boolean | undefined;
}

const STATE = oneOf("waiting", "delayed", "locked", "retrying", "dead");
const PARTITION = wholeNumberFrom(0, 2 ** 31);
const COUNT = wholeNumberFrom(1);
const MAX = {
  kind: { ...COUNT, accepts: (value: unknown) => COUNT.accepts(value) || value === Infinity },
};

const FILTER_RULES: OptionSetOf<JobFilter>["rules"] = {
  state: { kind: either(STATE, listOf(STATE, "a list of these")), restricts: true },
  partition: { kind: PARTITION, restricts: true },
  fromOffset: { kind: checkedLater("an offset"), restricts: true },
  endOffset: { kind: checkedLater("an offset"), restricts: true },
  code: { kind: aText, restricts: true },
  since: { kind: checkedLater("a time"), restricts: true },
  until: { kind: checkedLater("a time"), restricts: true },
  signal: { kind: signal },
};

/** The rules of the options of `peek`. */
export const PEEK_OPTIONS: OptionSetOf<PeekOptions> = {
  owner: "peek",
  code: "INVALID_REQUEST",
  rules: {
    ...FILTER_RULES,
    max: MAX,
    records: { kind: flag },
    after: { kind: checkedLater("a job") },
  },
};

/** The rules of the options of `purge` and `revive`. */
export const SELECTION_RULES: OptionSetOf<JobSelection>["rules"] = {
  ...FILTER_RULES,
  max: { ...MAX, restricts: true },
  ...DRY_RUN_RULES,
};

/** Checks the selection of `purge` or `revive`. */
export function takeSelection(owner: string, given: JobSelection | undefined): JobSelection {
  return takeOptions({ owner, code: "INVALID_REQUEST", rules: SELECTION_RULES }, given);
}

/** A checked filter for the wire. */
export function wireFilter(filter: JobFilter): Input<WireFilter> {
  const { state, partition, fromOffset, endOffset, code } = filter;
  const states = typeof state === "string" ? [state] : state;
  if (states?.length === 0) throw invalid("state is an empty list: name a state, or leave it out");
  return {
    states,
    partition,
    fromOffset: fromOffset === undefined ? undefined : fromPublicOffset(fromOffset, "fromOffset"),
    endOffset: endOffset === undefined ? undefined : fromPublicOffset(endOffset, "endOffset"),
    code,
    sinceMs: timeOf("since", filter.since),
    untilMs: timeOf("until", filter.until),
  };
}

/** A job's place for the wire. Throws INVALID_REQUEST. */
export function wirePlace(place: JobPlace): WirePlace {
  if (typeof place !== "object" || place === null || !PARTITION.accepts(place.partition)) {
    throw invalid("identify the job by { partition, offset }, as add returns it");
  }
  return { partition: place.partition, offset: fromPublicOffset(place.offset) };
}

function timeOf(name: string, time: unknown): number | undefined {
  if (time === undefined) return undefined;
  const timeMs = Math.ceil(fromPublicTime(time, name));
  if (Number.isSafeInteger(timeMs) && timeMs >= 0) return timeMs;
  throw invalidTime(name, time, "it must not be before 1970");
}

function invalid(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}
