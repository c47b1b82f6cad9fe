import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CodedError } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import type { Stratalog } from "@stratalog/client";
import { optionDeclarations } from "@stratalog/client/internal";
import { optionsOf } from "@stratalog/cluster-file";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { exitCodeOf } from "../output/exit-codes.ts";
import { createProgram } from "../program.ts";

const PASSWORD = "a long enough password";
let cluster: TestCluster;
let log: Stratalog;
let folder: string;
let fileCount = 0;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "stratalog-apply-"));
  await writeFile(join(folder, "password"), `${PASSWORD}\r\n`);
  const settings = { "remote.storage.default": "false" };
  cluster = await startTestCluster({ brokers: 3, archive: join(folder, "archive"), settings });
  await using anonymous = cluster.connect();
  await anonymous.access().init({ name: "ops", password: PASSWORD });
  log = cluster.connect({ auth: { user: "ops", password: PASSWORD } });
  await log.access().setMode("enforce");
  vi.stubEnv("XDG_CONFIG_HOME", folder);
  vi.stubEnv("STRATALOG_BROKERS", cluster.addresses.join(","));
  vi.stubEnv("STRATALOG_USER", "ops");
  vi.stubEnv("STRATALOG_PASSWORD", PASSWORD);
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await log.close();
  await cluster.stop();
  await rm(folder, { recursive: true });
});

/** Runs a command line in this process. `stepsMax` interrupts it after that many changes. */
async function run(args: readonly string[], stepsMax = Infinity) {
  const result = { code: 0, stdout: "", stderr: "" };
  const interrupt = new AbortController();
  await createProgram({
    output: {
      line: (text) => (result.stdout += `${text}\n`),
      note: (text) => (result.stderr += `${text}\n`),
      fields() {},
      progress: (text) => Number.parseInt(text, 10) > stepsMax && interrupt.abort(),
    },
    signal: interrupt.signal,
    force: new AbortController().signal,
    outliveTerminal() {},
    setExitCode: (code) => (result.code = code),
  })
    .parseAsync(args, { from: "user" })
    .catch((error: unknown) => {
      result.code = exitCodeOf(CodedError.from(error));
      result.stderr += CodedError.from(error).message;
    });
  return result;
}

async function saved(text: string): Promise<string> {
  const path = join(folder, `${++fileCount}.yaml`);
  await writeFile(path, text);
  return path;
}

async function apply(text: string, ...flags: readonly string[]) {
  return await run(["apply", await saved(text), ...flags]);
}

async function pending(text: string, ...flags: readonly string[]): Promise<readonly object[]> {
  const { stdout, stderr, code } = await apply(text, "--dry-run", "--json", ...flags);
  expect(code, stderr).toBe(0);
  return (JSON.parse(stdout) as { changes: object[] }).changes;
}

/** Applies a file, and waits until a second run would change nothing, whichever broker it asks. */
async function converge(text: string, ...flags: readonly string[]): Promise<void> {
  const { code, stderr } = await apply(text, ...flags);
  expect(code, stderr).toBe(0);
  await vi.waitFor(async () => expect(await pending(text)).toEqual([]), {
    timeout: DEADLINES.waitMs,
  });
}

const exported = async (...flags: readonly string[]) => (await run(["export", ...flags])).stdout;

