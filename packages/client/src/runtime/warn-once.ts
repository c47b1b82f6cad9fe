import type { Logger } from "@stratalog/base";

/** Warnings already logged, by logger: a program may make a client for every request. */
const logged = new WeakMap<Logger, Set<string>>();
/** Most warnings per logger: bounds the memory when their texts have ever new names. */
const LOGGED_MAX = 100;

/** Logs a warning, unless the logger has had it already. */
export function warnOnce(logger: Logger, fields: Record<string, string>, text: string): void {
  const texts = logged.getOrInsert(logger, new Set());
  if (texts.has(text) || texts.size >= LOGGED_MAX) return;
  texts.add(text);
  logger.warn(fields, text);
}
