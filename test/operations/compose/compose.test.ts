import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { blocksOf, codeOf } from "../../kit/repository/told-commands.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { canMakeCertificates, makeCertificates, pemOf } from "../../kit/clusters/certificates.ts";
import { withBrokers } from "../../kit/strata/manual-reader.ts";
import { prepareBaseImage } from "../../kit/compose/base-image.ts";
import { ComposeCluster } from "./compose-cluster.ts";
import { execute } from "../../kit/compose/engine.ts";
import { requiredEngine } from "../../kit/compose/test-image.ts";

// docker-compose.yml on a real engine: takes minutes, so it runs only when it is asked for by
// STRATALOG_REQUIRE=docker. DOCKER_HOST names an engine that is not at the usual place, STRATALOG_IMAGE
// an image that is there already and is then not built.

const TOPIC = "orders";
const ALL_BROKERS = ["broker-1", "broker-2", "broker-3"];
const HOSTS = ["localhost", "127.0.0.1", ...ALL_BROKERS];

const engine = requiredEngine("docker-compose.yml on a container engine");
const hasEngine = engine !== undefined;

const builtImage = process.env["STRATALOG_IMAGE"];
const buildFlag = builtImage === undefined ? "--build" : "--no-build";
let environment: Record<string, string> = {};
let brokers: string[] = [];

/** Arguments of the build on this machine; the network is the host's, which reaches a registry. */
async function prepare(): Promise<void> {
  const base = builtImage === undefined ? await prepareBaseImage() : undefined;
  const image = base === undefined ? builtImage : `built on ${base.description}`;
  process.stdout.write(`compose: ${engine?.name ?? ""}; image: ${image}\n`);
  const ports = await freePorts(3);
  brokers = ports.map((port) => `127.0.0.1:${port}`);
  environment = {
    STRATALOG_BASE_IMAGE: base?.reference ?? "",
    STRATALOG_BUILD_NETWORK: "host",
    STRATALOG_IMAGE: builtImage ?? "stratalog:compose-test",
    ...Object.fromEntries(ports.map((port, index) => [`STRATALOG_PORT_${index + 1}`, `${port}`])),
  };
}

async function produce(client: Stratalog, count: number, round: string): Promise<void> {
  await using producer = client.producer();
  const sent = Array.from({ length: count }, (_, n) =>
    producer.send({ topic: TOPIC, key: `${round}-${n}`, value: `${round} ${n}` }),
  );
  await Promise.all(sent);
}

/** Values of all records, each as often as it is there. */
async function readAll(client: Stratalog): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of client.replay({ topic: TOPIC, from: "earliest", to: "end" })) {
    values.push(Buffer.from(value ?? []).toString());
  }
  return values.toSorted();
}

function expected(rounds: Readonly<Record<string, number>>): string[] {
  return Object.entries(rounds)
    .flatMap(([round, count]) => Array.from({ length: count }, (_, n) => `${round} ${n}`))
    .toSorted();
}

function lines(text: string): string[] {
  return text
    .split(/\r?\n/)
    .filter((line) => line !== "")
    .toSorted();
}

async function containerOf(cluster: ComposeCluster, service: string): Promise<string> {
  return (await cluster.compose("ps", "-q", service)).trim();
}

/** The commands of the guide's section on containers: without TLS, and with it. */
async function toldCommands(): Promise<readonly (readonly string[])[]> {
  const guide = await readFile(
    join(repositoryRoot, "docs/getting-started/installation.md"),
    "utf8",
  );
  const [, chapter = ""] = guide.split("## In containers");
  return blocksOf(chapter).map(({ code }) => code.trim().split("\n"));
}

/** A reader's command with the project, the ports and the compose of this machine. */
function translated(command: string, cluster: ComposeCluster): string {
  const compose = engine?.compose.join(" ");
  // There is no terminal here, and compose 1 does not know how to wait.
  const build = builtImage === undefined ? "--build" : "--no-build";
  return command
    .replace(/up -d --build --wait$/, `up -d ${build}`)
    .replace(" exec ", " exec -T ")
    .replace(/docker compose((?: -f \S+)*)/, `${compose}$1 -p ${cluster.project}`)
    .replace("127.0.0.1:9105,127.0.0.1:9115,127.0.0.1:9125", brokers.join())
    .replace("npx stratalog", "node packages/cli/bin/strata.js");
}

