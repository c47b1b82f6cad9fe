import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, perRecord, type Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { confluentSerde, sendAndRead } from "../../../examples/schema-registry.ts";
import { MockRegistry } from "../../../packages/formats/schemas/src/testing/index.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";

const registry = new MockRegistry();
registry.add("id", "AVRO", "string");
const fields = [
  { name: "id", type: "string" },
  { name: "cents", type: "long" },
];
registry.add("order", "AVRO", { type: "record", name: "Order", fields });
registry.add("refund", "PROTOBUF", 'syntax = "proto3"; message Refund { uint64 cents = 2; }');
registry.add("any", "JSON", {});
registry.add("unit.proto", "PROTOBUF", 'syntax = "proto3"; enum Unit { KG = 0; }');
registry.deletedSubjects.add("unit.proto");
registry.add(
  "row",
  "PROTOBUF",
  `syntax = "proto3";
  import "unit.proto"; import "confluent/meta.proto"; import "google/type/month.proto";
  message Row {
    Unit unit = 1 [(confluent.field_meta) = { params: [{ key: "a", value: "b" }] }];
    repeated DueEntry due = 2;
    message DueEntry { option map_entry = true; string key = 1; google.type.Month value = 2; }
  }`,
  ["unit.proto"],
);

const ROW = '{"unit":"KG","due":{"eu":"MAY"}}';
const ORDERS = ['{"id":"o-1","cents":5}', '{"id":"o-1","cents":"9007199254740993"}'];
/** Protobuf without indexes, which encoding would add; and an id that the registry lacks. */
const FOREIGN = [Uint8Array.of(0, 0, 0, 0, 3, 16, 7), Uint8Array.of(0, 0, 0, 0, 99, 1, 2)];

let cluster: TestCluster;
let log: Stratalog;
let folder: string;
let url: string;

const strata = (line: string) =>
  runStrata(line, { XDG_CONFIG_HOME: folder, STRATALOG_BROKERS: "", STRATALOG_PROFILE: "" });

async function produce(topic: string, flags: string, lines: readonly string[]) {
  await log.admin().createTopic({ name: topic, partitions: 1, config: { "index.keys": "true" } });
  const path = join(folder, topic);
  await writeFile(path, lines.join("\n"));
  return await strata(`produce ${topic} --file ${path} ${flags}`.trim());
}

async function valuesOf(topic: string): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of log.replay({ topic }))
    values.push(Buffer.from(value!).toString("hex"));
  return values;
}

