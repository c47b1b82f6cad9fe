import { eventually } from "../../kit/waits/eventually.ts";
import { type Engine, execute } from "../../kit/compose/engine.ts";

const POLL_MS = 250;

/** The cluster of `docker-compose.yml` under a project name of its own. */
export class ComposeCluster {
  readonly project: string;
  readonly #engine: Engine;
  readonly #files: readonly string[];
  readonly #environment: Readonly<Record<string, string>>;

  constructor(
    engine: Engine,
    options: {
      readonly project: string;
      /** In place of docker-compose.yml. */
      readonly file?: string;
      /** After that file. */
      readonly overlays?: readonly string[];
      readonly environment: Readonly<Record<string, string>>;
    },
  ) {
    this.#engine = engine;
    this.project = options.project;
    this.#files = [options.file ?? "docker-compose.yml", ...(options.overlays ?? [])];
    this.#environment = options.environment;
  }

  /** Compose with this cluster's files and project. */
  get command(): readonly string[] {
    const files = this.#files.flatMap((file) => ["-f", file]);
    return [...this.#engine.compose, ...files, "-p", this.project];
  }

  /** Runs a command of compose. */
  compose(...args: readonly string[]): Promise<string> {
    return execute([...this.command, ...args], this.#environment);
  }

  /** Builds and starts all; resolves when every broker is healthy. */
  async up(...args: readonly string[]): Promise<void> {
    await this.compose("up", "-d", ...args);
    await this.healthy(["broker-1", "broker-2", "broker-3"]);
  }

  async down(): Promise<void> {
    await this.compose("down", "-v", "--remove-orphans");
  }

  /** Resolves when the engine says of every service that it is healthy. */
  async healthy(services: readonly string[]): Promise<void> {
    let states: string[] = [];
    const what = async (): Promise<string> =>
      `${services.join()} are healthy, not ${states.join()}:\n${await this.compose("logs", "--tail=20")}`;
    const areHealthy = async (): Promise<boolean> => {
      states = await Promise.all(services.map((service) => this.#health(service)));
      return states.every((state) => state === "healthy");
    };
    await eventually(what, areHealthy, { pollMs: POLL_MS });
  }

  /** Runs `strata` in a container of its own, in the brokers' network, with what it reads. */
  async strata(input: string, ...args: readonly string[]): Promise<string> {
    const entry = ["--entrypoint", "sh", "broker-1", "-c"];
    const quoted = args.map((arg) => `'${arg}'`).join(" ");
    const script = `printf '${input}' | strata ${quoted}`;
    return await this.compose("run", "--rm", "-T", "--no-deps", ...entry, script);
  }

  async #health(service: string): Promise<string> {
    const id = (await this.compose("ps", "-q", service)).trim();
    if (id === "") return "absent";
    const format = "{{if .State.Running}}{{.State.Health.Status}}{{else}}{{.State.Status}}{{end}}";
    return (await execute(["docker", "inspect", "-f", format, id])).trim();
  }
}
