import { encodeUtf8 } from "@stratalog/base";
import { withSchemaId } from "@stratalog/record-batch";
import avsc from "avsc";
import * as fc from "fast-check";
import protobuf from "protobufjs";
import { describe, expect, it } from "vitest";
import { Allowance, type Registry, SchemaReader, SchemaWriter } from "./index.ts";
import { coding, type Format } from "./testing/coding.ts";
import { MockRegistry } from "./testing/index.ts";

const record = (name: string, fields: Record<string, unknown>) => ({
  type: "record" as const,
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});
const proto3 = (text: string): string => `syntax = "proto3"; package shop; ${text}`;
const times = (count: number, each: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => each(index)).join(" ");

describe("Avro", () => {
  const ORDER = record("shop.Order", {
    id: "string",
    count: "int",
    at: "long",
    share: "double",
    isPaid: "boolean",
    note: ["null", "string"],
    state: { type: "enum", name: "State", symbols: ["NEW", "PAID"] },
    lines: { type: "array", items: record("Line", { state: "State" }) },
    tags: { type: "map", values: "int" },
  });

  it("reads and writes the bytes of avsc", async () => {
    const { decode, encode } = coding("AVRO", ORDER);
    const type = avsc.Type.forSchema(ORDER as avsc.Schema);
    const state = fc.constantFrom("NEW", "PAID");
    const order = fc.record({
      id: fc.string({ unit: "grapheme" }),
      count: fc.integer(),
      at: fc.integer({ min: -(2 ** 51), max: 2 ** 51 }),
      share: fc.double({ noNaN: true, noDefaultInfinity: true }),
      isPaid: fc.boolean(),
      note: fc.option(fc.string()),
      state,
      lines: fc.array(fc.record({ state })),
      tags: fc.dictionary(fc.stringMatching(/^k[a-z]*$/), fc.integer()),
    });
    await fc.assert(
      fc.property(order, async (value) => {
        const bytes = type.toBuffer(value);
        const { json = "" } = await decode(bytes);
        expect(JSON.parse(json)).toEqual(value);
        expect(Buffer.from(await encode(json))).toEqual(bytes);
      }),
    );
  });

  const decimal = { logicalType: "decimal", precision: 9, scale: 2 };
  it.each<[unknown, string, number[]]>([
    ["long", '"-9223372036854775808"', [...Array<number>(9).fill(0xff), 1]],
    ["float", "0.1", [0xcd, 0xcc, 0xcc, 0x3d]],
    ["float", '"-Infinity"', [0, 0, 0x80, 0xff]],
    [["null", "bytes"], '"AP8="', [2, 4, 0, 0xff]],
    ["bytes", '"AP8="', [0, 0xff]],
    [["string", "long"], '{"long":1}', [2, 2]],
    [["null", { type: "bytes", ...decimal }], '"1.28"', [2, 4, 0, 0x80]],
    [{ type: "bytes", ...decimal }, '"1.28"', [4, 0, 0x80]],
    [{ type: "bytes", ...decimal }, '"5.17"', [4, 2, 5]],
    [{ type: "bytes", ...decimal, "connect.name": "Decimal" }, '"5.17"', [2, 5]],
    ["float", "3.4028235e+38", [0xff, 0xff, 0x7f, 0x7f]],
    [{ type: "fixed", name: "D", size: 3, ...decimal }, '"-0.01"', [0xff, 0xff, 0xff]],
    [{ type: "map", values: "null" }, '{"__proto__":null}', [2, 18, ...encodeUtf8("__proto__"), 0]],
  ])("loses nothing of %j as %s", async (schema, json, bytes) => {
    const { decode, encode } = coding("AVRO", schema);
    expect((await decode(bytes)).json).toBe(json);
    expect([...(await encode(json))]).toEqual(bytes);
  });

  it("reads a top-level decimal without its length too", async () => {
    const { decode } = coding("AVRO", { type: "bytes", ...decimal });
    expect((await decode([0, 0x80])).json).toBe('"1.28"');
    expect((await decode([])).problem).toContain("end too early");
  });

  const withDefault = { name: "a", type: ["int", "string"], default: "none" };
  it.each<[unknown, string, string]>([
    [{ type: "bytes", ...decimal, scale: 8 }, "0.00000012", '"0.00000012"'],
    [{ type: "record", name: "R", fields: [withDefault] }, "{}", '{"a":{"string":"none"}}'],
    [["null", "string"], '{"string":"x"}', '"x"'],
    [["null", { type: "map", values: "int" }], '{"map":1}', '{"map":1}'],
    [["null", record("R", { R: "int" })], '{"R":1}', '{"R":1}'],
    [record("R", { a: ["null", ".R"] }), '{"a":{"R":{"a":null}}}', '{"a":{"a":null}}'],
  ])("takes for %j the value %s", async (schema, json, printed) => {
    expect(await coding("AVRO", schema).again(json)).toBe(printed);
  });

  it("takes references, defaults, a long without quotes, and blocks with a size", async () => {
    const fields = [
      { name: "total", type: "Money" },
      { name: "note", type: ["string", "int"], default: "none" },
    ];
    const money = record("shop.Money", { cents: "long" });
    const { again } = coding("AVRO", { type: "record", name: "shop.Order", fields }, { money });
    expect(await again('{"total":{"cents":9007199254740993}}')).toBe(
      '{"total":{"cents":"9007199254740993"},"note":{"string":"none"}}',
    );
    const list = coding("AVRO", { type: "array", items: "int" });
    expect((await list.decode([3, 4, 2, 4, 2, 6, 0])).json).toBe("[1,2,3]");
  });

  it.each<[unknown, string, string]>([
    [record("R", { amount: "int" }), '{"amont":1}', "no field amont; did you mean amount?"],
    [record("R", { a: record("S", { b: "int" }) }), '{"a":{}}', "a.b is missing"],
    ["int", "2147483648", "an integer of 32 bits"],
    ["float", "1e39", "in the range of a float"],
    ["long", "1.5", "an integer of 64 bits"],
    [["string", "long"], "1", 'must be {"string":…} or {"long":…}'],
    [{ type: "bytes", ...decimal }, "1.005", "2 after the point"],
    [{ type: "fixed", name: "F", size: 2 }, '"AA=="', "2 bytes in base64"],
    ["string", "{", "is not JSON"],
  ])("refuses for %j the value %s", async (schema, json, problem) => {
    await expect(coding("AVRO", schema).encode(json)).rejects.toThrow(problem);
  });
});

