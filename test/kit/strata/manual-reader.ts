import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { expect } from "vitest";
import { repositoryRoot } from "../skips.ts";
import { runStrata } from "./in-process-strata.ts";
import { type Finished, RunningProgram, startStrata } from "./strata-process.ts";
import { STRATA } from "./strata-program.ts";

/** A list of local addresses, as the programs of the manual pass it to `connect`. */
const PRINTED_BROKERS = /\[\s*"(?:127\.0\.0\.1|localhost):9\d\d5"[^\]]*\]/g;
/** A command that needs no shell, no standard input and no file, and so no process of its own. */
const PLAIN_COMMAND =
  /^strata (?!queue (?:add|work) )((?:cluster|consume|dlq|group|queue|replay|stream|topic)(?: [\w.,=:-]+)+)$/;

/** The addresses for the SDK in what `strata dev` printed. */
export function devAddresses(printed: string): readonly string[] {
  return [...printed.matchAll(/^ *\d+ +\d+ +(127\.0\.0\.1:\d+)/gm)].map(([, at = ""]) => at);
}

/** A program of the manual, with a test's brokers in place of the printed ones. */
export function withBrokers(program: string, addresses: readonly string[]): string {
  return program.replaceAll(PRINTED_BROKERS, JSON.stringify(addresses));
}

/** Does what a reader of the manual does: starts `strata dev`, then runs programs and commands. */
export class ManualReader {
  /** A directory for files that commands write. It is removed by `stop`. */
  folder = "";
  addresses: readonly string[] = [];
  #cluster: RunningProgram | undefined;

  async start(): Promise<void> {
    this.folder = await mkdtemp(join(tmpdir(), "stratalog-manual-"));
    await mkdir(join(this.folder, "bin"));
    const script = `#!/bin/sh\nexec "${process.execPath}" "${STRATA}" "$@"\n`;
    await writeFile(join(this.folder, "bin/strata"), script, { mode: 0o755 });
    this.#cluster = startStrata(["dev", "--data", join(this.folder, "data")]);
    await this.#cluster.says("Ctrl-C stops the cluster");
    this.addresses = devAddresses(this.#cluster.stderr);
  }

  async stop(): Promise<void> {
    this.#cluster?.child.kill("SIGINT");
    await this.#cluster?.finished;
    await rm(this.folder, { recursive: true });
  }

  /** Runs a program, which must succeed with only these warnings, and returns its standard output. */
  async runProgram(text: string, expected: RegExp = /^$/): Promise<string> {
    // Inside node_modules, so that the package resolves as it does for a reader and git does not
    // see the file.
    const home = await mkdtemp(join(repositoryRoot, "node_modules", ".manual-example-"));
    const path = join(home, "example.mjs");
    await writeFile(path, withBrokers(text, this.addresses));
    const run = new RunningProgram(process.execPath, [path], { env: this.#environment() });
    const { code, stdout, stderr } = await run.finished;
    await rm(home, { recursive: true });
    // The SDK says what it waits for when a busy machine makes a call slow.
    const warnings = stderr.replaceAll(/^stratalog: waiting: .*\n/gm, "");
    expect({ code, warnings }).toEqual({ code: 0, warnings: expect.stringMatching(expected) });
    return stdout;
  }

  /** Runs a line of shell, which must succeed, and returns its standard output. */
  async runCommand(command: string, cwd = repositoryRoot): Promise<string> {
    // npx takes longer than the command, and finds it from inside the repository only.
    const script = command.replaceAll("npx stratalog", "strata");
    const { code, stdout, stderr } = await this.#execute(script, cwd);
    expect({ command, code, stderr }).toMatchObject({ command, code: 0 });
    if (!/produce|queue add|--result |> /.test(command)) expect(stdout, command).not.toBe("");
    return stdout;
  }

  #execute(script: string, cwd: string): Promise<Finished> {
    const line = PLAIN_COMMAND.exec(script)?.[1];
    if (line !== undefined) return runStrata(line, this.#environment());
    const run = new RunningProgram("sh", ["-c", script], { cwd, env: this.#environment() });
    run.child.stdin?.end();
    return run.finished;
  }

  #environment(): Record<string, string> {
    return {
      STRATALOG_BROKERS: this.addresses.join(","),
      STRATALOG_REQUEST_TIMEOUT: `${DEADLINES.requestMs}ms`,
      NODE_COMPILE_CACHE: join(this.folder, "compiled"),
      PATH: [join(this.folder, "bin"), process.env["PATH"]].join(delimiter),
    };
  }
}