beforeAll(async () => {
  url = await registry.listen();
  folder = await mkdtemp(join(tmpdir(), "schemas-"));
  const authFile = join(folder, "auth");
  await writeFile(authFile, "t0ken\n");
  const settings = {
    "console.schema.registry.url": url,
    "console.schema.registry.auth.file": authFile,
  };
  cluster = await startTestCluster({ brokers: 1, settings });
  log = connect({ brokers: cluster.addresses });
  const flags = `--schema-registry ${url} --schema-registry-auth-file ${authFile}`;
  await strata(`profile add own --brokers ${cluster.addresses.join()} ${flags}`);
  const sent = await produce(
    "orders",
    "--key-field id --key-schema id --value-schema order@1",
    ORDERS,
  );
  expect(sent).toMatchObject({ code: 0 });
  await using producer = log.producer();
  for (const value of FOREIGN) await producer.send({ topic: "orders", value });

  // Whichever end a reader starts from, it meets over 100 keys like ids before the first schema.
  await log.admin().createTopic({ name: "rows", partitions: 1 });
  const records = Array.from({ length: 110 }, (_, day) => {
    const key = Buffer.alloc(8);
    key.writeBigInt64BE(BigInt(Date.UTC(2026, 0, day)));
    return { key, value: "plain" };
  });
  await producer.sendBatch({ topic: "rows", records });
  await writeFile(join(folder, "row"), ROW);
  await strata(`produce rows --value-schema row --file ${join(folder, "row")}`);
  await producer.sendBatch({ topic: "rows", records });
});
afterAll(async () => {
  await log.close();
  await cluster.stop();
  await registry[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

describe("strata", () => {
  it("prints keys and values as JSON, and bytes with a sentence for an unknown id", async () => {
    const { code, stdout, stderr } = await strata("replay orders");
    expect(stdout.split("\n").slice(0, 3)).toEqual([
      ...ORDERS.map((order) => `"o-1"\t${order}`),
      '{"cents":"7"}',
    ]);
    expect(stderr).toMatch(/^strata: the value at offset 3 .* as bytes.* has no schema 99\n$/);
    expect(code).toBe(0);
    expect(registry.requests.at(-1)?.authorization).toBe("Bearer t0ken");
    expect((await strata("replay orders --no-schema-registry")).stdout).not.toContain("cents");
  });

  it("decodes a row of Kafka Connect among numeric keys, and mentions those once", async () => {
    const { stdout, stderr } = await strata("replay rows --json");
    expect(stdout).toContain(ROW);
    expect(stderr).toMatch(/^strata: the key at offset 0 .*\n$/);
  });

  it("keeps the credentials of a profile from another registry", async () => {
    await strata(`replay orders --schema-registry ${url}`);
    expect(registry.requests.at(-1)?.authorization).toBeUndefined();
  });

  it("prints bytes and one sentence while the registry is down", async () => {
    const [port] = await freePorts(1);
    const down = await strata(`replay orders --json --schema-registry http://127.0.0.1:${port}`);
    expect(down.stdout).toBe((await strata("replay orders --json --no-schema-registry")).stdout);
    expect(down.stderr).toMatch(/^[^\n]*does not answer \(ECONNREFUSED\)\n$/);
  });

  it("copies exact bytes by --json, and encodes what was edited", async () => {
    const lines = (await strata("replay orders --json")).stdout.split("\n");
    await produce("copy", "--json", lines);
    const blind = `--json --brokers ${cluster.addresses.join()}`;
    expect((await produce("unsure-copy", blind, lines)).stderr).toContain("may have been edited");
    expect(await valuesOf("unsure-copy")).toEqual([]);
    await produce("blind-copy", `${blind} --no-schema-registry`, lines);
    const stored = await valuesOf("orders");
    expect([await valuesOf("copy"), await valuesOf("blind-copy")]).toEqual([stored, stored]);
    const written = '{"value":{"schemaId":4,"json":[12345678901234567890]}}';
    await produce("edited", "--json", [lines[1]!.replace("0993", "0995"), written]);
    expect((await strata("replay edited")).stdout).toBe(
      '"o-1"\t{"id":"o-1","cents":"9007199254740995"}\n[12345678901234567890]\n',
    );
  });

  it("refuses what it cannot encode, and stores no deletion in its place", async () => {
    const brokers = `--brokers ${cluster.addresses.join()}`;
    const failures = [
      await produce("bad-1", "--value-schema 2", ['{"id":"o-1"}']),
      await produce("bad-2", "--value-schema nope", ORDERS),
      await produce("bad-3", `--json ${brokers}`, ['{"value":{"schemaId":2,"json":{}}}']),
      await strata("replay orders --schema-registry http://ann:secret@127.0.0.1:1"),
    ];
    expect(failures.map(({ stderr }) => stderr)).toEqual([
      expect.stringMatching(/line 1 .* does not fit schema 2: cents is missing/),
      expect.stringContaining("--value-schema: the schema registry has no subject nope"),
      expect.stringContaining("which needs --schema-registry"),
      expect.stringContaining("must not hold a user or password"),
    ]);
    expect(await valuesOf("bad-3")).toEqual([]);
  });
});

describe("a serde of perRecord", () => {
  it("gets the topic and the headers, in a transaction and a batch too", async () => {
    await log.admin().createTopic({ name: "told", partitions: 1 });
    const value = perRecord(({ topic, headers }) => ({
      serialize: (text: string) => `${text} ${topic} ${headers[0]?.key}`,
      deserialize: (bytes: Uint8Array) =>
        `${Buffer.from(bytes).toString()} ${topic} ${headers[0]?.key}`,
    }));
    await using producer = log.producer({ value });
    await producer.send({ topic: "told", value: "1", headers: { a: "" } });
    await producer.sendBatch({ topic: "told", records: [{ value: "2", headers: { b: "" } }] });
    await producer.transaction(async (inner) => {
      await inner.send({ topic: "told", value: "3", headers: { c: "" } });
    });
    const read: unknown[] = [];
    for await (const record of log.replay({ topic: "told", value })) read.push(record.value);
    expect(read).toEqual(["1 told a told a", "2 told b told b", "3 told c told c"]);
  });

  it("serves the example", async () => {
    await log.admin().createTopic({ name: "example", partitions: 1 });
    const serde = confluentSerde(
      { serialize: (topic) => Promise.resolve(Buffer.from(topic)) },
      { deserialize: (topic, bytes) => Promise.resolve(`${bytes.toString()} ${topic}`) },
    );
    expect(await sendAndRead(log, "example", serde, [1])).toEqual(["example example"]);
  });
});

it.skipIf(!canUseBrowser())("the console shows, filters and compares decoded values", async () => {
  await using browser = await launchChromium();
  await using tab = await ConsoleTab.open(browser, cluster.consoleUrls[0]!);
  const paths: string[] = [];
  tab.page.context().on("request", (request) => paths.push(new URL(request.url()).pathname));
  await produce("plain", "", ["no schema"]);
  await tab.go("topics/plain");
  await tab.sees("no schema");
  expect(paths).not.toContain("/schema-decoders.js");

  await tab.go("topics/orders", { q: "key = o-1 value.cents > 9007199254740992" });
  await tab.sees("1 found in 4 of 4 records");
  expect(paths).toContain("/schema-decoders.js");
  await tab.go("topics/orders", { record: "0-2" });
  await tab.sees(/Message\s+Refund[^]*"cents": "7"/);
  await tab.sees("Not decoded, in 1 record: the schema registry has no schema 99.");
  await tab.go("topics/orders", { record: "0-3" });
  await tab.sees("The value is shown as bytes: the schema registry has no schema 99.");
  await tab.go("topics/orders/history", { keyhex: "0000000001066f2d31" });
  await tab.sees(/cents\s+5\s+"9007199254740993"/);
  await tab.go("topics/rows", { q: "value.due.eu = MAY" });
  await tab.sees("1 found in 221 of 221 records");
  // The length of this string is encoded as a space, so its bytes look like a JSON object.
  await produce("texts", "--value-schema id", [JSON.stringify('{"id":"1234567"}')]);
  await tab.go("topics/texts");
  await tab.sees(String.raw`{\"id\":`);
  expect(registry.requests.at(-1)?.authorization).toBe("Bearer t0ken");
});
