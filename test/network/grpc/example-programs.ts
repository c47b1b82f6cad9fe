import { type ChildProcessWithoutNullStreams, execFile, spawn } from "node:child_process";
import { cp } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { DEADLINES } from "@stratalog/base/testing";
import { codeOf } from "../../kit/repository/told-commands.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";

export const GUIDE = "docs/guides/grpc.md";

/** scripts/install-grpc-tools.mjs creates this virtual environment. */
const PYTHON_BIN = join(repositoryRoot, "test-results/grpc-tools/python/bin");
const env = { ...process.env, PATH: `${PYTHON_BIN}${delimiter}${process.env["PATH"]}` };

/** Runs shell commands, and rejects when one fails. */
export async function runIn(cwd: string, commands: string): Promise<void> {
  await promisify(execFile)("sh", ["-ec", commands], { cwd, env, timeout: DEADLINES.testMs });
}

/** Copies an example into a folder, and runs the guide's first commands for its language there. */
export async function buildExample(language: string, folder: string): Promise<void> {
  await cp(join(repositoryRoot, "examples/grpc", language), folder, { recursive: true });
  await cp(join(repositoryRoot, "proto"), join(folder, "proto"), { recursive: true });
  const commands = codeOf(GUIDE, "console").find((code) => code.includes(`\n${language} `));
  if (commands === undefined) throw new Error(`${GUIDE} has no commands for ${language}`);
  await runIn(folder, commands);
}

/** A running example, and what it has printed. */
export class ExampleProgram implements AsyncDisposable {
  readonly lines: string[] = [];
  errors = "";
  readonly exitCode: Promise<number | null>;
  readonly #child: ChildProcessWithoutNullStreams;
  #hasEnded = false;

  constructor(cwd: string, [program = "", ...args]: readonly string[]) {
    const child = spawn(program, args, { cwd, env });
    const note = (text: unknown): void => void (this.errors += String(text));
    createInterface(child.stdout).on("line", (line) => this.lines.push(line));
    child.stderr.on("data", note);
    child.stdin.on("error", note);
    child.on("error", note).on("close", () => (this.#hasEnded = true));
    this.exitCode = new Promise((resolve) => child.on("close", resolve));
    this.#child = child;
  }

  write(lines: readonly string[]): void {
    this.#child.stdin.write(`${lines.join("\n")}\n`);
  }

  /** Closes the program's input, and rejects unless the program then succeeds. */
  async finish(): Promise<void> {
    this.#child.stdin.end();
    if ((await this.exitCode) !== 0) throw new Error(`the program failed: ${this.errors}`);
  }

  /** Waits until the program has printed this many lines. */
  async printed(count: number): Promise<void> {
    const state = (): string => `${this.lines.length} of ${count} lines\n${this.errors}`;
    await eventually(state, () => this.#hasEnded || this.lines.length >= count, { pollMs: 5 });
    if (this.lines.length < count) throw new Error(`the program ended after ${state()}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.exitCode;
  }
}
