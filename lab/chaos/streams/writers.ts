import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ProcessCluster } from "../../../test/kit/clusters/process-cluster.ts";
import { machineMs } from "../../queues/journal.ts";

/** The argument of a process of writers. */
export interface WritersPlan {
  readonly name: string;
  readonly work: "entities" | "transfers";
  readonly seed: number;
  readonly brokers: readonly string[];
  readonly writerCount: number;
  readonly journalPath: string;
  /** When the first process began. */
  readonly startMs: number;
}

const PROGRAM = join(import.meta.dirname, "writer-main.ts");
const WRITERS_PER_PROCESS = 8;

/** Processes of writers, and the journals of all that ever ran. */
export class Writers<Event> {
  readonly #cluster: ProcessCluster;
  readonly #seed: number;
  readonly #work: WritersPlan["work"];
  readonly #startMs = machineMs();
  /** The oldest first. */
  readonly #running: { readonly child: ChildProcess; readonly ended: Promise<unknown> }[] = [];
  readonly #journalPaths: string[] = [];

  constructor(cluster: ProcessCluster, seed: number, work: WritersPlan["work"]) {
    this.#cluster = cluster;
    this.#seed = seed;
    this.#work = work;
  }

  /** Resolves when one more process writes. */
  async start(): Promise<void> {
    const { directory, addresses: brokers } = this.#cluster;
    const name = `writers-${this.#journalPaths.length + 1}`;
    const journalPath = join(directory, `${name}.jsonl`);
    this.#journalPaths.push(journalPath);
    const shared = { seed: this.#seed, startMs: this.#startMs, writerCount: WRITERS_PER_PROCESS };
    const plan: WritersPlan = { ...shared, name, work: this.#work, brokers, journalPath };
    // The SDK as it is built, like in a user's program.
    const child = fork(PROGRAM, [JSON.stringify(plan)], { execArgv: [] });
    const ended = once(child, "exit");
    this.#running.push({ child, ended });
    await Promise.race([once(child, "message"), ended]);
    this.#check();
  }

  /** `kill -9` of the oldest process. */
  async kill(): Promise<void> {
    this.#check();
    const oldest = this.#running.shift();
    oldest?.child.kill("SIGKILL");
    await oldest?.ended;
  }

  /** Lets the calls end that are on their way. Returns what all writers have noted. */
  async finish(): Promise<readonly Event[]> {
    this.#check();
    for (const { child } of this.#running) child.send("finish");
    await Promise.all(this.#running.map(({ ended }) => ended));
    this.#check();
    return this.events();
  }

  /** What all writers have noted so far. */
  events(): readonly Event[] {
    const lines = this.#journalPaths.flatMap((path) =>
      readFileSync(path, "utf8").split("\n").slice(0, -1),
    );
    return lines.map((line) => JSON.parse(line) as Event);
  }

  #check(): void {
    const hasFailed = this.#running.some(({ child }) => child.exitCode || child.signalCode);
    if (hasFailed) throw new Error("a process of writers has failed");
  }
}
