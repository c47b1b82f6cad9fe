import type { LogFields, Logger } from "@stratalog/base";

/** The default logger: writes warnings and errors to stderr, each with its `stack` if it has one. */
export const stderrLogger: Logger = {
  debug: () => {},
  info: () => {},
  warn: tell,
  error: tell,
  child: () => stderrLogger,
};

function tell({ stack }: LogFields, message: string): void {
  const details = typeof stack === "string" ? `${stack.replaceAll(/^/gm, "  ")}\n` : "";
  process.stderr.write(`stratalog: ${message}\n${details}`);
}
