import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";

const CALL_MS_MAX = 300_000;

type Method<Of> = Of extends (...args: infer In) => infer Out ? [In, Awaited<Out>] : never;

/**
 * A load generator in a process of its own, so that its CPU time can be measured apart. Its program
 * passes a `Role` to {@link serveCalls}, and takes one call at a time.
 */
export class LoadProcess<Role> implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown[]>;

  private constructor(command: readonly string[], env: NodeJS.ProcessEnv) {
    // The packages as they are built, like in a user's program.
    this.#child = spawn(process.execPath, command, {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      env: { ...process.env, ...env },
    });
    this.#ended = once(this.#child, "exit");
  }

  /** `command` is the program and its arguments. Resolves when the program serves calls. */
  static async start<Role>(command: readonly string[], env: NodeJS.ProcessEnv = {}) {
    const load = new LoadProcess<Role>(command, env);
    await load.#answer("its start");
    return load;
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  call<Name extends keyof Role & string>(
    name: Name,
    ...args: Method<Role[Name]>[0]
  ): Promise<Method<Role[Name]>[1]> {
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

/** In the program of a {@link LoadProcess}, answers the parent's calls. A failure ends the process. */
export function serveCalls(role: object): void {
  if (process.send === undefined) throw new Error("only a benchmark can start this program");
  process.on("message", ({ name, args }: { name: string; args: unknown[] }) => {
    const method: (...args: unknown[]) => unknown = Reflect.get(role, name);
    void Promise.resolve(method(...args)).then((result) => process.send?.({ result }));
  });
  process.on("disconnect", () => process.exit());
  process.send({});
}
