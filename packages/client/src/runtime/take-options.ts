import type { Logger } from "@stratalog/base";
import { checkOptions, needsNoCheck, type OptionSet } from "../core/options/option-check.ts";
import { warnOnce } from "./warn-once.ts";

const NO_OPTIONS = Object.freeze({});

/**
 * Checks the options of a call, logs its warnings, and returns them in their accepted form. Use the
 * result and not the argument, which may be no object. Options that are absent or correct cost no
 * allocation. A call that returns a promise should reject with what this throws.
 */
export function takeOptions<Options extends object>(
  set: OptionSet,
  given: Options | undefined,
  logger: Logger,
): Options {
  const argument = (given === undefined && set.isOptional === true ? NO_OPTIONS : given) as Options;
  if (needsNoCheck(set, argument)) return argument;
  const { options, warnings } = checkOptions(set, argument);
  for (const { option, text } of warnings) warnOnce(logger, { option }, text);
  return options;
}
