import { type RunningProgram, startStrata } from "../strata/strata-process.ts";
import { HttpCaller } from "./http-caller.ts";

/** `strata http` in a process of its own. It keeps its port when it is started again. */
export class GatewayProcess extends HttpCaller implements AsyncDisposable {
  readonly #flags: readonly string[];
  readonly #env: Readonly<Record<string, string>>;
  #program: RunningProgram | undefined;

  private constructor(flags: readonly string[], env: Readonly<Record<string, string>>) {
    super(0);
    this.#flags = flags;
    this.#env = env;
  }

  /** `port` is for a gateway that is started again, because the system may give out others. */
  static async start(
    flags: readonly string[],
    { env = {}, port = 0 }: { env?: Readonly<Record<string, string>>; port?: number } = {},
  ): Promise<GatewayProcess> {
    const gateway = new GatewayProcess(flags, env);
    gateway.port = port;
    await gateway.start();
    return gateway;
  }

  get pid(): number | undefined {
    return this.#program?.child.pid;
  }

  /** What it has written since its last start. */
  get log(): string {
    return `${this.#program?.stdout}${this.#program?.stderr}`;
  }

  async start(): Promise<void> {
    this.#program = startStrata(["http", "--port", `${this.port}`, ...this.#flags], this.#env);
    await this.#program.says("the gateway is listening");
    this.port = Number(/"url":"[^"]*:(\d+)"/.exec(this.log)?.[1]);
  }

  /** Resolves with the exit code. */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | null | undefined> {
    this.#program?.child.kill(signal);
    return (await this.#program?.finished)?.code;
  }

  /** A gauge, by its name without the prefix. */
  async gauge(name: string): Promise<number> {
    const { text } = await this.call("/metrics");
    return Number(new RegExp(`^stratalog_gateway_${name} (.*)`, "m").exec(text)?.[1]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop("SIGKILL");
  }
}
