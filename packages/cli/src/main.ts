import { setMaxListeners } from "node:events";
import { CodedError, holdsToken, machineTimers } from "@stratalog/base";
import { CommanderError } from "commander";
import type { CliContext } from "./shared/cli-context.ts";
import { errorLine } from "./output/error-line.ts";
import { EXIT, exitCodeOf } from "./output/exit-codes.ts";
import { ProcessOutput } from "./output/output.ts";
import { strataCommand } from "./output/strata-command.ts";
import { createProgram } from "./program.ts";

const SIGNALS = ["SIGINT", "SIGTERM"] as const;
/** Time for a command to end after the second Ctrl-C: its cluster may not answer. */
const FORCED_MS = 2_000;
/** As a name, a token would be printed, logged and stored. */
const TOKEN_AS_ARGUMENT =
  "error: do not pass a token as an argument: authenticate with --token-file FILE or " +
  "STRATALOG_TOKEN, and revoke a token by the id that `strata token list` shows";

/** Runs one command line and resolves to its exit code. */
export async function main(args: readonly string[]): Promise<number> {
  const interrupt = new AbortController();
  const output = new ProcessOutput(() => interrupt.abort());
  const force = new AbortController();
  // All parallel work of a command listens to these, and Node warns of a leak above ten listeners.
  setMaxListeners(0, interrupt.signal, force.signal);
  // The first signal asks the command to finish; the second forces it to end.
  const onSignal = (): void => (interrupt.signal.aborted ? force : interrupt).abort();
  for (const signal of SIGNALS) process.on(signal, onSignal);
  // SIGHUP counts as Ctrl-C until a command calls `outliveTerminal`. `nohup` alone would not
  // protect a server, because Node restores the default handling of SIGHUP at its start.
  let endsWithTerminal = true;
  const onHangUp = (): void => {
    if (endsWithTerminal) onSignal();
  };
  process.on("SIGHUP", onHangUp);
  let outputError: NodeJS.ErrnoException | undefined;
  process.stdout.on("error", (error) => {
    outputError ??= error;
    interrupt.abort();
  });
  // A closed standard error (`2>&1 | head`, a closed terminal) must not end the command.
  process.stderr.on("error", () => {});

  let commandCode: number = EXIT.ok;
  const context: CliContext = {
    output,
    signal: interrupt.signal,
    force: force.signal,
    outliveTerminal: () => {
      endsWithTerminal = false;
    },
    setExitCode: (code) => {
      commandCode = code;
    },
  };
  const run = async (): Promise<number> => {
    if (args.some(holdsToken)) {
      output.note(TOKEN_AS_ARGUMENT);
      return EXIT.usage;
    }
    try {
      const words = spelledOut(args);
      await createProgram(context, words[0]).parseAsync(words, { from: "user" });
      return commandCode;
    } catch (error) {
      // Commander has printed its message already. Help and version also arrive here, with exit
      // code 0.
      if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
      if (interrupt.signal.aborted) return EXIT.interrupted;
      output.note(errorLine(error, strataCommand()));
      return exitCodeOf(CodedError.from(error));
    }
  };
  const forced = new Promise<number>((resolve) => {
    const end = (): void => {
      output.note("strata: killed before it had finished");
      resolve(EXIT.interrupted);
    };
    force.signal.addEventListener("abort", () => machineTimers.after(FORCED_MS, end));
  });
  const exitCode = await Promise.race([run(), forced]);
  output.end();
  for (const signal of SIGNALS) process.off(signal, onSignal);
  process.off("SIGHUP", onHangUp);
  // Waits for pending output, which may still fail.
  await new Promise<void>((resolve) => {
    process.stdout.write("", () => resolve());
  });
  if (outputError === undefined) return exitCode;
  // A reader that closes the pipe early (`| head`) is no failure.
  if (outputError.code === "EPIPE") return exitCode === EXIT.interrupted ? EXIT.ok : exitCode;
  output.note(`strata: cannot write the output: ${outputError.message}`);
  return EXIT.error;
}

/**
 * Rewrites `help topic create` to `topic create --help`: commander looks at the first word only.
 */
function spelledOut(args: readonly string[]): readonly string[] {
  return args[0] === "help" ? [...args.slice(1), "--help"] : args;
}
