import { expect, it } from "vitest";
import { parseBatch } from "./batch-lines.ts";

const parse = (text: string, kind = "record") => parseBatch(kind, Buffer.from(text), []);
const valuesOf = (text: string) =>
  parse(text).map(({ value }) => value && Buffer.from(value).toString());

it("stores a JSON value as it is written", () => {
  const values = ['{"n": 12345678901234567890, "value": 1.10}', "null", '"\\u00e9"', "1e400"];
  expect(valuesOf(values.map((value) => `{"value":${value},"key":"k"}`).join("\n"))).toEqual(
    values,
  );
});

it("takes a file as Windows saves it", () => {
  expect(valuesOf('\uFEFF{"text":"a"}\r\n\r\n{"deleted":true}\r\n')).toEqual(["a", null]);
});

it.each([
  ['{"value":1}\n\n{"value":', "line 3: it must be one JSON object"],
  ["17", "line 1: it must be one JSON object"],
  ['[{"value":1},2]', "element 2: it must be one JSON object"],
  ['[{"value":1}]\n[{"value":1}]', "or be one JSON list"],
  ['{"value":1}{"value":2}', "--data-binary"],
  ['{"value":1,"headers":[{"key":"a","value":"b"},null]}', "the field headers"],
  ['{"value":1,"headers":{"a":"b","c":1}}', "the field headers"],
  ['{"value":1,"headers":null}', "the field headers"],
  [`[${'{"value":1},'.repeat(1_000)}{"value":1}]`, "at most 1000 lines"],
  ['{"value":1,"timestamp":1767225600}', "looks like seconds"],
  ['{"key":"a"}', "exactly one of"],
  ['{"value":1,"text":"1"}', "exactly one of"],
  ['{"value":1,"key":"a","keyBase64":"YQ=="}', "key and keyBase64"],
  ['{"vlue":1}', "did you mean value?"],
  ['{"text":"\\ud800"}', "not valid Unicode"],
  ['{"base64":"a b"}', "base64"],
  [" \n", "empty"],
  ['{"value":1}\n'.repeat(1_001), "at most 1000 lines"],
])("refuses batch %#", (text, message) => {
  expect(() => parse(text)).toThrow(message);
});

it("keeps a header of any name", () => {
  const [line] = parse('{"value":1,"headers":{"__proto__":"a","b":null}}');
  expect(line.headers).toEqual([
    { key: "__proto__", value: "a" },
    { key: "b", value: null },
  ]);
});

it("refuses the fields of records in a batch of events", () => {
  expect(() => parse('{"value":1,"key":"other"}', "event")).toThrow('unknown field "key"');
});

it("takes a JSON list in place of lines", () => {
  const list = '\n[\n  {"value": [1.10,\n2]},\n  {"text": "a"}\n]\n';
  expect(valuesOf(list)).toEqual(["[1.10,\n2]", "a"]);
});

it("limits the headers of a record and of a batch, but not what is inside a value", () => {
  const list = (count: number, item: string) => `[${Array(count).fill(item).join()}]`;
  const line = (count: number) => `{"value":1,"headers":${list(count, '{"key":"","value":""}')}}\n`;
  const tooLarge = expect.objectContaining({ code: "MESSAGE_TOO_LARGE" });
  const full = Buffer.from(line(100).repeat(1_000));
  const shared = [{ key: "shared", value: null }];
  expect(parseBatch("record", full, shared, { headerCountMax: 101_000 })).toHaveLength(1_000);
  expect(() => parseBatch("record", full, shared, { headerCountMax: 100_999 })).toThrow(tooLarge);
  expect(() => parse(line(65_531))).toThrow(tooLarge);
  expect(() => parse(`{"value":1,"key":${list(200_000, "1")}}`)).toThrow(tooLarge);
  expect(parse(`{"value":${list(200_000, "1")}}`)).toHaveLength(1);
});