describe("Protobuf", () => {
  const MONEY = proto3("message Money { sint64 cents = 1; }");
  const ORDER = proto3(`
    import "money.proto"; import "google/protobuf/timestamp.proto";
    message Order {
      enum State { NEW = 0; PAID = 1; }
      message Line { string name = 1; }
      uint64 order_id = 1; bytes seal = 2; Money total = 3; State state = 4;
      map<string, Line> lines = 5; repeated int32 sizes = 6; optional string note = 7;
      oneof payer { string card = 8; int32 account = 9; }
      google.protobuf.Timestamp at = 10; google.protobuf.Any extra = 11;
    }
    message Refund { string why = 1; }`);
  const { decode, encode, again } = coding("PROTOBUF", ORDER, { "money.proto": MONEY });

  it("reads and writes the bytes of protobufjs, with and without indexes", async () => {
    const { root } = protobuf.parse(MONEY);
    protobuf.parse(ORDER.replace(/google.protobuf.\w+ \w+ = \d+;/g, ""), root, { keepCase: true });
    const type = root.resolveAll().lookupType("Order");
    const sent = {
      order_id: "18446744073709551615",
      seal: "AP8=",
      total: { cents: "-9007199254740993" },
      state: "PAID",
      lines: { a: { name: "tea" } },
      sizes: [1, -2],
      account: 0,
    };
    // In halves of 32 bits, because protobufjs may round a string.
    const exact = {
      order_id: { low: -1, high: -1 },
      total: { cents: { low: -1, high: ~(2 ** 21) } },
    };
    const bytes = type.encode(Object.assign(type.fromObject(sent), exact)).finish();
    for (const payload of [bytes, [0, ...bytes], [2, 0, ...bytes]]) {
      expect(JSON.parse((await decode(payload)).json ?? "")).toEqual(sent);
    }
    expect([...(await encode(JSON.stringify(sent)))]).toEqual([0, ...bytes]);
  });

  it("prints defaults, times as text, and an Any packed", async () => {
    const rest = '"at":"2026-01-31T00:00:00Z","extra":{"type_url":"x/y.Z","value":"CAE="}';
    expect(await again(`{"orderId":9007199254740993,${rest}}`)).toBe(
      `{"order_id":"9007199254740993","seal":"","state":"NEW","lines":{},"sizes":[],${rest}}`,
    );
  });

  it("finds other messages by their indexes", async () => {
    expect([...(await encode('{"why":"x"}', "Refund"))]).toEqual([2, 2, 10, 1, 120]);
    const line = await decode(await encode('{"name":"x"}', "shop.Order.Line"));
    expect(line).toMatchObject({ json: '{"name":"x"}', message: "shop.Order.Line" });
    expect((await decode([2, 8])).problem).toContain("a message that the schema lacks");
    await expect(encode("{}", "Nope")).rejects.toThrow("it has shop.Order, shop.Order.Line");
  });

  it("tells of a field that the schema lacks, and refuses one of another type", async () => {
    expect(await decode([0, 120, 1])).toMatchObject({
      json: expect.any(String),
      problem: expect.stringContaining("lacks field 15 of shop.Order"),
    });
    expect((await decode([0, 10, 1, 1])).problem).toContain(
      "field 1 of shop.Order has another type",
    );
    await expect(encode('{"nope":1}')).rejects.toThrow('"nope" is unknown');
  });

  it.each([
    ['syntax = "proto2"; message M { optional int32 a = 1; repeated int32 b = 2; }', [16, 1]],
    ['edition = "2023"; message M { int32 a = 1; repeated int32 b = 2; }', [18, 1, 1]],
  ])("keeps presence and packing of %s", async (schema, list) => {
    const bytes = await coding("PROTOBUF", schema).encode('{"a":0,"b":[1]}');
    expect([...bytes]).toEqual([0, 8, 0, ...list]);
  });
});

