import { inertText, type Logger } from "@stratalog/base";

/**
 * Prints the SDK's log messages, one line each, to standard error: long waits, records that
 * retention deleted before they were read, lost partitions, failed commits.
 */
export const clientWarnings: Logger = {
  debug: () => {},
  info: (_fields, message) => print(message),
  warn: (_fields, message) => print(message),
  error: (_fields, message) => print(message),
  child: () => clientWarnings,
};

function print(message: string): void {
  process.stderr.write(`strata: ${inertText(message)}\n`);
}