describe.skipIf(!hasEngine)("docker-compose.yml", () => {
  let cluster: ComposeCluster;

  beforeAll(async () => {
    await prepare();
    const project = "stratalog-test";
    cluster = new ComposeCluster(engine!, { project, environment });
    await cluster.down();
  });

  afterAll(() => cluster?.down());

  it("builds, stores from host and container, survives a stop, a kill and a restart", async () => {
    await cluster.up(buildFlag);
    await using client = connect({ brokers });
    await client.admin().createTopic({ name: TOPIC, partitions: 3, replicationFactor: 3 });
    await produce(client, 200, "host");
    await cluster.strata("container 0\\ncontainer 1\\n", "produce", TOPIC);

    await execute(["docker", "stop", await containerOf(cluster, "broker-2")]);
    await produce(client, 50, "stopped");
    await cluster.up("--no-build");
    await execute(["docker", "kill", await containerOf(cluster, "broker-3")]);
    await produce(client, 50, "killed");
    const all = expected({ host: 200, container: 2, stopped: 50, killed: 50 });
    expect(await readAll(client)).toEqual(all);

    await cluster.up("--no-build");
    expect(lines(await cluster.strata("", "replay", TOPIC))).toHaveLength(all.length);
    await cluster.compose("restart");
    await cluster.healthy(ALL_BROKERS);
    expect(await readAll(client)).toEqual(all);
  });

  it("is used as the guide tells, command by command", async () => {
    const [commands = []] = await toldCommands();
    expect(commands).toHaveLength(6);
    for (const command of commands) {
      const output = await execute(["sh", "-c", translated(command, cluster)], environment);
      if (/ up | start /.test(command)) await cluster.healthy(ALL_BROKERS);
      if (command.includes("cluster status")) expect(output).toMatch(/^ +3 +\S+:\d+ .*in /m);
    }
  });

  it("runs the README's commands and programs, and keeps their data through down and up", async () => {
    const [up = "", status = ""] = codeOf("README.md", "console").join("").trim().split("\n");
    const tell = (command: string) =>
      execute(["sh", "-c", translated(command, cluster)], environment);
    const programs = codeOf("README.md", "js").map((code) => withBrokers(code, brokers));
    for (const offset of [0, 1]) {
      await tell(up);
      await cluster.healthy(ALL_BROKERS);
      expect(await tell(status)).toMatch(/^ +3 +\S+:\d+ .*in /m);
      const printed: string[] = [];
      for (const program of programs) {
        printed.push(await execute([process.execPath, "--input-type=module", "-e", program]));
      }
      expect(printed).toEqual([`${offset}n p-1 { amount: 12 }\n`, "70\n"]);
      await tell("docker compose down");
    }
  });
});

describe.skipIf(!hasEngine)("the profile http", () => {
  it(
    "adds a healthy gateway for the host and for containers",
    async () => {
      await prepare();
      const names = ["KAFKA", "HTTP"].flatMap((name) =>
        [1, 2, 3].map((id) => `${name}_PORT_${id}`),
      );
      const [port, ...others] = await freePorts(1 + names.length);
      const cluster = new ComposeCluster(engine!, {
        project: "stratalog-test-http",
        environment: {
          ...environment,
          ...Object.fromEntries(names.map((name, at) => [`STRATALOG_${name}`, `${others[at]}`])),
          STRATALOG_GATEWAY_PORT: `${port}`,
          COMPOSE_PROFILES: "http",
        },
      });
      onTestFinished(() => cluster.down());
      await cluster.up(buildFlag);
      await cluster.healthy(["http-gateway"]);
      await using client = connect({ brokers });
      await client.admin().createTopic({ name: TOPIC });
      const path = `/v1/topics/${TOPIC}/records`;
      const sent = await fetch(`http://127.0.0.1:${port}${path}`, { method: "POST", body: "paid" });
      expect(sent.status).toBe(200);
      const read = `fetch("http://http-gateway:9640${path}").then((it) => it.text()).then(console.log)`;
      expect(await cluster.compose("exec", "-T", "broker-1", "node", "-e", read)).toContain("paid");
    },
    DEADLINES.longTestMs,
  );
});

describe.skipIf(!hasEngine || !canMakeCertificates("compose over TLS"))(
  "cluster/compose.tls.yml",
  () => {
    let cluster: ComposeCluster;
    let certificates = "";

    beforeAll(async () => {
      await prepare();
      certificates = await mkdtemp(join(tmpdir(), "stratalog-compose-tls-"));
      // Containers have users of their own, who must be able to look into the directory.
      await execute(["chmod", "755", certificates]);
      makeCertificates(certificates, HOSTS);
      cluster = new ComposeCluster(engine!, {
        project: "stratalog-test-tls",
        overlays: ["cluster/compose.tls.yml"],
        environment: { ...environment, STRATALOG_CERTS: certificates },
      });
      await cluster.down();
    });

    afterAll(async () => {
      await cluster?.down();
      await rm(certificates, { recursive: true, force: true });
    });

    it("encrypts for host and container, and refuses whoever does not", async () => {
      await cluster.up(buildFlag);
      const [ca, cert, key] = ["ca.crt", "client.crt", "client.key"].map((name) =>
        pemOf(certificates, name),
      );
      await using client = connect({ brokers, tls: { ca: ca!, cert: cert!, key: key! } });
      await client.admin().createTopic({ name: TOPIC, partitions: 3, replicationFactor: 3 });
      await produce(client, 50, "host");
      await cluster.strata("container 0\\n", "produce", TOPIC);
      const all = expected({ host: 50, container: 1 });
      expect(await readAll(client)).toEqual(all);
      expect(lines(await cluster.strata("", "replay", TOPIC))).toHaveLength(all.length);
      const asRoot = ["exec", "-T", "--user", "root", "broker-1"];
      expect(await cluster.compose(...asRoot, "cat", "/certs/ca.key")).toBe("");
      await using stranger = connect({ brokers, requestTimeoutMs: 2_000 });
      await expect(stranger.admin().listTopics()).rejects.toBeInstanceOf(Error);
    });

    it("starts as the guide tells, with certificates from its one command", async () => {
      await cluster.down();
      const [, commands = []] = await toldCommands();
      expect(commands).toHaveLength(2);
      const told = await mkdtemp(join(tmpdir(), "stratalog-compose-told-"));
      await execute(["chmod", "755", told]);
      const env = { ...environment, STRATALOG_CERTS: told };
      for (const command of commands) {
        const here = translated(command, cluster).replace("cluster/certs", told);
        await execute(["sh", "-c", here], env);
      }
      await cluster.healthy(ALL_BROKERS);
      const [ca, cert, key] = ["ca.crt", "client.crt", "client.key"].map((name) =>
        join(told, name),
      );
      const strata = `node packages/cli/bin/strata.js cluster status --brokers ${brokers.join()}`;
      const tls = `--tls-ca ${ca} --tls-cert ${cert} --tls-key ${key}`;
      const status = await execute(["sh", "-c", `${strata} ${tls}`]);
      expect(status).toMatch(/^ +3 +\S+:\d+ .*in /m);
      await rm(told, { recursive: true });
    });
  },
);

