import { CodedError, type Logger } from "@stratalog/base";
import { builtInClassOf } from "../core/serdes/json-form.ts";
import { fromPublicOffset } from "../core/public-offset.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import type { DatedLoadOptions } from "./stream-types.ts";

/** Milliseconds from 1973 to 2286. No partition with a key index has that many records. */
const TIME_MS_MIN = 1e11;
const TIME_MS_MAX = 1e13;
const DATE_ADVICE = "; for the state at a time, pass a Date, as in new Date(to)";

/** Which events a load folds. Without `to`, it folds all and caches the state. */
export interface LoadRange {
  /** The last offset to fold. */
  readonly to?: number | undefined;
  /** The fold also stops before the first event with a later timestamp. */
  readonly toMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** Throws INVALID_REQUEST. */
export function loadRangeOf({ to, signal }: DatedLoadOptions, logger: Logger): LoadRange {
  if (to === undefined) return { signal };
  if (to === "none") return { to: -1, signal };
  if (!isDate(to)) {
    const offset = fromPublicOffset(to, "to", DATE_ADVICE);
    warnIfTime(logger, offset, "load: to", DATE_ADVICE);
    return { to: offset, signal };
  }
  if (!Number.isNaN(to.getTime())) return { to: Infinity, toMs: to.getTime(), signal };
  throw new CodedError("INVALID_REQUEST", "load: to is an invalid Date");
}

/** A time is a valid revision beyond the log's end, so it cannot be refused. */
export function warnIfTime(logger: Logger, revision: number, what: string, advice = ""): void {
  if (revision >= TIME_MS_MIN && revision < TIME_MS_MAX) {
    const text = `${what} looks like a time in milliseconds, but is used as a revision${advice}`;
    warnOnce(logger, {}, text);
  }
}

function isDate(value: unknown): value is Date {
  return typeof value === "object" && value !== null && builtInClassOf(value) === "Date";
}
