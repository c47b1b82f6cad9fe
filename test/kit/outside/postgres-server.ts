import { type ChildProcess, execFile } from "node:child_process";
import { once } from "node:events";
import { chown, mkdtemp, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { findPostgres, POSTGRES_OWNER } from "../../../scripts/tests/postgres-programs.mjs";
import { freePorts } from "../clusters/free-ports.ts";
import { lastLinesOf, spawnServer } from "../clusters/server-process.ts";
import { canRun } from "../skips.ts";
import { eventually } from "../waits/eventually.ts";

const found = findPostgres();

export const POSTGRES_VERSION: string | undefined = found?.version;
export const NO_POSTGRES = "no PostgreSQL; `node scripts/install-postgres.mjs` installs it";

/** Whether PostgreSQL is installed. If not, the tests called `name` are noted as skipped. */
export function hasPostgres(name: string): boolean {
  return canRun({ need: "postgres", isMet: found !== undefined, name, reason: NO_POSTGRES });
}

/** A PostgreSQL server on loopback, in a directory of its own that goes with it. */
export class PostgresServer implements AsyncDisposable {
  readonly directory: string;
  readonly port: number;
  readonly url: string;
  readonly #settings: Readonly<Record<string, string>>;
  #running: { readonly child: ChildProcess; readonly ended: Promise<unknown> } | undefined;

  private constructor(directory: string, port: number, settings: Readonly<Record<string, string>>) {
    this.directory = directory;
    this.port = port;
    this.url = `postgres://postgres@127.0.0.1:${port}/postgres`;
    this.#settings = {
      listen_addresses: "127.0.0.1",
      unix_socket_directories: "",
      port: String(port),
      ...settings,
    };
  }

  static async start(settings: Readonly<Record<string, string>> = {}): Promise<PostgresServer> {
    const [port = 0] = await freePorts(1);
    const directory = await mkdtemp(join(tmpdir(), "stratalog-postgres-"));
    const server = new PostgresServer(directory, port, settings);
    try {
      if (POSTGRES_OWNER) await chown(directory, POSTGRES_OWNER.uid, POSTGRES_OWNER.gid);
      await server.#run("initdb", "-D data -U postgres --auth=trust --locale=C -E UTF8 --no-sync");
      await server.startAgain();
    } catch (error) {
      await server[Symbol.asyncDispose]();
      throw error;
    }
    return server;
  }

  get pid(): number | undefined {
    return this.#running?.child.pid;
  }

  async startAgain(): Promise<void> {
    const settings = Object.entries(this.#settings).map(([name, value]) => `--${name}=${value}`);
    const logPath = join(this.directory, "postgres.log");
    const child = spawnServer(pathOf("postgres"), ["-D", "data", ...settings], {
      ...POSTGRES_OWNER,
      cwd: this.directory,
      name: "PostgreSQL",
      logPath,
    });
    this.#running = { child, ended: once(child, "exit") };
    const isReady = async (): Promise<boolean> => {
      if (child.exitCode !== null) throw new Error(`postgres has failed:\n${lastLinesOf(logPath)}`);
      return await this.#run("pg_isready", `-d ${this.url}`).then(
        () => true,
        () => false,
      );
    };
    await eventually("postgres answers", isReady, { pollMs: 200 });
  }

  /** SIGTERM waits for the clients and ends with a checkpoint. SIGQUIT is like a crash. */
  async stop(signal: "SIGTERM" | "SIGQUIT" = "SIGQUIT"): Promise<void> {
    this.#running?.child.kill(signal);
    await this.#running?.ended;
  }

  /** Copies the running database. The result crashes the server, and starts it on that copy. */
  async backUp(): Promise<() => Promise<void>> {
    await this.#run("pg_basebackup", `-d ${this.url} -D copy --checkpoint=fast --no-sync`);
    return async () => {
      await this.stop();
      await rm(join(this.directory, "data"), { recursive: true });
      await rename(join(this.directory, "copy"), join(this.directory, "data"));
      await this.startAgain();
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await rm(this.directory, { recursive: true, force: true });
  }

  #run(program: string, args: string): Promise<unknown> {
    return promisify(execFile)(pathOf(program), args.split(" "), {
      ...POSTGRES_OWNER,
      cwd: this.directory,
    });
  }
}

function pathOf(program: string): string {
  if (found === undefined) throw new Error(NO_POSTGRES);
  return join(found.folder, program);
}
