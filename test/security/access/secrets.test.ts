// A known password and token go through commands and failures. The tests run in order, and the
// last one searches everything that was printed, answered, logged or stored.
import { existsSync } from "node:fs";
import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inspect } from "node:util";
import { connect } from "@stratalog/client";
import { saslAuthenticateApi, saslHandshakeApi } from "@stratalog/kafka-protocol";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { CliContext } from "../../../packages/cli/src/shared/cli-context.ts";
import { createProgram } from "../../../packages/cli/src/program.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";
import { grants } from "../../kit/clusters/enforced-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { Visitor } from "../../kit/access-matrix/visitor.ts";

/** It is also a valid name, so no check of syntax keeps it out of a wrong place. */
const PASSWORD = "Kn0wn-pa55word-x7q";
const ADM = { STRATALOG_USER: "adm", STRATALOG_PASSWORD: PASSWORD };
const SHOP = { ...ADM, STRATALOG_USER: "shop" };
const REFUSED = 5;
const RECEIPT = JSON.stringify({ topic: "orders", partition: 0, offset: 0 });

let cluster: ProcessCluster;
let token: string;
let adminToken: string;
const texts: (readonly [place: string, text: string])[] = [];

const path = (name: string): string => join(cluster.directory, name);
const surroundings = () => ({
  STRATALOG_BROKERS: cluster.addresses.join(),
  XDG_CONFIG_HOME: path("config"),
});

/** Runs a command, by default as the administrator, keeps what it prints, and gives its exit code. */
async function strata(
  line: string,
  logIn: object = { STRATALOG_TOKEN: adminToken },
): Promise<number> {
  const { code, stdout, stderr } = await runStrata(line, { ...surroundings(), ...logIn });
  texts.push([line, stdout + stderr]);
  return code;
}

/** Standard output of this command is the one place for a token. */
async function createToken(user: string): Promise<string> {
  const { stdout, stderr } = await runStrata(`token create ${user}`, { ...surroundings(), ...ADM });
  texts.push(["token create", stderr]);
  expect(stdout).toMatch(/^slt_/);
  return stdout.trim();
}

function visit(bearer?: string): Visitor {
  const { clientPort: client, httpPort: http, settings } = cluster.broker(1).plan;
  return new Visitor({ client, http, kafka: Number(settings["listeners.kafka.port"]) }, bearer);
}

/** A line for each command that can log in, with "1" for whatever it requires. */
function commandLines(parent = createProgram({} as CliContext)): readonly string[] {
  return parent.commands.flatMap((command) => {
    const below = commandLines(command).map((line) => `${command.name()} ${line}`);
    if (!command.options.some(({ long }) => long === "--token-file")) return below;
    const values = command.registeredArguments
      .filter(({ required }) => required)
      .map(({ argChoices }) => argChoices?.[0] ?? "1");
    const flags = command.options
      .filter(({ mandatory, long }) => mandatory || long === "--yes")
      .map(({ long, required }) => (required ? `${long} 1` : long));
    return [[command.name(), ...values, ...flags].join(" "), ...below];
  });
}

beforeAll(async () => {
  cluster = await ProcessCluster.start({
    brokers: 1,
    servesKafka: true,
    settings: { "log.level": "debug" },
  });
  await writeFile(path("password"), PASSWORD);
  expect(await strata(`access init --admin adm --new-password-file ${path("password")}`, {})).toBe(
    0,
  );
  adminToken = await createToken("adm");
  expect(await strata(`user create shop --new-password-file ${path("password")}`)).toBe(0);
  token = await createToken("shop");
  await writeFile(path("token"), token);
});
afterAll(() => cluster[Symbol.asyncDispose]());

it("an administrator sets access up and looks at it", async () => {
  for (const line of [
    "access mode enforce",
    "topic create orders --partitions 1",
    "access grant shop --write orders --read orders",
    "access revoke shop --read orders",
    "access check shop write orders",
    "quota set shop --produce 10MiB/s",
    `user hash adm --new-password-file ${path("password")}`,
    `profile add one --brokers ${cluster.addresses[0]} --user adm --password-file ${path("password")}`,
    `profile add two --brokers ${cluster.addresses[0]} --token-file ${path("token")}`,
    ...["user list", "user describe shop", "token list", "quota list", "profile list"].flatMap(
      (shown) => [shown, `${shown} --json`],
    ),
  ])
    expect.soft(await strata(line), texts.at(-1)?.join(": ")).toBe(0);
});