const EVERY_OPTION = String.raw`
topics:
  - name: 007
    partitions: 2
    replicationFactor: 3
    keyIndex: true
    deduplication: { windowMs: 5000 }
    erasure: { withinMs: 86400000 }
  - name: yes
    deletionProtection: true
    compressionDelayMs: 1h
    tieredStorage: { localRetentionMs: 1000, localRetentionBytes: -2, uploadIntervalMs: 2000 }
  - name: 1e3
    removeDone: false
    deduplication: false
    config:
      cleanup.policy: [delete, compact]
      min.cleanable.dirty.ratio: 0.50
      max.compaction.lag.ms: 9223372036854775807
      local.retention.ms: 5
      retention.ms: -1
queues:
  - name: "null"
    topic: no
    from: latest
    partitions: 1
    replicationFactor: 1
    deduplication: true
    attempts: 2
    backoffMs: 0
    maxBackoffMs: 10
    lockMs: 2000
    holdsRecords: false
    removeDone: true
    orderBy: key
    unique: key
    keepFirst: true
    rate: { perMs: 1000, max: 5 }
    maxRunning: 2
    keepDeadMs: 60000
    keepResultsMs: 60000
    schedules:
      - name: "a: b"
        cron: " 0  7 * * mon"
        timeZone: europe/berlin
        key: 007
        value: { base64: AP+A }
        headers: [{ key: h, value: "" }, { key: h, value: null }, { key: "7", value: !!binary /w== }]
        priority: 9
        attempts: 4
        backoffMs: 50
      - { name: "#", everyMs: 86400000, value: "", headers: { "a: b": "yes\u202e\r\n" } }
      - { name: utc, cron: "@daily" }
  - { name: fair, fairBy: key, maxRunningPerKey: 3, retry: { attempts: 7 } }
users:
  - name: "a: b"
    passwordFile: password
    grants:
      - { read: "*", write: [007, yes], describe: a, manage: "b*", group: "a: b, #c", describeCluster: true }
      - { describeGroup: "true", manageGroup: "{", transaction: "t*", describeTransaction: "~" }
  - { name: 007, disabled: true, grants: [{ admin: true }] }
  - { name: anonymous, grants: [{ describe: yes }] }
quotas:
  - { user: "a: b", produce: 1000000, fetch: 2000000, requests: 300, connections: 40 }
  - { user: default, fetch: 900000000 }
`;

describe("a file with every option", () => {
  it("has them all", () => {
    const { topic, queue, schedule, quota } = optionDeclarations;
    const options = [topic, queue, schedule, quota].flatMap(optionsOf);
    expect(options.filter((option) => !EVERY_OPTION.includes(` ${option}:`))).toEqual([]);
  });

  it("is applied once, and its export changes nothing and rebuilds it elsewhere", async () => {
    const empty = await exported();
    expect(await pending(EVERY_OPTION)).not.toEqual([]);
    expect(await exported()).toBe(empty);
    await converge(EVERY_OPTION);
    const [first] = await log
      .queue({ name: "null" })
      .schedules()
      .then((all) => all.filter(({ name }) => name === "a: b"));
    expect([...first!.job!.value!]).toEqual([0, 255, 128]);
    await using user = cluster.connect({ auth: { user: "a: b", password: PASSWORD } });
    expect((await user.access().describeUser()).grants).toHaveLength(11);

    const { token } = await log.access().createToken({ user: "a: b" });
    const yaml = await exported();
    expect(yaml).toContain(
      '- name: "007"\n    partitions: 2\n    replicationFactor: 3\n    keyIndex: true\n',
    );
    for (const secret of [PASSWORD, token]) expect(yaml).not.toContain(secret);
    const { topic, queue, schedule, quota } = optionDeclarations;
    const options = [topic, queue, schedule, quota].flatMap(optionsOf);
    expect(options.filter((option) => !yaml.includes(` ${option}:`))).toEqual(["retry"]);
    expect(await pending(yaml)).toEqual([]);
    expect(await pending(await exported("--json"))).toEqual([]);

    const settings = { "remote.storage.default": "false" };
    await using other = await startTestCluster({
      brokers: 3,
      archive: join(folder, "other"),
      settings,
    });
    vi.stubEnv("STRATALOG_USER", "");
    vi.stubEnv("STRATALOG_PASSWORD", "");
    const logIn = () => vi.stubEnv("STRATALOG_USER", "ops").stubEnv("STRATALOG_PASSWORD", PASSWORD);
    onTestFinished(() => void logIn());
    const there = ["--brokers", other.addresses.join(",")];
    expect((await apply(yaml, ...there)).stderr).toMatch(
      /nothing was changed\n.*strata access init/,
    );
    await using anonymous = other.connect();
    const reader = { name: "u", grants: [{ right: "read", resource: "topic", pattern: "a" }] };
    await expect(anonymous.access().createUser(reader)).rejects.toThrow("strata access init");
    await anonymous.access().init({ name: "ops", password: PASSWORD });
    logIn();
    expect(await apply(yaml, ...there)).toMatchObject({ code: 0 });
    await expect.poll(() => exported(...there)).toBe(yaml);
  });
});

