import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { repositoryRoot } from "../../../test/kit/skips.ts";
import { localEnvironment } from "../../../test/kit/strata/strata-program.ts";

const RESTART_MS = 500;
/** Lines that are not part of a stack trace. */
const UNINDENTED = /^(?!Node\.js )[^\s}].*/gm;
const ERROR_CHARACTERS_MAX = 10_000;

/** A program that is started again whenever it ends, as a service manager would. */
export class Service implements AsyncDisposable {
  /** The last error of each process that ended by itself. */
  readonly failures: string[] = [];
  readonly #logPath: string;
  readonly #supervised: Promise<void>;
  #child: ChildProcess | undefined;
  #isStopped = false;

  constructor(command: readonly string[], logPath: string) {
    this.#logPath = logPath;
    this.#supervised = this.#supervise(command);
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    this.signal("SIGKILL");
    await this.#supervised;
  }

  async #supervise([program = "", ...args]: readonly string[]): Promise<void> {
    while (!this.#isStopped) {
      const child = spawn(program, args, {
        stdio: ["ignore", "ignore", "pipe"],
        cwd: repositoryRoot,
        env: localEnvironment(),
      });
      this.#child = child;
      let errors = "";
      child.stderr.on("data", (text) => {
        appendFileSync(this.#logPath, text);
        errors = `${errors}${text}`.slice(-ERROR_CHARACTERS_MAX);
      });
      const [, signal] = await once(child, "close");
      if (signal !== "SIGKILL") this.failures.push(errors.match(UNINDENTED)?.at(-1) ?? "");
      await delay(RESTART_MS);
    }
  }
}
