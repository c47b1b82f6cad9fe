import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import type { Readable } from "node:stream";
import { machineTimers, type Timer } from "@stratalog/base";
import type { Output } from "../output/output.ts";
import { splitLines } from "../records/line-splitter.ts";
import { readCommandResult } from "./kept-results.ts";

/** Time between SIGTERM and SIGKILL. */
const GRACE_MS = 5_000;
/** Time to read what a killed group has written. A process that has left it may hold the pipes. */
const LAST_OUTPUT_MS = 1_000;
/** Brokers keep this much of an error's message, from its start. */
const MESSAGE_BYTES = 200;
/** Windows has no process groups, so there only the command itself is ended. */
const HAS_GROUPS = process.platform !== "win32";

/** A command to run for one job. */
export interface JobCommand {
  /** The program and its arguments. No shell reads them. */
  readonly command: readonly string[];
  /** Added to this process's environment; undefined removes a variable. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly input: Uint8Array;
  /** Standard output is collected instead of forwarded. */
  readonly hasResult: boolean;
  readonly output: Output;
}

/** How a command has ended. */
export interface CommandEnd {
  /** Its exit code, or the name of the signal that has ended it. */
  readonly status: number | string;
  /** The last lines of its standard error that fit into an error's message. */
  readonly lastWords: string;
  readonly result: Uint8Array | undefined;
}

/**
 * A running command, in a process group of its own: Ctrl-C in the terminal does not reach it, and
 * one signal reaches all that it has started.
 */
export class JobProcess {
  /** Resolves when the command and its group have ended. Rejects when it cannot be started. */
  readonly ended: Promise<CommandEnd>;
  readonly #child: ChildProcessWithoutNullStreams;
  #lastWords = "";
  #timer: Timer | undefined;
  /** The group's id may belong to others from then on. */
  #isOver = false;

  /** Throws when the system refuses the environment, for its size. */
  constructor({ command: [program = "", ...args], variables, ...pipes }: JobCommand) {
    this.#child = spawn(program, args, {
      detached: HAS_GROUPS,
      env: { ...process.env, ...variables },
    });
    this.ended = this.#watch(pipes);
  }

  /** Whether the command itself has ended; what it has started may still run. */
  get hasExited(): boolean {
    return (this.#child.exitCode ?? this.#child.signalCode) !== null;
  }

  /** Asks the group to end, and kills it if it does not. */
  stop(): void {
    if (this.#timer !== undefined || this.#isOver) return;
    this.#signal("SIGTERM");
    this.#timer = machineTimers.after(GRACE_MS, () => this.kill());
  }

  /** Ends the group at once. */
  kill(): void {
    if (this.#isOver) return;
    this.#signal("SIGKILL");
    this.#timer?.cancel();
    this.#timer = machineTimers.after(LAST_OUTPUT_MS, () => {
      this.#child.stdout.destroy();
      this.#child.stderr.destroy();
    });
  }

  async #watch({
    input,
    hasResult,
    output,
  }: Omit<JobCommand, "command" | "variables">): Promise<CommandEnd> {
    const child = this.#child;
    try {
      await once(child, "spawn");
      // A command need not read its input.
      child.stdin.on("error", () => {}).end(input);
      const reading = Promise.all([
        hasResult
          ? readCommandResult(child.stdout)
          : forEachLine(child.stdout, (line) => output.fields([line])),
        forEachLine(child.stderr, (line) => {
          const text = Buffer.from(line).toString();
          output.note(text);
          this.#lastWords = lastWordsOf(this.#lastWords, text);
        }),
      ]);
      await once(child, "exit");
      // What the command has left running would work on without a lock.
      this.stop();
      const [result] = await reading;
      this.#signal("SIGKILL");
      child.stdin.destroy();
      const status = child.exitCode ?? String(child.signalCode);
      return { status, lastWords: this.#lastWords, result: result ?? undefined };
    } finally {
      this.#isOver = true;
      this.#timer?.cancel();
    }
  }

  #signal(signal: NodeJS.Signals): void {
    const { pid } = this.#child;
    try {
      if (HAS_GROUPS && pid !== undefined) process.kill(-pid, signal);
      else this.#child.kill(signal);
    } catch {
      // The group has no process left.
    }
  }
}

async function forEachLine(stream: Readable, onLine: (line: Uint8Array) => void): Promise<void> {
  try {
    for await (const lines of splitLines(stream)) for (const line of lines) onLine(line);
  } catch {
    // The pipe was closed here, after a kill or for a line without end. Its writer gets SIGPIPE.
  }
}

/** Adds a line, and drops the oldest ones that do not fit. A line that is too long keeps its end. */
function lastWordsOf(before: string, line: string): string {
  const last = line.trim();
  if (last === "") return before;
  const lines = [...(before === "" ? [] : before.split("\n")), last];
  while (lines.length > 1 && Buffer.byteLength(lines.join("\n")) > MESSAGE_BYTES) lines.shift();
  const end = Buffer.from(lines.join("\n")).subarray(-MESSAGE_BYTES);
  return end.toString().replace(/^\uFFFD+/, "");
}