/** Two versions of a file, between which nearly every step depends on the order. */
const before = (id: string): string => `
topics:
  - { name: ${id}-grows, partitions: 1, replicationFactor: 1 }
  - { name: ${id}-table, keyIndex: true, config: { cleanup.policy: compact } }
queues:
  - { name: ${id}-slow, maxRunning: 1, schedules: [{ name: old, everyMs: 3600000 }] }
users:
  - { name: ${id}-app, grants: [{ read: "${id}-*" }] }
`;
const after = (id: string): string => `
topics:
  - { name: ${id}-grows, partitions: 2, replicationFactor: 1, keyIndex: true }
  - { name: ${id}-table, partitions: 2, keyIndex: false, config: { cleanup.policy: null } }
queues:
  - { name: ${id}-slow, maxRunning: null, partitions: 2, schedules: [] }
  - { name: ${id}-keyed, topic: ${id}-table, unique: key }
  - name: ${id}-new
    from: latest
    removeDone: true
    replicationFactor: 1
    schedules: [{ name: s, everyMs: 3600000 }]
users:
  - { name: ${id}-app, grants: [{ read: ${id}-table }] }
  - { name: ${id}-new, passwordFile: password, disabled: true, grants: [{ write: ${id}-new }] }
quotas:
  - { user: ${id}-new, requests: 5 }
`;

describe("a change", () => {
  it("continues with the next step after an interruption at each step", async () => {
    await converge(before("i"));
    const path = await saved(after("i"));
    const steps = await pending(after("i"));
    expect(steps).toHaveLength(17);
    for (let done = 1; done <= steps.length; done++) {
      const { stderr } = await run(["apply", path, "--yes"], 1);
      expect(stderr).toContain(done < steps.length ? "interrupted" : "applied 1 change");
      await expect.poll(() => pending(after("i"))).toEqual(steps.slice(done));
    }
  });

  it("succeeds in each of several runs at once", async () => {
    for (const text of [before("c"), after("c")]) {
      const results = await Promise.all([1, 2, 3].map(() => apply(text, "--yes")));
      expect(results.filter(({ code }) => code !== 0)).toEqual([]);
      await expect.poll(() => pending(text)).toEqual([]);
    }
  });

  it("leaves alone what the file leaves out", async () => {
    await converge(`
      topics:
        - name: kept
          partitions: 2
          deduplication: { windowMs: 999999999 }
          config: { retention.ms: 5000 }
      queues:
        - { name: kept-jobs, topic: kept, attempts: 9, schedules: [{ name: s, everyMs: 3600000 }] }
    `);
    expect(await pending("queues: [{ name: kept-jobs, deduplication: true }]")).toEqual([]);
    expect(await pending("topics: []\nusers: []")).toEqual([]);
  });

  it("builds a key index, and fails if the brokers cannot", async () => {
    await converge("topics: [{ name: misplaced, partitions: 2 }]");
    const producer = log.producer();
    for (const partition of [0, 1])
      await producer.send({ topic: "misplaced", partition, key: "k", value: "v" });
    const { code, stderr } = await apply("topics: [{ name: misplaced, keyIndex: true }]");
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /belongs to partition[^]*:1: topic misplaced: the key index could not be built/,
    );
  });
});

