import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { Target } from "./queue-client.ts";
import type { Roles } from "./roles.ts";

const PROGRAM = join(import.meta.dirname, "load-main.ts");
const CALL_MS_MAX = 300_000;

type Method<Of> = Of extends (...args: infer In) => infer Out ? [In, Awaited<Out>] : never;

/** An adder or a worker in a process of its own. It takes one call at a time. */
export class LoadProcess<Role extends keyof Roles> implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown[]>;

  private constructor(target: Target, role: Role) {
    // The packages as they are built, like in a user's program: only this folder is translated.
    const args = ["--import", "tsx", PROGRAM, role, JSON.stringify(target)];
    this.#child = spawn(process.execPath, args, { stdio: ["ignore", "inherit", "inherit", "ipc"] });
    this.#ended = once(this.#child, "exit");
  }

  /** Resolves when it has connected. */
  static async start<Role extends keyof Roles>(target: Target, role: Role) {
    const load = new LoadProcess(target, role);
    await load.#answer(`the start of the ${role}`);
    return load;
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  call<Name extends keyof Roles[Role] & string>(
    name: Name,
    ...args: Method<Roles[Role][Name]>[0]
  ): Promise<Method<Roles[Role][Name]>[1]> {
    this.#child.send({ name, args });
    return this.#answer(name);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#ended;
  }

  async #answer<Result>(what: string): Promise<Result> {
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), CALL_MS_MAX);
    const [answer] = await Promise.race([once(this.#child, "message"), this.#ended.then(() => [])]);
    clearTimeout(timer);
    if (answer === undefined) throw new Error(`a load process failed or hung during ${what}`);
    return (answer as { result: Result }).result;
  }
}