it("every command runs with the password and with the token of a user without its rights", async () => {
  // `produce` and `console` run until they are ended, and `profile` connects to nothing.
  const lines = commandLines()
    .filter((line) => !/^(?:produce|console|profile|token create)/.test(line))
    // Without an event or a receipt they would read this process's standard input.
    .map((line) => (/^stream (?:append|erasure)/.test(line) ? `${line} ${RECEIPT}` : line));
  expect(lines.length).toBeGreaterThan(40);
  for (const line of lines) {
    for (const logIn of [SHOP, { STRATALOG_TOKEN: token }]) await strata(line, logIn);
  }
});

it.each(["produce orders", "console --no-open"])("strata %s runs as a process", async (line) => {
  const env = { ...surroundings(), ...SHOP };
  const { child, finished } = new RunningProgram(
    process.execPath,
    [cluster.broker(1).program, ...line.split(" ")],
    { env },
  );
  for (const pid of [child.pid, cluster.broker(1).pid]) {
    const file = `/proc/${pid}/cmdline`;
    if (existsSync(file)) texts.push(["arguments", await readFile(file, "latin1")]);
  }
  child.stdin?.end("a-known-record\n");
  if (line.startsWith("console")) child.stdout?.once("data", () => child.kill());
  const { code, stdout, stderr } = await finished;
  texts.push([line, stdout + stderr]);
  expect(code, stderr).toBe(0);
});

it("a secret in a wrong place of a command fails", async () => {
  const flags = [
    "--password=",
    "--password ",
    "--token=",
    "-p",
    "--token-file ",
    "--user adm --password-file ",
  ];
  for (const secret of [PASSWORD, token]) {
    for (const start of [
      ...flags.map((flag) => `topic list ${flag}`),
      "user create x ",
      "user passwd shop ",
      "user passwd shop --new-password-file ",
      "user passwd shop --ask=",
      "token revoke ",
      `profile add x --brokers ${cluster.addresses[0]} --token-file `,
    ])
      expect.soft(await strata(start + secret), start).not.toBe(0);
    for (const logIn of [
      { STRATALOG_USER: secret, STRATALOG_PASSWORD: "adm" },
      { ...ADM, STRATALOG_PASSWORD: `${secret}x` },
      { STRATALOG_TOKEN: `${secret}x` },
      { STRATALOG_TOKEN: `${secret}\né` },
      { STRATALOG_TOKEN_FILE: secret },
    ])
      expect.soft(await strata("topic list", logIn)).not.toBe(0);
  }
  for (const file of [path("password"), path("token")]) {
    for (const start of [
      "topic list --tls-ca ",
      "broker --check --config ",
      "broker --check --set access.admin.file=",
    ])
      expect.soft(await strata(start + file, {}), start).not.toBe(0);
  }
  // A token is known by its form, so it is also refused where a password would pass for a name.
  for (const start of [
    "",
    "user create ",
    "user describe ",
    "token list ",
    "token create --label ",
    "topic create ",
    `profile add x --brokers ${cluster.addresses[0]} --user `,
  ])
    expect.soft(await strata(start + token), start).not.toBe(0);
});