describe("erasure on an existing topic", () => {
  const wanted = (name: string): string =>
    `topics: [{ name: ${name}, keyIndex: true, erasure: { withinMs: 1d }, deletionProtection: true }]`;

  it("waits for the key index that the same file turns on", async () => {
    await converge("topics: [{ name: people }]");
    await log.producer().send({ topic: "people", key: "k", value: "v" });
    expect(await pending(wanted("people"))).toHaveLength(2);
    await converge(wanted("people"), "--yes");
  });

  it("waits for a key index that an earlier run has begun", async () => {
    await converge("topics: [{ name: begun }]");
    await log.producer().send({ topic: "begun", key: "k", value: "v" });
    await log.admin().alterConfig("begun", { set: { "index.keys": "true" } });
    await converge(wanted("begun"), "--yes");
  });
});

it("an export says that it leaves out a pause", async () => {
  await converge("queues: [{ name: resting }]");
  await log.admin().pauseQueue("resting");
  await expect.poll(() => exported()).toContain("# It leaves out that queue resting is paused.");
});

describe("a change that loses something", () => {
  beforeAll(() =>
    converge(`
      topics:
        - { name: plain, config: { retention.ms: 9000, retention.bytes: 9000 } }
        - { name: rich, keyIndex: true, deduplication: true, tieredStorage: true }
        - name: table
          config: { cleanup.policy: compact, retention.ms: 1, min.compaction.lag.ms: 9 }
        - { name: unheld, removeDone: true }
      queues:
        - name: jobs
          keepDeadMs: 9000
          keepResultsMs: 9000
          schedules: [{ name: s, everyMs: 3600000 }]
    `).then(() => log.producer().send({ topic: "unheld", value: "v" })),
  );

  it.each([
    "topics: [{ name: plain, partitions: 2 }]",
    "topics: [{ name: plain, replicationFactor: 1 }]",
    "topics: [{ name: plain, config: { retention.ms: 8000 } }]",
    "topics: [{ name: plain, config: { retention.bytes: 8000 } }]",
    "topics: [{ name: plain, config: { retention.ms: null } }]",
    "topics: [{ name: plain, config: { cleanup.policy: compact } }]",
    "topics: [{ name: rich, config: { retention.ms: 999999999999 } }]",
    "topics: [{ name: rich, keyIndex: false }]",
    "topics: [{ name: rich, deduplication: { windowMs: 5 } }]",
    "topics: [{ name: rich, tieredStorage: false, config: { remote.log.delete.on.disable: true } }]",
    "topics: [{ name: table, config: { cleanup.policy: delete } }]",
    "topics: [{ name: table, config: { min.compaction.lag.ms: null } }]",
    "topics: [{ name: table, config: { delete.retention.ms: 1 } }]",
    "queues: [{ name: jobs, removeDone: true }]",
    "queues: [{ name: jobs, holdsRecords: false }]",
    "queues: [{ name: jobs, keepDeadMs: 8000 }]",
    "queues: [{ name: jobs, keepResultsMs: null }]",
    "queues: [{ name: jobs, schedules: [] }]",
    "queues: [{ name: late, topic: unheld, from: latest }]",
  ])("needs --yes, and holds up the whole file: %s", async (line) => {
    const text = `${line}\nusers: [{ name: bystander }]`;
    const { code, stderr } = await apply(text);
    expect(code, stderr).toBe(2);
    expect(stderr).toMatch(/\.yaml:1: [^]*confirm with --yes/);
    expect(await pending(text)).toHaveLength(2);
  });

  it("is told apart from one that keeps more", async () => {
    await converge(`
      topics:
        - { name: plain, config: { retention.ms: -1, retention.bytes: 9001 } }
        - { name: table, config: { retention.ms: 1 } }
      queues: [{ name: jobs, keepDeadMs: null, keepResultsMs: 9001, attempts: 1 }]
    `);
  });
});

