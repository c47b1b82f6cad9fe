import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { warningOnce } from "./input-record.ts";
import { parseJsonRecord } from "./json-record.ts";
import { lineRecordParser } from "./line-record.ts";
import { splitLines } from "./line-splitter.ts";
import { parsePosition } from "./topic-position.ts";
import { recordAsFields, recordAsJson } from "./record-text.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const text = (value: Uint8Array | null) =>
  value === null ? null : new TextDecoder().decode(value);

const hex = (value: Uint8Array | null) =>
  value === null ? null : Buffer.from(value).toString("hex");

const quiet = () => {};

/** The warnings that reading these lines gives. */
function warningsOf(lines: readonly string[], keyField?: string): readonly string[] {
  const notes: string[] = [];
  const warn = warningOnce((note) => notes.push(note));
  for (const [index, line] of lines.entries()) {
    if (keyField === undefined) parseJsonRecord(bytes(line), index + 1, warn);
    else lineRecordParser({ keyField }, warn)(bytes(line), index + 1);
  }
  return notes;
}

describe("splitLines", () => {
  it("yields the same lines for any split into chunks", async () => {
    const line = fc.string({ unit: "grapheme" }).map((value) => value.replaceAll(/[\r\n]/g, ""));
    await fc.assert(
      fc.property(fc.array(line), fc.array(fc.nat(20)), async (lines, cuts) => {
        const all = bytes(lines.map((item) => `${item}\n`).join(""));
        async function* chunks() {
          let start = 0;
          for (const cut of cuts) {
            yield all.subarray(start, start + cut);
            start += cut;
          }
          yield all.subarray(start);
        }
        const result: (string | null)[] = [];
        for await (const some of splitLines(chunks())) result.push(...some.map(text));
        expect(result).toEqual(lines);
      }),
    );
  });

  it("accepts a last line without a line end, and CR LF", async () => {
    async function* chunks() {
      yield bytes("a\r\nb");
    }
    const result: (string | null)[] = [];
    for await (const some of splitLines(chunks())) result.push(...some.map(text));
    expect(result).toEqual(["a", "b"]);
  });
});

describe("lineRecordParser", () => {
  const parse = (line: string, format = {}) => {
    const { key, value } = lineRecordParser(format, quiet)(bytes(line), 7);
    return [text(key), text(value)];
  };

  it("takes the key from a field, from before a separator, or has none", () => {
    expect(parse("plain")).toEqual([null, "plain"]);
    expect(parse("k:v:w", { keySeparator: ":" })).toEqual(["k", "v:w"]);
    expect(parse("k:-", { keySeparator: ":", nullMarker: "-" })).toEqual(["k", null]);
    expect(parse('{"a":{"b":12}}', { keyField: "a.b" })).toEqual(["12", '{"a":{"b":12}}']);
  });

  it.each([
    ['{"id":1.10}', "id", "1.10"],
    ['{"a":"1.10\\" 2","b":1.10,"id":1.1}', "id", "1.1"],
    ['{"id":9007199254740993}', "id", "9007199254740993"],
    ['{"id":1.00000000000000001}', "id", "1.00000000000000001"],
    ['{"id":7.0}', "id", "7"],
    ['{"ids":[4,1e400]}', "ids.1", "1e400"],
    ['{"user.id":"flat"}', "user.id", "flat"],
    ['{"a":{"b.c":{"d":"deep"}}}', "a.b.c.d", "deep"],
    ['{"a.b":"flat","a":{"b":"nested"}}', "a.b", "nested"],
    ['{"a.b":"flat","a":{"b":"nested"}}', "a\\.b", "flat"],
    ['\0\0\0\0\u0007{"id":"framed"}', "id", "framed"],
    ['["a",1]', "0", "a"],
  ])("finds in %j by %s the key %s", (line, keyField, key) => {
    expect(parse(line, { keyField })).toEqual([key, line]);
  });

  it.each(["keyField", "idField"])("refuses JSON that is not UTF-8, with %s", (option) => {
    const line = Buffer.from('{"id":"a","name":"J\u00fcrgen"}', "latin1");
    expect(() => lineRecordParser({ [option]: "id" }, quiet)(line, 7)).toThrow(
      /line 7 of the input is not UTF-8.*--encoding/,
    );
  });

  it("warns once of a number that can be written in two ways", () => {
    expect(warningsOf(['{"id":1.5}', '{"id":1.10}', '{"id":1.20}'], "id")).toEqual([
      'line 2: the number 1.10 gives the key "1.10", not "1.1"',
    ]);
  });

  it.each([
    ["plain", { keySeparator: ":" }, 'line 7 of the input has no ":"'],
    ["plain", { keyField: "id" }, "line 7 of the input is not JSON"],
    ['[{"id":1}]', { keyField: "id" }, "line 7 of the input is a list"],
    ["{}", { keyField: "id" }, 'has no field "id"'],
    ["{}", { keyField: "constructor" }, 'has no field "constructor"'],
    ['{"id":null}', { keyField: "id" }, "neither a string nor a number"],
  ])("refuses %s with its number", (line, format, expected) => {
    expect(() => parse(line, format)).toThrow(expected);
  });
});

