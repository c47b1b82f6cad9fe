import type { Logger } from "@stratalog/base";
import { checkOptions, type OptionSet } from "../core/options/option-check.ts";
import { warnOnce } from "./warn-once.ts";

/** Checks the options of a call, logs its warnings, and returns them in their accepted form. */
export function takeOptions<Options extends object>(
  set: OptionSet,
  given: Options,
  logger: Logger,
): Options {
  const { options, warnings } = checkOptions(set, given);
  for (const { option, text } of warnings) warnOnce(logger, { option }, text);
  return options;
}