it("a file still applies after an operator has added partitions", async () => {
  const text =
    "topics: [{ name: grown, partitions: 2 }]\nqueues: [{ name: widened, partitions: 1 }]";
  await converge(text);
  for (const name of ["grown", "widened"]) await log.admin().addPartitions(name, 3);
  expect(await pending(text)).toEqual([]);
  const limited = await apply("queues: [{ name: widened, partitions: 1, maxRunning: 1 }]");
  expect(limited.stderr).toContain("one partition, not 3");
});

describe("a file that cannot be applied", () => {
  beforeAll(() =>
    converge(`
      topics:
        - { name: indexed, partitions: 2, keyIndex: true }
        - { name: compacted, config: { cleanup.policy: compact } }
        - { name: used, partitions: 1 }
      queues: [{ name: fixed, unique: key }, { name: used }]
    `)
      .then(() => log.producer().send({ topic: "used", key: "k", value: "v" }))
      .then(() => log.admin().deleteQueue("used")),
  );

  it.each([
    ["topics: [{ name: indexed, partitons: 3 }]", 'did you mean "partitions"?'],
    ["topics: [{ name: indexed, partitions: 3 }]", "it has a key index"],
    [
      "topics: [{ name: used, partitions: 2, config: { cleanup.policy: compact } }]",
      "--repartition",
    ],
    ["topics: [{ name: used, config: { retention.ms: 0 } }]", "-1 for no limit"],
    ["queues: [{ name: used }]", 'needs "from"'],
    ["topics: [{ name: wide, replicationFactor: 5 }]", "needs as many brokers"],
    ["topics: [{ name: __groups }]", "reserved"],
    ["topics: [{ name: a.b }, { name: a_b }]", 'only in "." and "_"'],
    ["topics: [{ name: fixed, config: { cleanup.policy: compact } }]", "cannot be compacted"],
    ["queues: [{ name: q, topic: compacted }]", "cannot be compacted"],
    ["queues: [{ name: fixed, unique: none }]", "cannot be changed"],
    ["queues: [{ name: fixed, topic: indexed }]", "cannot move"],
    ["queues: [{ name: fixed, partitions: 2 }]", "has unique or fairBy"],
    ["queues: [{ name: q, partitions: 2, maxRunning: 1 }]", "one partition"],
    ["queues: [{ name: q, keepFirst: true }]", "needs a unique queue"],
    [
      "queues: [{ name: q, topic: t, partitions: 1 }, { name: r, topic: t, partitions: 2 }]",
      "keep one",
    ],
    [
      "queues: [{ name: q, schedules: [{ name: s, everyMs: 1000, headers: { message.id: a } }] }]",
      "cannot have the header",
    ],
    ["quotas: [{ user: opss, requests: 1 }]", 'did you mean "ops"?'],
    ["users: [{ name: u, passwordFile: absent }]", "does not exist"],
    [
      "users: [{ name: ops, grants: [{ read: a }] }, { name: heir, grants: [{ admin: true }] }]",
      "lock out ops",
    ],
    ["users: [{ name: ops, disabled: true, grants: [{ admin: true }] }]", "lock out ops"],
  ])("changes nothing: %s", async (line, problem) => {
    const other = line.startsWith("topics") ? "queues" : "topics";
    const { code, stderr } = await apply(`${other}: [{ name: untouched }]\n${line}`, "--yes");
    expect(code, stderr).toBe(1);
    expect(stderr).toMatch(/nothing was changed\n.*\.yaml:2: /);
    expect(stderr).toContain(problem);
    expect(await log.admin().listTopics({ prefix: "untouched" })).toEqual([]);
  });
});

