import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { binaryFormatOf, textFormatOf } from "./file-format.ts";

it("names binary formats by their first bytes", () => {
  expect(binaryFormatOf(gzipSync("a"))).toContain("gzip");
  expect(binaryFormatOf(Buffer.from("PK\u0003\u0004"))).toContain("workbook");
  expect(binaryFormatOf(Buffer.from("PAR1 is a course\n"))).toBeUndefined();
});

it.each([
  ['name,city\r\n"Lind, Ann","Oslo\nWest"\r\n', "", "CSV"],
  ["id\ttotal\n1\t2\n", "", "CSV"],
  ["name;city;land\nAnn;Oslo;Norway\n", "", "CSV"],
  ["1,2\n", "export.CSV", "CSV"],
  ['[\n  {"id": 1}\n]\n', "", "JSON over several lines"],
  ['<?xml version="1.0"?>\n<a/>\n', "", "XML"],
])("names %j", (text, file, format) => {
  expect(textFormatOf(Buffer.from(text), file)).toContain(format);
});

it.each([
  "Hello, world\nBye, now\n",
  "k1,v1\nk2,v2\n",
  'k1\t{"a":1,"b":"x"}\nk2\t{"a":2,"b":"y"}\n',
  'k1:["a","b","c"]\nk2:["d","e","f"]\n',
  '{"a":1,"b":2}\n{"a":3,"b":4}\n',
  "2026-01-31 12:00:00,123 started\n2026-01-31 12:00:01,456 ready\n",
])("takes %j for lines", (text) => {
  expect(textFormatOf(Buffer.from(text))).toBeUndefined();
});
