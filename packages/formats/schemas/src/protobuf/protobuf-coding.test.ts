import { describe, expect, it } from "vitest";
import { coding } from "../testing/coding.ts";

const proto3 = (text: string, references: Record<string, string> = {}) =>
  coding("PROTOBUF", `syntax = "proto3"; ${text}`, references);

describe("a .proto file", () => {
  it.each([
    ["a list of messages in an option", 'int32 a = 1 [(m) = { params: [{ key: "]" }, {}] }];', ""],
    ["any text format in an option", "int32 a = 1 [(m).(n) = { b <c: -1.5e3>; [x.y]: [] }];", ""],
    ["comment marks in strings", String.raw`option (m) = "/*\"" '//'; int32 a = 1;`, ""],
    ["empty statements", "; int32 a = 0x1;;", ";;"],
    ["reserved ranges", 'reserved 2 to max; reserved "b"; int32 a = 01;', ""],
    ["a late import", "int32 a = 1;", 'import weak "confluent/meta.proto";'],
    [
      "a service",
      "int32 a = 1;",
      "service S { rpc Get (M) returns (stream M) { option (h) = {}; } }",
    ],
    ["keywords as names", "int32 a = 1; map message = 2;", "message map {}"],
    ["a long comment", "int32 a = 1;", `// ${"=".repeat(9_000)}`],
  ])("may have %s", async (_what, body, rest) => {
    const decoded = await proto3(`message M { ${body} } ${rest}`).decode([0, 8, 3]);
    expect(decoded).toMatchObject({ json: '{"a":3}', problem: undefined });
  });

  it.each([
    ["message M {\n int32 a 1; }", 'line 2 of the schema: expected "=", but found "1"'],
    ["message M {", "expected a name, but found the end"],
    ["option a = {", "but found the end"],
    ["/* message M {}", "a string or comment does not end"],
    ["message M { int32 a = 1; int32 b = 1; }", "the same number"],
    ["message M { N n = 1; }", "the type N is not defined"],
  ])("is refused as %j", async (text, problem) => {
    expect((await proto3(text).decode([0])).problem).toContain(problem);
  });

  it.each(["message", "extensions", "option", "optional"])(
    "may use a type of the package %s",
    async (name) => {
      const { decode } = proto3(`package ${name}; message M { ${name}.M m = 1; }`);
      expect((await decode([0, 10, 0])).json).toBe('{"m":{}}');
    },
  );

  it("counts a group among the message indexes, as its descriptor does", async () => {
    const { decode } = coding("PROTOBUF", "message M { optional group G = 1 {} message N {} }");
    expect((await decode([4, 0, 2])).message).toBe("M.N");
  });

  it("has the messages of the file that it only re-exports", async () => {
    const references = { "m.proto": "package p; message M { optional int32 a = 1; }" };
    const { decode } = proto3('import public "m.proto";', references);
    expect(await decode([0, 8, 3])).toMatchObject({ json: '{"a":3}', message: "p.M" });
  });

  it.each([
    [
      "message M { repeated group G = 1 { optional int32 a = 2; } }",
      '{"g":[{"a":3}]}',
      [11, 16, 3, 12],
    ],
    [
      `edition = "2024"; option features = { field_presence: IMPLICIT };
      export message M { M m = 1 [features.message_encoding = DELIMITED]; int32 a = 2; }`,
      '{"m":{"a":3},"a":0}',
      [11, 16, 3, 12],
    ],
    ["package google.protobuf; message Int32Value { optional int32 value = 1; }", "3", [8, 3]],
    [
      "package google.protobuf; message Any { optional string type_url = 1; }",
      '{"type_url":"x","value":""}',
      [10, 1, 120],
    ],
  ])("decides the bytes: %s", async (text, json, bytes) => {
    const { decode, encode } = coding("PROTOBUF", text);
    expect((await decode([0, ...bytes])).json).toBe(json);
    expect([...(await encode(json))]).toEqual([0, ...bytes]);
  });
});

it.each([
  ["google.type.DayOfWeek", '"SUNDAY"'],
  ["google.type.Interval", '{"end_time":"2026-01-31T00:00:00Z"}'],
  ["google.protobuf.FieldDescriptorProto.Type", '"TYPE_BOOL"'],
  ["google.protobuf.Option", '{"name":"n","value":{"type_url":"x/y.Z","value":"CAE="}}'],
  ["google.protobuf.Struct", '{"fields":[{"key":null}]}'],
  ["confluent.type.Variant", '{"metadata":"AQ==","value":"AA=="}'],
])("knows %s without a reference", async (type, json) => {
  expect(await proto3(`message M { ${type} a = 1; }`).again(`{"a":${json}}`)).toBe(`{"a":${json}}`);
});

describe("a map with an explicit entry type", () => {
  const { again, decode, encode } = proto3(`message M {
    map<int32, bool> flags = 1;
    repeated .M.LinesEntry lines = 2;
    message LinesEntry { option map_entry = true; string key = 1; Line value = 2; }
    message Line { int32 item_count = 1; }
  }`);

  it.each(['{"a":{"itemCount":1},"":{}}', '[{"key":"a","value":{"itemCount":1}},{}]'])(
    "is printed as an object, and can be written as %s",
    async (lines) => {
      expect(await again(`{"lines":${lines}}`)).toBe(
        '{"flags":{},"lines":{"a":{"item_count":1},"":{"item_count":0}}}',
      );
    },
  );

  it("refuses a list of anything but entries", async () => {
    await expect(encode('{"lines":[{"name":"a"}]}')).rejects.toThrow("M.lines");
  });

  it("takes a message index, unlike one that is declared with `map`", async () => {
    expect([...(await encode("{}", "M.Line"))]).toEqual([4, 0, 2]);
    expect((await decode([4, 0, 2])).message).toBe("M.Line");
  });
});

describe("fields", () => {
  it("stay apart when their names are the same in camel case", async () => {
    const { decode, encode } = proto3("message M { int32 line1 = 1; int32 line_1 = 2; }");
    expect((await decode([0, 8, 1, 16, 2])).json).toBe('{"line1":1,"line_1":2}');
    expect([...(await encode('{"line1":1,"line_1":2}'))]).toEqual([0, 8, 1, 16, 2]);
  });

  it("can be given once, by name, in camel case or by json_name", async () => {
    const { again } = proto3('message M { int32 a_b = 1 [json_name = "x"]; }');
    for (const name of ["a_b", "aB", "x"]) expect(await again(`{"${name}":1}`)).toBe('{"a_b":1}');
    await expect(again('{"aB":1,"x":2}')).rejects.toThrow("a_b of M is given twice");
  });

  it("of a large oneof do not use up the allowance when they are absent", async () => {
    const cases = Array.from({ length: 100 }, (_, at) => `int32 event_${at} = ${at + 1};`).join("");
    const { again } = proto3(`message L { repeated E e = 1; } message E { oneof o { ${cases} } }`);
    const json = JSON.stringify({ e: Array(500).fill({ event_0: 1 }) });
    expect(await again(json)).toBe(json);
  });

  it("in an unknown group are skipped, up to the limit of nesting", async () => {
    const { decode } = proto3("message M { int32 a = 1; }");
    expect((await decode([0, 8, 3, 19, 8, 9, 20])).json).toBe('{"a":3}');
    expect((await decode([0, 19, 8, 9])).problem).toContain("end too early");
    expect((await decode([0, ...Array(200).fill(19)])).problem).toContain("levels deep");
  });
});
