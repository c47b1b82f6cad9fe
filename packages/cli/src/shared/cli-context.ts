import type { Output } from "../output/output.ts";

/** Context of every command. */
export interface CliContext {
  readonly output: Output;
  /** Aborts at the first Ctrl-C: the command finishes its current work and ends. */
  readonly signal: AbortSignal;
  /** Aborts at the second Ctrl-C: the command ends at once. */
  readonly force: AbortSignal;
  /** Ignores SIGHUP from now on: a server keeps running when its terminal closes. */
  outliveTerminal(): void;
  /** Sets the exit code of a command that did not fail; the default is 0. */
  setExitCode(code: number): void;
}