describe("JSON Schema", () => {
  it("keeps every digit, and validates through references", async () => {
    const money = { $id: "urn:money", properties: { cents: { type: "integer" } } };
    const order = { properties: { total: { $ref: "money.json" } } };
    const { again, encode, decode } = coding("JSON", order, { "money.json": money });
    expect(await again('{ "total": {"cents": 9007199254740993}, "a b": " " }')).toBe(
      '{"total":{"cents":9007199254740993},"a b":" "}',
    );
    await expect(encode('{"total":{"cents":"x"}}')).rejects.toThrow("#/total/cents");
    expect((await decode([123])).problem).toContain("it is not JSON");
  });

  const draft = (number: number) => `http://json-schema.org/draft-0${number}/schema#`;
  const DRAFT_2020 = "https://json-schema.org/draft/2020-12/schema";
  const INTEGER = { type: "integer" };
  const fieldOf = ($ref: string) => ({ properties: { a: { $ref } } });

  it.each<[string, object, Record<string, object>]>([
    ["draft 6", { $schema: draft(6), properties: { a: INTEGER } }, {}],
    [
      "an unknown draft",
      { $schema: "http://json-schema.org/schema#", properties: { a: INTEGER } },
      {},
    ],
    [
      "a part in another draft",
      {
        $schema: DRAFT_2020,
        properties: { a: { $schema: draft(7), ...INTEGER }, enum: { $schema: draft(4) } },
      },
      {},
    ],
    [
      "a reference to another draft",
      fieldOf("n.json"),
      { "n.json": { $schema: DRAFT_2020, ...INTEGER } },
    ],
    [
      "a reference to the id of draft 4",
      fieldOf("urn:n"),
      { "n.json": { $schema: draft(4), id: "urn:n", ...INTEGER } },
    ],
    [
      "a reference to a part, by the name of a schema with an id",
      fieldOf("n.json#/definitions/n"),
      { "n.json": { $id: "urn:n", definitions: { n: INTEGER } } },
    ],
    ["a name that ends with #", fieldOf("urn:n#"), { "urn:n#": INTEGER }],
    [
      "two references with one id",
      fieldOf("v2.json"),
      { "v1.json": { $id: "urn:n", type: "string" }, "v2.json": { $id: "urn:n", ...INTEGER } },
    ],
    [
      "a reference back to itself",
      { $id: "urn:main", properties: { a: INTEGER } },
      { "urn:main": { $id: "urn:main", properties: { a: INTEGER } } },
    ],
  ])("validates by a schema with %s", async (_name, schema, references) => {
    const { again, encode } = coding("JSON", schema, references);
    expect(await again('{"a":1}')).toBe('{"a":1}');
    await expect(encode('{"a":"x"}')).rejects.toThrow("#/a: Instance type");
  });

  it("takes `$schema` and `id` for data where they are data", async () => {
    const value = { $schema: "x", id: "y" };
    const schema = { properties: { a: { const: value }, $schema: INTEGER } };
    const { again, encode } = coding("JSON", schema);
    expect(await again(JSON.stringify({ a: value }))).toBe(JSON.stringify({ a: value }));
    await expect(encode('{"$schema":"x"}')).rejects.toThrow("Instance type");
  });
});

