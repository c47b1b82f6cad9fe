import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { present } from "@stratalog/base";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import type { Run } from "./history.ts";
import { readRuns } from "./journal.ts";
import type { WorkerPlan } from "./script.ts";

const PROGRAM = join(import.meta.dirname, "worker-main.ts");

type CrewPlan = Pick<WorkerPlan, "queues" | "concurrency" | "timeoutMs"> & { lockMs: number };

interface Member {
  readonly child: ChildProcess;
  readonly ended: Promise<unknown>;
  readonly logPath: string;
}

/** Worker processes, and the journals of all that ever ran. */
export class Crew implements AsyncDisposable {
  readonly #cluster: ProcessCluster;
  readonly #plan: CrewPlan;
  /** The oldest first. */
  readonly #members: Member[] = [];
  readonly #journalPaths: string[] = [];

  constructor(cluster: ProcessCluster, plan: CrewPlan) {
    this.#cluster = cluster;
    this.#plan = plan;
  }

  /** Resolves when so many further processes work. */
  async start(count: number): Promise<void> {
    await Promise.all(Array.from({ length: count }, () => this.#startOne()));
  }

  /** `kill -9` of the oldest ones. */
  async kill(count = this.#members.length): Promise<void> {
    this.check();
    await end(this.#members.splice(0, count));
  }

  signalOldest(signal: NodeJS.Signals): void {
    present(this.#members[0], "a worker").child.kill(signal);
  }

  /** Lets the steps end that take "until finish". */
  finish(): void {
    for (const { child } of this.#members) child.send("finish");
  }

  /** Throws when a worker has ended by itself. */
  check(): void {
    const gone = this.#members.find(({ child }) => (child.exitCode ?? child.signalCode) !== null);
    if (gone === undefined) return;
    throw new Error(`a worker has ended:\n${readFileSync(gone.logPath, "utf8").slice(-2_000)}`);
  }

  runs(queue: string): Run[] {
    return this.#journalPaths.flatMap((path) => readRuns(path, queue));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await end(this.#members.splice(0));
  }

  async #startOne(): Promise<void> {
    const { directory, addresses: brokers } = this.#cluster;
    const name = `worker-${this.#journalPaths.length + 1}`;
    const [journalPath, logPath] = [
      join(directory, `${name}.runs`),
      join(directory, `${name}.log`),
    ];
    this.#journalPaths.push(journalPath);
    // A worker gives its lock up a tenth before the broker does.
    const certainMs = this.#plan.lockMs / 10;
    const plan: WorkerPlan = { ...this.#plan, name, brokers, certainMs, journalPath };
    const log = openSync(logPath, "w");
    // The SDK as it is built, like in a user's program.
    const args = [PROGRAM, JSON.stringify(plan)];
    const child = spawn(process.execPath, args, { stdio: ["ignore", log, log, "ipc"] });
    closeSync(log);
    const ended = once(child, "exit");
    this.#members.push({ child, ended, logPath });
    await Promise.race([once(child, "message"), ended]);
    this.check();
  }
}

async function end(members: readonly Member[]): Promise<void> {
  for (const { child } of members) child.kill("SIGKILL");
  await Promise.all(members.map(({ ended }) => ended));
}
