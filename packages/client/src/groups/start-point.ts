import { builtInClassOf } from "../core/serdes/json-form.ts";
import { type OptionKind, orForms } from "../core/options/option-kind.ts";
import { REPLAY_START, type ReplayPoint } from "../replay/replay-options.ts";

/** Where a consumer starts in a partition for which its group has no committed offset. */
export type StartPoint = "earliest" | "latest" | ReplayPoint;

/** With the words that the command line takes. */
const PLACE = orForms(
  REPLAY_START,
  ["start", "earliest"],
  ["beginning", "earliest"],
  ["end", "latest"],
  ["now", "latest"],
);

/** The values of a consumer's `from`. */
export const START_POINT: OptionKind = {
  ...PLACE,
  convert: (value) =>
    builtInClassOf(value) === "Date" ? { timestamp: value } : PLACE.convert?.(value),
};

interface StartOptions {
  readonly from?: StartPoint;
  readonly autoOffsetReset?: string;
  readonly fromBeginning?: boolean;
  readonly assign?: unknown;
}

/** Why a consumer's `from` is ignored, if it is. The other options that choose a start override it. */
export function whyFromIsIgnored(options: StartOptions): string | undefined {
  const { from, autoOffsetReset, fromBeginning, assign } = options;
  if (from === undefined) return undefined;
  if (assign !== undefined) return "each partition in assign has its own offset";
  if (autoOffsetReset !== undefined && autoOffsetReset !== from) {
    return `autoOffsetReset is "${autoOffsetReset}"`;
  }
  return fromBeginning === true && from !== "earliest" ? "fromBeginning is set" : undefined;
}