describe("hostile schemas and payloads", () => {
  const HUGE = [0xfe, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f];
  const doubling = Array.from({ length: 60 }).reduce<unknown>(
    (inner, _, at) => record(`R${at}`, { a: inner, b: at === 0 ? "null" : `R${at - 1}` }),
    "null",
  );
  const nested = Array.from({ length: 200 }).reduce<number[]>(
    (inner) => [10, (inner.length & 0x7f) | 0x80, inner.length >> 7, ...inner],
    [],
  );
  const wide = `message L { repeated W w = 1; } message W { ${times(500, (at) => `int32 f${at} = ${at + 1};`)} }`;
  const deepList = JSON.parse(`${"[".repeat(500)}${"]".repeat(500)}`);

  it.each<[string, Format, unknown, number[], string]>([
    ["a huge count of nulls", "AVRO", { type: "array", items: "null" }, HUGE, "characters"],
    ["records that double at each level", "AVRO", doubling, [], "characters"],
    ["a record that contains itself", "AVRO", record("R", { r: "R" }), [], "levels deep"],
    ["a deep schema", "AVRO", deepList, [], "levels deep"],
    ["a huge length", "AVRO", "string", HUGE, "end too early"],
    ["an endless number", "AVRO", "long", Array<number>(99).fill(0xff), "64 bits"],
    ["bytes after the end", "AVRO", "int", [2, 2], "left after its end"],
    ["a deep message", "PROTOBUF", proto3("message M { M m = 1; }"), nested, "levels deep"],
    [
      "many empty wide messages",
      "PROTOBUF",
      proto3(wide),
      Array(999).fill([10, 0]).flat(),
      "characters",
    ],
    ["too many fields", "PROTOBUF", `message M { ${"int32 a = 1;".repeat(9_000)} }`, [], "8000"],
    ["a deep schema", "PROTOBUF", proto3("message M {".repeat(5_000)), [], "levels deep"],
  ])("ends on %s in %s", async (...[, format, schema, payload, problem]) => {
    const decoded = await coding(format, schema).decode(payload);
    expect(decoded.json).toBeUndefined();
    expect(decoded.problem).toContain(problem);
  });

  it("bounds many values together", async () => {
    const { decode } = coding("AVRO", "int");
    const shared = new Allowance(1, "too much");
    expect((await decode([2], shared)).json).toBe("1");
    expect((await decode([2], shared)).problem).toContain("too much");
  });

  it("ends on a cycle of references, and on a long chain", async () => {
    const registry = new MockRegistry();
    registry.add("a", "AVRO", record("A", { b: "B" }), ["b"]);
    registry.add("b", "AVRO", record("B", { a: "A" }), ["a"]);
    for (let at = 0; at < 200; at++) registry.add(`c${at}`, "AVRO", "int", [`c${at + 1}`]);
    const reader = new SchemaReader(registry.ask, () => 0);
    const problemOf = async (id: number) =>
      (await reader.decode(withSchemaId(id, new Uint8Array())))?.problem;
    expect(await problemOf(1)).toBe("schema 1 is unusable: the type B is not defined");
    expect(await problemOf(3)).toContain("more than 100 references");
  });
});