describe("users", () => {
  it("get exactly the listed grants, additions first, and keep their password", async () => {
    await converge(
      "users: [{ name: shop, passwordFile: password, grants: [{ read: a, write: b }] }]",
    );
    await log.access().setPassword("shop", "a newer password");
    const next = "users: [{ name: shop, passwordFile: absent, grants: [{ read: [a, c] }] }]";
    expect((await apply(next)).stdout).toBe(
      "~ user shop\n    grant: read on topic c\n~ user shop\n    revoke: write on topic b\n",
    );
    await converge("users: [{ name: shop }]");
    await using shop = cluster.connect({ auth: { user: "shop", password: "a newer password" } });
    expect((await shop.access().describeUser()).grants).toEqual([]);
  });

  it("get the password of a changed file with --yes, also when they are enabled again", async () => {
    const logIn = async (password: string) => {
      await using user = cluster.connect({ auth: { user: "leaky", password } });
      return (await user.access().describe()).user;
    };
    const file = (more = "") => `users: [{ name: leaky, passwordFile: rotated${more} }]`;
    await converge("users: [{ name: leaky }]");
    await writeFile(join(folder, "rotated"), "the leaked password");
    expect(await apply(file())).toMatchObject({ code: 0 });
    await writeFile(join(folder, "rotated"), "the second password");
    const asked = await apply(file());
    expect([asked.code, asked.stdout]).toEqual([
      2,
      expect.stringContaining("! its present password"),
    ]);
    expect(await logIn("the leaked password")).toBe("leaky");
    await converge(file(), "--yes");
    await expect(logIn("the leaked password")).rejects.toThrow("password is wrong");
    await converge(file(", disabled: true"));
    await writeFile(join(folder, "rotated"), "the third password");
    await converge(file(", disabled: false"));
    expect(await logIn("the third password")).toBe("leaky");
  });

  it("need permissions only on their own topics and queues", async () => {
    await converge(
      `users: [{ name: team, passwordFile: password, grants: [{ manage: "team-*", read: "team-*", manageGroup: "team-*" }] }]`,
    );
    const login = ["--user", "team", "--password-file", join(folder, "password")];
    const own = "topics: [{ name: team-a }]\nqueues: [{ name: team-b, maxRunning: 1 }]";
    expect(await apply(own, ...login)).toMatchObject({ code: 0 });
    expect(await apply("topics: [{ name: team-c }, { name: foreign }]", ...login)).toMatchObject({
      code: 5,
    });
    expect(await apply("users: [{ name: team }]", ...login)).toMatchObject({ code: 5 });
    const { stdout, stderr } = await run(["export", ...login]);
    expect(stdout.match(/name: .*/g)).toEqual(["name: team-a", "name: team-b", "name: team-b"]);
    expect(stderr).toContain("leaves out users and quotas");
    expect(stdout).toContain("leaves out any topics and queues that this user may not see");
  });

  it.each([
    ["queues: [{ name: half-a, schedules: [{ name: s, everyMs: 1h }] }]", "write on topic half-a"],
    [
      "topics: [{ name: half-table, config: { cleanup.policy: delete } }]\n" +
        "queues: [{ name: other, topic: half-table }]",
      "manage on group other",
    ],
  ])("are refused before the first change if a later one is denied: %s", async (text, missing) => {
    await converge(`
      topics: [{ name: half-table, config: { cleanup.policy: compact } }]
      users:
        - name: half
          passwordFile: password
          grants: [{ manage: "half-*", read: "half-*", manageGroup: "half-*" }]
    `);
    const login = ["--user", "half", "--password-file", join(folder, "password")];
    for (const flag of ["--dry-run", "--yes"]) {
      const { code, stderr } = await apply(text, flag, ...login);
      expect(code, stderr).toBe(5);
      expect(stderr).toMatch(new RegExp(`nothing was changed\\n.*user half needs ${missing}`));
    }
  });
});

it("exports a stored retention of 0 in a form that can be applied", async () => {
  const config = { "retention.bytes": "0", "import.source": "old" };
  await log.admin().createTopic({ name: "zero", config });
  await log.admin().alterConfig("zero", { reset: ["import.source"] });
  await expect.poll(() => exported()).toMatch(/name: zero[^]*retention.bytes: 1\b/);
  for (const bytes of [0, 1]) {
    const file = `topics: [{ name: zero, config: { retention.bytes: ${bytes} } }]`;
    expect(await pending(file)).toEqual([]);
  }
});