describe("parsePosition", () => {
  const nowMs = 1_767_225_600_000;
  it.each([
    ["earliest", { kind: "earliest" }],
    ["end", { kind: "latest" }],
    ["42", { kind: "offset", offset: 42n }],
    ["@1767225600000", { kind: "time", timestampMs: nowMs }],
    ["@2026-01-01T00:00:00Z", { kind: "time", timestampMs: nowMs }],
    ["@2026-01-01", { kind: "time", timestampMs: new Date(2026, 0, 1).getTime() }],
    ["@2026-02-31", undefined],
    ["@2026-02-31T12:00", undefined],
    ["@-2h", { kind: "time", timestampMs: nowMs - 7_200_000 }],
    ["start", { kind: "earliest" }],
    ["-10", { kind: "last", count: 10n }],
    ["--1", undefined],
    ["@yesterday", undefined],
    ["@0", { kind: "time", timestampMs: 0 }],
    [
      "@20260131",
      {
        kind: "time",
        timestampMs: 20_260_131,
        warning: expect.stringContaining("January 1970"),
      },
    ],
    ["soon", undefined],
  ])("reads %s", (input, expected) => {
    expect(parsePosition(input, nowMs)).toEqual(expected);
  });

  it("refuses seconds", () => {
    expect(() => parsePosition("@1767225600", nowMs)).toThrow("write @1767225600000");
  });
});

describe("parseJsonRecord", () => {
  it("reads back what was printed", async () => {
    const field = fc.option(fc.uint8Array());
    const headers = fc.array(fc.record({ key: fc.string(), value: field }));
    const record = fc.record({
      key: field,
      value: field,
      headers,
      timestampMs: fc.integer({ min: -1 }),
    });
    await fc.assert(
      fc.property(record, (printed) => {
        const line = recordAsJson({ topic: "t", partition: 1, offset: 2n, ...printed });
        const {
          key,
          value,
          headers: read = [],
          timestamp,
        } = parseJsonRecord(bytes(line), 1, quiet);
        expect({ key: hex(key), value: hex(value), timestamp }).toEqual({
          key: hex(printed.key),
          value: hex(printed.value),
          timestamp: printed.timestampMs,
        });
        const plain = printed.headers.map((each) => [each.key, hex(each.value)]);
        expect(read.map((each) => [each.key, hex(each.value)])).toEqual(plain);
      }),
    );
  });

  it("reads base64 in either alphabet, and broken into lines", () => {
    const { value } = parseJsonRecord(bytes('{"value":{"base64":"YQ-_\\nYQ+/"}}'), 1, quiet);
    expect(value).toEqual(Buffer.from("YQ+/YQ+/", "base64"));
  });

  it("refuses a timestamp in seconds, except in the copy of a stored record", () => {
    const line = '"value":"","timestamp":1767225600}';
    expect(() => warningsOf([`{${line}`])).toThrow("looks like seconds");
    expect(warningsOf([`{"offset":"1",${line}`])).toEqual([]);
  });

  it("warns of an unlikely timestamp", () => {
    const printed = '{"topic":"t","partition":0,"offset":"1","timestamp":1767225600000,"value":""}';
    expect(warningsOf([printed, '{"value":"","timestamp":20260131}'])).toEqual([
      expect.stringMatching(/^line 2: the timestamp 20260131 is read as milliseconds.* 1970/),
    ]);
  });

  it.each([
    ["plain", "is not JSON"],
    ["[]", "is a list"],
    ['{"key":5,"value":""}', '.key: expected a string, null, or {"base64": "..."}'],
    ['{"key":"k"}', 'has no field "value"; null deletes its key'],
    ['{"key":"k","payload":"v"}', 'did you mean "value"?'],
    ['{"Key":"k","value":"v"}', 'the field "Key", which cannot be stored; did you mean "key"?'],
    ['{"value":"v","ts":1}', 'did you mean "timestamp"?'],
    ['{"value":"v","trace":2}', 'the field "trace", which cannot be stored; remove it'],
    ['{"value":"v","headers":[{"key":"h","Value":"x"}]}', 'a header with the field "Value"'],
    ['{"value":"v","partition":"2"}', 'a "partition" that is not a non-negative integer'],
    ['{"value":{"base64":"QUJDR"}}', ".value: expected a string"],
    ['{"value":{"amount":5}}', ".value: expected a string"],
    ['{"value":{"base64":"a b"}}', ".value: expected a string"],
  ])("refuses %s", (line, expected) => {
    expect(() => parseJsonRecord(bytes(line), 7, quiet)).toThrow(/^line 7 of the input /);
    expect(() => parseJsonRecord(bytes(line), 7, quiet)).toThrow(expected);
  });
});

describe("records for people and programs", () => {
  const record = {
    topic: "t",
    partition: 1,
    offset: 2n ** 53n,
    timestampMs: 5,
    key: bytes("k"),
    value: new Uint8Array([0xff]),
    headers: [{ key: "h", value: null }],
  };

  it("lose nothing as JSON", () => {
    expect(JSON.parse(recordAsJson(record))).toEqual({
      topic: "t",
      partition: 1,
      offset: "9007199254740992",
      timestamp: 5,
      key: "k",
      value: { base64: "/w==" },
      headers: [{ key: "h", value: null }],
    });
  });

  it("are the exact bytes of key and value in a plain line", () => {
    expect(recordAsFields(record).map(hex)).toEqual(["6b", "ff"]);
    expect(recordAsFields({ key: null, value: null }).map(hex)).toEqual([""]);
  });
});
