import { inertText, type LogFields, type Logger } from "@stratalog/base";

/** The default logger: writes warnings and errors to stderr, each with its `stack` if it has one. */
export const stderrLogger: Logger = {
  debug: () => {},
  info: () => {},
  warn: tell,
  error: tell,
  child: () => stderrLogger,
};

/** A handler's error often quotes its job, whose text must not control the terminal. */
function tell({ stack }: LogFields, message: string): void {
  const details = typeof stack === "string" ? `${inertText(stack).replaceAll(/^/gm, "  ")}\n` : "";
  process.stderr.write(`stratalog: ${inertText(message)}\n${details}`);
}
