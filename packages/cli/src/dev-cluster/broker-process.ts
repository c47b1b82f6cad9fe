import { type ChildProcess, spawn } from "node:child_process";
import { open, readFile, rename, stat } from "node:fs/promises";
import { CodedError, machineClock, machineTimers, sleep } from "@stratalog/base";
import { EXIT } from "../output/exit-codes.ts";
import { type BrokerPlan, type DevDirectory, hasErrno } from "./dev-directory.ts";
import { httpGet } from "./http-probe.ts";

const READY_MS_MAX = 60_000;
const READY_POLL_MS = 25;
/** Brokers wait beside such a backup until an operator acts, so waiting for them is of no use. */
const FOUND_BACKUP = /the store \S+ has the backup of another cluster \([^)]*\)/;
const WAYS_OUT =
  ", and the data directory is empty. To start afresh, delete that backup, name another store, or " +
  "list those ids in --set remote.storage.ignored.clusters=ID,ID. To get the data back, use " +
  "`strata cluster restore`";
const STOP_MS_MAX = 15_000;
const KILL_MS_MAX = 5_000;
const LOG_BYTES_MAX = 16 * 1024 * 1024;
const LOG_TAIL_LINES = 5;

/** How a process ended: its exit code or the signal. */
export interface ProcessEnd {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** The program that runs a broker and its first arguments; `--config FILE` and `--set` follow. */
export interface BrokerProgram {
  readonly args: readonly string[];
  /** `key=value` settings for every broker. */
  readonly settings: readonly string[];
}

/**
 * One broker, as a child process of the supervisor (`strata dev`). The child is detached, so that
 * Ctrl-C in the terminal reaches only the supervisor. If the supervisor dies, the IPC channel
 * closes and the broker stops by itself.
 */
export class BrokerProcess {
  readonly plan: BrokerPlan;
  readonly ended: Promise<ProcessEnd>;
  readonly #child: ChildProcess;
  readonly #logPath: string;
  /** Where the lines of this process begin in the log. */
  readonly #logStartBytes: number;
  #end: ProcessEnd | undefined;

