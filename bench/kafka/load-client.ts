import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";

/** Kafka takes minutes to store a log with a batch for each record. */
const STEP_MS_MAX = 600_000;

interface Running {
  readonly child: ChildProcessByStdio<Writable, Readable, null>;
  readonly lines: AsyncIterator<string>;
}

/**
 * A process that runs steps through a client library. It serves every run and every cluster, so
 * that its code is compiled once. After a failed step the next one starts it again.
 */
export class LoadClient implements Disposable {
  readonly #program: string;
  readonly #args: readonly string[];
  #running: Running | undefined;

  constructor(program: string, args: readonly string[]) {
    this.#program = program;
    this.#args = args;
    this.#start();
  }

  get pid(): number | undefined {
    return (this.#running ?? this.#start()).child.pid;
  }

  /** Writes one line of words, and returns the numbers of the answer. */
  async ask(...words: readonly (string | number)[]): Promise<number[]> {
    const { child, lines } = this.#running ?? this.#start();
    const step = words.join(" ");
    child.stdin.write(`${step}\n`);
    const timer = setTimeout(() => child.kill("SIGKILL"), STEP_MS_MAX);
    const line = await lines.next();
    clearTimeout(timer);
    if (line.done !== true) return JSON.parse(line.value) as number[];
    this.#running = undefined;
    throw new Error(`the load process ended during: ${step}`);
  }

  [Symbol.dispose](): void {
    this.#running?.child.kill("SIGKILL");
  }

  #start(): Running {
    const child = spawn(this.#program, this.#args, { stdio: ["pipe", "pipe", "inherit"] });
    // The end of its output reports a process that has ended.
    child.stdin.on("error", () => {});
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    this.#running = { child, lines };
    return this.#running;
  }
}
