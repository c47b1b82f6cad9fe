import type { Logger } from "@stratalog/base";
import { checkOptions, type OptionSet } from "../core/options/option-check.ts";

/** Warnings already logged, by logger: a program may make a client for every request. */
const logged = new WeakMap<Logger, Set<string>>();
/** Most warnings per logger: bounds the memory when a program generates option names. */
const LOGGED_MAX = 100;

/**
 * Checks the options of a call and warns once about each unknown name. Returns the options without
 * null values.
 */
export function takeOptions<Options extends object>(
  set: OptionSet,
  options: Options,
  logger: Logger,
): Options {
  for (const name of checkOptions(set, options)) {
    const text = `${set.owner} has no option "${name}": it is ignored`;
    const texts = logged.get(logger) ?? new Set();
    logged.set(logger, texts);
    if (texts.has(text) || texts.size >= LOGGED_MAX) continue;
    texts.add(text);
    logger.warn({ option: name }, text);
  }
  const entries: [string, unknown][] = Object.entries(options);
  if (entries.every(([, value]) => value !== null)) return options;
  // The type stays the same, because null is only possible in programs without types.
  return Object.fromEntries(entries.filter(([, value]) => value !== null)) as Options;
}
