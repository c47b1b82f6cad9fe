import { CodedError } from "@stratalog/base";
import { builtInClassOf } from "../core/serdes/json-form.ts";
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
  if (!isDate(to)) return { to: fromPublicOffset(to, "to", DATE_ADVICE), signal };
  if (!Number.isNaN(to.getTime())) return { to: Infinity, toMs: to.getTime(), signal };
  throw new CodedError("INVALID_REQUEST", "load: to is an invalid Date");
}

function isDate(value: unknown): value is Date {
  return typeof value === "object" && value !== null && builtInClassOf(value) === "Date";
}
