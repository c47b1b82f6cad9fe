import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import { connect, type Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { confluentSerde, kafkajsSerde, sendAndRead } from "../../../examples/schema-registry.ts";
import { MockRegistry } from "../../../packages/formats/schemas/src/testing/index.ts";
import { launchChromium } from "../../kit/browser/chromium.ts";
import { ConsoleTab, canUseBrowser } from "../../kit/browser/console-tab.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { canRun, isRequired, repositoryRoot } from "../../kit/skips.ts";
import { INSTALLED_STRATA } from "../../kit/strata/strata-program.ts";
import { register, startKarapace } from "../../kit/outside/karapace.ts";

/** Where scripts/install-schema-clients.mjs puts the clients. */
const INSTALLED = join(repositoryRoot, "test-results/schema-clients");
const KARAPACE_PYTHON = process.env["KARAPACE_PYTHON"] ?? "";

const run = promisify(execFile);
const load = createRequire(join(INSTALLED, "package.json"));
const CLIENTS = join(import.meta.dirname, "clients");
const FORMATS = ["AVRO", "PROTOBUF", "JSON"] as const;
type Format = (typeof FORMATS)[number];

const avro = (name: string, fields: object): string =>
  JSON.stringify({
    type: "record",
    name,
    namespace: "shop",
    fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
  });
const tags = { type: "array", items: "string" };
const moneyJson = {
  type: "object",
  properties: { cents: { type: "integer" }, currency: { type: "string" } },
};
const orderJson = ($ref: string) => ({
  title: "Order",
  type: "object",
  properties: { id: { type: "string" }, total: { $ref } },
});
const MONEY = {
  AVRO: avro("Money", { cents: "long", currency: "string" }),
  PROTOBUF: readFileSync(join(CLIENTS, "money.proto"), "utf8"),
};
const ORDER = {
  AVRO: {
    schemaType: "AVRO",
    schema: avro("Order", { id: "string", total: "shop.Money", tags }),
    references: [{ name: "shop.Money", subject: "money-AVRO", version: 1 }],
  },
  PROTOBUF: {
    schemaType: "PROTOBUF",
    schema: readFileSync(join(CLIENTS, "order.proto"), "utf8"),
    references: [{ name: "money.proto", subject: "money-PROTOBUF", version: 1 }],
  },
  // Karapace refuses a JSON Schema that refers to another subject.
  JSON: {
    schemaType: "JSON",
    schema: JSON.stringify({
      ...orderJson("#/definitions/money"),
      definitions: { money: moneyJson },
    }),
    references: [],
  },
};

const ordersWith = <Cents>(cents: readonly Cents[]) =>
  cents.map((each, at) => ({
    id: `o-${at}`,
    total: { cents: each, currency: "€" },
    tags: ["a", "ü"],
  }));

const isWanted = canRun({
  need: "karapace",
  isMet: isRequired("karapace") && KARAPACE_PYTHON !== "",
  name: "records of three registry clients, through Karapace",
  reason: "opt-in: `npm run test:all`, with a Python that has Karapace 6 in KARAPACE_PYTHON",
});

describe.skipIf(!isWanted)("through Karapace", () => {
  let cluster: TestCluster;
  let karapace: AsyncDisposable | undefined;
  let browser: Browser | undefined;
  let log: Stratalog;
  let url: string;

  beforeAll(async () => {
    const [port = 0] = await freePorts(1);
    url = `http://127.0.0.1:${port}`;
    cluster = await startTestCluster({
      brokers: 1,
      settings: { "console.schema.registry.url": url },
    });
    log = connect({ brokers: cluster.addresses });
    karapace = await startKarapace(KARAPACE_PYTHON, cluster.kafkaAddresses[0]!, port);
    for (const [schemaType, schema] of Object.entries(MONEY)) {
      await register(url, `money-${schemaType}`, { schemaType, schema });
    }
    for (const [writer, format] of cases) {
      // Python's Protobuf serializer registers descriptors by itself.
      if (writer === "python" && format === "PROTOBUF") continue;
      await register(url, `${writer}-${format}-value`, ORDER[format]);
    }
    if (canUseBrowser()) browser = await launchChromium();
  });
  afterAll(async () => {
    await browser?.close();
    await karapace?.[Symbol.asyncDispose]();
    await log.close();
    await cluster.stop();
  });

  /** Each writes three orders by their topic's schema. Only Python's numbers are exact. */
  const writers: Record<
    string,
    (topic: string, format: Format, registry: string) => Promise<string>
  > = {
    async kafkajs(topic, _, host) {
      const { SchemaRegistry } = load("@kafkajs/confluent-schema-registry");
      const registry = new SchemaRegistry({ host });
      const id = await registry.getLatestSchemaId(`${topic}-value`);
      await sendAndRead(log, topic, kafkajsSerde(registry, id), ordersWith([0, 250, 2 ** 50]));
      return `${2 ** 50}`;
    },
    async confluent(topic, format, registry) {
      const confluent = load("@confluentinc/schemaregistry");
      const client = new confluent.SchemaRegistryClient({ baseURLs: [registry] });
      const name = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "Json" }[format];
      const { VALUE } = confluent.SerdeType;
      const serializer = new confluent[`${name}Serializer`](client, VALUE, {
        useLatestVersion: true,
      });
      const deserializer = new confluent[`${name}Deserializer`](client, VALUE, {});
      const value = confluentSerde(serializer, deserializer);
      const orders = ordersWith([0, 250, 2 ** 50]);
      if (format === "PROTOBUF") {
        const { fromJson } = load("@bufbuild/protobuf");
        const type = await orderDescriptor();
        serializer.registry.add(type);
        // The deserializer would ask for a descriptor, which Karapace cannot make with references.
        await using producer = log.producer({ value });
        for (const order of orders) await producer.send({ topic, value: fromJson(type, order) });
      } else {
        expect(await sendAndRead(log, topic, value, orders)).toMatchObject(
          orders.map(({ id }) => ({ id })),
        );
      }
      return `${2 ** 50}`;
    },
    async python(topic, format, registry) {
      const cents = "9007199254740993";
      const orders = JSON.stringify(ordersWith(["0", "250", cents]));
      const args = [cluster.kafkaAddresses[0]!, registry, format, topic, orders];
      await run(join(INSTALLED, "python/bin/python"), [join(CLIENTS, "write_orders.py"), ...args]);
      return cents;
    },
  };

  /** Writes orders, and expects `strata replay` to print them. Returns the cents of the last. */
  async function writeAndPrint(writer: string, topic: string, format: Format, registry: string) {
    await log.admin().createTopic({ name: topic, partitions: 1 });
    const cents = await writers[writer]!(topic, format, registry);
    const flags = ["--brokers", cluster.addresses.join(), "--schema-registry", registry];
    const printed = await run(process.execPath, [INSTALLED_STRATA, "replay", topic, ...flags]);
    expect(printed.stderr).toBe("");
    const lines = printed.stdout.trimEnd().split("\n");
    const orders = lines.map((line) => JSON.parse(line.replace(/("cents":)(\d+)/, '$1"$2"')));
    expect(orders).toMatchObject(ordersWith(["0", "250", cents]));
    return cents;
  }

  const cases = Object.keys(writers).flatMap((writer) =>
    FORMATS.map((format) => [writer, format] as const),
  );

  it.each(cases)("what %s writes in %s is printed and found", async (writer, format) => {
    const topic = `${writer}-${format}`;
    const cents = await writeAndPrint(writer, topic, format, url);

    if (browser === undefined) return;
    await using tab = await ConsoleTab.open(browser, cluster.consoleUrls[0]!);
    await tab.go(`topics/${topic}`, { q: `value.total.cents = ${cents}` });
    await tab.sees("1 found in 3 of 3 records");
    await tab.sees(/"id": ?"o-2"/);
  });

  it.each(Object.keys(writers))(
    "what %s writes by a JSON Schema that refers to another subject of a mock is printed",
    async (writer) => {
      const topic = `${writer}-referring`;
      await using mock = new MockRegistry();
      mock.add("money.json", "JSON", { $id: "money.json", ...moneyJson });
      mock.add(`${topic}-value`, "JSON", orderJson("money.json"), ["money.json"]);
      await writeAndPrint(writer, topic, "JSON", await mock.listen());
    },
  );
});

async function orderDescriptor(): Promise<unknown> {
  const { createFileRegistry, fromBinary } = load("@bufbuild/protobuf");
  const { FileDescriptorSetSchema } = load("@bufbuild/protobuf/wkt");
  const path = join(INSTALLED, "order.binpb");
  const flags = [`-I${CLIENTS}`, "--include_imports", `--descriptor_set_out=${path}`];
  await run(join(INSTALLED, "python/bin/python"), [
    "-m",
    "grpc_tools.protoc",
    ...flags,
    "order.proto",
  ]);
  const files = fromBinary(FileDescriptorSetSchema, readFileSync(path));
  return createFileRegistry(files).getMessage("shop.Order");
}