  private constructor(
    plan: BrokerPlan,
    child: ChildProcess,
    log: { readonly path: string; readonly startBytes: number },
  ) {
    this.plan = plan;
    this.#child = child;
    this.#logPath = log.path;
    this.#logStartBytes = log.startBytes;
    this.ended = new Promise((resolve) => {
      const finish = (end: ProcessEnd): void => {
        this.#end ??= end;
        resolve(this.#end);
      };
      child.once("exit", (code, signal) => finish({ code, signal }));
      child.once("error", () => finish({ code: null, signal: null }));
    });
  }

  /** Starts the process without waiting for readiness. */
  static async spawn(
    directory: DevDirectory,
    plan: BrokerPlan,
    program: BrokerProgram,
  ): Promise<BrokerProcess> {
    const logPath = directory.logPath(plan.id);
    await rotateLog(logPath);
    const log = await open(logPath, "a");
    try {
      const startBytes = (await log.stat()).size;
      const flags = program.settings.flatMap((setting) => ["--set", setting]);
      const args = [...program.args, "--config", directory.configPath(plan.id), ...flags];
      const child = spawn(process.execPath, args, {
        stdio: ["ignore", log.fd, log.fd, "ipc"],
        detached: true,
        windowsHide: true,
        env: environmentOfBrokers(),
      });
      return new BrokerProcess(plan, child, { path: logPath, startBytes });
    } finally {
      await log.close();
    }
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#end === undefined;
  }

  /**
   * Resolves when the broker reports readiness. Errors: DIRECTORY_IN_USE when another process runs
   * this broker already, and INVALID_CONFIG beside another cluster's backup; otherwise
   * BROKER_NOT_AVAILABLE, with the last lines of the log.
   */
  async ready(signal: AbortSignal): Promise<void> {
    const deadlineMs = machineClock.monotonicMs() + READY_MS_MAX;
    while (this.isRunning && machineClock.monotonicMs() < deadlineMs) {
      const answer = await httpGet(this.plan.httpPort, "/readyz");
      if (answer?.status === 200) return;
      const [obstacle] = FOUND_BACKUP.exec(answer?.body ?? "") ?? [];
      if (obstacle !== undefined) throw new CodedError("INVALID_CONFIG", obstacle + WAYS_OUT);
      await sleep(machineTimers, READY_POLL_MS, signal);
    }
    const what = this.isRunning
      ? `was not ready after ${READY_MS_MAX / 1000} s`
      : `stopped while it started${describeEnd(this.#end)}`;
    const tail = await this.logTail();
    if (this.#end?.code === EXIT.conflict && tail.includes("DIRECTORY_IN_USE")) {
      throw new CodedError(
        "DIRECTORY_IN_USE",
        `broker ${this.plan.id} is already running, started by hand: stop it with Ctrl-C in ` +
          "its terminal, then start again",
      );
    }
    throw new CodedError(
      "BROKER_NOT_AVAILABLE",
      `broker ${this.plan.id} ${what}; the end of ${this.#logPath}:\n${tail}`,
    );
  }

  /** Stops the broker gracefully, and kills it after a timeout. */
  async stop(): Promise<void> {
    // A broker stops when its IPC channel closes. On Windows, SIGTERM would kill it at once.
    if (this.#child.connected) this.#child.disconnect();
    if (!(await this.#endsWithin(STOP_MS_MAX))) await this.kill();
  }

  /** Kills the process with SIGKILL. */
  async kill(): Promise<void> {
    if (this.isRunning) this.#child.kill("SIGKILL");
    if (await this.#endsWithin(KILL_MS_MAX)) return;
    throw new CodedError(
      "INTERNAL",
      `broker ${this.plan.id} (process ${this.pid}) could not be killed`,
    );
  }

  /** Whether the process has ended because its broker is no member of the cluster any more. */
  async wasDecommissioned(): Promise<boolean> {
    if (this.isRunning) return false;
    const log = await readFile(this.#logPath).catch(() => Buffer.alloc(0));
    const names = ["this broker", `broker ${this.plan.id}`];
    return names.some((name) => log.includes(`${name} was decommissioned`, this.#logStartBytes));
  }

  /** Last lines of the broker's log. */
  async logTail(): Promise<string> {
    const text = await readFile(this.#logPath, "utf8");
    return text.trimEnd().split("\n").slice(-LOG_TAIL_LINES).join("\n");
  }

  async #endsWithin(limitMs: number): Promise<boolean> {
    const limit = new AbortController();
    const timer = sleep(machineTimers, limitMs, limit.signal).then(
      () => false,
      // Only the abort below rejects the timer.
      () => true,
    );
    const isEnded = await Promise.race([this.ended.then(() => true), timer]);
    limit.abort();
    return isEnded;
  }
}

/** How a process ended as text: " (exit code 1)". */
export function describeEnd(end: ProcessEnd | undefined): string {
  if (end?.signal !== null && end?.signal !== undefined) return ` (${end.signal})`;
  return end?.code === null || end?.code === undefined ? "" : ` (exit code ${end.code})`;
}

/** The environment without STRATALOG_* settings, which may be meant for another broker. */
function environmentOfBrokers(): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !name.startsWith("STRATALOG_"));
  // A broker reads files while it syncs others, for which libuv's four threads are too few.
  return { UV_THREADPOOL_SIZE: "16", ...Object.fromEntries(own) };
}

/** Moves a large log aside. */
export async function rotateLog(path: string): Promise<void> {
  try {
    if ((await stat(path)).size > LOG_BYTES_MAX) await rename(path, `${path}.1`);
  } catch (error) {
    if (!hasErrno(error, "ENOENT")) throw error;
  }
}
