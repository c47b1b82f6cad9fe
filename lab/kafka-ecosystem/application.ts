import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Stratalog } from "@stratalog/client";
import { QUICK_START_JVM } from "../../test/kit/outside/kafka/apache-kafka.ts";

/** What an application runs against. */
export interface Surroundings {
  readonly client: Stratalog;
  readonly bootstrap: string;
  /** For its settings, files and logs. */
  readonly directory: string;
  readonly processes: Processes;
}

/** A program for Kafka that keeps state. Each call rejects on a fault. */
export interface Application extends Partial<AsyncDisposable> {
  /** The topic that must have lost records to compaction before the last start. */
  readonly stateTopic?: string;
  /** It also goes through a kill of all brokers at once, and one of its own processes. */
  readonly isExactlyOnce?: boolean;
  /** Starts its processes. With a `stateTopic` they keep nothing on their disks from earlier. */
  start(): Promise<void>;
  /** Gives it new input for about a second, and waits until that has come through. */
  work(): Promise<void>;
  /** Compares all of its output with its input. Returns a line for the report. */
  verify(): Promise<string>;
}

/** The running processes of an application. Each appends its output to a file of its name. */
export class Processes implements AsyncDisposable {
  readonly #directory: string;
  readonly #jars: string;
  readonly #running: ChildProcess[] = [];

  constructor(directory: string, jars: string) {
    this.#directory = directory;
    this.#jars = jars;
  }

  spawn(name: string, [program = "", ...args]: readonly string[]): void {
    const log = openSync(join(this.#directory, `${name}.log`), "a");
    this.#running.push(spawn(program, args, { cwd: this.#directory, stdio: ["ignore", log, log] }));
    closeSync(log);
  }

  /** Runs a class or source file whose one argument is a file of properties. */
  async java(name: string, main: string, settings: Record<string, string | number>): Promise<void> {
    const path = join(this.#directory, `${name}.properties`);
    await writeFile(
      path,
      Object.entries(settings).map(([key, value]) => `${key}=${value}\n`),
    );
    const flags = [
      ...QUICK_START_JVM,
      "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
      "-Dorg.slf4j.simpleLogger.showDateTime=true",
      "-cp",
      join(this.#jars, "*"),
    ];
    this.spawn(name, ["java", ...flags, main, path]);
  }

  async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const stopped = this.#running.splice(0).filter((child) => child.kill(signal));
    await Promise.all(stopped.map((child) => once(child, "exit")));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop("SIGKILL");
  }
}
