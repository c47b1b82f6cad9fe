import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { repositoryRoot } from "../../../test/kit/skips.ts";
import { localEnvironment } from "../../../test/kit/strata/strata-program.ts";

const RESTART_MS = 500;

/** A program that is started again whenever it ends, as a service manager would. */
export class Service implements AsyncDisposable {
  /** How many processes have ended by themselves. */
  failureCount = 0;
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
      child.stderr.on("data", (text) => appendFileSync(this.#logPath, text));
      const [, signal] = await once(child, "close");
      if (signal !== "SIGKILL") this.failureCount++;
      await delay(RESTART_MS);
    }
  }
}
