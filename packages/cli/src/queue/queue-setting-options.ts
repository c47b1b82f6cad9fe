import { mapQueueSettings, QUEUE_RATE_RANGES, type QueueSetting } from "@stratalog/base";
import type { NewQueue, QueueRate } from "@stratalog/client";
import { type Command, InvalidArgumentError, Option } from "commander";
import { parseDuration } from "../shared/duration-text.ts";
import { duration, wholeNumber } from "../shared/option-parsers.ts";

const JOBS_MAX = QUEUE_RATE_RANGES.max.max;

/** Adds a flag for each of the settings. */
export function withSettings(command: Command, settings: readonly QueueSetting[]): Command {
  for (const setting of settings) {
    command.addOption(optionOf(setting));
    if (setting.kind === "flag") command.option(`--no-${setting.flag}`, setting.helpIfOff);
  }
  return command;
}

/** The flags that were given, as the SDK takes them. */
export function settingsOf<Setting extends QueueSetting>(
  command: Command,
  settings: readonly Setting[],
): Pick<NewQueue, Setting["option"]> {
  const given = mapQueueSettings(settings, "option", (setting) => {
    const value: unknown = command.getOptionValue(optionOf(setting).attributeName());
    return value === false && setting.kind !== "flag" ? null : value;
  });
  // Each flag's parser returns the kind of value that its setting has.
  return given as Pick<NewQueue, Setting["option"]>;
}

function optionOf(setting: QueueSetting): Option {
  const { flag, help, stored, offWord = "none" } = setting;
  if (setting.kind === "flag") return new Option(`--${flag}`, help);
  if (setting.kind === "key") return new Option(`--${flag} <what>`, help).choices(["key", "none"]);
  const withValue = (name: string, parse: (text: string) => unknown): Option =>
    stored === "if-set"
      ? new Option(`--${flag} <${name}>`, `${help}, or ${offWord}`).argParser(
          orRemoval(offWord, parse),
        )
      : new Option(`--${flag} <${name}>`, help).argParser(parse);
  if (setting.kind === "rate") return withValue("jobs/duration", jobRate);
  const {
    kind,
    range: { min, max },
  } = setting;
  return withValue(kind, kind === "count" ? wholeNumber(min, max) : duration(max, min));
}

/** Parses jobs per duration, such as 10/1s, 10/s or 500/15m. */
function jobRate(text: string): QueueRate {
  const [, count, length = "1", unit = ""] = /^(\d+)\/(\d+)?([a-z]+)$/.exec(text) ?? [];
  const [max, perMs = 0] = [Number(count), parseDuration(length + unit)];
  if (max >= 1 && max <= JOBS_MAX && perMs >= 1 && perMs <= QUEUE_RATE_RANGES.perMs.max)
    return { max, perMs };
  throw new InvalidArgumentError(
    `It must be 1 to ${JOBS_MAX} jobs per duration of at most 1d, such as 10/1s or 500/15m.`,
  );
}

/** A parser that also takes the word that removes a setting. Commander cannot store null. */
function orRemoval<Value>(
  word: string,
  parse: (text: string) => Value,
): (text: string) => Value | false {
  return (text) => {
    try {
      return text === word ? false : parse(text);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      throw new InvalidArgumentError(`${error.message} Write "${word}" to turn it off.`);
    }
  };
}
