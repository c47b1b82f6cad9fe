/**
 * Fields of a log line: small, flat, no secrets. A broker's lines already have the keys `level`,
 * `time`, `msg` and `broker`, which a field of the same name would overwrite.
 */
export type LogFields = Readonly<Record<string, unknown>>;

/**
 * Structured logging; pino loggers implement it. One line per important event, none per request.
 */
export interface Logger {
  debug(fields: LogFields, message: string): void;
  info(fields: LogFields, message: string): void;
  warn(fields: LogFields, message: string): void;
  error(fields: LogFields, message: string): void;
  child(fields: LogFields): Logger;
}

/** Drops every line. */
export const silentLogger: Logger = {
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
  child: () => silentLogger,
};
