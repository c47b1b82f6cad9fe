import type { Logger } from "@stratalog/base";
import { type Logger as Pino, pino } from "pino";
import { LogOutput } from "./log-output.ts";

/** Structured log lines on standard output, or on another output. */
export function createPinoLogger(options: {
  readonly level: "debug" | "info" | "warn" | "error" | "silent";
  /** Left out by a process that is no broker. */
  readonly brokerId?: number;
  readonly output?: LogOutput | undefined;
}): Logger {
  const { level, brokerId, output = new LogOutput() } = options;
  const settings = {
    level,
    base: { broker: brokerId },
    serializers: { err: pino.stdSerializers.err, error: pino.stdSerializers.err },
  };
  const logger = wrap(pino(settings, output));
  output.onGap = (lines) => logger.warn({ lines }, "log lines were dropped here");
  return logger;
}

function wrap(target: Pino): Logger {
  return {
    debug: (fields, message) => target.debug(fields, message),
    info: (fields, message) => target.info(fields, message),
    warn: (fields, message) => target.warn(fields, message),
    error: (fields, message) => target.error(fields, message),
    child: (fields) => wrap(target.child(fields)),
  };
}
