import { expect, it } from "vitest";
import { warningOnce } from "./input-record.ts";
import { recordReader } from "./record-reader.ts";

it.each([
  ["a comment", '# jobs\n{"a":1}', [1]],
  ["a comma", '{"a":1}\n{"a":2},\n{"a":3},', [2]],
  ["a line of spaces", '{"a":1}\n  ', [2]],
  ["nothing else", ' {"a":1} \n\nNULL\n{}', []],
  ["text alone", "a\nb", []],
])("warns once of a stray line among JSON objects: %s", (_name, input, lines) => {
  const notes: string[] = [];
  const toRecord = recordReader(
    { nullMarker: "NULL" },
    warningOnce((text) => notes.push(text)),
  );
  input.split("\n").forEach((line, at) => toRecord(Buffer.from(line), at + 1));
  expect(notes).toEqual(lines.map((line) => expect.stringContaining(`line ${line} is not`)));
});
