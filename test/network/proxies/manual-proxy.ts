// Real proxies on loopback, with the configurations that the manual prints.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { condaProgram } from "../../kit/outside/conda-program.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const PAGE = readFileSync(join(repositoryRoot, "docs/operations/reaching-a-cluster.md"), "utf8");

/** The name that the manual's proxies expect in a broker's certificate. */
export const PUBLIC_NAME = "log.example.com";

/** How to run a proxy of the manual. */
export interface ProxyKind {
  readonly program: "nginx" | "traefik" | "caddy" | "envoy";
  /** By file name: the comment with which its code block begins. */
  readonly files: Readonly<Record<string, string>>;
  readonly args: (directory: string) => readonly string[];
}

/** As root, nginx would switch to a group that Debian lacks. */
const NGINX_USER = process.getuid?.() === 0 ? "user root;" : "";
const NGINX_MAIN = `daemon off; master_process off; pid nginx.pid; ${NGINX_USER}`;

export const NGINX: ProxyKind = {
  program: "nginx",
  files: { "nginx.conf": "nginx.conf" },
  args: (directory) => ["-p", directory, "-c", "nginx.conf", "-e", "stderr", "-g", NGINX_MAIN],
};

const traefik = (router: string): ProxyKind => ({
  program: "traefik",
  files: { "traefik.yaml": "traefik.yaml", "routes.yaml": `routes.yaml with ${router} router` },
  args: () => ["--configFile=traefik.yaml"],
});
export const TRAEFIK_TCP = traefik("a TCP");
export const TRAEFIK_HTTP = traefik("an HTTP");

export const CADDY: ProxyKind = {
  program: "caddy",
  files: { Caddyfile: "Caddyfile" },
  args: () => ["run"],
};

export const ENVOY: ProxyKind = {
  program: "envoy",
  files: { "envoy.yaml": "envoy.yaml" },
  args: () => ["-c", "envoy.yaml", "--disable-hot-restart", "--concurrency", "1", "-l", "warn"],
};

/** What takes the place of the manual's addresses and paths. */
export interface ProxyPlan {
  readonly port: number;
  /** The addresses that stand for log-1, log-2 and log-3. */
  readonly brokers: readonly { readonly host: string; readonly port: number }[];
  /** The HTTP port on each of those hosts. Without it, the checks of that port are left out. */
  readonly httpPort?: number;
  /** Has the certificates of `makeCertificates`, and gets a folder for the proxy. */
  readonly directory: string;
  /** Changes a configuration, to show what one of its lines is for. */
  readonly edit?: (text: string) => string;
}

/** nginx would write to the folders of its installation. */
const NGINX_PATHS = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
  .map((kind) => `${kind}_temp_path ${kind};`)
  .join(" ");

/** One process of a proxy. */
export class ManualProxy {
  readonly address: string;
  readonly #kind: ProxyKind;
  readonly #port: number;
  readonly #directory: string;
  #child: ChildProcess | undefined;

  constructor(kind: ProxyKind, plan: ProxyPlan) {
    this.address = `127.0.0.1:${plan.port}`;
    this.#kind = kind;
    this.#port = plan.port;
    this.#directory = mkdtempSync(join(plan.directory, `${kind.program}-`));
    for (const [name, title] of Object.entries(kind.files)) {
      const text = localized(printed(title), plan, this.#directory);
      writeFileSync(join(this.#directory, name), plan.edit?.(text) ?? text);
    }
  }

  /** Resolves when the proxy accepts connections, which may be before it has its routes. */
  async start(): Promise<void> {
    const { program, args } = this.#kind;
    const cwd = this.#directory;
    // Caddy would write to the home directory.
    const env = { ...process.env, XDG_CONFIG_HOME: cwd, XDG_DATA_HOME: cwd };
    const child = spawn(condaProgram(program, program) ?? program, args(cwd), { cwd, env });
    this.#child = child;
    let output = "";
    const keep = (text: unknown): void => void (output = `${output}${String(text)}`.slice(-2_000));
    child.on("error", keep);
    for (const stream of [child.stdout, child.stderr]) stream.on("data", keep);
    await eventually(`${program} listens`, () => {
      if (child.exitCode !== null) throw new Error(`${program} has ended: ${output}`);
      return accepts(this.#port);
    });
  }

  async kill(): Promise<void> {
    const child = this.#child;
    if (child?.kill("SIGKILL") === true) await once(child, "exit");
  }
}

function printed(title: string): string {
  const block = PAGE.split(/^```.*\n/m).find((text) => text.startsWith(`# ${title}\n`));
  if (block === undefined) throw new Error(`the manual has no code block "# ${title}"`);
  return block;
}

function localized(text: string, plan: ProxyPlan, own: string): string {
  return text
    .replace("https://:443 {", `https://:${plan.port} {\n  bind 127.0.0.1`)
    .replace(/0\.0\.0\.0(:|, port_value: )443/g, `127.0.0.1$1${plan.port}`)
    .replace(/log-(\d)(:|, port_value: )9095/g, (_, id: string, between: string) => {
      const { host, port } = plan.brokers[Number(id) - 1]!;
      return `${host}${between}${port}`;
    })
    .replace(/^ *health(Check|_uri|_port).*\n/gm, (line) =>
      plan.httpPort === undefined ? "" : line.replace("9644", String(plan.httpPort)),
    )
    .replaceAll("/etc/stratalog/tls.", join(plan.directory, "broker."))
    .replaceAll("/etc/stratalog", plan.directory)
    .replaceAll("/etc/traefik", own)
    .replace(/^http \{/m, `http { access_log off; ${NGINX_PATHS}`);
}

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    socket.on("error", () => resolve(false));
    socket.on("connect", () => {
      socket.destroy();
      resolve(true);
    });
  });
}
