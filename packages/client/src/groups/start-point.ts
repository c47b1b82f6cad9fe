import { exactTimeMs } from "@stratalog/base";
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
    exactTimeMs(value) === undefined ? PLACE.convert?.(value) : { timestamp: value },
};
