import { CodedError, exactTimeMs } from "@stratalog/base";
import { fromPublicOffset } from "../core/public-offset.ts";
import type { DatedLoadOptions } from "./stream-types.ts";

/** Ends the refusal of a `to` that may have been meant as a time. */
export const DATE_ADVICE = "; for the state at a time, pass a Date, as in new Date(to)";

/** Which events a load folds. Without `to`, it folds all and caches the state. */
export interface LoadRange {
  /** The last offset to fold. */
  readonly to?: number | undefined;
  /** The fold also stops before the first event with a later timestamp. */
  readonly toMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** Throws INVALID_REQUEST. */
export function loadRangeOf({ to, signal }: DatedLoadOptions): LoadRange {
  if (to === undefined) return { signal };
  if (to === "none") return { to: -1, signal };
  if (typeof to !== "object") return { to: fromPublicOffset(to, "to", DATE_ADVICE), signal };
  const toMs = exactTimeMs(to);
  if (toMs !== undefined && !Number.isNaN(toMs)) return { to: Infinity, toMs, signal };
  const problem =
    toMs === undefined
      ? "must be a revision, a Date, or a Temporal.Instant or ZonedDateTime"
      : "is an invalid Date";
  throw new CodedError("INVALID_REQUEST", `load: to ${problem}`);
}
