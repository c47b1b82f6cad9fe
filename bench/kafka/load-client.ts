import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";

/** One step of the workload. A load program reads it as one line of words, in this order. */
export interface Step {
  readonly phase: "produce" | "replay" | "latency";
  readonly bootstrap: string;
  readonly topic: string;
  readonly valueBytes: number;
  readonly recordCount: number;
}

const STEP_MS_MAX = 180_000;

/**
 * A process that runs steps through one of Kafka's clients. It serves every run and every cluster,
 * so that its code is compiled once.
 */
export class LoadClient implements Disposable {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #lines: AsyncIterator<string>;

  constructor(program: string, args: readonly string[]) {
    this.#child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  /** Returns milliseconds: those of each record for `latency`, else those of the whole step. */
  run({ phase, bootstrap, topic, valueBytes, recordCount }: Step): Promise<number[]> {
    return this.ask(phase, bootstrap, topic, valueBytes, recordCount);
  }

  /** Writes one line of words, and returns the numbers of the answer. */
  async ask(...words: readonly (string | number)[]): Promise<number[]> {
    const step = words.join(" ");
    this.#child.stdin.write(`${step}\n`);
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), STEP_MS_MAX);
    const line = await this.#lines.next();
    clearTimeout(timer);
    if (line.done === true) throw new Error(`the load process ended during: ${step}`);
    return JSON.parse(line.value) as number[];
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}
