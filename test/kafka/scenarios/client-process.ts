import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";
import { DEADLINES } from "@stratalog/base/testing";
import { repositoryRoot } from "../../kit/skips.ts";
import { localEnvironment } from "../../kit/strata/strata-program.ts";
import type { StoredRecord } from "./records.ts";

/** Exit code of a Java program that ended by SIGTERM. */
const TERMINATED = 143;
const ERROR_CHARACTERS_MAX = 4_000;
const POLL_MS = 10;

/** One run of a client's program, as ../clients/README.md describes it. */
export class ClientProcess implements AsyncDisposable {
  /** What it has written to its standard output. */
  readonly lines: string[] = [];
  readonly #child: ChildProcessByStdio<Writable, Readable, Readable>;
  readonly #name: string;
  readonly #ended: Promise<number | NodeJS.Signals | null>;
  #errors = "";
  #isRunning = true;

  constructor(command: readonly string[], ...args: readonly (string | number)[]) {
    const [program = "", ...first] = command;
    this.#name = [...first.slice(-1), ...args].join(" ");
    this.#child = spawn(program, [...first, ...args.map(String)], {
      stdio: ["pipe", "pipe", "pipe"],
      cwd: repositoryRoot,
      env: localEnvironment(),
    });
    // A program that has ended reads no more: its exit code and its errors say why.
    this.#child.stdin.on("error", () => undefined);
    this.#child.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.#errors = `${this.#errors}${text}`.slice(-ERROR_CHARACTERS_MAX);
    });
    createInterface({ input: this.#child.stdout }).on("line", (line) => this.lines.push(line));
    this.#ended = new Promise((resolve, reject) => {
      this.#child.once("error", reject);
      this.#child.once("close", (code, signal) => {
        this.#isRunning = false;
        resolve(code ?? signal);
      });
    });
  }

  /** What it has read, in its order. */
  get records(): readonly StoredRecord[] {
    return this.lines.map((line) => JSON.parse(line) as StoredRecord);
  }

  write(lines: readonly string[]): void {
    this.#child.stdin.write(lines.map((line) => `${line}\n`).join(""));
  }

  /** Waits for something that the program brings about; rejects when it ends before. */
  async until(what: string, holds: () => boolean): Promise<void> {
    const deadlineMs = performance.now() + DEADLINES.waitMs;
    while (!holds()) {
      if (!this.#isRunning) throw this.#failure(`ended before this held: ${what}`);
      if (performance.now() > deadlineMs) {
        throw this.#failure(`has after ${DEADLINES.waitMs} ms not brought about: ${what}`);
      }
      await delay(POLL_MS);
    }
  }

  /** Ends its input and waits until it has done everything. */
  async finish(): Promise<void> {
    this.#child.stdin.end();
    const end = await this.#ended;
    if (end !== 0) throw this.#failure(`ended with ${end}`);
  }

  /** Asks it to stop, as a service is stopped, and waits for its end. */
  async stop(): Promise<void> {
    this.#child.kill("SIGTERM");
    const end = await this.#ended;
    if (end !== 0 && end !== TERMINATED) throw this.#failure(`ended with ${end}`);
  }

  /** `kill -9`. */
  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }

  #failure(what: string): Error {
    const seen = `${this.lines.length} lines written`;
    return new Error(`${this.#name} ${what} (${seen})\n${this.#errors}`);
  }
}