describe.skipIf(!hasEngine)("a broker with data.dir and an HTTP port in its YAML file", () => {
  beforeAll(async () => {
    await prepare();
    if (builtImage !== undefined) return;
    await new ComposeCluster(engine!, { project: "stratalog-test", environment }).compose("build");
  });

  async function deploy() {
    const folder = await mkdtemp(join(tmpdir(), "stratalog-compose-yaml-"));
    const [file, settings] = [join(folder, "compose.yml"), join(folder, "broker.yaml")];
    await writeFile(settings, "node.id: 1\ndata.dir: /data\nlisteners.http.port: 8080\n");
    const cluster = new ComposeCluster(engine!, { project: "stratalog-yaml", file, environment });
    onTestFinished(() => cluster.down().then(() => rm(folder, { recursive: true })));
    const configure = (...flags: string[]) => {
      const broker = {
        image: environment["STRATALOG_IMAGE"],
        command: ["broker", "--config", "/etc/broker.yaml", ...flags],
        environment: { STRATALOG_BROKERS: "127.0.0.1:9105" },
        read_only: true,
        tmpfs: ["/tmp"],
        volumes: ["data:/data", `${settings}:/etc/broker.yaml:ro`],
      };
      return writeFile(file, JSON.stringify({ services: { broker }, volumes: { data: {} } }));
    };
    const shell = async (script: string) => {
      await cluster.healthy(["broker"]);
      return await cluster.compose("exec", "-T", "broker", "sh", "-c", script);
    };
    return {
      cluster,
      configure,
      health: () => shell("strata cluster health --wait 60 2>&1"),
      write: () => shell(`strata topic create ${TOPIC} && echo kept | strata produce ${TOPIC}`),
      async readAfterDownAndUp() {
        await cluster.compose("down");
        await cluster.compose("up", "-d");
        return await shell(`strata replay ${TOPIC}`);
      },
    };
  }

  it("keeps its records through down and up", async () => {
    const broker = await deploy();
    const run = (...args: string[]) => broker.cluster.compose("run", "--rm", "-T", ...args);
    await broker.configure();
    await run("--user", "root", "--entrypoint", "chown", "broker", "10001", "/data");
    await broker.cluster.compose("up", "-d");
    await broker.write();
    expect(await broker.readAfterDownAndUp()).toContain("kept");
    await broker.cluster.compose("stop");
    await run("broker", "log", "verify", "/data");
    await run("broker", "cluster", "recover", "/data", "--survey");
  });

  it("keeps the data that an earlier image has misplaced, and warns until it is moved as told", async () => {
    const broker = await deploy();
    const { cluster } = broker;
    await broker.configure("--set", "data.dir=/var/lib/stratalog");
    await cluster.compose("up", "-d");
    await broker.write();
    await broker.configure();
    await cluster.compose("up", "-d");
    expect(await broker.health()).toContain("/var/lib/stratalog, which stays in use");
    expect(await cluster.compose("logs")).toContain("/var/lib/stratalog, which stays in use");

    const page = await readFile(join(repositoryRoot, "docs/operations/containers.md"), "utf8");
    const [, moving = ""] = page.split("## Moving data out");
    const [copy, detach] = blocksOf(moving).map(({ code }) =>
      code
        .replaceAll("docker compose", cluster.command.join(" "))
        .replace("stratalog:dev", environment["STRATALOG_IMAGE"]!),
    );
    await execute(["sh", "-ec", copy!]);
    expect(await broker.health()).toContain("has data too");
    await execute(["sh", "-ec", detach!]);
    expect(await broker.health()).not.toContain("warning");
    expect(await broker.readAfterDownAndUp()).toContain("kept");
  });
});