describe("the registry", () => {
  function counted(ask: Registry) {
    const state = { nowMs: 0, askedCount: 0 };
    const reader = new SchemaReader(
      (query) => (state.askedCount++, ask(query)),
      () => state.nowMs,
    );
    return {
      state,
      reader,
      read: (id: number) => reader.decode(withSchemaId(id, Uint8Array.of(2))),
    };
  }

  it("is asked once for a schema, and again for an unknown one after a pause", async () => {
    const registry = new MockRegistry();
    const { state, read } = counted(registry.ask);
    expect(await read(1)).toEqual({ schemaId: 1, problem: "no such schema" });
    registry.add("n", "AVRO", "int");
    expect((await read(1))?.json).toBeUndefined();
    state.nowMs += 30_000;
    expect(await Promise.all([read(1), read(1)])).toMatchObject([{ json: "1" }, { json: "1" }]);
    await read(1);
    expect(state.askedCount).toBe(2);
  });

  it("is asked for a soft-deleted subject only as a reference", async () => {
    const registry = new MockRegistry();
    registry.add("inner", "AVRO", record("Inner", { n: "int" }));
    const id = registry.add("outer", "AVRO", "Inner", ["inner"]);
    registry.deletedSubjects.add("inner").add("outer");
    expect((await counted(registry.ask).read(id))?.json).toBe('{"n":1}');
    const writer = SchemaWriter.load(registry.ask, { subject: "outer", version: 1 });
    await expect(writer).rejects.toThrow("no such schema");
  });

  it.each([
    ["keys of any size", "key", 1_000, 7],
    ["values that are longs", "value", 1_000, 3],
    ["random values", "value", 2 ** 30, 11],
  ] as const)("is still asked for a value after %s", async (...[, part, firstId, sizeBytes]) => {
    const registry = new MockRegistry();
    registry.add("n", "AVRO", "int");
    const failsForOthers: Registry = (query) =>
      "id" in query && query.id === 1 ? registry.ask(query) : Promise.reject(new Error("down"));
    for (const ask of [registry.ask, failsForOthers]) {
      const { reader, read, state } = counted(ask);
      for (let id = firstId; id < firstId + 300; id++) {
        await reader.decode(withSchemaId(id, new Uint8Array(sizeBytes)), undefined, part);
      }
      expect(state.askedCount).toBeLessThanOrEqual(100);
      expect((await read(1))?.json).toBe("1");
    }
  });

  it.each<[string, Registry, number]>([
    ["is down", () => Promise.reject(new Error("down")), 1],
    ["knows no id", new MockRegistry().ask, 100],
  ])("is spared when it %s", async (_what, ask, askedCount) => {
    const { state, read } = counted(ask);
    for (let id = 1; id < 500; id++) expect((await read(id))?.problem).toBeDefined();
    expect(state.askedCount).toBe(askedCount);
  });
});
