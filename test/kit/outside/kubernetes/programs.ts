import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { eventually } from "../../waits/eventually.ts";
import { canRun, isRequired, repositoryRoot } from "../../skips.ts";

/** Where scripts/install-kubernetes.mjs puts Helm and Kubernetes. */
export const PREFIX: string = join(repositoryRoot, "node_modules/.cache/kubernetes");
export const CHART: string = join(repositoryRoot, "cluster/chart");

const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;
const LOG_TAIL_CHARACTERS = 3_000;

/** Whether the tests of the chart can run and were asked for. */
export function canRunKubernetes(name: string): boolean {
  return canRun({
    need: "kubernetes",
    isMet: isRequired("kubernetes") && isKubernetesInstalled(),
    name,
    reason: "opt-in: node scripts/install-kubernetes.mjs, then STRATALOG_REQUIRE=kubernetes",
  });
}

export function isKubernetesInstalled(): boolean {
  return existsSync(join(PREFIX, "bin/helm"));
}

/** Runs programs with a home of their own, so that none finds the user's clusters or proxies. */
export class Programs implements AsyncDisposable {
  readonly directory: string;
  readonly kubeconfig: string;
  readonly #environment: NodeJS.ProcessEnv;
  readonly #servers = new Map<string, ChildProcess>();

  constructor(directory: string) {
    this.directory = directory;
    this.kubeconfig = join(directory, "kubeconfig");
    const PATH = `${join(PREFIX, "bin")}:${process.env["PATH"]}`;
    this.#environment = { PATH, HOME: directory, KUBECONFIG: this.kubeconfig };
  }

  /** Resolves with the output of a program, and rejects with what it said. */
  run([program = "", ...args]: readonly string[], input = ""): Promise<string> {
    const options = { env: this.#environment, maxBuffer: OUTPUT_BYTES_MAX };
    return new Promise((resolve, reject) => {
      const child = execFile(program, args, options, (error, stdout) =>
        error === null ? resolve(stdout) : reject(new Error(error.message + stdout)),
      );
      // A program may end without reading.
      child.stdin?.on("error", () => {}).end(input);
    });
  }

  /** Starts a program that runs until the end, with its output in NAME.log. */
  serve(program: string, args: readonly string[]): void {
    const name = basename(program);
    const log = openSync(join(this.directory, `${name}.log`), "w");
    const options = { env: this.#environment, cwd: this.directory };
    this.#servers.set(name, spawn(program, args, { ...options, stdio: ["ignore", log, log] }));
    closeSync(log);
  }

  /** Waits until a check holds, which may reject meanwhile. Rejects once a server has ended. */
  async until(
    what: string,
    holds: () => Promise<boolean>,
    waitMs = DEADLINES.waitMs,
  ): Promise<void> {
    const check = (): Promise<boolean> => {
      this.#checkServers();
      return holds().catch(() => false);
    };
    await eventually(what, check, { waitMs, pollMs: 500 });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const running = [...this.#servers.values()].filter((server) => server.kill("SIGKILL"));
    await Promise.all(running.map((server) => once(server, "exit")));
  }

  #checkServers(): void {
    for (const [name, { exitCode, signalCode }] of this.#servers) {
      if (exitCode === null && signalCode === null) continue;
      const log = readFileSync(join(this.directory, `${name}.log`), "utf8");
      throw new Error(`${name} has ended:\n${log.slice(-LOG_TAIL_CHARACTERS)}`);
    }
  }
}

/** Flags of a program as `--name=value`. */
export function flags(values: Readonly<Record<string, string | number | boolean>>): string[] {
  return Object.entries(values).map(([name, value]) => `--${name}=${value}`);
}
