import { openSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createInterface } from "node:readline";
import { ReadStream } from "node:tty";
import { CodedError, decodeTextFile, isUtf8Text } from "@stratalog/base";

/** Signals that `main` catches, so they do not end the process by themselves. */
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * The one line of a file, or all its lines, without byte order mark and last line end.
 * Errors: INVALID_CONFIG. They name `flag` and not the path, because people give the secret in its
 * place.
 */
export async function readSecret(
  path: string,
  flag: string,
  lines: "one line" | "any lines" = "one line",
): Promise<string> {
  const refuse = (problem: string): never => {
    throw new CodedError("INVALID_CONFIG", `the file given to ${flag} ${problem}`);
  };
  const bytes = await readFile(path).catch(({ code }: NodeJS.ErrnoException) =>
    refuse(code === "ENOENT" ? "does not exist" : `cannot be read: ${code}`),
  );
  const secret = decodeTextFile(bytes).replace(/[\r\n]+$/, "");
  if (secret === "") refuse("is empty");
  if (!isUtf8Text(secret)) refuse("is not UTF-8: save it as UTF-8");
  if (lines === "one line" && /[\r\n]/.test(secret)) refuse("has more than one line");
  return secret;
}

/** Asks at the terminal without an echo. Resolves to "" without a terminal or an answer. */
export async function askSecret(question: string): Promise<string> {
  const input = openTerminal();
  if (input === undefined) return "";
  // Without an output, readline edits the line and shows nothing.
  const lines = createInterface({ input, terminal: true, historySize: 0 });
  const close = (): void => lines.close();
  for (const signal of SIGNALS) process.on(signal, close);
  // The terminal is in raw mode, where Ctrl-C is a key.
  lines.on("SIGINT", () => process.emit("SIGINT", "SIGINT"));
  process.stderr.write(question);
  const answer = await new Promise<string>((resolve) => {
    lines.once("line", resolve).once("close", () => resolve(""));
  });
  close();
  for (const signal of SIGNALS) process.off(signal, close);
  if (input !== process.stdin) input.destroy();
  process.stderr.write("\n");
  return answer;
}

/** The keyboard, also when standard input is a pipe with records. */
function openTerminal(): ReadStream | undefined {
  if (!process.stderr.isTTY) return undefined;
  if (process.stdin.isTTY) return process.stdin;
  try {
    return new ReadStream(openSync("/dev/tty", "r"));
  } catch {
    // The process has no terminal, or runs on Windows.
    return undefined;
  }
}
