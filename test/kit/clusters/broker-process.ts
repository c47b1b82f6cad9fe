import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { get, type IncomingMessage } from "node:http";
import { get as getSecure, type RequestOptions } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { DEADLINES } from "@stratalog/base/testing";
import { FileLog, offerBrokerLog } from "./broker-logs.ts";
import { lastLinesOf, spawnServer } from "./server-process.ts";
import {
  INSTALLED_STRATA,
  localEnvironment,
  QUICK_STRATA,
  STRATA,
} from "../strata/strata-program.ts";

const POLL_MS = 50;

/** Where one broker listens and keeps its data. */
export interface BrokerPlan {
  readonly id: number;
  readonly directory: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly httpPort: number;
  /** How to reach the HTTP port, if it has TLS. */
  readonly https?: RequestOptions;
  readonly seeds: readonly string[];
  /** More settings under their outside names. */
  readonly settings: Readonly<Record<string, string | number>>;
}

/** All settings of a planned broker, under their outside names. */
export function settingsOf(plan: BrokerPlan): Record<string, string | number | readonly string[]> {
  return {
    "node.id": plan.id,
    "data.dir": join(plan.directory, "data"),
    seeds: plan.seeds,
    "listeners.client.port": plan.clientPort,
    "listeners.peer.port": plan.peerPort,
    "listeners.http.port": plan.httpPort,
    ...plan.settings,
  };
}

/** One broker in a process of its own, started as users start it: `strata broker --config FILE`. */
export class BrokerProcess {
  readonly plan: BrokerPlan;
  /** The `strata` that it is started with from now on. */
  program: string = STRATA;
  readonly #log: FileLog;
  #isOptimized = process.env["VITEST"] === undefined;
  #child: ChildProcess | undefined;
  #ended: Promise<number | NodeJS.Signals | null> = Promise.resolve(null);

  constructor(plan: BrokerPlan) {
    this.plan = plan;
    this.#log = new FileLog(`broker ${plan.id} at ${this.address}`, this.logPath);
  }

  get address(): string {
    return `127.0.0.1:${this.plan.clientPort}`;
  }

  /** Undefined while it does not run. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  /** Lets V8 optimize the broker from its next start on, for a test that keeps it busy for long. */
  optimize(): void {
    this.program = INSTALLED_STRATA;
    this.#isOptimized = true;
  }

  /** Starts the process, without waiting for anything. */
  async spawn(): Promise<void> {
    const { id, directory } = this.plan;
    const config = join(directory, "broker.yaml");
    // JSON is YAML.
    const lines = Object.entries(settingsOf(this.plan)).map(
      ([key, value]) => `${key}: ${JSON.stringify(value)}\n`,
    );
    await writeFile(config, lines.join(""));
    // A test's broker, a released one too, ends before optimized code repays its compilation.
    // The quick program sets the flag itself, after it has loaded Node's modules.
    const flags = this.#isOptimized || this.program === QUICK_STRATA ? [] : ["--no-opt"];
    const args = [...flags, this.program, "broker", "--config", config];
    const child = spawnServer(process.execPath, args, {
      name: `Stratalog's broker ${id}`,
      logPath: this.logPath,
      env: { UV_THREADPOOL_SIZE: "8", ...localEnvironment() },
    });
    offerBrokerLog(this.#log);
    this.#child = child;
    this.#ended = new Promise((resolve) => {
      child.once("exit", (code, signal) => {
        if (this.#child === child) this.#child = undefined;
        this.#log.save();
        resolve(code ?? signal);
      });
    });
  }

  /**
   * Resolves once the broker says that it is ready; rejects with its log when it ends or takes
   * too long.
   */
  async ready(waitMs = DEADLINES.waitMs): Promise<void> {
    const deadlineMs = performance.now() + waitMs;
    while (this.isRunning && performance.now() < deadlineMs) {
      if ((await this.get("/readyz"))?.status === 200) return;
      await delay(POLL_MS);
    }
    const what = this.isRunning ? `is not ready after ${waitMs} ms` : "ended while it started";
    throw new Error(`broker ${this.plan.id} ${what}:\n${await this.logTail()}`);
  }

  async start(): Promise<void> {
    await this.spawn();
    await this.ready();
  }

  /** An HTTP answer, or undefined when there is none in time. */
  async get(
    path: string,
    timeoutMs = DEADLINES.waitMs,
    headers: Record<string, string> = {},
  ): Promise<{ status: number; body: string } | undefined> {
    try {
      // Not `fetch`, which costs several times as much for each of many polls.
      const { httpPort: port, https } = this.plan;
      const signal = AbortSignal.timeout(timeoutMs);
      const options = { host: "127.0.0.1", port, path, headers, agent: false, signal };
      const request = https ? getSecure({ ...options, ...https }) : get(options);
      const [answer] = (await once(request, "response")) as [IncomingMessage];
      // A failure from now on also ends the reading of the body.
      request.on("error", () => undefined);
      return { status: answer.statusCode ?? 0, body: await text(answer) };
    } catch {
      // No broker listens or answers: the result is undefined.
      return undefined;
    }
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  /** `kill -9`; resolves when the process is gone. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.#ended;
  }

  /** Asks it to stop; gives its exit code. Rejects when it takes too long. */
  async stop(): Promise<number | NodeJS.Signals | null> {
    this.signal("SIGTERM");
    return this.ended();
  }

  /** How the process ended; waits for it within a bound. */
  async ended(): Promise<number | NodeJS.Signals | null> {
    const timeout = new AbortController();
    const late = delay(DEADLINES.waitMs, "late" as const, { signal: timeout.signal });
    const end = await Promise.race([this.#ended, late]);
    timeout.abort();
    late.catch(() => "aborted");
    if (end !== "late") return end;
    throw new Error(`broker ${this.plan.id} does not end:\n${await this.logTail()}`);
  }

  get logPath(): string {
    return join(this.plan.directory, "broker.log");
  }

  logTail(lineCount?: number): Promise<string> {
    return Promise.resolve(lastLinesOf(this.logPath, lineCount));
  }
}