it("a secret in a wrong place of a request fails", async () => {
  await using root = connect({ brokers: cluster.addresses, auth: { token: adminToken } });
  await using shop = connect({
    brokers: cluster.addresses,
    auth: { user: "shop", password: PASSWORD },
  });
  const outcomes = await Promise.allSettled([
    root.access().createUser({ name: token }),
    root.access().describeUser(token),
    root.access().revokeToken(token),
    root.access().createToken({ label: token }),
    root.access().grant("shop", grants(`read topic ${token}`)),
    shop.admin().describeTopic(token),
  ]);
  expect.soft(outcomes.map(({ status }) => status)).not.toContain("fulfilled");
  texts.push(["SDK", inspect([outcomes, root, shop], { depth: 9 })]);
  for (const secret of [PASSWORD, `${token}x`]) {
    using bearer = visit(secret);
    const answers = [
      await bearer.kafkaLogIn(),
      await bearer.grpc("AccessService", "beginLogIn", { mechanism: secret, clientFirst: secret }),
      await bearer.grpc("AccessService", "finishLogIn", {
        exchangeId: secret,
        clientFinal: secret,
      }),
      await bearer.http(`/metrics?token=${secret}`),
      await bearer.http(`/${secret}`),
      await bearer.http("/api/v1/log-in", { user: "shop", password: secret }),
    ];
    for (const mechanism of ["PLAIN", "SCRAM-SHA-256", "OAUTHBEARER", secret]) {
      using visitor = visit();
      await visitor.kafka(saslHandshakeApi, 1, { mechanism });
      answers.push(
        await visitor.kafka(saslAuthenticateApi, 2, {
          authBytes: Buffer.from(`\0shop\0${secret}`),
        }),
      );
    }
    expect.soft(answers.filter(({ errors }) => errors.length === 0)).toEqual([]);
    texts.push(...answers.map(({ wire }) => ["answer", wire] as const));
  }
});

it("disable, enable, passwd, revoke and delete decide which credentials work", async () => {
  const { stdout } = await runStrata("token list shop --json", { ...surroundings(), ...ADM });
  const renewed = { ...SHOP, STRATALOG_PASSWORD: `${PASSWORD}2` };
  await writeFile(path("password"), renewed.STRATALOG_PASSWORD);
  const byToken = { STRATALOG_TOKEN: token };
  for (const [line, valid, refused] of [
    ["user disable shop", ADM, byToken],
    ["user enable shop", byToken, {}],
    [`user passwd shop --new-password-file ${path("password")}`, renewed, SHOP],
    [`token revoke ${JSON.parse(stdout)[0].id}`, renewed, byToken],
    ["user delete shop --yes", undefined, renewed],
  ] as const) {
    const codes = [
      await strata(line),
      await strata("topic list", valid),
      await strata("topic list", refused),
    ];
    expect(codes, line).toEqual([0, 0, REFUSED]);
  }
});

it("no output, answer, metric, log line or file holds a secret", async () => {
  using admin = visit(adminToken);
  texts.push(["metrics", (await admin.http("/metrics")).wire]);
  await strata("access status --json");
  await cluster.broker(1).stop();
  for (const verb of ["export", "inspect", "verify"])
    expect(await strata(`log ${verb} ${path("broker-1/data")}`)).toBe(0);
  for (const name of await readdir(cluster.directory, { recursive: true })) {
    if (["password", "token"].includes(name) || !(await stat(path(name))).isFile()) continue;
    texts.push([name, await readFile(path(name), "latin1")]);
  }
  const findings = (needle: string): readonly string[] =>
    texts.flatMap(([place, text]) => {
      const at = text.indexOf(needle);
      return at < 0 ? [] : [`${place}: ${text.slice(Math.max(0, at - 100), at)}`];
    });
  // The controls: the search reaches each kind of place.
  for (const [needle, place] of [
    ["a-known-record", "log export"],
    ["storedKey", "broker-1/data"],
    ["authentication failed", "broker.log"],
    ["stratalog_access", "metrics"],
    ["tokenFile", "profiles.json"],
  ] as const)
    expect.soft(findings(needle).join()).toContain(place);
  // A piece from the start of a token's random part also shows in a message that cuts it short.
  const ofTokens = [token, adminToken].flatMap((one) => [
    one.slice(36, 52),
    Buffer.from(one.slice(4), "base64url").toString().slice(-20),
  ]);
  const encoded = (["base64", "hex"] as const).map((form) => Buffer.from(PASSWORD).toString(form));
  expect([PASSWORD, ...encoded, ...ofTokens, "sls_"].flatMap(findings)).toEqual([]);
});
