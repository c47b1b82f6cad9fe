// The archives, installed outside the clone, work with the runtimes and tools that the installation
// page names.
import { execFile, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { packArchives } from "../../../scripts/packaging/pack-archives.mjs";
import { COMPRESSED_REPLAY } from "../../kit/repository/compressed-replay.ts";
import { codeOf } from "../../kit/repository/told-commands.ts";
import { canRun, isRequired, repositoryRoot } from "../../kit/skips.ts";
import { expectRefusals } from "./older-node.ts";

const PAGE = "docs/getting-started/installation.md";
const PROGRAMS = join(repositoryRoot, "test-results/runtimes/programs.json");
const COMMAND_MS_MAX = 280_000;
const COMPRESSIONS = ["none", "gzip", "lz4", "zstd"];
const EXPECTED = [...COMPRESSIONS, "last"];

/** Resolves with what a consumer group reads. Of several brokers, the leader is killed first. */
const SCENARIO = `
async function scenario(storage, brokers) {
  const cluster = await startTestCluster({ brokers, storage });
  const log = connect({ brokers: cluster.addresses });
  try {
    await log.admin().createTopic({ name: "orders", partitions: 1 });
    const value = "compressible ".repeat(1000);
    for (const compression of ${JSON.stringify(COMPRESSIONS)}) {
      await log.producer({ compression }).send({ topic: "orders", key: compression, value });
    }
    const { partitions } = await log.admin().describeTopic("orders");
    if (brokers > 1) await cluster.killBroker(partitions[0].leader);
    await log.producer().send({ topic: "orders", key: "last", value });
    if (brokers > 1) await cluster.startBroker(partitions[0].leader);

    const keys = [];
    const consumer = log.consumer({ group: "billing", topics: ["orders"], from: "earliest" });
    for await (const record of consumer) {
      keys.push(record.text() === value ? record.keyText() : "damaged");
      if (record.keyText() === "last") break;
    }
    return keys;
  } finally {
    await log.close();
    await cluster.stop();
  }
}
`;

/** Prints how many values it has read, and those that records decode unlike `TextDecoder`. */
const TEXTS = `import { connect, string } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
const pieces = ["", "00", "61", "c3a9", "efbbbf", "efbfbd", "f09f9880", "80", "c3", "c080", "e282", "eda080", "f4908080", "ff"];
const values = pieces.flatMap((a) => pieces.map((b) => Buffer.from(a + b, "hex")));
const cluster = await startTestCluster();
const log = connect({ brokers: cluster.addresses });
await log.admin().createTopic({ name: "texts", partitions: 1 });
const records = values.map((value) => ({ key: value, value, headers: { a: "", "é": value } }));
await log.producer().sendBatch({ topic: "texts", records });
const result = { count: 0, wrong: [] };
for await (const record of log.replay({ topic: "texts", value: string })) {
  const bytes = values[result.count++];
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  const strict = await Promise.resolve().then(() => record.value).catch((error) => error.code);
  const isRight =
    [record.keyText(), record.text(), record.header("é")].every((each) => each === text) &&
    record.headers[1].key === "é" &&
    strict === (bytes.equals(Buffer.from(text)) ? text : "SERDE_FAILED");
  if (!isRight) result.wrong.push(bytes.toString("hex"));
}
console.log(JSON.stringify(result));
await log.close();
await cluster.stop();`;

/** Prints the errors of two writes whose reused connection breaks, and how many have arrived. */
const LOST_ANSWERS = `import { once } from "node:events";
import { createServer } from "node:net";
import { connect } from "@stratalog/client/fetch";
const page = '{"records":[],"revision":"none"}';
const result = { errors: [], writeCount: 0 };
const server = createServer((socket) => socket.on("error", () => {}).on("data", (bytes) => {
  if (String(bytes).startsWith("GET")) {
    socket.write("HTTP/1.1 200 OK\\r\\ncontent-length: " + page.length + "\\r\\n\\r\\n" + page);
  } else if (String(bytes).startsWith("POST")) {
    result.writeCount++;
    socket.end();
  }
}));
await once(server.listen(0, "127.0.0.1"), "listening");
const orders = connect({ url: "http://127.0.0.1:" + server.address().port }).stream({ topic: "t" });
for (const write of [() => orders.append("k", [1]), () => orders.delete("k")]) {
  await orders.read("k");
  await write().catch(({ outcomeUnknown }) => result.errors.push({ outcomeUnknown }));
}
console.log(JSON.stringify(result));
process.exit();`;

const FILES = {
  "lost-answers.mjs": LOST_ANSWERS,
  "texts.mjs": TEXTS,
  "package.json": '{ "name": "shop" }',
  "main.mjs": `import { connect } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
${SCENARIO}
console.log(JSON.stringify(await scenario(process.argv[2], Number(process.argv[3]))));`,
  "history.mjs": `import { startTestCluster } from "@stratalog/testing";
${COMPRESSED_REPLAY}
console.log(JSON.stringify(await replayCompressed()));`,
  "orders.test.cjs": `const { connect } = require("@stratalog/client");
const { startTestCluster } = require("@stratalog/testing");
${SCENARIO}
test.each(["memory", "directory"])("%s", async (storage) => {
  expect(await scenario(storage, 3)).toEqual(${JSON.stringify(EXPECTED)});
}, ${COMMAND_MS_MAX});
${COMPRESSED_REPLAY}
test("history", async () => expect(await replayCompressed()).toBe(1000), ${COMMAND_MS_MAX});`,
};

const hasRuntimes = canRun({
  need: "runtimes",
  isMet: isRequired("runtimes") && existsSync(PROGRAMS),
  name: "the archives on other runtimes",
  reason: "`npm run test:all -- runtimes` installs the runtimes and tries them",
});

describe.skipIf(!hasRuntimes)("the installed archives", () => {
  let home: string;
  let programs: Record<string, string>;

  /** Runs a program in a project, with this Node as the `node` of the tools. */
  function run(project: string, program: string, ...args: string[]) {
    const folders = [programs.node, programs.pnpm].map((path) => dirname(path));
    const PATH = [...folders, process.env.PATH].join(delimiter);
    return promisify(execFile)(programs[program] ?? program, args, {
      cwd: join(home, project),
      env: { ...process.env, PATH, DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1" },
      timeout: COMMAND_MS_MAX,
    }).catch((error) => {
      throw new Error(
        `${error.message}${error.stdout}\nIt ended with ${error.signal ?? error.code}.`,
      );
    });
  }

  /** Makes a project that is named after its package manager, by the commands of the page. */
  async function install(manager: string, files: Record<string, string> = {}) {
    await mkdir(join(home, manager));
    for (const [name, text] of Object.entries({ ...FILES, ...files })) {
      await writeFile(join(home, manager, name), text);
    }
    const commands = codeOf(PAGE, "console").find((code) => code.startsWith(`${manager} `));
    expect(commands).toContain(".tgz");
    await run(manager, "sh", "-ec", commands);
  }

  beforeAll(async () => {
    home = await mkdtemp(join(tmpdir(), "stratalog-runtimes-"));
    programs = { ...JSON.parse(await readFile(PROGRAMS, "utf8")), node: process.execPath };
    packArchives(join(home, "stratalog/archives"));
    await install("npm");
  });
  afterAll(() => rm(home, { recursive: true }));

  it.each(["node20", "node22", "node24"])("name the Node that they need on %s", (name) => {
    const options = { cwd: join(home, "npm"), encoding: "utf8", timeout: COMMAND_MS_MAX } as const;
    const node = (...args: string[]) => spawnSync(programs[name], args, options);
    expectRefusals(node, node("--version").stdout.trim(), join(repositoryRoot, "scripts"));
  });

  describe.each(["memory", "directory"])("with storage %s", (storage) => {
    it.each(["node", "bun"])("survive a failover on %s", async (runtime) => {
      const { stdout } = await run("npm", runtime, "main.mjs", storage, "3");
      expect(JSON.parse(stdout)).toEqual(EXPECTED);
    });

    // A failover can crash Deno 2.9.6 inside its own HTTP/2 code, as the installation page warns.
    it("work with one broker on deno", async () => {
      const { stdout } = await run("npm", "deno", "run", "--allow-all", "main.mjs", storage, "1");
      expect(JSON.parse(stdout)).toEqual(EXPECTED);
    });

    it("pass a test in Jest, without a configuration", async () => {
      const { stdout } = await run("npm", "jest", "--json", "-t", storage);
      expect(JSON.parse(stdout)).toMatchObject({ success: true, numPassedTests: 1 });
    });
  });

  it.each([["node"], ["bun"], ["deno", "run", "--allow-all"]])(
    "decode malformed text as the standard says on %s",
    async (...command) => {
      const { stdout } = await run("npm", ...command, "texts.mjs");
      expect(JSON.parse(stdout)).toEqual({ count: 196, wrong: [] });
    },
  );

  it.each([["node"], ["bun"], ["deno", "run", "--allow-all"]])(
    "replay compressed history on %s",
    async (...command) => {
      const { stdout } = await run("npm", ...command, "history.mjs");
      expect(JSON.parse(stdout)).toBe(1000);
    },
  );

  it("replay compressed history in Jest", async () => {
    const { stdout } = await run("npm", "jest", "--json", "-t", "history");
    expect(JSON.parse(stdout)).toMatchObject({ success: true, numPassedTests: 1 });
  });

  it.each([["node"], ["bun"], ["deno", "run", "--allow-all"]])(
    "send a write without an id only once on %s",
    async (...command) => {
      const { stdout } = await run("npm", ...command, "lost-answers.mjs");
      const errors = Array(2).fill({ outcomeUnknown: true });
      expect(JSON.parse(stdout)).toEqual({ errors, writeCount: 2 });
    },
  );

  it("work with pnpm and the settings that the installation page gives", async () => {
    await install("pnpm", { "pnpm-workspace.yaml": codeOf(PAGE, "yaml")[0] });
    await rm(join(home, "pnpm/node_modules"), { recursive: true });
    await run("pnpm", "pnpm", "install", "--frozen-lockfile");
    const { stdout } = await run("pnpm", "node", "main.mjs", "directory", "1");
    expect(JSON.parse(stdout)).toEqual(EXPECTED);
    const version = await run("pnpm", "pnpm", "exec", "strata", "--version");
    expect(version.stdout).toMatch(/^\d+\.\d+\.\d+/m);
  });
});
